"""Names the differences between the inventory and a running cluster that a play does not apply."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Union

Json = dict[str, Any]

ARCHIVING = ("archive_mode", "archive_command", "restore_command")
OVERRIDES = {
    "own": "its node.conf overrides it",
    "altered": "ALTER SYSTEM overrides it",
    "refused": "PostgreSQL rejects it",
    "managed": "pgmesh needs another value",
}
INIT_REMEDIES = {"durability": "Set pgmesh_durability.", "sites": "Use pgmesh durability sites.", "rule": "It applies only to a new cluster."}


@dataclass(frozen=True)
class Host:
    name: str
    role: str
    site: str
    address: str
    major: Union[int, str]  # pgmesh_postgresql, or 0. Older versions of Ansible pass a number as text.
    options: list[str]  # Those of pgmesh_member_options that differ from node.conf.
    services: list[str]  # Those that run although the inventory does not ask for them.
    start_parameters: str  # The names that need a restart.


@dataclass(frozen=True)
class Inventory:
    hosts: list[Json]  # Those that are installed and take part.
    init_options: list[str]
    durability: str
    parameters: list[str]
    changes: list[str]  # The arguments of this play's "pgmesh set" and "pgmesh unset".
    may_restart: bool
    has_backup: bool
    schedules: list[str]


def compare_member(host: Host, member: Json) -> Iterator[str]:
    if member["site"] != host.site:
        yield f"{host.name} has the site {member['site']}, not {host.site}. Remove the member, and add a new one."

    address = host.address.split(",")[0].strip()
    if not any(found.lower().startswith((f"{address}:".lower(), f"[{address}]:".lower())) or found == address for found in member["addresses"]):
        yield f"{host.name} has the address {', '.join(member['addresses'])}, not {address}. Use pgmesh member address."

    major = (member.get("server_version_num") or 0) // 10000
    if major and int(host.major) not in (0, major):
        yield f"{host.name} runs PostgreSQL {major}, not {host.major}. See docs/runbooks/major-upgrade.md."
    if host.options:
        yield f"{host.name} differs from pgmesh_member_options in {', '.join(host.options)}. Edit its node.conf."


def compare_init_options(inventory: Inventory, status: Json, members: dict[str, Json]) -> Iterator[str]:
    given = re.findall(r"(?m)^--([\w-]+)[=\n](\w[\w-]*)$", "\n".join(map(str, inventory.init_options)))
    present = {
        "durability": inventory.durability or status["durability"],
        "sites": str(status.get("commit_sites", {}).get("wanted", 1)),
        "rule": status["rule"],
    }
    for name, value in given:
        if name in present and value.lower() not in (present[name], "auto"):
            yield f"pgmesh_init_options has --{name}={value}, but the cluster has {present[name]}. {INIT_REMEDIES[name]}"
        if name == "no-vote" and members.get(value, {}).get("vote"):
            yield f"pgmesh_init_options has --no-vote={value}, but that member votes."


def compare_parameters(inventory: Inventory, view: Json) -> Iterator[str]:
    listed = [name.lower() for name in inventory.parameters] + list(ARCHIVING) * inventory.has_backup
    unlisted = [one["name"] for one in view["parameters"] if one["name"] not in listed and not one["name"].startswith("pgmesh.")]
    if unlisted:
        yield f"The cluster also sets {', '.join(unlisted)}, which a rebuild would lose. List each in pgmesh_parameters, with a value or null."

    for one in view["overridden"]:
        if one["name"] in listed:
            yield f"The cluster's {one['name']} is not in effect on {one['member']}, because {OVERRIDES[one['state']]}."


def list_restarts(inventory: Inventory, hosts: list[Host], members: dict[str, Json]) -> Iterator[str]:
    changed = {change.split()[0].lower() for change in inventory.changes}
    names = {name for host in hosts for name in host.start_parameters.split() if name in changed}
    for member in members.values():
        names.update(re.findall(r"[^, ]+", member.get("restart_for") or ""))
    if names and not inventory.may_restart:
        yield f"These parameters need a restart, with -e pgmesh_restart=true: {', '.join(sorted(names))}."


def list_differences(facts: Json, view: Json) -> list[str]:
    inventory, status = Inventory(**facts), view["status"]
    if not status:
        return []
    hosts = [Host(**host) for host in inventory.hosts]
    members = {member["name"]: member for member in status["members"] if member["state"] != "revoked"}

    found: list[str] = []
    for host in hosts:
        if host.name in members and host.role != "application":
            found += compare_member(host, members[host.name])
        found += [f"{host.name} runs {service}, which the role never turns off, but no longer configures." for service in host.services]

    found += compare_init_options(inventory, status, members)
    found += compare_parameters(inventory, view)
    found += list_restarts(inventory, hosts, members)
    for schedule in (status.get("backup") or {}).get("schedules", []):
        if not inventory.has_backup or schedule["name"] not in inventory.schedules:
            found.append(f"The cluster also has the backup schedule {schedule['name']}, which a rebuild would lose.")
    return found


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"pgmesh_list_differences": list_differences}
