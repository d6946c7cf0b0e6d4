"""Filters for the formats of pgmesh. They only transform text."""

import ipaddress
import json
import re
from typing import Any

from ansible.errors import AnsibleFilterError  # type: ignore

BEGIN = "# BEGIN settings from Ansible; the next play overwrites changes up to END"
END = "# END settings from Ansible"
OVERRIDDEN = "# overridden by Ansible: "
RECORDED = "# options from Ansible: "
BLOCK = re.compile("^%s\n.*?^%s\n" % (BEGIN, END), re.MULTILINE | re.DOTALL)


def split_setting(setting: str) -> tuple[str, str]:
    name, sign, value = (part.strip() for part in setting.partition("="))
    if not sign or "\n" in value:
        raise AnsibleFilterError('A setting must be one line of the form OPTION=VALUE, unlike "%s".' % name)
    if len(value) > 1 and value[0] == value[-1] == "'":
        value = value[1:-1].replace("''", "'")
    return name, value


def split_spec(text: str) -> list[str]:
    """Splits the fields of a --member option, in which a quoted value can contain commas."""
    return [field.strip() for field in re.findall(r"(?:'[^']*'|[^,])+", text)]


def strip_settings(conf: str) -> str:
    return BLOCK.sub("", conf)


def override_lines(conf: str, settings: dict[str, str]) -> list[str]:
    """Comments out the lines with another value for one of the settings, and restores those whose setting has gone.

    A line with the same value is dropped, because "pgmesh init" has taken it from the inventory.
    """
    active = dict(read_settings(conf))
    lines = []
    for line in conf.splitlines():
        bare = line.removeprefix(OVERRIDDEN)
        name = bare.partition("=")[0].strip()
        if bare != line and name in active:
            continue
        if name not in settings:
            lines.append(bare)
        elif active.get(name) != settings[name]:
            lines.append(OVERRIDDEN + bare)
    return lines


def apply_settings(conf: str, settings: list[str], member_options: str, first_lines: str) -> str:
    """Returns node.conf with the settings in a block at its end. Of two settings of one option, the later one counts.

    An option can appear only once, so other lines that set it give way. The member's own options take precedence, as in
    "pgmesh init". pg_hba is the exception to both rules, because it can be repeated.

    An option that loses its last line gets the one among first_lines, which "pgmesh init" writes for such a member.
    """
    own = {field.partition("=")[0].strip() for field in split_spec(member_options) if "=" in field}
    if "data" in own:
        own.add("data_dir")
    pairs = [split_setting(setting) for setting in settings]
    # The cluster warns of a witness log that has merely gone, so an earlier play's keep_wal is turned off instead of dropped.
    if "keep_wal" not in dict(pairs) and "keep_wal" in dict(read_settings("".join(BLOCK.findall(conf)))):
        pairs.append(("keep_wal", "0"))
    single = {name: value for name, value in pairs if name != "pg_hba" and name not in own}
    wanted = list(single.items()) + [pair for pair in pairs if pair[0] == "pg_hba"]
    lines = override_lines(strip_settings(conf), single)

    # A rule that "pgmesh init" has taken from the inventory must not outlast its entry there.
    lines = [line for line in lines if not set(read_settings(line)) & set(wanted)]
    gone = dict(read_settings(conf)).keys() - single.keys() - dict(read_settings("\n".join(lines))).keys()
    lines += ["%s = %s" % pair for pair in read_settings(first_lines) if pair[0] in gone]
    if wanted:
        lines += [BEGIN] + ["%s = '%s'" % (name, value.replace("'", "''")) for name, value in wanted] + [END]
    return "\n".join(lines) + "\n"


def read_settings(conf: str) -> list[tuple[str, str]]:
    return [split_setting(line) for line in conf.splitlines() if re.match(r"\s*[\w.]+\s*=", line)]


def name_changes(conf: str, wanted: str) -> str:
    """Names the options in which two versions of a file differ, without their values, which can be secret."""
    if conf == wanted:
        return ""
    names = {name for name, _ in set(read_settings(conf)) ^ set(read_settings(wanted))}
    return ", ".join(sorted(names)) or "the order of the lines"


def list_deleted(conf: str, settings: list[str]) -> list[str]:
    """Returns the options that an earlier play has set in host.conf, and that the inventory no longer has."""
    recorded = " ".join(re.findall("(?m)^%s(.*)" % RECORDED, conf)).split()
    return [name for name in recorded if name not in dict(map(split_setting, settings))]


def format_record(settings: list[str]) -> str:
    return RECORDED + " ".join(dict(map(split_setting, settings)))


def name_missing(conf: str, settings: list[str]) -> str:
    missing = [name for name, value in map(split_setting, settings) if (name, value) not in read_settings(conf)]
    return ", ".join(missing + list_deleted(conf, settings))


def name_unapplied(conf: str, member_options: str) -> list[str]:
    """Names the options in the fields of a --member option that node.conf lacks, or has with another value."""
    fields = [re.sub("^data=", "data_dir=", field) for field in split_spec(member_options) if re.match(r"(?!pg=|app=).*=", field)]
    return [name for name, value in map(split_setting, fields) if (name, value) not in read_settings(conf)]


def read_logins(conf: str) -> dict[str, str]:
    """Returns the command that leads to each member's host. The line of a removed member is a comment until its host is clean."""
    pattern = r"(?m)^(?:# removed: )?control_command = (.*) pgmesh control --config /etc/pgmesh/([^/]+)/node\.conf$"
    return {name: login for login, name in re.findall(pattern, conf)}


def read_statuses(outputs: list[str]) -> list[object]:
    """Returns those outputs of "pgmesh status" that come from a member. A login script may have printed something first."""
    found = [json.JSONDecoder().raw_decode(output, output.index("{"))[0] for output in outputs if '"members"' in output]
    return [status for status in found if "members" in status]


def share_settings(lists: list[list[str]]) -> list[str]:
    """Returns the --set options for the settings that all lists have, because some of them also shape the cluster file."""
    shared = [setting for setting in lists[0] if all(setting in other for other in lists)] if lists else []
    return ["--set=" + setting for setting in shared if split_setting(setting)[0] != "pg_hba"]


def list_addresses(text: str) -> list[str]:
    """Returns the host names and IP addresses, without ports, in the fields that follow the site in a --member option."""
    found = []
    for field in split_spec(text):
        address = re.sub("^(pg|app)=", "", field)
        if "=" in address:
            continue
        with_port = re.fullmatch(r"\[(.*)\](?::\d+)?|([^:]*):\d+", address)
        found.append((with_port.group(1) or with_port.group(2)) if with_port else address)
    return found


def format_alt_name(name: str) -> str:
    try:
        return "IP:%s" % ipaddress.ip_address(name)
    except ValueError:
        return "DNS:" + name


def format_http_listen(addresses: str) -> str:
    """The option takes no host name. As for the member's own port, a name stands for all addresses, because its meaning can change."""
    host = list_addresses(addresses)[0]
    if format_alt_name(host).startswith("DNS:"):
        return "http_listen=0.0.0.0:8008"
    return "http_listen=%s:8008,127.0.0.1:8008" % (f"[{host}]" if ":" in host else host)


def format_value(value: object) -> str:
    """YAML reads on and off as booleans, also as the names of options."""
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, list):
        return ",".join(format_value(item) for item in value)
    return str(value)


def format_keep_wal(value: object) -> list[str]:
    """YAML reads "off" as false, and nothing as null."""
    return [] if value in (None, "") else ["keep_wal=" + format_value(value or 0)]


def quote_value(text: str) -> str:
    """Quotes a value as in postgresql.conf, so that "pgmesh set" takes no part of it for a comment."""
    return "'%s'" % text.replace("\\", "\\\\").replace("'", "''")


def add_archiving(wanted: dict[str, object], cluster: str, shown: list[dict[str, Any]]) -> dict[str, object]:
    """Adds the parameters for pgBackRest to the wanted ones.  Commands that the user has chosen are left alone."""
    tool = "pgbackrest --stanza=" + cluster
    defaults: dict[str, object] = {"archive_mode": "on", "archive_command": tool + " archive-push %p"}
    if "archive_command" not in wanted and not any(parameter["name"].lower() == "restore_command" for parameter in shown):
        defaults["restore_command"] = tool + " archive-get %f %p"
    return {**defaults, **wanted}


def compare_parameters(wanted: dict[str, object], shown: list[dict[str, Any]]) -> dict[str, list[str]]:
    """Returns the arguments of "pgmesh set" and "pgmesh unset" that lead from the shown parameters to the wanted ones."""
    present = {parameter["name"].lower(): parameter["value"] for parameter in shown}
    changes: dict[str, list[str]] = {"set": [], "unset": []}
    for name, value in wanted.items():
        if value is None:
            changes["unset"] += [name] if name.lower() in present else []
            continue
        text = format_value(value).lstrip(" ")
        if "\n" in text or re.fullmatch(r"'(?:[^']|'')*'\s*", text):
            text = split_setting("%s=%s" % (name, text))[1]
        if present.get(name.lower()) != text:
            changes["set"].append("%s = %s" % (name, quote_value(text)))
    return changes


def list_refused(shown: list[dict[str, Any]]) -> list[str]:
    """Returns the parameters that a server refuses, and that none has accepted."""
    states = {one["name"]: {host["state"] for host in one["hosts"]} - {"away", "looking"} for one in shown}
    return [name for name, found in states.items() if found == {"refused"}]


def format_options(options: dict[object, object]) -> list[str]:
    return ["--%s=%s" % (format_value(name), format_value(value)) for name, value in options.items()]


def list_repository_paths(options: dict[str, Any]) -> list[str]:
    """Returns the directories of those pgBackRest repositories that are in the file system."""
    return [
        path
        for name, path in options.items()
        if re.fullmatch(r"repo\d+-path", name) and options.get(name[:-4] + "type", "posix") in ("posix", "cifs")
    ]


def describe_hosts(hosts: list[str], hostvars: Any) -> list[dict[str, str]]:
    """Returns what the inventory says about each host, whether or not it takes part in the play."""
    described = []
    for host in hosts:
        variables = hostvars[host]
        known = variables.get("pgmesh_host", {})
        described.append(
            {
                "host": host,
                "name": known.get("name") or variables.get("pgmesh_name", host.split(".")[0]),
                "role": known.get("role") or variables.get("pgmesh_role", "database"),
            }
        )
    return described


def list_differing(items: list[str], hosts: list[str], hostvars: Any, registered: str) -> list[str]:
    """Returns the items of a loop, except those that it has found in order on some host."""
    results = [result for host in hosts for result in hostvars[host].get(registered, {}).get("results", [])]
    equal = [result["item"] for result in results if not result.get("changed") and not result.get("failed")]
    return [item for item in items if item not in equal]


class FilterModule:
    def filters(self) -> dict[str, object]:
        functions = (
            add_archiving,
            apply_settings,
            compare_parameters,
            describe_hosts,
            format_alt_name,
            format_http_listen,
            format_keep_wal,
            format_options,
            format_record,
            list_addresses,
            list_deleted,
            list_differing,
            list_refused,
            list_repository_paths,
            name_changes,
            name_missing,
            name_unapplied,
            read_logins,
            read_statuses,
            share_settings,
            strip_settings,
        )
        return {"pgmesh_" + function.__name__: function for function in functions}
