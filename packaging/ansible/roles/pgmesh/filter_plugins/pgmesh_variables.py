"""Judges the names of variables that the role does not know, and the values of its switches."""

import difflib
from typing import Optional

PREFIX = "pgmesh_"

# What a user may expect to exist, and what to write instead.
GUESSES = {
    "ssl": "pgmesh_tls",
    "pg_hba": "pgmesh_hba",
    "rebuild": "pgmesh_restore",
    "restore_to": "pgmesh_restore",
}

# Other singulars and plurals, such as pgmesh_user, are natural names for a variable of the user's own.
WRONG_NUMBERS = ("backups", "backup_schedule", "parameter", "setting", "host_setting", "init_option", "member_option")

# In a shorter word, one other letter often makes another word, as in "size" and "site".
LONG_WORD = 8

# The filter "bool" reads any other text as false.
SWITCH_WORDS = ("true", "yes", "on", "1", "false", "no", "off", "0", "none", "")


def is_typo(word: str, right: str) -> bool:
    """Tells whether a letter is missing, doubled or swapped with the next, or in a long word wrong or added."""
    if right in (word, word + "s") or word == right + "s":
        return word in WRONG_NUMBERS

    for at, letter in enumerate(right):
        head, tail = right[:at], right[at + 1 :]
        if word in (head + tail, head + letter * 2 + tail, head + tail[:1] + letter + tail[1:]):
            return True
        if len(right) >= LONG_WORD and word[:at] == head and word[at + 1 :] in (tail, letter + tail):
            return True
    return False


def suggest_variable(name: str, known: list[str]) -> str:
    word = name.removeprefix(PREFIX)
    close = difflib.get_close_matches(word, [other.removeprefix(PREFIX) for other in known], n=1, cutoff=0.8)
    return GUESSES.get(word) or "".join(PREFIX + match for match in close)


def judge_variables(names: list[str], known: list[str], switches: Optional[dict[str, object]] = None) -> dict[str, list[str]]:
    """Only an evident typo is a problem. Any other name may serve the rest of the playbook, so it is only reported."""
    problems, notes = [], []
    for name in sorted(set(names) - set(known)):
        meant = [right for right in known if is_typo(name.removeprefix(PREFIX), right.removeprefix(PREFIX))]
        similar = suggest_variable(name, known)
        if meant:
            problems.append(f"The role has no variable {name}. Use {meant[0]}, or rename the variable if it is your own.")
        else:
            notes.append(f"The role has no variable {name}, and ignores it." + f" Perhaps you meant {similar}." * bool(similar))

    for name, value in (switches or {}).items():
        word = str(value).lower()
        if is_typo(word, "true"):
            problems.append(f"{name} must be true or false, not {value}.")
        elif word not in SWITCH_WORDS:
            notes.append(f"{name} is {value}, which Ansible reads as false.")
    return {"problems": problems, "notes": notes}


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"pgmesh_judge_variables": judge_variables}
