"""Sessions through a local port that a network outage finds in every state, with and without TLS.

    outage_clients.py FILE_PREFIX FIRST_ID

The outage begins when FILE_PREFIX.dark exists, and is over when FILE_PREFIX.back does. Each session prints its kind, its
sslmode, "answer" or "error", and the time at which it ended. The server's function is_open() sleeps briefly, and returns true
once the outage has begun.
"""
import os
import sys
import threading
import time

import psycopg

PREFIX, FIRST_ID = sys.argv[1], int(sys.argv[2])
UNTIL_OPEN = "WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE NOT is_open()) "


def wait_for(suffix):
    os.write(1, b"waiting\n")
    while not os.path.exists(PREFIX + suffix):
        time.sleep(0.05)


def idle(session, _):
    session.execute("SELECT repeat('x', 100000)")
    wait_for(".back")
    session.execute("SELECT 1")


def idle_in_transaction(session, row):
    with session.transaction():
        session.execute(f"INSERT INTO ledger VALUES ({row})")
        wait_for(".back")


def lost_request(session, row):
    wait_for(".dark")
    session.execute(f"INSERT INTO ledger VALUES ({row}, 'lost_request')")


def lost_answer(session, row):
    session.execute(UNTIL_OPEN + f"INSERT INTO ledger SELECT {row} FROM t HAVING count(*) > 0")


def lost_rows(session, _):
    session.execute(UNTIL_OPEN + "SELECT repeat('x', 3000) FROM t")


def run(kind, sslmode, row):
    session = psycopg.connect(f"host=127.0.0.1 user=app dbname=app sslmode={sslmode}", autocommit=True)
    outcome = "answer"
    try:
        kind(session, row)
    except psycopg.OperationalError:
        outcome = "error"
    os.write(1, f"{kind.__name__} {sslmode} {outcome} {int(time.time() * 1000)}\n".encode())


KINDS = (idle, idle_in_transaction, lost_request, lost_answer, lost_rows)
CASES = [(kind, sslmode) for kind in KINDS for sslmode in ("disable", "require")]
for number, case in enumerate(CASES):
    threading.Thread(target=run, args=(*case, FIRST_ID + number)).start()
