#!/usr/bin/env python3
"""Fills the generated sections of the manual from the tables in the code.

    packaging/docs/generate.py PGMESH            rewrites the sections; PGMESH is the built program
    packaging/docs/generate.py --check PGMESH    changes nothing, and names each section that is stale

Run it in the root of the sources. A section lies between "<!-- generated: NAME -->" and "<!-- end generated -->", and NAME is a
key of SECTIONS. The text around it is written by hand.
"""

import json
import math
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import Any

SECTION = re.compile(r"(<!-- generated: ([a-z-]+) -->\n)(.*?)(<!-- end generated -->)", re.DOTALL)
STRING = r'"(?:[^"\\]|\\.)*"'
STRINGS = rf"(?:{STRING}\s*)+"


class SourceError(Exception):
    """A source no longer has the form that this script reads."""


def read_source(path: str) -> str:
    return Path(path).read_text(encoding="utf-8").replace("\\\n", "\n")


def find_all(pattern: str, text: str, what: str) -> list[re.Match[str]]:
    """Finding nothing is an error, so that a changed source cannot silently empty a page."""
    found = list(re.finditer(pattern, text, re.DOTALL | re.MULTILINE))
    if not found:
        raise SourceError(f"found no {what}")
    return found


def join_literals(literals: str) -> str:
    return "".join(re.sub(r"\\(.)", r"\1", part[1:-1]) for part in re.findall(STRING, literals))


def read_macro(path: str, name: str) -> str:
    text = Path(path).read_text(encoding="utf-8")
    return find_all(rf"^#define {name}\(X\)(?:[^\n]*\\\n)*[^\n]*", text, f"{name} in {path}")[0][0].replace("\\\n", "\n")


def run_program(pgmesh: str, *words: str) -> str:
    # A wide terminal keeps each paragraph on one line.
    environment = {**os.environ, "COLUMNS": "5000", "LC_ALL": "C.UTF-8"}
    return subprocess.run([pgmesh, *words], env=environment, check=True, capture_output=True, encoding="utf-8").stdout


def format_text(text: str) -> str:
    """Turns plain text into Markdown. Commands and identifiers become code, and pages of the manual become links."""
    text = re.sub(r'"(pgmesh [^"|]*)"', r"`\1`", text)
    parts = re.split(r"(`[^`]*`)", text)
    for i in range(0, len(parts), 2):
        part = re.sub(r"([*<|])", r"\\\1", parts[i])
        option = r"--output json|--role (?:primary|replica)|--[a-z]+(?:-[a-z]+)*"
        part = re.sub(rf"(?<![^\s(])([a-z]+(?:_[a-z]+)+|{option})(?=[,.;:)]*(?:\s|$))", r"`\1`", part)
        parts[i] = re.sub(r"docs/([A-Za-z/-]+\.md)(#[a-z-]+)?", r"[\1](../\1\2)", part)
    return "".join(parts)


def format_sentence(text: str) -> str:
    first = text.split(" ", 1)[0]
    # Names and literal values keep their case.
    is_word = first.rstrip(",").replace("'", "").replace("-", "").isalpha() and not first.startswith("pgmesh")
    return format_text(text[0].upper() + text[1:] if is_word else text).rstrip(".") + "."


def format_names(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def format_table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = ["| " + " | ".join(row) + " |" for row in (heads, *rows)]
    return "\n".join([lines[0], "|" + "---|" * len(heads), *lines[1:]]) + "\n"


# ---- Commands ----


def format_help(text: str) -> str:
    lines: list[str] = []
    for line in text.strip("\n").split("\n"):
        option = re.match(r"  (--?\S+(?: [A-Z][^ ]*| [a-z0-9]+(?:\|[a-z0-9]+)+| [A-Za-z]+(?=  ))?) +(.*)", line)
        if option:
            lines.append(f"- `{option[1]}`: {format_text(option[2])}")
        elif line.startswith("    "):
            lines.append(line)
        elif line == "Options:":
            lines.append("")
        elif re.fullmatch(r"[A-Z][a-z ]*:", line):
            lines += ["", line, ""]
        else:
            lines.append(format_text(line.strip()))
    return re.sub(r"\n{3,}", "\n\n", "\n".join(lines)).strip("\n") + "\n"


def list_commands(pgmesh: str) -> list[tuple[str, str]]:
    overview = run_program(pgmesh, "--help")
    return [(row[1], row[2]) for row in find_all(r"^  ([a-z][a-z-]*)  +([^\n]*)", overview, "commands")]


def write_commands(pgmesh: str) -> str:
    commands = list_commands(pgmesh)
    parts = [format_table(["Command", "Purpose"], ([f"[`{name}`](#{name})", format_sentence(text)] for name, text in commands))]
    for name, _ in commands:
        usage, _, rest = run_program(pgmesh, name, "--help").partition("\n")
        usage = usage.removesuffix(" [OPTIONS]")
        rest = re.sub(r"^  --passphrase-file FILE +file \(mode 0600\) with the root key's.*\n", "", rest, flags=re.MULTILINE)

        # The page's introduction covers those two. The guides say what to type, so the examples stay in the help.
        body = format_help(re.sub(r"^Example:\n(?: {4}.*\n)+", "", rest.split("Common options:")[0], flags=re.MULTILINE))
        parts.append(f"### {name}\n\n    {usage.removeprefix('usage: ')}\n\n{body}")
    return "\n".join(parts)


def write_common_options(pgmesh: str) -> str:
    return format_help(run_program(pgmesh, "status", "--help").split("Common options:")[1])


def write_exit_codes(_: str) -> str:
    rows = find_all(r"^    EXIT_[A-Z_]+ = (\d+),? +/\* ([a-z_]+): (.*?) \*/", read_source("mesh/cli/common/output.h"), "exit codes")
    if [int(row[1]) for row in rows] != list(range(len(rows))):
        raise SourceError('an exit code lacks its comment "/* name: meaning */"')
    return format_table(["Status", "`error.code`", "Meaning"], ([row[1], f"`{row[2]}`", format_sentence(row[3])] for row in rows))


def join_alternatives(texts: Iterable[str]) -> str:
    """Makes one sentence of several causes that share a code."""
    first, *others = (text.rstrip(".") for text in dict.fromkeys(texts))
    return "; or ".join([first, *(text[0].lower() + text[1:] if text.split()[0].istitle() else text for text in others)]) + "."


def write_result_codes(_: str) -> str:
    parts = []
    groups = re.split(r"/\* (.*?) \*/", read_macro("mesh/wire/answer.h", "ANSWER_CODE_LIST"))[1:]
    for title, group in zip(groups[::2], groups[1::2]):
        texts: dict[str, list[str]] = {}
        for row in find_all(rf'X\(\w+,\s*"(\w+)",\s*{STRINGS},\s*({STRINGS})\)', group, f"result codes under {title}"):
            texts.setdefault(row[1], []).append(format_sentence(join_literals(row[2]).rstrip(": ")))
        rows = ([f"`{code}`", join_alternatives(each)] for code, each in texts.items())
        parts.append(f"### {title.capitalize()}\n\n" + format_table(["Code", "Meaning"], rows))
    return "\n".join(parts)


# ---- Configuration ----

# The guard reads these once, when it starts. The agent cannot tell, so it does not refuse the reload.
GUARD_OPTIONS = {"cgroup", "watchdog", "realtime"}
APPLIED_BY = {
    "lease": "A reload changes the lease, but the time between freezing and killing PostgreSQL changes only at a restart.",
    "pg.NAME": "Requires a restart if the parameter does.",
}


def format_values(values: str) -> str:
    return ", ".join(part.replace("..", " to ") if ".." in part or "|" not in values else f"`{part}`" for part in values.split("|"))


def write_options(pgmesh: str) -> str:
    refused = find_all(r"^static bool check_unchanged.*?^}", read_source("node/agent_reload.c"), "check_unchanged()")[0][0]
    restart = GUARD_OPTIONS | {row[1] for row in find_all(r'\{"(\w+)", ', refused, "options that need a restart")}
    pattern = r"^# ---- ([^\n]*) ----$|^# ([^\n]*) \(([^()\n]*)\)\n#(\S+) = ([^\n]*)"
    parts = []
    for row in find_all(pattern, run_program(pgmesh, "config", "sample"), "options"):
        if row[1]:
            parts.append(f"## {row[1].split(' (')[0]}\n")
            continue
        name = "pg.NAME" if row[4].startswith("pg.") else row[4]
        # The description of a path, a text or a Boolean already says what the value is.
        has_values = re.search(r"\||\.\.", row[3]) and row[3] != "on|off"
        facts = [
            format_sentence(re.sub(r" \((docs/\S+)\)$", r". See \1", row[2])),
            f"{'Values' if '|' in row[3] else 'Range'}: {format_values(row[3])}." if has_values else "",
            "" if row[5] == "''" else f"Default: `{row[5]}`.",
            APPLIED_BY.get(name, "**Requires a restart.**" if name in restart else ""),
        ]
        parts.append(f"### {name}\n\n{' '.join(filter(None, facts))}\n")
    return "\n".join(parts)


# ---- Differences from PostgreSQL ----

PARAMETER_TABLES = "mesh/io/config/config_parameters.c"
KEEPALIVES = "The session of a client that has vanished ends after a minute"
DIFFERENCE_EFFECTS = {
    "max_wal_senders": "Raised further if the members need more",
    "max_replication_slots": "Raised further if the members need more",
    "wal_keep_size": "`pg_wal` is larger, so that a former primary can rejoin",
    "max_slot_wal_keep_size": "A slot that falls further behind is lost, even a logical one",
    "recovery_init_sync_method": "Crash recovery flushes whole file systems",
    "tcp_keepalives_idle": KEEPALIVES,
    "tcp_keepalives_interval": KEEPALIVES,
    "tcp_keepalives_count": KEEPALIVES,
    "wal_log_hints": "More WAL without data checksums; `pg_rewind` needs it",
    "restart_after_crash": "pgmesh handles a crash; see [`on_crash`](configuration.md#on_crash)",
}


def read_table(name: str) -> str:
    return find_all(rf"\b{name}\[\](?:\[2\])? = (.*?);", read_source(PARAMETER_TABLES), name)[0][1]


def write_differences(_: str) -> str:
    rows: list[list[str]] = []
    for table, remedy in (("config_pg_defaults", "`pgmesh set`"), ("config_pg_fixed", "Not possible")):
        for row in find_all(r'\{"(\w+)", "([^"]*)", "([^"]*)"\}', read_table(table), table):
            if row[2] == row[3]:
                continue
            if row[1] not in DIFFERENCE_EFFECTS:
                raise SourceError(f"DIFFERENCE_EFFECTS lacks {row[1]}")
            effect = DIFFERENCE_EFFECTS[row[1]]
            is_repeated = effect in (each[3] for each in rows)
            rows.append([f"`{row[1]}`", f"`{row[2]}`", f"`{row[3]}`", "As above" if is_repeated else effect, remedy])
    return format_table(["Parameter", "pgmesh", "PostgreSQL", "Effect", "To change it"], rows)


def write_managed(_: str) -> str:
    options = dict(re.findall(r'\{"(\w+)", "(\w+)"\}', read_table("options")))
    names = dict.fromkeys(re.sub(r"^recovery_target.*", "recovery_target*", name) for name in re.findall(r'"(\w+)"', read_table("OWNED")))
    return ", ".join(f"`{name}`" + (f" (`{options[name]}`)" if name in options else "") for name in names) + ".\n"


# ---- Limits ----


def count(n: int) -> str:
    return f"{n:,}"


def text_size(n: int) -> str:
    return f"{n - 1:,} bytes"  # The constant includes the terminating NUL.


def kilobytes(n: int) -> str:
    return f"{n // 1024:,} kB"


# What is limited, the file and the constant that limit it, and how to show the value.
LIMITS: list[tuple[str, str, str, Callable[[int], str]]] = [
    ("Members", "policy/base.h", "MEMBERS_MAX", count),
    ("Operators", "policy/base.h", "OPERATORS_MAX", count),
    ("Database servers", "policy/base.h", "DATABASES_MAX", count),
    ("Voters", "policy/base.h", "VOTERS_MAX", count),
    ("Synchronous standbys", "policy/base.h", "SYNC_MAX", count),
    ("Members in maintenance mode", "policy/base.h", "RESTING_MAX", count),
    ("Name of a cluster, member, site, region or operator", "policy/base.h", "NAME_SIZE", text_size),
    ("Host name in an address", "mesh/io/util/address.h", "ADDRESS_HOST_SIZE", text_size),
    ("Addresses of a member, or in `listen` or `http_listen`", "mesh/io/util/address.h", "ADDRESSES_MAX", count),
    ("Replication addresses of a server", "mesh/io/util/address.h", "PG_ADDRESSES_MAX", count),
    ("Backup schedules", "mesh/wire/backup_run.h", "BACKUP_SCHEDULES_MAX", count),
    ("Virtual addresses", "node/fence/virtual_address.h", "VIRTUAL_ADDRESSES_MAX", count),
    ("Size of the roster", "mesh/core/state/core_types.h", "ROSTER_FRAME_MAX", kilobytes),
    ("Rotations of the root key", "mesh/io/cluster/roster.h", "ROSTER_ROOTS_MAX", count),
    ("Cluster-wide parameters", "mesh/io/cluster/roster_parameters.h", "PARAMETER_LIST_MAX", count),
    ("Total size of cluster-wide parameters", "mesh/io/cluster/roster_parameters.h", "PARAMETER_LIST_SIZE", kilobytes),
    ("Cluster-wide `pg_hba` rules", "mesh/io/cluster/roster_hba.h", "HBA_LIST_RULES_MAX", count),
    ("Total size of cluster-wide `pg_hba` rules", "mesh/io/cluster/roster_hba.h", "HBA_LIST_SIZE", kilobytes),
    ("One cluster-wide `pg_hba` rule", "mesh/io/config/hba_rule.h", "HBA_SHARED_RULE_MAX", lambda n: f"{n:,} bytes"),
    ("Commands waiting for approval", "mesh/core/state/core_state.h", "PENDING_MAX", count),
    ("Invitations stored on one member", "mesh/io/join/invites.h", "INVITES_MAX", count),
    ("A value in `node.conf`", "mesh/io/config/config_line.h", "CONFIG_LINE_VALUE_SIZE", text_size),
    ("`pg.NAME` lines", "mesh/io/config/config.h", "CONFIG_PARAMETERS_MAX", count),
    ("Value of a PostgreSQL parameter", "mesh/io/config/config.h", "CONFIG_PARAMETER_SIZE", text_size),
    ("`pg_hba` lines in `node.conf`", "mesh/io/config/config.h", "CONFIG_HBA_MAX", count),
    ("One `pg_hba` line in `node.conf`", "mesh/io/config/config.h", "CONFIG_HBA_SIZE", text_size),
    ("Lines in `http_tokens`", "mesh/http/model/token.h", "TOKENS_MAX", count),
    ("Lines in `webhooks`", "mesh/http/model/hook.h", "HOOKS_MAX", count),
    ("Clusters of one witness process", "mesh/io/transport/transport.h", "HUB_CLUSTERS_MAX", count),
    ("Site keys for application hosts", "policy/base.h", "HOST_SITES_MAX", count),
    ("Clusters of one application host or relay", "mesh/wire/wire_hosts.h", "HOST_CLUSTERS_MAX", count),
    ("Relay connections of one application host", "node/hosts/client/host.h", "LINKS_MAX", count),
]


def read_constant(path: str, name: str) -> int:
    product = find_all(rf"\b{name} = (\d+(?: \* \d+)*) *[,}}/\n]", read_source(path), f"{name} in {path}")[0][1]
    return math.prod(int(factor) for factor in product.split("*"))


def write_limits(_: str) -> str:
    return format_table(["Item", "Limit"], ([what, show(read_constant(path, name))] for what, path, name, show in LIMITS))


# ---- Events ----

EVENT_TABLE = "mesh/core/state/event_table.h"


def merge_variants(rows: Iterable[Sequence[str]]) -> list[list[str]]:
    """Makes one row of the rows that differ only in their meaning. A level is shown unless it is "info"."""
    variants: dict[tuple[str, str, str], list[str]] = {}
    for name, level, meaning, fields in rows:
        variants.setdefault((name, level, fields), []).append(meaning)

    merged = []
    for (name, level, fields), meanings in variants.items():
        title = f"`{name}`" if level == "info" else f"`{name}` ({level})"
        merged.append([title, join_alternatives(meanings), format_names(fields.split())])
    return merged


def write_events(_: str) -> str:
    parts = []
    groups = re.split(r"/\* (.*?) \*/", read_macro(EVENT_TABLE, "EVENT_LIST"))[1:]
    for title, group in zip(groups[::2], groups[1::2]):
        found = find_all(rf'X\(\w+,\s*"(\S+)",\s*(\w+),\s*"([^"]*)",\s*({STRINGS}),', group, f"events under {title}")
        rows = merge_variants([row[1], row[2].lower(), format_text(join_literals(row[4])), row[3]] for row in found)
        parts.append(f"### {title}\n\n" + format_table(["Event", "Meaning", "Fields"], rows))
    return "\n".join(parts)


def write_event_fields(_: str) -> str:
    found = find_all(rf"X\((\w+),\s*(\w+),\s*({STRINGS})\)", read_macro(EVENT_TABLE, "EVENT_FIELD_LIST"), "event fields")
    parts = []
    for title, is_number in (("Integer field", True), ("Text field", False)):
        rows = ([f"`{row[1]}`", format_sentence(join_literals(row[3]))] for row in found if (row[2] == "NUMBER") == is_number)
        parts.append(format_table([title, "Meaning"], sorted(rows)))
    return "\n".join(parts)


# ---- Findings ----

FINDING_EFFECTS = {
    "BARS": "prevents a promotion",
    "DEFECT": "makes a standby a worse successor",
    "UNHEALTHY": "makes the cluster unhealthy if the primary has it",
    "STOPS_WRITES": "means that writes fail or wait if the primary has it",
}


def write_findings(_: str) -> str:
    pattern = rf'X\(\w+,\s*\d+,\s*"(\w+)",([^,]*),\s*({STRINGS}),\s*{STRINGS},\s*({STRINGS})\)'
    groups: dict[str, list[list[str]]] = {}
    for row in find_all(pattern, read_macro("policy/finding.h", "FINDING_LIST"), "findings"):
        meaning = join_literals(row[4]) or format_sentence(join_literals(row[3])).rstrip(".")
        effects = ", and ".join(text for effect, text in FINDING_EFFECTS.items() if f"FINDING_{effect}" in row[2])
        groups.setdefault(effects, []).append([f"`{row[1]}`", meaning])

    # Findings with the same effects share a table, and those without any come last.
    parts = []
    for effects in sorted(groups, key=lambda text: (not text, text)):
        lead = f"A finding in this table {effects}:" if effects else "The other findings are:"
        parts.append(f"{lead}\n\n" + format_table(["Finding", "Meaning"], sorted(groups[effects])))
    return "\n".join(parts)


# ---- Metrics and alerts ----


def write_metrics(_: str) -> str:
    source = read_source("mesh/http/api/metrics.c")
    call = rf'\b(\w+)\(\s*&?t,\s*(?:v,\s*)?"((?:pg|pgmesh|failover)_\w+)",\s*(?:"(gauge|counter|histogram)",\s*)?({STRINGS})(?:,\s*"(\w+)")?'
    found = find_all(call, source, "metrics")
    missed = set(re.findall(r'"((?:pg|pgmesh|failover)_[a-z_]+)"', source)) - {row[2] for row in found}
    if missed:
        raise SourceError(f"cannot read the type and help of {', '.join(sorted(missed))}")
    rows = []
    for row, end in zip(found, [row.start() for row in found[1:]] + [len(source)]):
        # A family's series are written between its declaration and the next one, or the end of the function.
        series = source[row.end() : end].split("\n}\n")[0]
        labels = {"family": re.findall(r'(\w+)=\\"', series), "standbys": ["standby"], "put_set": [row[5]]}.get(row[1], [])
        kind = row[3] or ("counter" if row[1] == "counter" else "gauge")

        # The page says which type follows from a name, so only the exceptions are marked.
        meaning = format_text(join_literals(row[4]))
        if kind != ("counter" if row[2].endswith("_total") else "gauge"):
            meaning += f" A {kind}."
        if labels:
            meaning += f" Labels: {format_names(dict.fromkeys(labels))}."
        rows.append([f"`{row[2]}`", meaning])
    return format_table(["Metric", "Meaning"], sorted(rows))


def write_patroni_metrics(_: str) -> str:
    body = find_all(r"^void patroni_put_metrics.*?^}", read_source("mesh/http/api/patroni.c"), "patroni_put_metrics()")[0][0]
    found = find_all(rf'\{{"(\w+)",\s*({STRINGS}),', body, "Patroni's metrics")
    return format_table(["Metric", "Meaning"], ([f"`patroni_{row[1]}`", format_text(join_literals(row[2]))] for row in found))


def format_annotation(text: str) -> str:
    """Replaces Prometheus's templates with placeholders that read like the values."""
    units = {"humanizePercentage": "%", "humanizeDuration": " seconds", "humanize1024": " bytes"}
    text = re.sub(r"\{\{ \$value(?: \| (\w+))? \}\}B?", lambda value: "_N_" + units.get(value[1], ""), text)
    text = re.sub(r"\{\{ \$labels\.(\w+) \}\}", lambda label: f"_{label[1].upper()}_", text)
    # Markdown has no italics inside code.
    return format_text(re.sub(r"`[^`]*`", lambda code: re.sub(r"\b_([A-Z]+)_\b", r"\1", code[0]), text))


def format_duration(duration: str) -> str:
    number, unit = find_all(r"\A(\d+)([smh])\Z", duration, f'simple duration in "{duration}"')[0].groups()
    names = {"s": "second", "m": "minute", "h": "hour"}
    return f"{number} {names[unit]}{'' if number == '1' else 's'}"


def write_alerts(_: str) -> str:
    parts = []
    rules = read_source("packaging/prometheus/pgmesh.rules.yml")
    for rule in find_all(r"- alert: (\w+)\n((?: {8}[^\n]*\n)+)", rules, "alerts"):
        fields = dict(re.findall(r'^ +(for|summary|description|runbook): "?(.*?)"?$', rule[2], re.MULTILINE))
        severity = find_all(r"severity: (\w+)", rule[2], f"severity of {rule[1]}")[0][1]
        expression = find_all(r"expr: [>|]?(.*?)\n {8}\w", rule[2], f"expression of {rule[1]}")[0][1]

        # The description says what to do, and comes with the alert. Where a page says that, a link is enough.
        description = "" if "runbook" in fields else f" {fields['description']}"
        text = format_annotation(f"{fields['summary']}.{description}").replace(" of _CLUSTER_", "")
        text = re.sub(r"^the ", "The ", text)
        facts = f"{severity.capitalize()} after {format_duration(fields['for'])}." if "for" in fields else f"{severity.capitalize()}."
        if "runbook" in fields:
            facts += f" See {format_text(fields['runbook'])}."

        # An expression adds to the text only if it has a threshold.
        code = ""
        if re.search(r" [<>] (?!0(?:\s|$))", expression):
            code = "\n" + "".join(f"    {line.strip()}\n" for line in expression.strip().split("\n"))
        parts.append(f"## {rule[1]}\n\n{text}\n\n{facts}\n{code}")
    return "\n".join(parts)


# ---- HTTP ----


def format_requests(rows: list[list[str]]) -> str:
    """Returns a table of requests. The statuses that all of them can return are named once, above the table."""
    heads = ["Request", "Purpose", "Parameters or body"]
    statuses = [row[3].split(", ") for row in rows]
    common = [status for status in statuses[0] if all(status in each for each in statuses)]
    if len(rows) == 1 or len(common) < 2:
        return format_table([*heads, "Statuses"], rows)
    lead = f"Each request can return the statuses {', '.join(common[:-1])} and {common[-1]}.\n\n"
    others = [", ".join(status for status in each if status not in common) for each in statuses]
    if not any(others):
        return lead + format_table(heads, [row[:3] for row in rows])
    return lead + format_table([*heads, "Other statuses"], [[*row[:3], other] for row, other in zip(rows, others)])


def write_http(_: str) -> str:
    api = json.loads(read_source("mesh/http/assets/openapi.json"))

    def resolve(item: dict[str, Any]) -> dict[str, Any]:
        if "$ref" not in item:
            return item
        kind, name = str(item["$ref"]).split("/")[-2:]
        return dict(api["components"][kind][name])

    groups: dict[str, list[list[str]]] = {}
    aliases: dict[str, list[str]] = {}
    statuses: dict[str, dict[str, None]] = {}
    for path, methods in api["paths"].items():
        for method, operation in methods.items():
            inputs = [f"`{resolve(parameter)['name']}`" for parameter in operation.get("parameters", [])]
            if "requestBody" in operation:
                body = resolve(operation["requestBody"]["content"]["application/json"]["schema"])
                required = body.get("required", [])
                inputs += [f"`{name}`" + " (required)" * (name in required) for name in body.get("properties", {})]
            text = format_text(" ".join(operation[key] for key in ("summary", "description") if key in operation))
            request = f"`{method.upper()} {path}`"
            original = re.fullmatch(r"The same as (/\S+)\.", text)
            if original:
                aliases.setdefault(f"`{method.upper()} {original[1]}`", []).append(f"`{path}`")
            else:
                groups.setdefault(operation["tags"][0], []).append([request, text, ", ".join(inputs), ", ".join(sorted(operation["responses"]))])
            for status, response in operation["responses"].items():
                if not status.startswith("200"):
                    causes = format_sentence(resolve(response)["description"]).rstrip(".").split(", or the ")
                    for cause in [causes[0], *(f"The {each}" for each in causes[1:])]:
                        statuses.setdefault(status, {})[cause] = None
    for row in (row for rows in groups.values() for row in rows):
        row[0] = ", ".join([row[0], *aliases.pop(row[0], [])])
    if aliases:
        raise SourceError(f"an alias leads to no request: {', '.join(aliases)}")
    titles = {"health": "Health checks", "orders": "Commands"}
    parts = [f"## {titles.get(tag, tag.capitalize())}\n\n{format_requests(rows)}" for tag, rows in groups.items()]
    meanings = ([status, join_alternatives(texts)] for status, texts in sorted(statuses.items()))
    return "\n".join([*parts, "## Status codes\n\n" + format_table(["Status", "Possible causes"], meanings)])


# ---- The Ansible role ----

ROLE = "packaging/ansible/roles/pgmesh"


def format_role_variable(name: str, specification: str, default: str) -> list[str]:
    description = find_all(r"^ {8}description: ([^\n]+)\n\Z", specification, f"description on the last line of {name}")[0][1]
    text = format_text(re.sub(r"\bC\((.*?)\)", r"`\1`", description))

    choices = re.search(r"choices: \[(.*)\]", specification)
    if choices:
        text += f" One of {format_names(choices[1].split(', '))}."

    # A default that is computed, or that takes several lines, is explained in the description.
    if default not in ("", '""', "[]", "{}", ">-") and "{{" not in default:
        text += f" Default: `{default}`."
    return [f"`{name}`", text]


def write_role_variables(_: str) -> str:
    """Reads the two files by their layout, so that building the manual needs no YAML library."""
    found = find_all(r"^(pgmesh_\w+): ?([^\n]*)", read_source(f"{ROLE}/defaults/main.yml"), "defaults of the role")
    defaults = {row[1]: row[2] for row in found}

    parts = []
    groups = re.split(r"^ {6}# (.*)\n", read_source(f"{ROLE}/meta/argument_specs.yml"), flags=re.MULTILINE)[1:]
    for title, group in zip(groups[::2], groups[1::2]):
        found = find_all(r"^ {6}(pgmesh_\w+):\n((?: {8}[^\n]*\n)+)", group, f"variables under {title}")
        rows = [format_role_variable(row[1], row[2], defaults.pop(row[1], "")) for row in found]
        parts.append(f"## {title}\n\n" + format_table(["Variable", "Meaning"], rows))

    if defaults:
        raise SourceError(f"found no specification of {', '.join(defaults)}")
    return "\n".join(parts)


# ---- Drivers ----


def describe_driver_result(result: str, remedy: str = "-") -> str:
    advice = "the local port" if remedy == "-" else f"`{remedy}`"
    return {"works": "Works", "fails": f"Use {advice}", "loses": f"**Loses commits.** Use {advice}"}[result]


def write_drivers(_: str) -> str:
    lines = read_source("packaging/pgbouncer/drivers.tsv").splitlines()
    heads, *rows = (line.split("\t") for line in lines if not line.startswith("#"))
    return format_table([heads[0], heads[2], *heads[3::2]], (
        [f"{name} {versions}", describe_driver_result(port), *map(describe_driver_result, pooled[::2], pooled[1::2])]
        for name, versions, port, *pooled in rows))


SECTIONS: dict[str, Callable[[str], str]] = {
    "alerts": write_alerts,
    "commands": write_commands,
    "common-options": write_common_options,
    "differences": write_differences,
    "drivers": write_drivers,
    "event-fields": write_event_fields,
    "events": write_events,
    "exit-codes": write_exit_codes,
    "findings": write_findings,
    "http": write_http,
    "limits": write_limits,
    "managed": write_managed,
    "metrics": write_metrics,
    "options": write_options,
    "patroni-metrics": write_patroni_metrics,
    "result-codes": write_result_codes,
    "role-variables": write_role_variables,
}


def update_pages(pgmesh: str, check: bool) -> list[str]:
    """Returns the complaints. No page is written unless every section could be generated."""
    texts = {name: f"\n{write(pgmesh)}\n" for name, write in SECTIONS.items()}
    unused = set(texts)
    complaints = []
    for page in [*sorted(Path("docs/reference").glob("*.md")), Path("docs/guides/applications.md")]:
        old = page.read_text(encoding="utf-8")
        for section in SECTION.finditer(old):
            if section[2] not in texts:
                raise SourceError(f'{page} has the unknown section "{section[2]}"')
            unused.discard(section[2])
            if check and section[3] != texts[section[2]]:
                complaints.append(f'section "{section[2]}" of {page} is stale: run "make docs"')
        new = SECTION.sub(lambda section: section[1] + texts[section[2]] + section[4], old)
        if not check and new != old:
            page.write_text(new, encoding="utf-8")
    return complaints + [f'no page of docs/reference has the section "{name}"' for name in sorted(unused)]


def main(arguments: list[str]) -> int:
    check = arguments[:1] == ["--check"]
    if len(arguments) != 1 + check or arguments[-1].startswith("-"):
        print(__doc__, file=sys.stderr)
        return 2
    try:
        complaints = update_pages(arguments[-1], check)
    except (SourceError, OSError, subprocess.CalledProcessError) as error:
        complaints = [f"could not generate the reference: {error}"]
    for complaint in complaints:
        print(complaint, file=sys.stderr)
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
