#!/usr/bin/env python3
"""Prints each name in the product's C sources that says "something is wrong" with a word of its own.

docs/internals/architecture.md defines the words to use. Comments, strings and the files in tests/lint-exempt.txt are not read.
tests/manual.sh runs this from the root of the tree, and has its self-test.
"""

import re
from pathlib import Path

ROOTS = ("policy", "mesh", "node", "witness")

SYNONYMS = re.compile(r"(?<![a-z])(ailment|anomal|blocker|complaint|concerns|fault(?!_tolerance)|flaw|glitch|hazard|hindrance"
                      r"|impediment|mishap|objection|obstacle|preflight|snag)", re.I)

# Most of these names are released, or an exempt file uses them. Each pattern is matched against the whole of "FILE:NAME".
KEPT = (
    r".*:(preflight|PREFLIGHT_\w*)",  # the JSON field, and the findings under their first names
    r".*:pg_evidence_find_objection",
    r".*:(\w*_)?(status_fault|STATUS_FAULT)\w*|mesh/io/client/status_fault\.c:fault",  # the JSON field "fault"
    r".*:(obstacle|log_obstacle|(log_view|witness_choice)_\w+_obstacle)",  # the JSON field of a witness log
    r".*/(log_view|standing_in|witness_log_summary)\.c:\w*obstacles?",
    r".*/pg_archive_get\.c:(complaints?|COMPLAINT_\w+)",  # what another program prints
)

TOKEN = re.compile(r"""/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|(\w+)""", re.S)


def main():
    exempt = set(Path("tests/lint-exempt.txt").read_text().split())
    paths = sorted(path for root in ROOTS for path in Path(root).rglob("*.[ch]") if str(path) not in exempt)

    for path in paths:
        for name in sorted({path.stem, *TOKEN.findall(path.read_text(errors="replace"))}):
            if SYNONYMS.search(name) and not any(re.fullmatch(kept, f"{path}:{name}") for kept in KEPT):
                print(f"{path} has the name {name}; use a word that docs/internals/architecture.md defines")


main()
