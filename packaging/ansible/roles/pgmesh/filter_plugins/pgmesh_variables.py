"""Judges the names of variables that the role does not know."""

import difflib

PREFIX = "pgmesh_"

# What a user may expect to exist, and what to write instead.
GUESSES = {
    "ssl": "pgmesh_tls",
    "pg_hba": "pgmesh_hba",
    "durability": "pgmesh_init_options: [--durability=MODE]",
    "rebuild": "pgmesh_restore",
    "restore_to": "pgmesh_restore",
}


def suggest_variable(name: str, known: list[str]) -> str:
    word = name.removeprefix(PREFIX)
    close = difflib.get_close_matches(word, [other.removeprefix(PREFIX) for other in known], n=1, cutoff=0.8)
    return GUESSES.get(word) or "".join(PREFIX + match for match in close)


def judge_variables(names: list[str], known: list[str]) -> dict[str, list[str]]:
    """A name that resembles one of the role's is a mistake. Any other may serve the rest of the playbook, so it is only reported."""
    problems, notes = [], []
    for name in sorted(set(names) - set(known)):
        meant = suggest_variable(name, known)
        if meant:
            problems.append(f"The role has no variable {name}. Use {meant}, or rename the variable if it is your own.")
        else:
            notes.append(f"The role has no variable {name}, and ignores it.")
    return {"problems": problems, "notes": notes}


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"pgmesh_judge_variables": judge_variables}
