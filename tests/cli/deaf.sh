# shellcheck shell=bash disable=SC2034,SC2154 # read by run.sh
# A member that hangs takes no connection out of its queue, which is soon full: whoever asks it is told so, and does not hang as well.
python3 -c '
import signal, socket
member, first = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX)
member.bind("deaf.sock")
member.listen(0)
first.connect("deaf.sock")
print("full", flush=True)
signal.pause()' >deaf.log 2>&1 &
started+=($!)
verdict 'the queue is full' await grep -q full deaf.log
expect 'status of a member that takes no question' 3 'The member is not accepting connections' status --control "$PWD/deaf.sock"
