"""Compares the inventory with the cluster, and decides what a play does. Nothing here reads or changes a host.

Besides the keys, the directory pgmesh_keys records unfinished work, so that an interrupted play can be repeated:

    NAME/                           the files of a member that has never been started
    NAME.adding, NAME.replacing     a new member that has yet to get its place and its vote
    cluster.new                     the first play has not ended
    cluster.lost                    a rebuild is setting the old cluster aside, and no new member is installed yet
    cluster.restoring               the keys are those of a rebuilt cluster, whose first play has not ended

Its file durability.json has the mode that the last play left, for a rebuild that no member survives.
"""

import re
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field
from typing import Any, Optional

Json = dict[str, Any]

# A member that has only just started may not have heard the others yet.
SETTLED_MS = 10000

NEW_HOST_KEY = "If SSH refuses the new key of a reinstalled host, run ssh-keygen -R ADDRESS."


@dataclass(frozen=True)
class Host:
    host: str
    name: str
    role: str
    takes_part: bool = False  # The remaining fields are known only if it does.
    exists: bool = False
    is_served: bool = False  # It is an application host, and its cluster has a primary.
    cluster: str = ""  # The checksum of its cluster file.
    login: str = ""
    site: str = ""
    target: str = ""  # Its option restore_to.
    packages: list[str] = field(default_factory=list)
    edits: list[str] = field(default_factory=list)
    services: list[str] = field(default_factory=list)  # Those that are stopped or disabled.
    problems: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Survey:
    cluster: str
    group: str
    directory: str  # It is empty without pgmesh_keys.
    hosts: list[Host]
    kept: dict[str, str]  # The checksum of each file in the directory.
    logins: dict[str, str]  # How pgmesh.conf reaches each member.
    status: Json  # The best-informed member's, or empty.
    statuses: list[Json]  # For a rebuild, those of all members that answer, in the inventory or not.
    replace: list[str]
    remove: list[str]
    restore: str
    upgrade: bool
    restart: bool
    drill: bool
    has_backup: bool
    parameters: dict[str, list[str]]  # The arguments of "pgmesh set" and "pgmesh unset".
    rules: list[str]
    wanted_rules: Optional[list[str]]
    schedules: dict[str, Optional[Json]]
    users: list[str]  # These two have what is missing or differs.
    databases: list[str]
    durability: str = ""
    recorded: Json = field(default_factory=dict)  # The contents of durability.json.
    init_options: list[str] = field(default_factory=list)
    stored: dict[str, str] = field(default_factory=dict)  # The cluster's parameters.

    @property
    def members(self) -> list[Host]:
        return [host for host in self.hosts if host.role != "application"]

    @property
    def servers(self) -> list[Host]:
        return [host for host in self.hosts if host.role == "database"]

    @property
    def roster(self) -> dict[str, Json]:
        return {member["name"]: member for member in self.status.get("members", []) if member["state"] != "revoked"}


@dataclass
class Plan:
    creates: bool = False
    rebuilds: bool = False  # The play sets a lost cluster aside, and creates another.
    restores: bool = False  # The data comes from a backup, which an earlier play may have begun to restore.
    saves_wal: bool = False
    gives_up_wal: bool = False
    is_new: bool = False
    needs_root: bool = False
    corrects: bool = False  # The members run, but the first server has not started.
    may_restart: bool = False
    drills: bool = False
    sets_durability: bool = False
    durability: Json = field(default_factory=dict)  # The "mode" and the "sites" after this play, if they are known.
    init_options: list[str] = field(default_factory=list)
    restore_from: str = ""
    replace: list[str] = field(default_factory=list)
    add: list[str] = field(default_factory=list)
    remove: list[str] = field(default_factory=list)
    clean: list[str] = field(default_factory=list)
    down: list[str] = field(default_factory=list)
    steps: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)


def mention(text: str, names: Iterable[str]) -> list[str]:
    """Returns the sentence with the names in the place of %s, or nothing if there are none."""
    listed = ", ".join(dict.fromkeys(names))
    return [text.replace("%s", listed)] if listed else []


def group_by_text(pairs: Iterable[tuple[str, str]]) -> list[str]:
    hosts: dict[str, list[str]] = {}
    for host, text in pairs:
        hosts.setdefault(text, []).append(host)
    return [f"{', '.join(names)}: {text}" for text, names in hosts.items()]


def is_heard(member: Json) -> bool:
    return member["state"] in ("up", "late")


def choose_view(views: list[Json]) -> Json:
    """Returns the report of the member that knows the latest cluster state, preferably the primary."""

    def rank(view: Json) -> tuple[int, int, bool]:
        status = view["status"]
        return status.get("term") or 0, status.get("version") or 0, status["self"] == status.get("primary")

    nothing: Json = {"status": {}, "parameters": [], "overridden": [], "rules": []}
    return max((view for view in views if view["status"]), key=rank, default=nothing)


def find_major(status: Json) -> int:
    """Returns the cluster's major version of PostgreSQL, or 0 if it is unknown."""
    members = [member for member in status.get("members", []) if member["state"] != "revoked" and member.get("server_version_num")]
    members.sort(key=lambda member: bool(member["name"] != status.get("primary")))
    return int(members[0]["server_version_num"]) // 10000 if members else 0


# ---- what stops a play ----


def check_names(survey: Survey) -> list[str]:
    names = [host.name for host in survey.members]
    return (
        mention("Several hosts have the member name %s. Give each its own pgmesh_name.", (name for name in names if names.count(name) > 1))
        + mention(
            f"pgmesh_remove names %s, which is still in the group {survey.group}. To remove it, also delete it from the group.",
            (host.name for host in survey.hosts if host.name in survey.remove),
        )
        + mention(
            f"pgmesh_replace names %s, which is not in the group {survey.group}. List its new host there, under the same name.",
            (name for name in survey.replace if name not in [host.name for host in survey.hosts]),
        )
    )


def check_keys(survey: Survey, plan: Plan) -> list[str]:
    existing = [host for host in survey.members if host.exists]
    if not survey.directory:
        return mention(
            "The cluster exists on %s, but not on all hosts. To add a host, set pgmesh_keys, or use pgmesh member add. If the first play "
            f"failed, remove /etc/pgmesh/MEMBER and /var/lib/pgmesh/MEMBER on every host, and /root/{survey.cluster} on the first.",
            (host.host for host in existing if plan.creates),
        )

    # The keys may have been lost together with the servers.
    if plan.rebuilds and "operator/cluster" not in survey.kept:
        return []
    return mention(
        f"There is a member on %s, but {survey.directory} does not contain the keys of its cluster. Copy the cluster's root.key and its "
        f"directory operator there. If an earlier play left them in /root/{survey.cluster} on the first host, move them from there.",
        (host.host for host in existing if host.cluster != survey.kept.get("operator/cluster")),
    )


def check_loss(survey: Survey) -> list[str]:
    """A rebuild needs evidence that the servers are gone, because two clusters would write to one backup repository."""
    installed = mention(
        "pgmesh_restore needs empty database hosts, but a member is installed on %s. If the cluster works, omit the variable. "
        "Otherwise see docs/runbooks/restore.md.",
        (host.host for host in survey.servers if host.exists),
    )
    alive = mention(
        "pgmesh_restore is for a cluster that has lost all database servers, but these are running: %s. Check the inventory's addresses.",
        (
            member["name"]
            for status in survey.statuses
            for member in status["members"]
            if member["role"] == "database" and member["state"] != "revoked" and (is_heard(member) or member["name"] == status["self"])
        ),
    )
    served = mention(
        "The cluster that %s uses has a running primary. If this is a rehearsal, remove that host from the inventory.",
        (host.host for host in survey.hosts if host.is_served),
    )
    if installed or alive or served or "cluster.lost" in survey.kept:
        return installed or alive or served

    answering = [status["self"] for status in survey.statuses if status["uptime_ms"] >= SETTLED_MS]
    silent = mention(
        "%s may know of a running server or of later commits, but does not answer or has only just started. "
        "Start it and repeat the play, or give it up with -e pgmesh_replace=NAME.",
        (host.name for host in survey.members if host.exists and host.name not in answering + survey.replace),
    )
    emptied = {host.login for host in survey.members if host.takes_part and not host.exists}
    servers = [host.name for host in survey.servers]
    # An observer has no vote, so the others do not notice if it is cut off.
    witnesses = {member["name"] for status in survey.statuses for member in status["members"] if member["role"] == "witness"}
    if silent or witnesses & set(answering) or (survey.logins and set(survey.logins.values()) <= emptied) or set(servers) <= set(survey.replace):
        return silent
    return [
        "No witness of the old cluster confirms that its servers are lost. A rebuild beside a running cluster would spoil its backups. "
        f"If the servers are gone for good, or the repository is a copy, also pass -e pgmesh_replace={','.join(servers)}."
    ]


def check_backups(info: list[Json], major: int) -> str:
    """Returns why a server of this version could not restore from the repository that "pgbackrest info" describes, if so."""
    stanza = info[0]
    if not stanza["backup"]:
        reasons = "; ".join(repository["status"]["message"] for repository in stanza.get("repo", [stanza]))
        return f"This host finds no backup of {stanza['name']}: {reasons}. Check pgmesh_backup, and mount the repository."

    source = stanza["backup"][-1]["database"]
    version = next(db["version"] for db in stanza["db"] if (db["id"], db["repo-key"]) == (source["id"], source["repo-key"]))
    if version != str(major):
        return f"The last backup is of PostgreSQL {version}. Remove PostgreSQL {major} from this host, and set pgmesh_postgresql={version}."
    return ""


# ---- decisions ----


def drop_bootstrap(options: list[str]) -> list[str]:
    """Returns the options of "pgmesh init" without those that say where the cluster's first data came from."""
    names = ("--bootstrap", "--from", "--to")
    return [option for before, option in zip([""] + options, options) if before not in names and option.partition("=")[0] not in names]


def has_restored(survey: Survey) -> bool:
    return any(member.get("ready") for member in survey.roster.values())


def plan_witness_log(survey: Survey, plan: Plan) -> None:
    logs = [status["witness_log"] for status in survey.statuses if status.get("witness_log")]
    plan.saves_wal = any("to" in log for log in logs)

    otherwise = "or give its commits up by naming the witness in pgmesh_replace."
    if plan.saves_wal and "root.key" not in survey.kept:
        plan.problems.append(f"Only the old root key can read the witness log. Put the keys into {survey.directory}, {otherwise}")
    if plan.saves_wal and any(log.get("damaged") for log in logs):
        plan.notes.append("The witness log is damaged. Only its readable part can be replayed, so the last commits may be lost.")
    if not plan.saves_wal and any(log.get("listed") and (log.get("damaged") or "used_bytes" not in log) for log in logs):
        plan.problems.append(f"The witness log cannot be read. Check its disk, {otherwise}")


def plan_restore(survey: Survey, plan: Plan) -> None:
    if not survey.has_backup:
        plan.problems.append("pgmesh_restore needs pgmesh_backup, which says where the backups are.")

    tool = f"pgbackrest --stanza={survey.cluster}"
    target = "" if survey.restore == "latest" else ' --type=time "--target=%t"'
    plan.restore_from = f"{tool} --pg1-path=%d{target} restore"
    keepers = [status["witness_log"].get("member") for status in survey.statuses if status.get("witness_log")]
    named = [host.name for host in survey.members if host.role == "witness" and host.name in survey.replace]
    plan.gives_up_wal = any(name in keepers or not any(keepers) for name in named)
    if not plan.rebuilds:
        if survey.restore and has_restored(survey):
            plan.problems += mention(
                "The data has already been restored up to %s. Finish with that value. For another time, use pgmesh restore afterwards.",
                (host.target for host in survey.servers if host.exists and host.target != survey.restore),
            )
        return

    plan.problems += check_loss(survey)
    if not plan.gives_up_wal:
        plan_witness_log(survey, plan)

    plan.init_options += ["--bootstrap=restore", "--to=" + survey.restore, "--from=" + plan.restore_from]
    plan.notes += mention(
        "The former hosts of these members are not in this play. Make sure that they are off, and stay off: %s.",
        (name for name, login in survey.logins.items() if login not in [host.login for host in survey.hosts]),
    )
    plan.notes += mention(
        "These hosts cannot join the new cluster until you remove the old one there (docs/guides/application-hosts.md): %s.",
        (host.host for host in survey.hosts if not host.takes_part),
    )


def read_durability(status: Json) -> Json:
    return {"mode": status["durability"], "sites": status.get("commit_sites", {}).get("wanted", 1)} if "durability" in status else {}


def recall_durability(survey: Survey, plan: Plan) -> Json:
    """Returns the durability of a lost cluster, as far as the new one can have it."""
    reported = read_durability(choose_view([{"status": status} for status in survey.statuses])["status"])
    former = dict(reported or survey.recorded)
    if not reported and not survey.durability:
        source = "that of the last play" if former else "that of a new cluster"
        plan.notes.append(f"No member reports the durability of the lost cluster, so it becomes {source}. To choose it, set pgmesh_durability.")

    given = dict(re.findall(r"--(durability|sites)[= ](\w+)", " ".join(map(str, survey.init_options))))
    if former and not survey.durability and given.get("durability", former["mode"]) != former["mode"]:
        plan.notes.append(f"The lost cluster's durability, {former['mode']}, overrides pgmesh_init_options. To change it, set pgmesh_durability.")

    if "sites" in given or (survey.durability or former.get("mode")) == "async":
        former.pop("sites", None)
    if former.get("sites") == 2 and len({host.site for host in survey.servers}) < 2:
        plan.notes.append("The lost cluster stored each commit in two sites, but the new servers are all in one.")
        former["sites"] = 1
    return former


def plan_durability(survey: Survey, plan: Plan) -> None:
    present = recall_durability(survey, plan) if plan.rebuilds else read_durability(survey.status)
    plan.durability = {**present, "mode": survey.durability} if survey.durability else present
    plan.sets_durability = not plan.creates and plan.durability != present

    if plan.creates and plan.durability:
        plan.init_options += ["--durability=" + plan.durability["mode"]] + ["--sites=2"] * (present.get("sites") == 2)


def plan_first_settings(survey: Survey, plan: Plan) -> None:
    """A restored server must archive from its first start. A new one gets these commands when its stanza exists."""
    later = () if plan.rebuilds else ("archive_command ", "restore_command ")
    plan.init_options += ["--parameter=" + setting for setting in survey.parameters["set"] if not setting.startswith(later)]
    plan.init_options += ["--hba=" + rule for rule in survey.wanted_rules or []]


def is_unfinished(survey: Survey, name: str) -> bool:
    return name + ".adding" in survey.kept or name + ".replacing" in survey.kept


def check_identities(survey: Survey) -> list[str]:
    """Services, owners of files and the backups' stanza follow from these, so a play cannot merely leave them as they are."""
    name = survey.status.get("cluster", survey.cluster)
    problems = [f"The cluster is named {name}, not {survey.cluster}. Correct pgmesh_cluster."] * (name != survey.cluster)

    for host in survey.members:
        role = survey.roster.get(host.name, {}).get("role", host.role)
        if host.exists and role != host.role:
            problems.append(f"{host.name} has the role {role}, not {host.role}. Correct pgmesh_role, or remove the member and add a new one.")
    return problems


def plan_newcomers(survey: Survey, plan: Plan) -> None:
    # The files of a first member need no further signature. For any other, the command that made them may have been cut short.
    empty = [host.name for host in survey.members if host.takes_part and not host.exists]
    newcomers = [name for name in empty if name + "/member.key" not in survey.kept or is_unfinished(survey, name)]
    if not newcomers:
        return

    if not any(host.exists for host in survey.servers):
        plan.problems.append(
            f"{survey.directory} contains the keys of a cluster, but none of its database servers takes part in this play. Include one. "
            "If all are lost, rebuild the cluster from its backups with -e pgmesh_restore=latest. "
            "To create another cluster, choose another directory."
        )
        return
    if not survey.status:
        plan.problems += mention("No member answers, so %s cannot join. Start the cluster first.", newcomers)
        return

    for name in newcomers:
        if name not in survey.roster:
            plan.add.append(name)
        elif name in survey.replace and is_heard(survey.roster[name]):
            plan.problems.append(f"{name} is running on another host, so it cannot be replaced. Check its address, or stop it first.")
        elif name in survey.replace:
            plan.replace.append(name)
        elif name + "/member.key" not in survey.kept:
            plan.problems.append(
                f"The cluster has a member {name}, but its host does not have its files. Check the host's address and its disks. "
                f"If the member is lost for good, run the playbook with -e pgmesh_replace={name}, which revokes its key."
            )

    # The cluster refuses a replacement while another new member has never run.
    if len(plan.replace) > 1:
        plan.problems += mention("A play can replace only one member. Leave %s out with --limit, and repeat it afterwards.", plan.replace[1:])


def plan_removals(survey: Survey, plan: Plan) -> None:
    if not survey.status:
        plan.problems += mention("No member in this play answers, so %s cannot be removed. Include a running member.", survey.remove)
        return

    plan.remove = [name for name in survey.remove if name in survey.roster]
    plan.clean = [name for name in survey.remove if name in survey.logins]
    plan.problems += mention(
        "%s is the primary, so it cannot be removed. Run pgmesh switchover first.",
        (name for name in plan.remove if name == survey.status.get("primary")),
    )

    listed = [host.name for host in survey.members] + survey.remove
    plan.notes += (
        mention("pgmesh_remove names %s, which is not a member.", (name for name in survey.remove if name not in plan.remove + plan.clean))
        + mention("The role has never reached %s, so stop it and delete its secrets yourself.", (n for n in plan.remove if n not in plan.clean))
        + mention(
            "These members are not in the inventory, and stay in the cluster unless pgmesh_remove names them: %s.",
            (name for name in survey.roster if name not in listed and "~" not in name),
        )
    )


def list_pending(survey: Survey) -> list[str]:
    waiting = [member["restart_for"] for member in survey.roster.values() if member.get("pending_restart")]
    return re.findall(r"[^, ]+", ",".join(waiting))


def plan_absences(survey: Survey, plan: Plan) -> None:
    handled = [host.name for host in survey.members if host.takes_part] + survey.remove
    missing = [name for name, member in survey.roster.items() if member["state"] in ("silent", "never") and member["role"] != "observer"]
    plan.down = [name for name in missing if name.partition("~")[0] not in handled]
    plan.notes += mention("These hosts take no part in this play: %s.", (host.host for host in survey.hosts if not host.takes_part))
    plan.notes += mention(
        "%s cannot be replaced without its host. " + NEW_HOST_KEY,
        (host.name for host in survey.members if not host.takes_part and host.name in survey.replace),
    )

    plan.notes += mention(
        "If PgBouncer runs on %s, it refuses a new or changed password until a play includes that host.",
        (host.host for host in survey.hosts if survey.users and host.role == "application" and not host.takes_part),
    )

    # The cluster would refuse this, and the play would end before the other edits.
    standbys = [name for name, member in survey.roster.items() if member["role"] == "database" and name != survey.status.get("primary")]
    if plan.sets_durability and survey.durability == "strict" and standbys and set(standbys) <= set(plan.down):
        plan.sets_durability = False
        plan.notes.append("The durability cannot become strict while all standbys are down.")

    plan.notes += mention("The cluster cannot become ready while these members are down: %s.", plan.down)
    if survey.upgrade or survey.drill or (survey.restart and list_pending(survey)):
        plan.problems += mention("An upgrade, a restart or a drill needs a healthy cluster. First start, replace or remove %s.", plan.down)
        if survey.status.get("paused"):
            plan.problems.append("An upgrade, a restart or a drill needs a cluster that can fail over. First run pgmesh resume.")

    # The hosts are upgraded before any service is started.
    plan.problems += mention(
        "An upgrade needs a healthy cluster, but %s is not running. First run the playbook without pgmesh_upgrade.",
        (host.name for host in survey.members if survey.upgrade and host.exists and host.name in missing),
    )


# ---- the steps, in the order of tasks/apply.yml ----


def describe_members(survey: Survey, plan: Plan) -> list[str]:
    present = [host for host in survey.hosts if host.takes_part]
    upgraded = [host.host for host in present if host.exists and survey.upgrade]
    steps = mention("Upgrade pgmesh where it is older, one host at a time: %s", upgraded)
    steps += group_by_text((host.host, "install " + ", ".join(host.packages)) for host in present if host.packages)

    if plan.rebuilds:
        steps += ["Check that the repository has a backup"] + ["Save the commits in the witness log"] * plan.saves_wal
        steps += mention("%s: stop the lost cluster's services, and set its files aside", (host.host for host in present if host.exists))
    if plan.creates:
        steps += mention(f"Create the cluster {survey.cluster}, with new keys and the members %s", (host.name for host in survey.members))
        steps += [f"Start it with durability {plan.durability['mode']}"] if plan.durability else []

    steps += mention("Replace %s, and revoke the old key", plan.replace) + mention("Add %s", plan.add)
    steps += group_by_text((host.host, edit) for host in present for edit in host.edits)
    steps += mention("Start and enable %s", (service for host in present for service in host.services))
    if plan.restores and not has_restored(survey):
        steps.append(f"Restore the data from the backups, up to: {survey.restore or 'the target of the last play'}")

    steps += mention("Finish admitting %s", (host.name for host in present if is_unfinished(survey, host.name) and not plan.creates))
    steps += mention("Remove %s, and revoke the key", plan.remove)
    return steps + mention("%s: stop the services and delete the secrets, but keep the data", plan.clean)


def describe_rules(present: list[str], wanted: Optional[list[str]]) -> list[str]:
    rules = present if wanted is None else [" ".join(rule.split()) for rule in wanted]
    steps = ["Remove the rule: " + rule for rule in present if rule not in rules]
    steps += ["Add the rule: " + rule for rule in rules if rule not in present]
    if not steps and rules != present:
        return ["Reorder the rules"]
    return [re.sub(r"(passwd|secrets)=.*", r"\1=...", step) for step in steps]


def has_other_commands(survey: Survey, name: str, options: Json) -> bool:
    """The status omits a schedule's commands, so they are read from its parameter (mesh/io/backup/backup_schedule.h)."""
    stored = re.search(r";run=(.*?)(?: #test=.*?;from=(.*))?$", survey.stored.get(f"pgmesh.backup_{name}_command", ""))
    command = options.get("command", f"pgbackrest --stanza={survey.cluster} --type={name} backup")
    return stored is not None and stored.groups("") != (command, options.get("test-from", ""))


def describe_schedules(survey: Survey) -> list[str]:
    wanted = survey.schedules
    present = {schedule["name"]: schedule for schedule in (survey.status.get("backup") or {}).get("schedules", [])}

    def differs(name: str, options: dict[Any, Any]) -> bool:
        if name not in present or has_other_commands(survey, name, options):
            return True
        shown = {**present[name], "test-every": (present[name].get("restore_test") or {}).get("every")}
        # YAML reads the name "on" as true.
        given = {"on": options.get(True, "primary"), **options}
        return any(shown.get(key) != given.get(key) for key in ("cron", "every", "on", "test-every"))

    changed = [name for name, options in wanted.items() if options and differs(name, options)]
    dropped = [name for name, options in wanted.items() if not options and name in present]
    return mention("Set the backup schedules: %s", changed) + mention("Remove the backup schedules: %s", dropped)


def describe_settings(survey: Survey, plan: Plan) -> list[str]:
    steps = ["Set " + setting for setting in survey.parameters["set"]] + mention("Unset %s", survey.parameters["unset"])
    may_need_restart = bool(steps or list_pending(survey) or any(host.edits for host in survey.servers))
    steps += describe_rules(survey.rules, survey.wanted_rules)
    if may_need_restart and plan.may_restart and not plan.creates:
        steps.append("Restart the servers that need it, one at a time, with a switchover")

    if not any(host.name == survey.status.get("primary") and not host.takes_part for host in survey.servers):
        steps += mention("Create the roles, or change their passwords: %s", survey.users)
        steps += mention("Create the databases, or change their owners: %s", survey.databases)
    if survey.has_backup and all(host.takes_part for host in survey.servers):
        steps += describe_schedules(survey)
        steps += ["Take a first backup"] * (plan.creates and any(survey.schedules.values()))
    return steps


def is_rebuild(restore: str, kept: dict[str, str], servers: dict[str, bool]) -> bool:
    """An unfinished restore continues as long as one of its servers is installed, or can be. Otherwise it begins again."""
    has_server = any(exists or name + "/member.key" in kept for name, exists in servers.items())
    return bool(restore) and not ("cluster.restoring" in kept and "cluster.lost" not in kept and has_server)


def make_plan(facts: Json) -> Json:
    # A host that takes part is described twice, and the later description is the complete one.
    hosts = {host["host"]: Host(**host) for host in facts["hosts"]}
    survey = Survey(**dict(facts, hosts=list(hosts.values())))

    plan = Plan(rebuilds=is_rebuild(survey.restore, survey.kept, {host.name: host.exists for host in survey.servers}))
    plan.restores = plan.rebuilds or "cluster.restoring" in survey.kept
    if survey.directory:
        plan.creates = plan.rebuilds or "operator/cluster" not in survey.kept
        plan.is_new = plan.creates or "cluster.new" in survey.kept
    else:
        plan.creates = any(host.takes_part and not host.exists for host in survey.hosts)

    # A rebuilt cluster has applications from its first moment.
    is_unused = plan.is_new and not plan.restores
    plan.may_restart, plan.drills = is_unused or survey.restart, is_unused or survey.drill
    plan.corrects = plan.is_new and bool(survey.status) and not has_restored(survey)
    plan_durability(survey, plan)

    plan.problems += check_names(survey) + check_keys(survey, plan)
    if "cluster.lost" in survey.kept and not survey.restore:
        plan.problems.append("A rebuild was interrupted. Repeat the play with pgmesh_restore.")
    if plan.restores:
        plan_restore(survey, plan)

    if plan.creates:
        plan_first_settings(survey, plan)
        plan.problems += mention(
            f"The cluster is created on all members of the group {survey.group} at once, and these are missing: %s. "
            "Make sure that all hosts are reachable, and run the playbook without --limit. " + NEW_HOST_KEY,
            (host.host for host in survey.members if not host.takes_part),
        )
    else:
        plan.problems += check_identities(survey)
        plan_newcomers(survey, plan)
        plan_removals(survey, plan)
        plan_absences(survey, plan)
    plan.needs_root = bool(plan.creates or plan.replace or plan.add or plan.remove)
    plan.problems += group_by_text((host.host, text) for host in survey.hosts for text in host.problems)
    plan.notes += group_by_text((host.host, text) for host in survey.hosts for text in host.notes)

    plan.steps = describe_members(survey, plan)
    plan.steps += [f"Set the durability to {survey.durability}"] * plan.sets_durability
    if survey.status or plan.is_new:
        plan.steps += describe_settings(survey, plan)
    elif survey.directory:
        plan.steps.append("Apply the parameters, rules, roles and schedules, which no member in this play could show")
    if plan.drills:
        plan.steps.append("Switch over and back, as a drill")
    return asdict(plan)


def format_plan(plan: Json, differences: list[str]) -> list[str]:
    steps = [f"{number}. {step}" for number, step in enumerate(plan["steps"], 1)]
    nothing = "This play changes nothing." if differences else "Nothing needs to change."
    return (steps or [nothing]) + ["Not applied: " + text for text in differences] + ["Note: " + note for note in plan["notes"]]


class FilterModule:
    def filters(self) -> dict[str, object]:
        functions = (check_backups, choose_view, drop_bootstrap, find_major, format_plan, is_rebuild, make_plan)
        return {"pgmesh_" + function.__name__: function for function in functions}
