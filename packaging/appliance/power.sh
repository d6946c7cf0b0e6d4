#!/bin/sh
# Turns the appliance off, or restarts it if this file is called "reboot". The console runs it, and so does a request of the
# hypervisor: through acpid for a power button, or through the kernel for Hyper-V and Xen.
# Votes are on disk before they are sent, so a disk that hangs need not keep the machine running.
export PATH=/usr/bin:/bin
sync &
for _ in 1 2 3 4 5 6 7 8 9 10; do
    kill -0 $! 2>/dev/null || break
    sleep 0.5
done
case $0 in
    */reboot) exec busybox reboot -f -n ;;
    *) exec busybox poweroff -f -n ;;
esac
