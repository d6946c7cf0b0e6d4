"""Usage: idle_clients.py COUNT PORT. Logs in to 127.0.0.1:PORT that many times, prints "open", and keeps the connections."""

import resource
import signal
import socket
import struct
import sys

PROTOCOL_3_0 = 196608
READY_FOR_QUERY = b"Z\0\0\0\5I"


def log_in(port: int) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", port))
    parameters = b"user\0app\0database\0app\0\0"
    connection.sendall(struct.pack("!II", 8 + len(parameters), PROTOCOL_3_0) + parameters)
    answer = b""
    while not answer.endswith(READY_FOR_QUERY):
        more = connection.recv(4096)
        if not more:
            sys.exit(f"could not log in: {answer!r}")
        answer += more
    return connection


def main() -> None:
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    connections = [log_in(int(sys.argv[2])) for _ in range(int(sys.argv[1]))]
    print("open", len(connections), flush=True)
    signal.pause()


if __name__ == "__main__":
    main()
