"""Lists the pgmesh_* variables that the user has set, except those to which another variable refers.

Only an action plugin sees the values before they are evaluated. It evaluates none, because an error message could quote a secret.
"""

import re
from collections.abc import Iterator
from typing import Any

from ansible.plugins.action import ActionBase  # type: ignore


def find_references(value: object) -> Iterator[str]:
    if isinstance(value, str) and ("{{" in value or "{%" in value):
        yield from re.findall(r"\bpgmesh_\w+", value)
    elif isinstance(value, (dict, list)):
        for item in value.values() if isinstance(value, dict) else value:
            yield from find_references(item)


class ActionModule(ActionBase):  # type: ignore
    _requires_connection = False

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, object]:
        # If a playbook runs the role again, the results of the first run would look like the user's variables.
        if "pgmesh_given" in task_vars:
            return {"changed": False, "names": task_vars["pgmesh_given"]["names"]}

        skipped = set(self._task.args["internal"]) | {"vars", "hostvars", "ansible_facts"}
        given = {name: value for name, value in task_vars.items() if name not in skipped}
        used = set(find_references(given))
        return {"changed": False, "names": [name for name in given if name.startswith("pgmesh_") and name not in used]}
