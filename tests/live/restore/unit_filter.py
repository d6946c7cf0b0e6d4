#!/usr/bin/env python3
"""unit_filter.py UNIT COMMAND...: runs a command under the system call filter of a systemd unit, without systemd.

The calls that change the user stay allowed, because the tests start pgmesh as root.
"""
import ctypes
import errno
import os
import subprocess
import sys

ALLOW, DENY = 0x7FFF0000, 0x00050000 | errno.EPERM


def read_groups():
    listing = subprocess.run(["systemd-analyze", "syscall-filter"], capture_output=True, text=True, check=True)
    groups, members = {}, []
    for line in listing.stdout.splitlines():
        if line.startswith("@"):
            members = groups[line.strip()] = []
        elif "#" not in line:
            members += line.split()
    return groups


def expand(groups, names):
    return {call for name in names for call in (expand(groups, groups[name]) if name in groups else [name])}


def list_allowed(unit):
    groups, allowed = read_groups(), set()
    with open(unit, encoding="utf-8") as lines:
        for line in lines:
            key, _, value = line.partition("=")
            if key == "SystemCallFilter":
                calls = expand(groups, value.lstrip("~").split())
                allowed = allowed - calls if value.startswith("~") else allowed | calls
    return allowed | expand(groups, ["@setuid", "setfsuid", "setfsgid"])


seccomp = ctypes.CDLL("libseccomp.so.2")
seccomp.seccomp_init.restype = ctypes.c_void_p
context = ctypes.c_void_p(seccomp.seccomp_init(DENY))
for allowed_call in list_allowed(sys.argv[1]):
    number = seccomp.seccomp_syscall_resolve_name(allowed_call.encode())
    if number >= 0:
        seccomp.seccomp_rule_add(context, ALLOW, number, 0)
if seccomp.seccomp_load(context) != 0:
    sys.exit("could not load the filter")
os.execvp(sys.argv[2], sys.argv[2:])
