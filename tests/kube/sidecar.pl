# Forwards a pod's incoming connections to their original destination from 127.0.0.6, as Istio's sidecar does.
# It is written in Perl because the image has no Python.
use strict;
use warnings;
use IO::Select;
use IO::Socket::INET;
use Socket qw(IPPROTO_IP IPPROTO_TCP TCP_NODELAY);
use constant SO_ORIGINAL_DST => 80;

sub forward {
    my ($client) = @_;
    my ($port, $address) = unpack 'x2 n a4', getsockopt($client, IPPROTO_IP, SO_ORIGINAL_DST);
    my $server = IO::Socket::INET->new(LocalAddr => '127.0.0.6', PeerAddr => inet_ntoa($address), PeerPort => $port) or return;
    setsockopt($_, IPPROTO_TCP, TCP_NODELAY, 1) for $client, $server;
    my $both = IO::Select->new($client, $server);
    while (my @ready = $both->can_read) {
        for my $from (@ready) {
            sysread($from, my $bytes, 65536) or return;
            print { $from == $client ? $server : $client } $bytes or return;
        }
    }
}

# Istio keeps forwarding for five seconds after the pod is deleted.
$SIG{TERM} = sub { alarm 5 };
$SIG{ALRM} = sub { exit };
$SIG{CHLD} = 'IGNORE';
my $listener = IO::Socket::INET->new(LocalPort => 15006, Listen => 128, ReuseAddr => 1) or die "could not listen: $!";
while (1) {
    my $client = $listener->accept or next;
    next if fork // 1;
    forward($client);
    exit;
}
