#!/usr/bin/python3
"""A transactional history check, after the list-append workload of Elle (Kingsbury and Alvaro, 2020).

    list_append.py run CONNINFO HISTORY      runs clients until SIGTERM, and writes their history
    list_append.py check CONNINFO HISTORY    compares the history with the table
    list_append.py self-test                 plants each anomaly and demands that it is reported

Serializable transactions read lists and append unique numbers to them. A client cancels a transaction that
takes too long, or drops its connection, and repeats a transaction whose outcome it does not know. The final
lists give the order of all appends.

PostgreSQL makes a commit visible when its wait for a standby is cancelled, so an append that was cancelled may
be read and then lost. That is counted, and is no anomaly, unless "check --held" says that the servers have the
commit library.
"""
import graphlib
import itertools
import json
import random
import signal
import socket
import sys
import threading
import time
from collections import Counter, defaultdict

CLIENTS, KEYS, PATIENCE_S, ATTEMPTS, LONGEST_RUN_S = 3, 6, 0.3, 4, 7200
APPEND = ("INSERT INTO lists VALUES (%(key)s, ARRAY[%(value)s::int]) ON CONFLICT (k) "
          "DO UPDATE SET v = lists.v || %(value)s::int WHERE NOT %(value)s::int = ANY (lists.v)")


def connect(conninfo):
    """Tries each host by itself, because Debian 12's psycopg gives up on all of them when one times out."""
    import psycopg
    errors = []
    for host in psycopg.conninfo.conninfo_to_dict(conninfo)["host"].split(","):
        try:
            connection = psycopg.connect(conninfo, host=host, prepare_threshold=None)
        except psycopg.OperationalError as error:
            errors.append(f"{host}: {error}")
            continue
        connection.isolation_level = psycopg.IsolationLevel.SERIALIZABLE
        return connection
    raise psycopg.OperationalError("; ".join(errors))


def interrupt(connection, transaction, cancel):
    try:
        if cancel:
            transaction["cancelled"] = True
            connection.cancel()
        else:
            with socket.fromfd(connection.fileno(), socket.AF_INET, socket.SOCK_STREAM) as duplicate:
                duplicate.shutdown(socket.SHUT_RDWR)
    except Exception:  # The connection has ended by itself.
        pass


def attempt(connection, transaction, keys, cancel):
    """Returns "ok", "failed" (certainly not committed) or "unknown"."""
    import psycopg
    timer = threading.Timer(PATIENCE_S, interrupt, (connection, transaction, cancel))
    timer.daemon = True
    timer.start()
    committing = False
    try:
        rows = [connection.execute("SELECT v FROM lists WHERE k = %s", (key,)).fetchone() for key in keys]
        for key, value in transaction["appends"]:
            connection.execute(APPEND, {"key": key, "value": value})
        committing = True
        connection.commit()
        transaction["reads"] = [(key, row[0] if row else []) for key, row in zip(keys, rows)]
        return "ok"
    except psycopg.Error as error:
        connection.close()
        return "unknown" if committing and error.sqlstate != "40001" else "failed"
    finally:
        # A cancel that is still on its way would meet the next transaction, which is not marked.
        timer.cancel()
        timer.join()


def run_client(conninfo, number, values, history, stop):
    import psycopg
    draw, connection, began = random.Random(number), None, time.monotonic()
    while not stop.wait(0.15):
        first = int(time.monotonic() - began) // 3  # Keys move on, so that lists stay short.
        keys = draw.sample(range(first, first + KEYS), 3)
        split = draw.randint(0, 3)
        transaction = {"appends": [(key, next(values)) for key in keys[split:]], "reads": [], "cancelled": False,
                       "result": "failed", "repeated": False}
        history.append(transaction)
        for _ in range(ATTEMPTS):
            while (connection is None or connection.closed) and not stop.is_set():
                try:
                    connection = connect(conninfo)
                except psycopg.Error:
                    stop.wait(0.1)
            if stop.is_set():
                return
            transaction["repeated"] = transaction["result"] == "unknown"
            transaction["result"] = "unknown"
            result = attempt(connection, transaction, keys[:split], cancel=number % 2 == 0)
            if result == "ok" or not transaction["repeated"]:
                transaction["result"] = result
            if transaction["result"] != "unknown":
                break


def run(conninfo, path):
    stop, values, history = threading.Event(), itertools.count(1), []
    # A handler would not do: if a client thread receives the signal, Python does not wake this one to run it.
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    clients = [threading.Thread(target=run_client, args=(conninfo, n, values, history, stop), daemon=True)
               for n in range(CLIENTS)]
    for client in clients:
        client.start()
    signal.sigtimedwait([signal.SIGTERM], LONGEST_RUN_S)
    stop.set()
    for client in clients:
        client.join(3)
    with open(path, "w") as out:
        json.dump(history, out)


def find_anomalies(history, lists):
    """Returns the anomalies by kind, and how many cancelled transactions returned success and are lost."""
    found, forgiven = Counter(), 0
    author = {value: i for i, t in enumerate(history) for _, value in t["appends"]}
    kept = Counter(value for values in lists.values() for value in values)
    found["an append is there twice"] = sum(count > 1 for count in kept.values())
    found["an append comes from nowhere"] = sum(value not in author for value in kept)
    if +found:
        return +found, 0
    follows = defaultdict(set)
    for values in lists.values():
        for earlier, later in zip(values, values[1:]):
            follows[author[later]].add(author[earlier])
    for i, t in enumerate(history):
        present = [value in kept for _, value in t["appends"]]
        found["a transaction is there in part"] += any(present) and not all(present)
        found["a failed transaction is there"] += t["result"] == "failed" and any(present)
        if t["result"] == "ok" and not all(present):
            forgiven += t["cancelled"]
            found["an acknowledged transaction is lost"] += not t["cancelled"]
            continue
        for key, seen in t["reads"]:
            final = lists.get(key, [])
            lost = [value for value in seen if value not in kept]
            if lost:
                found["a read shows what is lost"] += not all(history[author[v]]["cancelled"] for v in lost)
            elif seen != final[:len(seen)]:
                found["a read shows another order"] += 1
            elif not t["repeated"]:  # The reads of a repetition are not those of the attempt that committed.
                follows[i].update(author[value] for value in seen[-1:])
                for value in final[len(seen):][:1]:
                    follows[author[value]].add(i)
    try:
        graphlib.TopologicalSorter({i: before - {i} for i, before in follows.items()}).prepare()
    except graphlib.CycleError:
        found["transactions depend on each other in a cycle"] += 1
    return +found, forgiven


def withdraw_excuses(history):
    return [dict(transaction, cancelled=False) for transaction in history]


def check(conninfo, path, held=False):
    with open(path) as recorded, connect(conninfo) as connection:
        history = json.load(recorded)
        lists = dict(connection.execute("SELECT k, v FROM lists"))
        anomalies, forgiven = find_anomalies(withdraw_excuses(history) if held else history, lists)
    results = Counter(t["result"] for t in history)
    print(f"# list-append: {results['ok']} succeeded, {results['failed']} failed, {results['unknown']} unknown, "
          f"{sum(t['repeated'] for t in history)} repeated, {sum(t['cancelled'] for t in history)} cancelled, "
          f"{forgiven} lost after a cancel")
    for kind, count in anomalies.items():
        print(f"# {count} times: {kind}")
    return not anomalies and results["ok"] > 0


def self_test():
    def make(appends=(), reads=(), result="ok", cancelled=False):
        return {"appends": appends, "reads": reads, "result": result, "cancelled": cancelled, "repeated": False}

    rows = [
        (None, [make([(1, 1)]), make([(1, 2)], [(2, [])]), make(reads=[(1, [1])])], {1: [1, 2]}),
        (None, [make([(1, 1)], cancelled=True), make(reads=[(1, [1])])], {}),
        ("an acknowledged transaction is lost", withdraw_excuses([make([(1, 1)], cancelled=True)]), {}),
        ("an append is there twice", [make([(1, 1)])], {1: [1, 1]}),
        ("an append comes from nowhere", [], {1: [7]}),
        ("a transaction is there in part", [make([(1, 1), (2, 2)], result="unknown")], {1: [1]}),
        ("a failed transaction is there", [make([(1, 1)], result="failed")], {1: [1]}),
        ("an acknowledged transaction is lost", [make([(1, 1)])], {}),
        ("a read shows what is lost", [make([(1, 1)], result="unknown"), make(reads=[(1, [1])])], {}),
        ("a read shows another order", [make([(1, 1)]), make([(1, 2)]), make(reads=[(1, [2])])], {1: [1, 2]}),
        ("transactions depend on each other in a cycle", [make([(1, 1)], [(2, [])]), make([(2, 2)], [(1, [])])],
         {1: [1], 2: [2]}),
    ]
    passed = True
    for expected, history, lists in rows:
        good = list(find_anomalies(history, lists)[0]) == ([expected] if expected else [])
        print(f"{'ok' if good else 'not ok'} list-append: {expected or 'a legal history is accepted'}")
        passed = passed and good
    return passed


if __name__ == "__main__":
    if sys.argv[1:2] == ["run"]:
        run(*sys.argv[2:])
    elif sys.argv[1:3] == ["check", "--held"]:
        sys.exit(not check(*sys.argv[3:], held=True))
    elif sys.argv[1:2] == ["check"]:
        sys.exit(not check(*sys.argv[2:]))
    else:
        sys.exit(not self_test() if sys.argv[1:] == ["self-test"] else __doc__)
