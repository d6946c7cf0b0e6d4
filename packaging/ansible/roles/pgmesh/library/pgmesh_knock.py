"""Keeps connecting to a local port, which measures an outage only while a client wants the primary."""

import contextlib
import os
import signal
import socket
import ssl
import struct
import time
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = """
module: pgmesh_knock
short_description: Keep connecting to a local port, so that it measures outages
description:
  - The client runs in the background, and has no password. It ends when I(path) is removed or replaced.
options:
  port:
    description: The local port.
    type: int
    required: true
  path:
    description: A file that exists while the client runs.
    type: path
    required: true
  limit:
    description: The number of seconds after which the client ends anyway.
    type: int
    required: true
"""

PAUSE_S = 0.05
ANSWER_S = 30
TLS_REQUEST = struct.pack("!II", 8, 80877103)
LOGIN = b"user\0pgmesh_outage_probe\0\0"
STARTUP = struct.pack("!II", 8 + len(LOGIN), 3 << 16) + LOGIN


def knock_once(port: int, context: ssl.SSLContext) -> None:
    """PostgreSQL logs nothing for a client that leaves after the TLS handshake. Without TLS, the port counts only a login attempt."""
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), ANSWER_S) as connection:
        connection.sendall(TLS_REQUEST)
        if connection.recv(1) == b"S":
            with context.wrap_socket(connection) as encrypted:
                encrypted.unwrap()
        else:
            connection.sendall(STARTUP)
            connection.recv(4096)


def keep_knocking(port: int, path: Path, mark: str, limit: int) -> None:
    # Nothing is sent over TLS, so the server's identity does not matter.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE

    until = time.monotonic() + limit
    while path.exists() and path.read_text() == mark:
        knock_once(port, context)
        time.sleep(PAUSE_S)
        if time.monotonic() > until:
            path.unlink()


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "port": {"type": "int", "required": True},
            "path": {"type": "path", "required": True},
            "limit": {"type": "int", "required": True},
        }
    )
    path, mark = Path(module.params["path"]), str(os.getpid())
    path.write_text(mark)

    # The end of the SSH session must neither wait for the child nor kill it.
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    if os.fork() != 0:
        module.exit_json(changed=False)
    try:
        os.setsid()
        null = os.open(os.devnull, os.O_RDWR)
        for stream in range(3):
            os.dup2(null, stream)
        keep_knocking(module.params["port"], path, mark, module.params["limit"])
    finally:
        os._exit(0)


if __name__ == "__main__":
    main()
