"""Reads what the plan must know about a host, and changes nothing."""

import datetime
import json
import os
import re
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = """
module: pgmesh_survey
short_description: Read what the plan must know about a host
description:
  - The result contains the configuration file, which can contain passwords.
options:
  config:
    description: The member's C(node.conf), or an application host's C(host.conf).
    type: path
    required: true
  certificate:
    description: The server's certificate. The authority's is C(ca.crt) beside it.
    type: path
    required: true
  services:
    description: The services that should be running and enabled.
    type: list
    elements: str
    required: true
  optional:
    description: Further services, of which those are returned that are running and enabled.
    type: list
    elements: str
    required: true
  uses_rpm:
    description: Whether the host's packages are those of rpm.
    type: bool
    required: true
"""


def read_text(path: str) -> str:
    try:
        with open(path, encoding="utf-8", errors="replace", newline="") as file:
            return file.read()
    except FileNotFoundError:
        return ""


def list_packages(module: Any) -> dict[str, str]:
    """The module package_facts needs python3-apt, which a new host may lack."""
    if module.params["uses_rpm"]:
        argv = ["rpm", "-qa", "--qf", r"installed %{NAME} %{VERSION}-%{RELEASE}\n"]
    else:
        argv = ["dpkg-query", "-W", r"-f=${db:Status-Status} ${Package} ${Version}\n"]
    listing = module.run_command(argv, check_rc=True, expand_user_and_vars=False)[1]
    return dict(re.findall(r"(?m)^installed ((?:pg|postgresql|python3-[cp]|acl|openssl|ca-certificates|libssh2)\S*) (\S+)$", listing))


def ask(module: Any, *arguments: str) -> Any:
    """Returns an empty object if the member does not answer."""
    try:
        return json.loads(module.run_command(["timeout", "30", "pgmesh", *arguments, "--output=json"])[1])
    except ValueError:
        return {}


def read_view(module: Any, config: str) -> dict[str, object]:
    """Ansible evaluates every value whenever a task uses the view, so it has only the fields that the plan needs."""
    status = ask(module, "status", "--config=" + config) if config else {}
    if "members" not in status:
        return {"status": {}}

    def pick(source: dict[str, object], names: str) -> dict[str, Any]:
        return {name: source[name] for name in names.split() if name in source}

    members = [pick(member, "name role site addresses vote state ready server_version_num pending_restart restart_for") for member in status["members"]]
    parameters = ask(module, "show", "--config=" + config).get("parameters", [])
    fields = "cluster self term version primary paused durability commit_sites rule uptime_ms backup witness_log"
    return {
        "status": {**pick(status, fields), "members": members},
        "parameters": [pick(one, "name value") for one in parameters],
        "overridden": [
            {"name": one["name"], "member": host["name"], "state": host["state"]}
            for one in parameters
            for host in one.get("hosts", [])
            if host["state"] in ("own", "altered", "refused", "managed")
        ],
        "rules": ask(module, "hba", "--config=" + config).get("rules", []),
    }


def is_served(module: Any, config: str) -> bool:
    """Tells whether this is an application host whose cluster has a primary that accepts writes."""
    control = os.path.dirname(config) + "/state/control.sock"
    return config.endswith("/host.conf") and os.path.exists(control) and bool(ask(module, "status", "--control=" + control).get("healthy"))


def read_options(module: Any, config: str) -> dict[str, object]:
    options = ask(module, "config", "show", config).get("options", []) if config else []
    return {option["name"]: option["value"] for option in options if option["name"] in ("data_dir", "pg_port", "socket_dir", "restore_to")}


def list_start_parameters(module: Any, options: dict[str, object]) -> str:
    """Returns the names of the parameters that need a restart, or nothing if no server answers."""
    if not options.get("data_dir"):
        return ""

    query = "SELECT lower(name) FROM pg_settings WHERE context = 'postmaster'"
    psql = ["psql", "-XAtqw", "-h", str(options["socket_dir"]).split(",")[0], "-p", str(options["pg_port"]), "-c", query]
    return str(module.run_command(["timeout", "10", "runuser", "-u", "postgres", "--", *psql], cwd="/")[1])


def read_certificate(module: Any, path: str) -> dict[str, object]:
    found: dict[str, object] = {"text": read_text(path), "authority": read_text(os.path.dirname(path) + "/ca.crt"), "days": 0, "names": []}
    if not found["text"] or module.get_bin_path("openssl") is None:
        return found

    shown = module.run_command(["openssl", "x509", "-in", path, "-noout", "-enddate", "-dateopt", "iso_8601", "-ext", "subjectAltName"])[1]
    end = re.search("notAfter=(.*)Z", shown)
    if end:
        found["days"] = (datetime.datetime.fromisoformat(end.group(1) + "+00:00") - datetime.datetime.now(datetime.timezone.utc)).days
    found["names"] = re.findall(r"(?:DNS|IP Address):([^,\s]+)", shown)
    return found


def is_in_service(module: Any, unit: str) -> bool:
    return all(module.run_command(["systemctl", question, "--quiet", unit])[0] == 0 for question in ("is-active", "is-enabled"))


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "config": {"type": "path", "required": True},
            "certificate": {"type": "path", "required": True},
            "services": {"type": "list", "elements": "str", "required": True},
            "optional": {"type": "list", "elements": "str", "required": True},
            "uses_rpm": {"type": "bool", "required": True},
        },
        supports_check_mode=True,
    )
    config = module.params["config"]
    exists = os.path.lexists(config)
    member = config if exists and config.endswith("/node.conf") else ""
    options = read_options(module, member)
    module.exit_json(
        changed=False,
        exists=exists,
        is_served=is_served(module, config),
        conf=read_text(config),
        cluster=module.sha1(os.path.dirname(config) + "/cluster") or "",
        installed=list_packages(module),
        stopped=[unit for unit in module.params["services"] if not exists or not is_in_service(module, unit)],
        certificate=read_certificate(module, module.params["certificate"]),
        running=[unit for unit in module.params["optional"] if exists and is_in_service(module, unit)],
        options=options,
        start_parameters=list_start_parameters(module, options),
        view=read_view(module, member),
    )


if __name__ == "__main__":
    main()
