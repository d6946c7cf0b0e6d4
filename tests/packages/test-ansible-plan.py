#!/usr/bin/env python3
"""Table tests of the decisions of the Ansible role. They need neither Ansible nor a host."""

import importlib
import re
import sys
import types
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
ROLE = TREE / "packaging/ansible/roles/pgmesh"
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROLE / "filter_plugins"))
planner, packages, variables, differences = (
    importlib.import_module("pgmesh_" + name) for name in ("plan", "packages", "variables", "differences")
)
failures = []


def check(name, result, expected):
    """A text is a pattern for the joined list; any other value must be equal. No problem is expected unless one is named."""
    wrong = {}
    for key, wanted in {"problems": [], **expected}.items():
        found = result.get(key, [])
        if isinstance(wanted, str) and isinstance(found, list):
            is_right = re.search(wanted, " | ".join(found))
        else:
            is_right = found == wanted
        if not is_right:
            wrong[key] = found
    print(f"not ok {name}: {wrong}" if wrong else f"ok {name}")
    failures.extend(wrong)


# ---- the plan ----


def role_of(name):
    return {"d": "database", "w": "witness", "o": "observer", "a": "application"}[name[0]]


def hosts(text, **more):
    """NAME has its member, NAME+ is an empty host, and NAME- takes no part."""
    return [
        dict(host=name, name=name, role=role_of(name), takes_part=mark != "-", exists=not mark, cluster="ours", login="ssh " + name)
        | more.get(name, {})
        for name, mark in re.findall(r"(\w+)([-+]?)", text)
    ]


def status(text, **more):
    """NAME is up, NAME- is silent, and NAME! is revoked."""
    states = {"": "up", "-": "silent", "!": "revoked"}
    members = [dict(name=name, role=role_of(name), state=states[mark]) for name, mark in re.findall(r"([\w~]+)([-!]?)", text)]
    return dict(self="wit1", primary="db1", uptime_ms=60000, members=members) | more


def kept(*more):
    return dict.fromkeys(("operator/cluster", "root.key") + more, "ours")


def logins(text):
    return {name: "ssh " + name for name in text.split()}


STEADY = dict(
    cluster="orders", group="pgmesh", directory="/keys", hosts=hosts("db1 db2 wit1 app1"), kept=kept(), logins=logins("db1 db2 wit1"),
    status=status("db1 db2 wit1"), statuses=[], replace=[], remove=[], restore="", upgrade=False, restart=False, drill=False,
    has_backup=True, parameters={"set": [], "unset": []}, rules=["a", "b"], wanted_rules=None, schedules={}, users=[], databases=[],
)
NEW = dict(hosts=hosts("db1+ db2+ wit1+"), kept={}, logins={}, status={})
ONE_LOST = dict(hosts=hosts("db1 db2+ wit1"), status=status("db1 db2- wit1"))
ONE_DOWN = ONE_LOST | dict(hosts=hosts("db1 db2- wit1"))
UNLISTED = dict(status=status("db1 db2 db3 wit1"), logins=logins("db1 db2 db3 wit1"))
BOTH_LOST = dict(hosts=hosts("db1+ db2+ wit1 app1"), status={}, statuses=[status("db1- db2- wit1")], restore="latest")
ALL_LOST = BOTH_LOST | dict(hosts=hosts("db1+ db2+ wit1+"), statuses=[])
ELSEWHERE = ALL_LOST | dict(logins={"db1": "ssh old1", "db2": "ssh db2"})
LOGGED = BOTH_LOST | dict(statuses=[status("db1- db2- wit1", witness_log={"to": {"lsn": "0/1"}})])
RESTORED = dict(hosts=hosts("db1", db1={"target": "latest"}), kept=kept("cluster.restoring"),
                status=status("", members=[dict(name="db1", role="database", state="up", ready=True)]))
SCHEDULED = dict(status=status("db1 db2 wit1", backup={"schedules": [{"name": "full", "cron": "0 2 * * *", "on": "standby"}]}))
STRICT = dict(durability="strict", commit_sites={"wanted": 2})
STRICT_LOST = BOTH_LOST | dict(hosts=hosts("db1+ db2+ wit1", db2={"site": "ams"}), statuses=[status("db1- db2- wit1", **STRICT)])
FIRST = dict(parameters={"set": ["archive_mode = 'on'", "archive_command = 'x'"], "unset": []}, wanted_rules=["a"])
STORED = SCHEDULED | dict(stored={"pgmesh.backup_full_command": "cron=0 2 * * *;on=standby;since=1;now=0;run=old #test=7d;rate=0;from="})
FULL = {"cron": "0 2 * * *", True: "standby"}

PLANS = [
    ("a member keeps its role", dict(hosts=hosts("db1 db2 wit1", db2={"role": "witness"})), dict(problems="role database, not witness")),
    ("and the cluster its name", dict(status=status("db1 db2 wit1", cluster="shop")), dict(problems="named shop, not orders")),
    ("no upgrade beside a stopped standby", dict(status=status("db1 db2- wit1"), upgrade=True), dict(problems="db2 is not running")),
    ("nor of a paused cluster", dict(status=status("db1 db2 wit1", paused=True), upgrade=True), dict(problems="pgmesh resume")),
    ("which can still be edited", dict(status=status("db1 db2 wit1", paused=True), wanted_rules=["a"]), dict(steps="Remove the rule")),
    ("an absent PgBouncer misses a password", dict(hosts=hosts("db1 db2 wit1 app1-"), users=["app"]), dict(notes="PgBouncer runs on app1")),
    ("a cluster in order needs nothing", {}, dict(steps=[], notes=[], needs_root=False, creates=False)),
    ("empty hosts get a cluster", NEW, dict(creates=True, is_new=True, needs_root=True, steps="Create the cluster.*drill")),
    ("but only all at once", NEW | dict(hosts=hosts("db1+ db2+ wit1-")), dict(problems="missing: wit1")),
    ("an application host may come later", NEW | dict(hosts=hosts("db1+ db2+ wit1+ app1-")), dict(creates=True)),
    ("an interrupted first play continues", dict(hosts=hosts("db1 db2+ wit1"), status={}, kept=kept("cluster.new", "db2/member.key")),
     dict(creates=False, is_new=True, add=[])),
    ("members get no new keys", dict(kept={}), dict(problems="does not contain the keys")),
    ("a member of another cluster is refused", dict(hosts=hosts("db1 db2", db2={"cluster": "other"})), dict(problems="member on db2,")),
    ("so is a name that is used twice", dict(hosts=hosts("db1 db2", db2={"name": "db1"})), dict(problems="Several hosts")),
    ("a problem of one host stops all", dict(hosts=hosts("db1 db2", db2={"problems": ["x"]})), dict(problems=["db2: x"])),
    ("an inventory of 0.3 creates, without a drill", NEW | dict(directory=""), dict(creates=True, is_new=False)),
    ("and is repeated", dict(directory="", kept={}), dict(steps=[])),
    ("and adds no host", ONE_LOST | dict(directory="", kept={}), dict(problems="set pgmesh_keys")),

    ("a new host is added", dict(hosts=hosts("db1 db2 db3+ wit1")), dict(add=["db3"], needs_root=True)),
    ("but not to a silent cluster", dict(hosts=hosts("db1 db3+"), status={}), dict(problems="No member answers")),
    ("and not twice", dict(hosts=hosts("db1 db3+"), status=status("db1 db3-"), kept=kept("db3.adding", "db3/member.key")),
     dict(add=[], steps=["Finish admitting db3"])),
    ("an empty host replaces nobody unasked", ONE_LOST, dict(problems="pgmesh_replace=db2")),
    ("it does when asked", ONE_LOST | dict(replace=["db2"]), dict(replace=["db2"], down=[], needs_root=True)),
    ("unless the member runs", dict(hosts=hosts("db1 db2+"), replace=["db2"]), dict(problems="is running")),
    ("a leftover pgmesh_replace does nothing", dict(replace=["db2"]), dict(steps=[], needs_root=False)),
    ("a mistyped one is refused", dict(replace=["db9"]), dict(problems="names db9")),
    ("two replacements need two plays", dict(hosts=hosts("db1 db2+ db3+"), status=status("db1 db2- db3-"), replace=["db2", "db3"]),
     dict(problems="--limit")),
    ("replace, add, remove: in that order",
     dict(hosts=hosts("db4+ db1 db2+"), status=status("db1 db2- db3"), replace=["db2"], remove=["db3"]),
     dict(steps="Replace db2.*Add db4.*Remove db3")),
    ("an unlisted member stays", UNLISTED, dict(steps=[], notes="names them: db3")),
    ("it is removed and cleaned when asked", UNLISTED | dict(remove=["db3"]), dict(remove=["db3"], clean=["db3"], needs_root=True)),
    ("its host can be cleaned later", UNLISTED | dict(remove=["db3"], status=status("db1 db3!")),
     dict(remove=[], clean=["db3"], needs_root=False)),
    ("but not without the cluster's word", UNLISTED | dict(remove=["db3"], status={}), dict(clean=[], problems="cannot be removed")),
    ("a listed member is not removed", dict(remove=["db2"]), dict(problems="still in the group")),
    ("nor is the primary", dict(hosts=hosts("db2 wit1"), remove=["db1"]), dict(problems="is the primary")),
    ("a leftover pgmesh_remove does nothing", dict(remove=["db3"]), dict(steps=[], notes="not a member")),
    ("a dead member is not waited for", ONE_DOWN, dict(down=["db2"])),
    ("and prevents an upgrade", ONE_DOWN | dict(upgrade=True), dict(problems="healthy cluster")),
    ("one outside --limit does not", dict(hosts=hosts("db1 db2- wit1"), upgrade=True), dict(down=[], steps="time: db1, wit1")),

    ("lost servers are not rebuilt unasked", BOTH_LOST | dict(restore=""), dict(problems="pgmesh_restore=latest")),
    ("they are with one variable", BOTH_LOST, dict(rebuilds=True, saves_wal=False, steps="has a backup.*wit1, app1: stop.*Create.*Restore")),
    ("also to a time", BOTH_LOST | dict(restore="2026-11-21 18:04:00+00"), dict(init_options="--type=time")),
    ("a rebuild needs backups", BOTH_LOST | dict(has_backup=False), dict(problems="needs pgmesh_backup")),
    ("a living cluster is never rebuilt", dict(restore="latest", replace=["db1", "db2", "wit1"]), dict(problems="installed on db1, db2")),
    ("nor one with a stopped server", BOTH_LOST | dict(hosts=hosts("db1+ db2 wit1")), dict(problems="installed on db2")),
    ("nor with an unreachable one", BOTH_LOST | dict(hosts=hosts("db1+ db2- wit1")), dict(problems="missing: db2")),
    ("nor if the witness hears one", BOTH_LOST | dict(statuses=[status("db1- db2- db3 wit1")]), dict(problems="running: db3")),
    ("nor if a former host answers, whatever was given up",
     ELSEWHERE | dict(statuses=[status("db1 db2- wit1-", self="db1")], replace=["db1", "db2"], kept=kept("cluster.lost")),
     dict(problems="running: db1")),
    ("the witness of another cluster is left alone", BOTH_LOST | dict(hosts=hosts("db1+ wit1", wit1={"cluster": "other"})),
     dict(problems="member on wit1,")),
    ("a rehearsal takes no host from a running cluster",
     ELSEWHERE | dict(hosts=hosts("db1+ db2+ wit1+ app1", app1={"is_served": True}), replace=["db1", "db2"]), dict(problems="that app1 uses")),
    ("a stopped witness is no evidence", BOTH_LOST | dict(statuses=[]), dict(problems="wit1 may know")),
    ("nor is one that has just started", BOTH_LOST | dict(statuses=[status("db1- wit1", uptime_ms=5)]), dict(problems="wit1 may know")),
    ("nor is the silence of former hosts", ELSEWHERE, dict(problems="pgmesh_replace=db1,db2")),
    ("nor an empty directory of keys", ALL_LOST | dict(kept={}, logins={}), dict(problems="No witness of the old")),
    ("the operator's word is", ELSEWHERE | dict(replace=["db1", "db2"]), dict(rebuilds=True, replace=[])),
    ("and so are former hosts that are all empty", ALL_LOST, dict(rebuilds=True)),
    ("the witness log is saved first", LOGGED, dict(saves_wal=True, steps="Save the commits.*stop the lost")),
    ("which needs the old root key", LOGGED | dict(kept={}), dict(problems="old root key")),
    ("unless it is given up", LOGGED | dict(kept={}, replace=["wit1"]), dict(saves_wal=False, gives_up_wal=True)),
    ("naming another witness does not give it up",
     LOGGED | dict(replace=["wit1"], statuses=[status("db1- wit1", witness_log={"member": "wit2", "to": {}})]), dict(saves_wal=True)),
    ("a rebuild continues without its witness", ELSEWHERE | dict(kept=kept("cluster.lost")), dict(rebuilds=True)),
    ("and never turns into an empty cluster", NEW | dict(kept={"cluster.lost": ""}), dict(problems="interrupted")),
    ("new members are not set aside again", dict(restore="latest", kept=kept("cluster.restoring", "cluster.new")),
     dict(rebuilds=False, creates=False, restores=True)),
    ("nor those that wait for their hosts", BOTH_LOST | dict(kept=kept("cluster.restoring", "db1/member.key", "db2/member.key")),
     dict(rebuilds=False, restores=True)),
    ("a restore that loses its servers begins again", BOTH_LOST | dict(kept=kept("cluster.restoring")), dict(rebuilds=True)),
    ("a finished restore is not announced again", RESTORED | dict(restore="latest"), dict(steps=[])),
    ("and takes no other target", RESTORED | dict(restore="2026-11-21T18:04Z"), dict(problems="already been restored")),
    ("an observer is no evidence", ELSEWHERE | dict(statuses=[status("db1- wit1- obs1", self="obs1")]), dict(problems="No witness")),
    ("former hosts are named", BOTH_LOST | dict(logins={"db1": "ssh old1"}), dict(notes="stay off: db1")),
    ("an unreadable log is not given up unasked", BOTH_LOST | dict(statuses=[status("wit1", witness_log={"listed": True})]),
     dict(problems="cannot be read")),
    ("damage is reported", BOTH_LOST | dict(statuses=[status("wit1", witness_log={"to": {}, "damaged": True})]), dict(notes="may be lost")),
    ("an empty log is no obstacle", BOTH_LOST | dict(statuses=[status("wit1", witness_log={"listed": True, "used_bytes": 0})]),
     dict(saves_wal=False)),

    ("a new cluster starts with its settings", NEW | FIRST, dict(init_options=["--parameter=archive_mode = 'on'", "--hba=a"])),
    ("a rebuilt one also archives at once", BOTH_LOST | FIRST, dict(init_options="--parameter=archive_command.*--hba=a")),
    ("and is neither restarted nor drilled", BOTH_LOST, dict(may_restart=False, drills=False)),
    ("except on request", BOTH_LOST | dict(drill=True, restart=True), dict(may_restart=True, steps="drill")),
    ("a first server that does not start can be corrected", dict(kept=kept("cluster.new")), dict(corrects=True)),
    ("an unreachable replacement is explained", ONE_DOWN | dict(replace=["db2"]), dict(notes="db2 cannot be replaced.*ssh-keygen")),

    ("an unset durability is left alone", dict(status=status("db1", **STRICT)), dict(steps=[], durability={"mode": "strict", "sites": 2})),
    ("so is an equal one", dict(status=status("db1", **STRICT), durability="strict"), dict(steps=[])),
    ("another is set", dict(status=status("db1", **STRICT), durability="sync"), dict(steps=["Set the durability to sync"])),
    ("a new cluster starts with it", NEW | dict(durability="strict"), dict(init_options=["--durability=strict"], sets_durability=False)),
    ("a rebuild keeps what the witness reports", STRICT_LOST | dict(recorded={"mode": "sync"}),
     dict(init_options="--durability=strict . --sites=2", steps="durability strict", notes=[])),
    ("unless the variable differs", STRICT_LOST | dict(durability="sync"), dict(init_options="--durability=sync")),
    ("or only one site is left", STRICT_LOST | dict(hosts=hosts("db1+ db2+ wit1")), dict(init_options="strict . --boot", notes="all in one")),
    ("--sites overrides it too", STRICT_LOST | dict(init_options=["--sites", "1"]), dict(init_options="strict . --boot")),
    ("async needs no second site", STRICT_LOST | dict(durability="async"), dict(init_options="async . --boot")),
    ("an outdated --durability is named", STRICT_LOST | dict(init_options=["--durability=sync"]), dict(notes="strict, overrides")),
    ("strict waits for a standby", ONE_DOWN | dict(durability="strict"), dict(steps=[], notes="cannot become strict")),
    ("but sync does not", ONE_DOWN | dict(durability="sync"), dict(sets_durability=True)),
    ("without a survivor, the last play counts", ALL_LOST | dict(recorded={"mode": "strict"}), dict(init_options="=strict", notes="last play")),
    ("or else the plan says that it is unknown", ALL_LOST, dict(notes="set pgmesh_durability")),

    ("a schedule's command is compared", STORED | dict(schedules={"full": FULL}), dict(steps="schedules: full")),
    ("without its test", STORED | dict(schedules={"full": FULL | {"command": "old"}}), dict(steps=[])),
    ("parameters are shown", dict(parameters={"set": ["a = '1'"], "unset": ["b"]}), dict(steps=["Set a = '1'", "Unset b"])),
    ("so is a restart that is allowed", dict(parameters={"set": ["a"], "unset": []}, restart=True), dict(steps="Restart")),
    ("rules are compared", dict(wanted_rules=[" a ", "c"]), dict(steps=["Remove the rule: b", "Add the rule: c"])),
    ("in their order", dict(wanted_rules=["b", "a"]), dict(steps=["Reorder the rules"])),
    ("without their passwords", dict(wanted_rules=["a", "b", "ldapbindpasswd=x"]), dict(steps=["Add the rule: ldapbindpasswd=..."])),
    ("an equal schedule is no step", SCHEDULED | dict(schedules={"full": {"cron": "0 2 * * *", True: "standby"}}), dict(steps=[])),
    ("others are", SCHEDULED | dict(schedules={"full": None, "diff": {"every": "1d"}}), dict(steps="Set .*diff.*Remove .*full")),
]

# ---- what a play cannot apply ----

VIEW = dict(
    status=dict(cluster="orders", durability="sync", rule="majority", backup={"schedules": [{"name": "full"}]}, members=[
        dict(name="db1", role="database", site="fra", state="up", vote=True, addresses=["10.0.1.11:7400"], server_version_num=170006)]),
    parameters=[{"name": name} for name in ("archive_mode", "work_mem", "pgmesh.regions")],
    overridden=[dict(name="jit", member="db1", state="altered")],
)
HOST = dict(name="db1", role="database", site="fra", address="10.0.1.11", major="0", options=[], services=[], start_parameters="shared_buffers")
INVENTORY = dict(init_options=[], durability="", parameters=["Work_Mem"], changes=[], may_restart=False, has_backup=True,
                 schedules=["full"])
DIFFERENCES = [
    ({}, []),
    (dict(address="10.0.1.11:7400", major=17, init_options=["--rule=auto", "--sites=1"], changes=["work_mem = '1'"]), []),
    (dict(site="ams"), "site fra, not ams"),
    (dict(address="10.0.1.1"), "member address"),
    (dict(major=18), "PostgreSQL 17, not 18"),
    (dict(options=["data_dir"]), "data_dir"),
    (dict(services=["pgmesh-http@db1"]), "never turns off"),
    (dict(init_options=["--durability", "strict", "--sites=2", "--no-vote=db1"]), "has sync.*has 1.*votes"),
    (dict(parameters=["jit"]), "also sets work_mem,.*ALTER SYSTEM"),
    (dict(has_backup=False), "archive_mode.*schedule full"),
    (dict(changes=["shared_buffers = '1GB'"]), "restart=true: shared_buffers"),
    (dict(changes=["shared_buffers"], may_restart=True), []),
]


def check_differences():
    for edit, expected in DIFFERENCES:
        host, inventory = ({key: edit.get(key, value) for key, value in base.items()} for base in (HOST, INVENTORY))
        check(f"difference: {edit}", {"found": differences.list_differences(inventory | {"hosts": [host]}, VIEW)}, {"found": expected})


# ---- the packages ----

DEBIAN = dict(
    family="Debian", role="database", exists=False, upgrades=False, purposes=["backup"], installed={}, running_major=0, wanted_major=0,
    allows_untested=False, directory="", files=[],
)
EL = dict(family="RedHat")
PGDG = "postgresql17-server postgresql17-contrib pgbackrest"
MEMBER = dict(exists=True, installed=dict.fromkeys(["pgmesh-common", "pgmesh-node", "pgmesh", "pgmesh-pg15", "pgbackrest"], "0.4"))
DASHBOARD = MEMBER | dict(purposes=["dashboard"], directory="d")

PACKAGES = [
    ("Debian gets its own version", {}, "default=15 postgresql-15 postgresql-18 pgbackrest",
     dict(others=["postgresql-15", "pgbackrest"], unavailable=[])),
    ("or else the newest that is supported", {}, "default=19 postgresql-17 postgresql-18 postgresql-19", dict(major=18)),
    ("an old version is refused", {}, "default=14 postgresql-14", dict(problems="15 to 18, not 14")),
    ("so is an untested one", dict(wanted_major=19), "", dict(problems="not 19")),
    ("unless it is allowed", dict(wanted_major=19, allows_untested=True), "", dict(major=19)),
    ("a new member gets the cluster's version", dict(running_major=19, wanted_major=15), "", dict(major=19)),
    ("which a newer one would hide", dict(running_major=15, installed={"postgresql-17": "17"}), "", dict(problems="Remove the newer")),
    ("empty package lists are noticed", {}, "", dict(unavailable="postgresql")),
    ("EL gets contrib", EL, PGDG + " libssh2", dict(others="postgresql17-contrib", unavailable=[])),
    ("and needs EPEL for backups", EL, PGDG, dict(unavailable="libssh2. Enable EPEL")),
    ("unless it has pgBackRest", EL | dict(installed={"pgbackrest": "2"}), PGDG, dict(unavailable=[])),
    ("and needs PGDG", EL, "", dict(unavailable="postgresql17-server. Enable PGDG")),
    ("a witness needs neither", EL | dict(role="witness"), "", dict(others=[], unavailable=[])),
    ("a member needs nothing", MEMBER | dict(directory="d"), "", dict(own=[], others=[])),
    ("a further package does not upgrade it", DASHBOARD | dict(files=["d/pgmesh-http_0.4_amd64.deb"]), "", dict(own=["pgmesh-http"], pin="=0.4")),
    ("an upgrade includes the library", MEMBER | dict(upgrades=True), "", dict(own="pgmesh-pg15", pin="")),
    ("two versions of a file are refused", DASHBOARD | dict(files=["pgmesh-http_1.deb", "pgmesh-http_2.deb"]), "", dict(problems="one version")),
    ("an application host gets only PgBouncer", dict(role="application", purposes=["backup", "pgbouncer"]), "", dict(others=["pgbouncer"])),
    ("a missing commit library is named", dict(purposes=["library"], wanted_major=17, directory="d",
     files=[f"pgmesh{name}_1.deb" for name in ("", "-common", "-node", "-pg15")]), "", dict(notes="no pgmesh-pg17")),
    ("a source rpm is ignored", DASHBOARD | EL | dict(files=["pgmesh-http-1.src.rpm", "pgmesh-http-1.x86_64.rpm"]), "", {}),
]

VARIABLES = [
    ("pgmesh_tls", dict(notes=[])),
    ("pgmesh_backups", dict(problems="Use pgmesh_backup,")),
    ("pgmesh_backup_schedule", dict(problems="Use pgmesh_backup_schedules")),
    ("pgmesh_ssl", dict(notes="meant pgmesh_tls")),
    *(("pgmesh_" + word, dict(problems="Use")) for word in "tsl replce drilll durabilaty keepwal parameteres".split()),
    *(("pgmesh_" + word, dict(notes="ignores")) for word in "user database key size sites delay rule upgraded backup_dir".split()),
    ("pgmesh_backup_mount", dict(notes="pgmesh_backup_mount")),
]

DATABASE = {"id": 1, "repo-key": 1, "version": "15"}
STANZA = dict(name="orders", db=[DATABASE], backup=[{"database": DATABASE}], repo=[{"status": {"message": "no valid backups"}}])
BACKUPS = [
    ("a backup of the server's version will do", STANZA, 15, {}),
    ("one of another version will not", STANZA, 17, dict(problems="pgmesh_postgresql=15")),
    ("nor will an empty repository", STANZA | dict(backup=[]), 15, dict(problems="no valid backups")),
]


def find(pattern, path):
    return sorted(set(re.findall(pattern, path.read_text(), re.MULTILINE)))


def check_copies(known):
    """Some facts must be written down twice."""
    version = find(r"^VERSION *:= (.*)", TREE / "Makefile")[0]
    pages = ["deploy/ansible.md", "runbooks/rebuild.md", "reference/ansible-variables.md"]
    for name, found, wanted in [
        ("every variable has a specification", find(r"^ +(pgmesh_\w+):", ROLE / "meta/argument_specs.yml"), known),
        ("and is in the manual", [name for page in pages for name in find(r"\bpgmesh_\w+", TREE / "docs" / page)], known),
        ("the collection has pgmesh's version", find(r"^version: (\S+)", ROLE / "../../galaxy.yml"), [version + ".0" * (version.count(".") == 1)]),
        ("the role knows the supported versions", find(r"INSTALLED_(?:OLDEST|TESTED) = (\d+)", TREE / "mesh/io/system/pg_install.h"),
         [str(packages.OLDEST), str(packages.NEWEST)]),
    ]:
        check(name, {"problems": sorted(set(found) ^ set(wanted))}, {})


def check_settings():
    """The filters need only the name of Ansible's exception."""
    sys.modules["ansible.errors"] = types.SimpleNamespace(AnsibleFilterError=ValueError)
    filters = importlib.import_module("pgmesh")
    for value, expected in [(None, []), ("", []), (False, ["keep_wal=0"]), ("8GB", ["keep_wal=8GB"])]:
        check(f"settings: pgmesh_keep_wal {value!r}", {"lines": filters.format_keep_wal(value)}, {"lines": expected})

    for address, expected in [
        ("10.0.1.1:7401,pg=10.1.1.1", "10.0.1.1:8008,127.0.0.1:8008"),
        ("fd00::1", "[fd00::1]:8008,127.0.0.1:8008"),
        ("db1.example.org", "0.0.0.0:8008"),
    ]:
        check("settings: the dashboard of " + address, {"line": filters.format_http_listen(address)}, {"line": "http_listen=" + expected})

    def apply(conf, settings):
        return filters.apply_settings(conf, settings, "", "archive_within = 60s\nscrub_every = 7d")

    with_log = apply("", ["keep_wal=8GB"])
    for name, conf, expected in [
        ("without its variable, the witness log is turned off", with_log, [("keep_wal", "0")]),
        ("an overridden line returns", apply("archive_within = 60s", ["archive_within=30s"]), [("archive_within", "60s")]),
        ("unless it came from the inventory", apply("lease = 3s", ["lease=3s"]), []),
        ("but a protection stays on", apply("archive_within = 30s", ["archive_within=30s"]), [("archive_within", "60s")]),
        ("a rule from the inventory goes", apply("pg_hba = 'local all all peer'", ["pg_hba=local all all peer"]), []),
        ("a log that was turned off stays off", apply(with_log, []), [("keep_wal", "0")]),
        ("a log that was set by hand stays", "keep_wal = 1GB\n", [("keep_wal", "1GB")]),
    ]:
        check("settings: " + name, {"lines": filters.read_settings(apply(conf, []))}, {"lines": expected})

    host = "local_port_listen = *\nlog_level = debug\n" + filters.format_record(["local_port_listen=*"])
    check("settings: a host loses only its deleted options", {"names": filters.list_deleted(host, [])}, {"names": ["local_port_listen"]})


def main():
    known = find(r"^(pgmesh_\w+):", ROLE / "defaults/main.yml")
    for name, facts, expected in PLANS:
        check("plan: " + name, planner.make_plan(STEADY | facts), expected)
    for name, stanza, major, expected in BACKUPS:
        check("rebuild: " + name, {"problems": planner.check_backups([stanza], major).splitlines()}, expected)
    for name, facts, offer, expected in PACKAGES:
        check("packages: " + name, packages.choose_packages(DEBIAN | facts, offer.split()), expected)
    for name, expected in VARIABLES:
        check("variable: " + name, variables.judge_variables([name], known), expected)
    for value, expected in [("", dict(notes=[])), (None, dict(notes=[])), ("y", dict(notes="as false")), ("ture", dict(problems="true or"))]:
        check(f"switch: {value!r}", variables.judge_variables([], known, {"pgmesh_tls": value}), expected)
    check_differences()
    left = planner.drop_bootstrap(["--bootstrap", "follow", "--durability=strict", "--from=host=old"])
    check("rebuild: the first source of the data is forgotten", {"options": left}, dict(options=["--durability=strict"]))
    check_copies(known)
    check_settings()
    return 1 if failures else 0


sys.exit(main())
