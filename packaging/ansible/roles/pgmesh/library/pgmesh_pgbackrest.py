"""Tries a configuration of pgBackRest with the commands that archiving depends on."""

import contextlib
import json
import os
import shutil
import signal
import tempfile
import time
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = """
module: pgmesh_pgbackrest
short_description: Try a configuration of pgBackRest
description:
  - Every step except C(archive) works on a copy of the configuration, and needs no running server.
options:
  step:
    description:
      - C(read) returns the numbers of the repositories in which the stanza is C(found) and C(missing), and the C(errors) of the others.
      - C(create) creates the stanza where it is missing.
      - C(push) sends a small file to every repository with C(archive-push), and removes it again.
      - C(archive) installs the configuration on a primary that archives, and takes it back unless WAL is then archived.
        It returns C(has_gap) unless the repository has the file that was archived last before that.
    type: str
    choices: [read, create, push, archive]
    required: true
  stanza:
    description: The name of the stanza.
    type: str
    required: true
  content:
    description: The stanza's configuration file.
    type: str
    required: true
  server:
    description: The options C(data_dir), C(pg_port) and C(socket_dir) of this host's server.
    type: dict
    required: true
"""

INCLUDES = Path("/etc/pgbackrest/conf.d")
UNREADABLE = 99  # the status of a repository in "pgbackrest info"
ARCHIVE_S = 150  # longer than pgBackRest's own timeouts
ATTEMPTS = 3  # PostgreSQL then pauses for a minute.
SWITCH = "SELECT pg_create_restore_point('pgmesh archive trial'), pg_switch_wal()"
ARCHIVES = """SELECT NOT pg_is_in_recovery() AND current_setting('archive_mode') <> 'off'
    AND current_setting('archive_command') LIKE '%pgbackrest%'"""


class TrialError(Exception):
    pass


def run_as_postgres(module: Any, argv: list[str]) -> str:
    """pgBackRest only warns of an unknown option."""
    rc, stdout, stderr = module.run_command(["runuser", "-u", "postgres", "--"] + argv, cwd="/", expand_user_and_vars=False)
    if rc != 0 or "WARN: configuration file" in stdout + stderr:
        raise TrialError((stderr or stdout).strip())
    return str(stdout)


def write_stanza(path: Path, content: str) -> None:
    draft, name = tempfile.mkstemp(dir=path.parent, prefix=".pgmesh-")
    try:
        with open(draft, "w", encoding="utf-8") as file:
            file.write(content)
            file.flush()
            shutil.chown(name, group="postgres")
            os.fchmod(draft, 0o640)
            os.fsync(draft)
        os.replace(name, path)
    finally:
        Path(name).unlink(missing_ok=True)


def read_repositories(module: Any, pgbackrest: list[str]) -> dict[str, Any]:
    info = json.loads(run_as_postgres(module, pgbackrest + ["--output=json", "info"]))[0]
    errors = {each["key"]: each["status"]["message"] for each in info["repo"] if each["status"]["code"] == UNREADABLE}
    found = {database["repo-key"] for database in info["db"]}
    return {
        "found": sorted(found),
        "missing": sorted({each["key"] for each in info["repo"]} - found - set(errors)),
        "errors": ["repo%d: %s" % error for error in errors.items()],
        "has_backup": len(info["backup"]) > 0,
        "has_data": Path(module.params["server"]["data_dir"], "global/pg_control").exists(),
        "archives": [{"repo": archive["database"]["repo-key"], "id": archive["id"]} for archive in info["archive"]],
    }


def push_probe(module: Any, pgbackrest: list[str], scratch: Path, seen: dict[str, Any]) -> None:
    """A WAL segment would not do, because pgBackRest writes nothing if a repository already has it."""
    probe = scratch / scratch.name
    probe.write_text("The Ansible role of pgmesh has tested archiving with this file. You can remove it.\n")
    probe.chmod(0o644)

    options = ["--no-archive-async", "--reset-archive-push-queue-max"] + ["--reset-pg1-path"] * (not seen["has_data"])
    try:
        run_as_postgres(module, pgbackrest + options + ["archive-push", str(probe)])
    finally:
        # A repository may forbid deletions, and the file does no harm there.
        for archive in seen["archives"]:
            stored = "archive/%s/%s/%s" % (module.params["stanza"], archive["id"], probe.name)
            with contextlib.suppress(TrialError):
                run_as_postgres(module, pgbackrest + ["--repo=%d" % archive["repo"], "repo-rm", stored])


def try_copy(module: Any, name: str) -> dict[str, Any]:
    given = module.params
    with tempfile.TemporaryDirectory(dir="/run", prefix="pgmesh-trial-") as directory:
        scratch = Path(directory)
        scratch.chmod(0o755)
        for other in INCLUDES.glob("*.conf"):
            (scratch / other.name).symlink_to(other)
        write_stanza(scratch / name, given["content"])

        pgbackrest = ["pgbackrest", "--stanza=" + given["stanza"], "--config-include-path=" + directory]
        seen = read_repositories(module, pgbackrest)
        if given["step"] == "create":
            run_as_postgres(module, pgbackrest + ["--no-online", "stanza-create"])
        if given["step"] == "push":
            push_probe(module, pgbackrest, scratch, seen)
        return dict(seen, changed=given["step"] == "create")


def ask_server(module: Any, query: str) -> str:
    server = module.params["server"]
    address = ["-h", server["socket_dir"].split(",")[0], "-p", str(server["pg_port"])]
    return run_as_postgres(module, ["timeout", "30", "psql", "-XAtqw", "-c", query] + address).strip()


def count_pushes(module: Any) -> list[int]:
    return [int(count) for count in ask_server(module, "SELECT archived_count, failed_count FROM pg_stat_archiver").split("|")]


def await_archiver(module: Any) -> None:
    """The first push may have begun with the former options. Any two count, so that a backlog does not undo a repair."""
    archived_before, failed_before = count_pushes(module)
    ask_server(module, SWITCH)
    ask_server(module, SWITCH)

    until = time.monotonic() + ARCHIVE_S
    while True:
        archived, failed = count_pushes(module)
        if archived >= archived_before + 2:
            return
        if failed >= failed_before + ATTEMPTS or time.monotonic() > until:
            raise TrialError("PostgreSQL could not archive WAL with the new options. Its log on this host has the reason.")
        time.sleep(0.5)


def has_segment(module: Any, segment: str) -> bool:
    with tempfile.TemporaryDirectory(dir="/var/tmp", prefix="pgmesh-trial-") as directory:
        shutil.chown(directory, "postgres")
        options = ["--stanza=" + module.params["stanza"], "--no-archive-async"]
        with contextlib.suppress(TrialError):
            run_as_postgres(module, ["pgbackrest"] + options + ["archive-get", segment, directory + "/segment"])
        return Path(directory, "segment").exists()


def push_histories(module: Any) -> None:
    """A new backup does not replace these files. A failure must not keep the play from starting that backup."""
    for history in Path(module.params["server"]["data_dir"], "pg_wal").glob("*.history"):
        try:
            run_as_postgres(module, ["pgbackrest", "--stanza=" + module.params["stanza"], "--no-archive-async", "archive-push", str(history)])
        except TrialError as error:
            module.warn("Could not archive %s, which a rebuild may need: %s" % (history, error))


def try_archiver(module: Any, path: Path) -> dict[str, bool]:
    """Only the server itself compresses, uses the spool, and is confined by its service."""
    is_running = Path(module.params["server"]["data_dir"], "postmaster.pid").exists()
    is_standby = Path(module.params["server"]["data_dir"], "standby.signal").exists()
    if not path.exists() or not is_running or is_standby or ask_server(module, ARCHIVES) != "t":
        return {"changed": False}

    # An interrupted play must not leave options that have not passed.
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: None)
    former = path.read_text(encoding="utf-8")
    last = ask_server(module, "SELECT last_archived_wal FROM pg_stat_archiver")
    write_stanza(path, module.params["content"])
    try:
        await_archiver(module)
    except BaseException:
        write_stanza(path, former)
        ask_server(module, SWITCH)  # This ends the archiver's pause.
        raise

    # A repository that was copied to its new place lacks the WAL that has been archived since.
    has_gap = not last or not has_segment(module, last if last.endswith((".history", ".partial")) else last[:24])
    if has_gap:
        push_histories(module)
    return {"changed": True, "has_gap": has_gap}


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "step": {"type": "str", "choices": ["read", "create", "push", "archive"], "required": True},
            "stanza": {"type": "str", "required": True},
            "content": {"type": "str", "required": True, "no_log": True},
            "server": {"type": "dict", "required": True},
        }
    )
    name = "pgmesh-%s.conf" % module.params["stanza"]
    try:
        if module.params["step"] == "archive":
            module.exit_json(**try_archiver(module, INCLUDES / name))
        module.exit_json(**try_copy(module, name))
    except (TrialError, OSError) as error:
        module.fail_json(msg="pgBackRest does not work with pgmesh_backup. Check its options and the repositories. %s" % error)


if __name__ == "__main__":
    main()
