"""An application with an ordinary driver, psycopg 3. It logs its rows as tests/live/programs/acklog.h describes.

    driver.py LOG NAME FIRST_ID ADDRESS [CONNINFO]
"""

import signal
import sys
import time
from types import FrameType
from typing import TextIO

import psycopg

INSERT = (
    "INSERT INTO ledger VALUES (%s, %s, substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))"
    " RETURNING timeline, member()"
)


def now_us() -> int:
    return time.monotonic_ns() // 1000


class Driver:
    def __init__(self, log: TextIO, name: str, first_id: int, address: str, conninfo: str) -> None:
        self.log, self.name, self.next_id, self.conninfo = log, name, first_id, conninfo
        self.address = address
        self.stopping = False

    def stop(self, _number: int, _frame: FrameType | None) -> None:
        self.stopping = True

    def insert_rows(self) -> None:
        with psycopg.connect(self.conninfo, host=self.address, user="app", dbname="app", autocommit=True) as connection:
            while not self.stopping:
                row, sent = self.next_id, now_us()
                self.next_id += 1
                print("sent", row, self.name, sent, file=self.log)
                timeline, member = connection.execute(INSERT, (row, self.name)).fetchall()[0]
                print("ack", row, self.name, int(timeline, 16), sent, now_us(), member, file=self.log)
                time.sleep(0.025)

    def run(self) -> None:
        print("start", now_us(), file=self.log)
        while not self.stopping:
            try:
                self.insert_rows()
            except psycopg.Error as error:
                print("note", self.name, now_us(), " ".join(str(error).split())[:150], file=self.log)
                time.sleep(0.05)
        print("end", now_us(), file=self.log)


def main() -> None:
    with open(sys.argv[1], "w", buffering=1, encoding="utf-8") as log:
        driver = Driver(log, sys.argv[2], int(sys.argv[3]), sys.argv[4], " ".join(sys.argv[5:]))
        signal.signal(signal.SIGTERM, driver.stop)
        driver.run()


if __name__ == "__main__":
    main()
