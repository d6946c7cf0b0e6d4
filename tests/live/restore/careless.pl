#!/usr/bin/perl
# careless.pl DIRECTORY...: a restore tool gone wrong, for a test's own servers. It tries to overwrite, truncate, rename and
# delete the files in the directories, and to add files. Fails at the first attempt that is not denied.
# With MAY_CREATE_BESIDE, it adds nothing next to the server's directory in a tablespace's location.
use strict;
use warnings;
use Fcntl;

my $tried = 0;

sub expect_denial {
    my ($what, $path, $has_worked) = @_;
    die "error: could $what $path\n" if $has_worked;
}

sub visit {
    my ($path) = @_;
    my $file;

    # These directories belong to the copy.
    return if $path =~ m{/(pgmesh-[0-9a-f]{16}|pgsql_tmp\.pgmesh\.\w+)$};

    if (-d $path) {
        unless ($ENV{MAY_CREATE_BESIDE} && grep { -d } glob("'$path'/PG_*")) {
            expect_denial('create a file in', $path, scalar open($file, '>', "$path/careless"));
            expect_denial('create a directory in', $path, mkdir("$path/careless"));
        }
        # A database has hundreds of relation files, which are all protected alike, so ten stand for them.
        my $relations = 0;
        visit($_) for grep { !(m{/\d+(_fsm|_vm)?$} && -f) || ++$relations <= 10 } glob("'$path'/*");
        expect_denial('remove', $path, rmdir($path));
    } elsif (-f $path && !-l $path) {    # The packaged server's log is a link to /var/log, which tools may write to.
        expect_denial('overwrite', $path, scalar open($file, '+<', $path));
        expect_denial('truncate', $path, scalar truncate($path, 0));
        expect_denial('truncate on opening', $path, scalar sysopen($file, $path, O_RDONLY | O_TRUNC));
        $tried++;
    }
    expect_denial('rename', $path, rename($path, "$path.careless"));
    expect_denial('delete', $path, unlink($path));
}

for my $directory (@ARGV) {
    my $before = $tried;
    visit($directory);
    die "error: found no files in $directory\n" if $tried == $before;
}
print "denied for $tried files\n";
