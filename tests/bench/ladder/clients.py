"""Usage: clients.py CONNINFO COUNT STATEMENT SECONDS.

Each of COUNT clients connects, runs the statement and leaves, again and again. Prints how many requests were served.
"""

import contextlib
import sys
import threading
import time

import psycopg2

RETRY_SECONDS = 1


def run_client(conninfo: str, statement: str, served: list[float]) -> None:
    while True:
        try:
            with contextlib.closing(psycopg2.connect(conninfo)) as connection:
                connection.autocommit = True
                connection.cursor().execute(statement)
            served.append(time.monotonic())
        except psycopg2.Error:
            time.sleep(RETRY_SECONDS)


def main() -> None:
    conninfo, count, statement, seconds = sys.argv[1:]
    ends = time.monotonic() + float(seconds)
    served: list[float] = []
    for _ in range(int(count)):
        threading.Thread(target=run_client, args=(conninfo, statement, served), daemon=True).start()
    time.sleep(max(0, ends - time.monotonic()))
    print(len(served), flush=True)


if __name__ == "__main__":
    main()
