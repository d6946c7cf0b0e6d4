"""Runs the pgmesh command with a secret on its standard input."""

import json
import os

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = """
module: pgmesh_command
short_description: Run the pgmesh command with a secret on its standard input
description:
  - The module C(command) can hide its standard input only with C(no_log), which also hides why a command failed.
  - If the output is JSON, it is returned as C(json).
options:
  arguments:
    description: The arguments of C(pgmesh).
    type: list
    elements: str
    required: true
  config:
    description: A C(pgmesh.conf) that leads to the cluster, and names an operator key with the passphrase I(secret).
    type: path
  secret:
    description: A passphrase or a token, which the command can read from C(fd:0).
    type: str
    default: ""
  root_secret:
    description: The passphrase of the root key, which the command gets as C(--passphrase-file).
    type: str
    default: ""
  limit:
    description: The number of seconds after which the command is ended, or 0 for no limit.
    type: int
    default: 0
"""

OPENINGS = 8


def offer_passphrase(passphrase: str) -> int:
    """Returns a descriptor with one line for each time that a key is opened, because a command remembers only the last passphrase."""
    reader, writer = os.pipe()
    os.write(writer, (passphrase.encode().splitlines()[0][:255] + b"\n") * OPENINGS)
    os.close(writer)
    return reader


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "arguments": {"type": "list", "elements": "str", "required": True},
            "config": {"type": "path"},
            "secret": {"type": "str", "default": "", "no_log": True},
            "root_secret": {"type": "str", "default": "", "no_log": True},
            "limit": {"type": "int", "default": 0},
        }
    )
    given = module.params
    program = module.get_bin_path("pgmesh")
    if program is None:
        module.fail_json(msg='The command "pgmesh" was not found. With pgmesh_keys, the control node needs the package pgmesh.')
    argv = [program] + given["arguments"]
    descriptors = []
    if given["root_secret"]:
        descriptors.append(offer_passphrase(given["root_secret"]))
        argv += ["--passphrase-file", "fd:%d" % descriptors[-1]]
    if given["config"]:
        descriptors.append(offer_passphrase(given["secret"] + "\n"))
        argv += ["--config", given["config"], "--key-passphrase-file", "fd:%d" % descriptors[-1]]
    if given["limit"]:
        argv = ["timeout", str(given["limit"])] + argv

    # A cached key would outlive the play, and would let a wrong passphrase pass.
    # "member replace" recognizes the role by these three values.
    environment = {"PGMESH_KEY_CACHE": "off", "PGMESH_OPERATOR_KEY": "", "COLUMNS": "1000"}

    # Writing to a command that has ended without reading its input would fail the task.
    data = given["secret"] + "\n" if given["secret"] and not given["config"] else None
    rc, stdout, stderr = module.run_command(
        argv, data=data, binary_data=True, expand_user_and_vars=False, environ_update=environment, pass_fds=descriptors
    )
    result = {"changed": True, "rc": rc, "stderr": stderr}
    try:
        result["json"] = json.loads(stdout)
    except ValueError:
        result["stdout"] = stdout
    if rc != 0:
        module.fail_json(msg=stderr.strip() or stdout.strip(), **result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
