"""Runs every driver through the local port and through PgBouncer, and prints the table of results. See ../README.md.

    matrix.py WORK PREFIX ROOTS COMMAND...

WORK and PREFIX are the live test's directory and the prefix of its namespaces. ROOTS, followed by a release of Debian, is the
root that has that release's drivers. COMMAND makes the primary's host unreachable.
"""

import itertools
import json
import re
import select
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

WORK, PREFIX, ROOTS, *FAULT = sys.argv[1:]
RELEASES = ("bookworm", "trixie")  # Each is also the name of the application host that runs its PgBouncer.
ANSWER_S = 120
REPEATS = 6  # psycopg and JDBC prepare a statement when it has been executed five times.


class Driver(NamedTuple):
    name: str
    package: str
    command: str
    placeholder: str
    option: str = ""  # What to try if the defaults do not work.
    cache_size: int = 0  # How many statements it keeps prepared, before it removes the oldest.
    releases: tuple[str, ...] = RELEASES


JAVA = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx64m -cp /usr/share/java/postgresql.jar:. Client"
DRIVERS = [
    Driver("psycopg2", "python3-psycopg2", "python3 client.py psycopg2", "%s"),
    Driver("psycopg", "python3-psycopg", "python3 client.py psycopg", "%s", "prepare_threshold=None", 100),
    Driver("asyncpg", "python3-asyncpg", "python3 client.py asyncpg", "$1", "statement_cache_size=0", 100),
    Driver("asyncpg with prepare()", "python3-asyncpg", "python3 client.py asyncpg:prepare", "$1", "statement_cache_size=0"),
    # The version in Debian 12 cannot log in with SCRAM.
    Driver("pg8000", "python3-pg8000", "python3 client.py pg8000", "%s", releases=("trixie",)),
    Driver("JDBC", "libpostgresql-jdbc-java", f"{JAVA} jdbc", "?", "prepareThreshold=0", 256),
    Driver("pgx", "golang-github-jackc-pgx-v4-dev", "./client pgx", "$1", "prefer_simple_protocol=true", 512),
    Driver("pgx with Prepare()", "golang-github-jackc-pgx-v4-dev", "./client pgx:prepare", "$1", "prefer_simple_protocol=true"),
    Driver("lib/pq", "golang-github-lib-pq-dev", "./client postgres:prepare", "$1", "sslmode=disable binary_parameters=yes"),
    Driver("node-postgres", "node-pg", "node client.js pg", "$1", "name:undefined"),
    Driver("Postgres.js", "", "node client.js postgres", "$1", "prepare:false"),
    Driver("PHP PDO", "php-pgsql", "php client.php pdo", "?", "PDO::PGSQL_ATTR_DISABLE_PREPARES=>true"),
    Driver("PHP pgsql", "php-pgsql", "php client.php pgsql", "$1", "pg_query_params"),
    Driver("Ruby pg", "ruby-pg", "ruby client.rb pg", "$1", "exec_params"),
    Driver("DBD::Pg", "libdbd-pg-perl", "perl client.pl pg", "?", "pg_switch_prepared=>0"),
    Driver("psqlODBC", "odbc-postgresql", "python3 client.py pyodbc", "?", "UseServerSidePrepare=0"),
]
# Only from version 17 can libpq release a statement without the SQL command DEALLOCATE.
DEPEND_ON_LIBPQ = ("psycopg", "PHP PDO", "DBD::Pg")

ROUTES = [("bookworm", 5432), ("bookworm", 6432), ("trixie", 6432)]
roles = itertools.count(1)
numbers = itertools.count(1)


def enter_host(host):
    return ["nsenter", f"--net=/run/netns/{PREFIX}-{host}", "--"]


def run_psql(host, login, text):
    return subprocess.check_output([*enter_host(host), "psql", "-XAtq", f"host=localhost {login}", "-c", text], text=True)


def set_poolers(**settings):
    for host in RELEASES:
        password = re.search(r'"pgmesh_route" "(.*)"', Path(WORK, f"pooler-{host}/userlist.txt").read_text())[1]
        for name, value in settings.items():
            run_psql(host, f"port=6432 user=pgmesh_route dbname=pgbouncer password={password}", f"SET {name} = '{value}'")


class Client:
    """One process of an application. It exits at its first error, and is started again for the next request."""

    def __init__(self, trial):
        self.trial, self.process, self.uncommitted = trial, None, []

    def start(self):
        trial = self.trial
        host, port = trial.route
        command = [*enter_host(host), "unshare", f"--root={ROOTS}{trial.release}", "--wd=/opt/matrix", "--mount-proc",
                   *trial.driver.command.split(), str(port), trial.role, trial.option]
        with open(trial.log, "a") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0,
                                            env={"PATH": "/usr/bin"})

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process, self.uncommitted = None, []

    def send(self, verb, variant=0):
        self.verb, self.number = verb, next(numbers)
        if not self.process:
            self.start()
        text = f"INSERT INTO driver_rows AS v{variant} VALUES ({self.trial.driver.placeholder})"
        try:
            self.process.stdin.write(f"{verb}\t{self.number}\t{text}\n".encode())
        except BrokenPipeError:
            pass  # The missing answer shows it.

    def receive(self):
        """Returns whether the request has succeeded, and notes which rows the application now believes to be stored."""
        if not select.select([self.process.stdout], [], [], ANSWER_S)[0]:
            raise TimeoutError(f"no answer to {self.verb} in {self.trial.log}")
        if self.process.stdout.readline() != b"ok\n":
            self.stop()
            return False

        if self.verb in ("query", "prepared"):
            self.uncommitted.append(self.number)
        if self.verb in ("query", "commit"):
            self.trial.acknowledged.update(self.uncommitted)
            self.uncommitted = []
        return True

    def ask(self, verb, variant=0):
        self.send(verb, variant)
        return self.receive()

    def run_queries(self, count):
        return all(self.ask("query") for _ in range(count))

    def run_transactions(self, count):
        return all(self.ask("begin") and self.ask("prepared") and self.ask("commit") for _ in range(count))

    def overflow_cache(self):
        variants = [variant for variant in range(self.trial.driver.cache_size + 2) for _ in range(REPEATS)]
        return self.ask("begin") and all(self.ask("prepared", variant) for variant in variants) and self.ask("commit")


class Trial:
    """One driver on one route. It has a role of its own, so no other trial shares its pool in PgBouncer."""

    def __init__(self, driver, release, route, option=""):
        self.driver, self.release, self.route, self.option = driver, release, route, option
        self.role = f"r{next(roles)}"
        name = "-".join([driver.name, release, "through", *map(str, route), "option" if option else "defaults"])
        self.log = Path(WORK, "log", re.sub(r"[^\w.]+", "-", name) + ".txt")
        self.clients = [Client(self), Client(self)]
        self.acknowledged, self.result = set(), "works"

    def expect(self, step, has_succeeded):
        if not has_succeeded:
            self.result = "fails"
            with open(self.log, "a") as log:
                print(f"\nFAILED: {step}", file=log)

    def share_server(self):
        for client in self.clients:
            self.expect("queries on a shared server", client.run_queries(REPEATS))
            self.expect("transactions on a shared server", client.run_transactions(REPEATS))
        if self.driver.cache_size:
            self.expect("more statements than the cache holds", self.clients[0].overflow_cache())
        self.expect("a query whose statement is released on another server", self.clients[1].ask("query"))

    def change_servers(self):
        self.expect("transactions on changing servers", self.clients[1].run_transactions(2))
        self.expect("queries on changing servers", self.clients[1].run_queries(2))

    def open_transaction(self):
        self.expect("a transaction before the failover", self.clients[0].ask("begin") and self.clients[0].ask("prepared"))

    def finish_failover(self):
        # The port resets idle connections too, but PgBouncer must hide the failover from them.
        busy, idle = self.clients
        self.expect("a query during the failover", idle.receive() or self.route[1] == 5432)
        self.expect("work after the failover", idle.run_queries(1) and idle.run_transactions(1))

        # If this succeeds, the rows will show that a commit was lost.
        busy.ask("commit")
        self.stop()

    def stop(self):
        for client in self.clients:
            client.stop()


def run_step(step, trials):
    with ThreadPoolExecutor(3) as threads:
        list(threads.map(step, trials))


def judge_rows(trials):
    rows = run_psql("bookworm", "port=5432 user=app dbname=app", "SELECT n FROM driver_rows WHERE n IS NOT NULL").split()
    stored = set(map(int, rows))
    if len(stored) != len(rows):
        sys.exit("a row is stored twice")

    for trial in trials:
        if trial.acknowledged - stored:
            trial.result = "loses"
        if trial.result != "works":
            trial.stop()


def try_healthy_cluster(trials):
    """Under load, chance decides which server connection a transaction gets. Here both extremes are forced in turn."""
    set_poolers(default_pool_size=1)
    run_step(Trial.share_server, trials)
    set_poolers(default_pool_size=10, server_lifetime=0)
    run_step(Trial.change_servers, trials)
    set_poolers(server_lifetime=3600)
    judge_rows(trials)


def try_failover(trials):
    """In each trial, one client has a transaction open, and the other sends a query just after the primary was lost."""
    run_step(Trial.open_transaction, trials)
    subprocess.run(FAULT, check=True)
    for trial in trials:
        trial.clients[1].send("query")
    run_step(Trial.finish_failover, trials)
    judge_rows(trials)


def query_package(package, release):
    return subprocess.check_output(["chroot", ROOTS + release, "dpkg-query", "-Wf", "${Version}", package], text=True)


def find_version(driver, release):
    if driver.package:
        text = query_package(driver.package, release)
    else:
        text = json.loads(Path(ROOTS + release, "opt/node_modules/postgres/package.json").read_text())["version"]
    version = ".".join(str(int(part)) for part in re.search(r"(\d+)\.(\d+)", text).groups())

    if driver.name in DEPEND_ON_LIBPQ:
        version += " with libpq " + query_package("libpq5", release).split(".")[0]
    return version


def describe_trial(trial, remedy):
    if trial.result == "works":
        return ["works", "-"]
    return [trial.result, remedy.option if remedy and remedy.result == "works" else "-"]


def print_table(defaults, remedies):
    """The versions of a driver share a row if their results are the same."""
    rows = {}
    for (driver, release), trials in itertools.groupby(defaults, lambda trial: (trial.driver, trial.release)):
        port, *pooled = trials
        results = [port.result, *(word for trial in pooled for word in describe_trial(trial, remedies.get(trial)))]
        rows.setdefault((driver.name, *results), {})[find_version(driver, release)] = None
    for (name, *results), versions in rows.items():
        print(name, ", ".join(versions), *results, sep="\t")


def main():
    defaults = [Trial(driver, release, route) for driver in DRIVERS for release in driver.releases for route in ROUTES]
    try_healthy_cluster(defaults)

    remedies = {trial: Trial(trial.driver, trial.release, trial.route, trial.driver.option)
                for trial in defaults if trial.result != "works" and trial.driver.option}
    try_healthy_cluster(remedies.values())

    try_failover([trial for trial in [*defaults, *remedies.values()] if trial.result == "works"])
    print_table(defaults, remedies)


if __name__ == "__main__":
    main()
