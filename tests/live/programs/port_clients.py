"""Clients of a local port for test_local_port_sessions.sh. They use TLS, and print what happened to them."""

import collections
import itertools
import os
import socket
import ssl
import struct
import sys
import threading
import time

import psycopg

results = collections.Counter()


def connect(port: int = 5432) -> psycopg.Connection:
    return psycopg.connect(f"host=127.0.0.1 port={port} user=app dbname=app sslmode=require", autocommit=True)


def run_threads(jobs: list) -> None:
    threads = [threading.Thread(target=job, args=args) for job, *args in jobs]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    for key, count in sorted(results.items()):
        print(key, count)


def write(stop_file: str) -> None:
    """Writes without a pause, in autocommit mode and in transactions, and repeats whatever fails."""
    numbers = itertools.count(1)

    def work(statements: tuple) -> None:
        connection, number = None, next(numbers)
        while not os.path.exists(stop_file):
            try:
                place = "connect"
                connection = connection or connect()
                for place, statement in zip(("between", "inside", "inside"), statements):
                    connection.execute(statement.format(number))
                number = next(numbers)
            except psycopg.Error:
                results[place] += 1
                connection = None

    insert = "INSERT INTO driver_rows VALUES ({})"
    run_threads([(work, (insert,)), (work, ("BEGIN", insert, "COMMIT"))] * 3)


def read(stop_file: str) -> None:
    """Keeps a slow COPY and a series of transactions running on the read port."""

    def export(connection: psycopg.Connection) -> None:
        query = "COPY (SELECT repeat('x', 9000), pg_sleep(0.2) FROM generate_series(1, 100)) TO STDOUT"
        with connection.cursor().copy(query) as rows:
            collections.deque(rows, maxlen=0)

    def report(connection: psycopg.Connection) -> None:
        with connection.transaction():
            time.sleep(3)

    def work(job) -> None:
        try:
            with connect(5433) as connection:
                while not os.path.exists(stop_file):
                    job(connection)
            results["finished"] += 1
        except psycopg.Error:
            results["cut"] += 1

    run_threads([(work, export), (work, report)])


def open_tls() -> ssl.SSLSocket:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    plain = socket.create_connection(("127.0.0.1", 5433), timeout=60)
    plain.sendall(struct.pack("!II", 8, 80877103))
    assert plain.recv(1) == b"S"
    return context.wrap_socket(plain)


def cancel() -> None:
    """Cancels a query as libpq 17 does, over TLS. Older releases of libpq cannot, hence the raw protocol."""
    session = open_tls()
    stream = session.makefile("rb")

    def receive(*kinds: bytes) -> bytes:
        while True:
            kind, size = struct.unpack("!cI", stream.read(5))
            body = stream.read(size - 4)
            if kind in kinds:
                return body

    options = b"user\0app\0database\0app\0\0"
    session.sendall(struct.pack("!II", 8 + len(options), 196608) + options)
    key = receive(b"K")
    receive(b"Z")
    query = b"DO 'BEGIN RAISE NOTICE ''running''; PERFORM pg_sleep(10); END'\0"
    session.sendall(struct.pack("!cI", b"Q", 4 + len(query)) + query)
    receive(b"N")
    request = open_tls()
    request.sendall(struct.pack("!II", 8 + len(key), 80877102) + key)
    print("canceled" if b"C57014" in receive(b"E", b"C") else "completed")


if __name__ == "__main__":
    {"write": write, "read": read, "cancel": cancel}[sys.argv[1]](*sys.argv[2:])
