"""Of 31 clients of PgBouncer, one has a transaction open when a command breaks the primary, 15 insert just afterwards, and 15
are idle. Prints how many of each kind failed.

    pooled_clients.py DATABASE FIRST_ID COMMAND...
"""
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg

database, first, fault = sys.argv[1], int(sys.argv[2]), sys.argv[3:]


def fails(client, statement, delay=0.0):
    time.sleep(delay)
    try:
        client.execute(statement)
    except psycopg.Error as error:
        print(str(error).splitlines()[0], file=sys.stderr)
        return True
    return False


def insert(i):
    return fails(writers[i], f"INSERT INTO notes VALUES ({first + i})", 0.05 + i * 0.02)


pool = [psycopg.connect("host=127.0.0.1 port=6432 user=app password=app", dbname=database, autocommit=True) for _ in range(31)]
writers, idlers, holder = pool[:15], pool[15:30], pool[30]

with ThreadPoolExecutor(16) as threads:
    # PgBouncer gets idle server connections. It logs in one at a time, and none may be under way at the failure.
    for client in writers[:4] + [holder]:
        client.execute("BEGIN")
    for client in writers[:4]:
        client.execute("COMMIT")

    subprocess.run(fault, check=True)
    held = threads.submit(fails, holder, "SELECT 1")
    failed = sum(threads.map(insert, range(len(writers))))

print(int(held.result()), failed, sum(fails(client, "SELECT 1") for client in idlers))
