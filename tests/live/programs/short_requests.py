"""short_requests.py SSLMODE STOP_FILE: an application that connects to the local port for each request.

A request is two commits, 100 ms apart. Each prints a line with its outcome and, if it failed, the age of its session in ms.
"""
import os
import sys
import threading
import time

import psycopg

sslmode, stop_file = sys.argv[1:]
deadline = time.monotonic() + 600


def serve_request():
    began = time.time()
    try:
        with psycopg.connect(f"host=127.0.0.1 user=app dbname=app sslmode={sslmode}", autocommit=True) as session:
            # The time for which the port held the connection back is not part of the session's age.
            began = session.execute(
                "INSERT INTO driver_rows VALUES (1) RETURNING"
                " (SELECT date_part('epoch', backend_start) FROM pg_stat_get_activity(pg_backend_pid()))"
            ).fetchone()[0]
            time.sleep(0.1)
            session.execute("INSERT INTO driver_rows VALUES (2)")
    except psycopg.Error as error:
        return f"failed {(time.time() - began) * 1000:.0f} {str(error).splitlines()[0]}"
    return "done"


def serve():
    while not os.path.exists(stop_file) and time.monotonic() < deadline:
        os.write(1, f"{serve_request()}\n".encode())
        time.sleep(0.03)


for _ in range(3):
    threading.Thread(target=serve).start()
