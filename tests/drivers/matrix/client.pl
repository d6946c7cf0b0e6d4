# DBD::Pg. See ../README.md.
use strict;
use warnings;
use DBI;

my (undef, $port, $user, $option) = @ARGV;
my $db = DBI->connect("dbi:Pg:host=localhost;port=$port;dbname=app", $user, 'app', {RaiseError => 1, eval $option});
my $kept;
$| = 1;

while (my $line = <STDIN>) {
    chomp $line;
    my ($verb, $number, $text) = split /\t/, $line;
    if ($verb eq 'begin') {
        $db->begin_work or die;
    } elsif ($verb eq 'commit') {
        undef $kept;
        $db->commit or die;
    } else {
        # The driver prepares a statement on the server only when it is executed for the second time.
        my $statement = $db->prepare($text);
        $statement->execute($_) for undef, $number;
        $kept = $statement if $verb eq 'query';
    }
    print "ok\n";
}
