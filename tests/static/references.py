#!/usr/bin/env python3
"""Prints each page, section, source file or function that a comment names although it does not exist.

The READMEs and the internals are read like comments. The files in tests/lint-exempt.txt are not read.
tests/manual.sh runs this from the root of the tree, and has its self-test.
"""

import re
from pathlib import Path

ROOTS = ("policy", "mesh", "node", "witness", "tests", "packaging")

C_SUFFIXES = (".c", ".h", ".pml")
SCRIPT_SUFFIXES = ("", ".sh", ".py", ".jq", ".mk", ".yml", ".yaml")

# Functions of other programs that comments explain, and that no code here calls. Those in mixed case, as most of
# PostgreSQL's are, need no entry.
FOREIGN = {"get_rel_infos"}

# A literal is matched too, so that "/*" in a string does not begin a comment.
C_TOKEN = re.compile(r"""(/\*.*?\*/|//[^\n]*)|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'""", re.S)
SCRIPT_TOKEN = re.compile(r"((?:^[ \t]*#[^\n]*\n)+)", re.M)
LINE_BREAK = re.compile(r"\n[ \t]*(?:\*|//|#)?[ \t]*")

PAGE = re.compile(r'(?<![\w/.-])(docs/[\w/-]+\.md)(?:#([\w-]+)|(?:, | \()"([^"]+)")?')
SOURCE = re.compile(rf"(?<![\w/.$}}-])(?:{'|'.join(ROOTS)})/[a-z0-9_/.-]+(?:README)?\.(?:c|h|sh|py|md|pml)\b")
FUNCTION = re.compile(r"(?<![\w*])([a-z][a-z0-9_]*|[A-Z][A-Z0-9_]*)\(\)")


def split_comments(path):
    """Returns the file's comments, each with the number of its first line, and the rest of its text."""
    text = path.read_text(errors="replace")
    if path.suffix == ".md":
        return list(enumerate(text.splitlines(), 1)), ""

    token = C_TOKEN if path.suffix in C_SUFFIXES else SCRIPT_TOKEN
    comments, code, end, line = [], [], 0, 1
    for match in token.finditer(text):
        if match[1]:
            code.append(text[end:match.start()])
            line += code[-1].count("\n")
            comments.append((line, LINE_BREAK.sub(" ", match[1])))
            line += match[1].count("\n")
            end = match.end()
    return comments, " ".join(code) + text[end:]


def make_anchor(title):
    return re.sub(r"[^\w -]", "", title.lower()).strip().replace(" ", "-")


def has_section(text, name):
    """A section is a heading, with or without its number, or the bold words that begin a paragraph or an item."""
    titles = re.findall(r"^#+ +(.*)", text, re.M) + re.findall(r"^(?:- )?\*\*(.*?)\*\*", text, re.M)
    titles += [re.sub(r"^\d+\. ", "", title) for title in titles]
    return make_anchor(name) in map(make_anchor, titles)


def find_missing(comment, words):
    for page, anchor, title in PAGE.findall(comment):
        if not Path(page).exists():
            yield f"{page}, which does not exist"
            continue

        # A page without a heading only points to its successor, for the messages of released programs.
        text = Path(page).read_text()
        if not re.search(r"^# ", text, re.M):
            yield f"{page}, which has moved"
        elif (anchor or title) and not has_section(text, anchor or title):
            yield f'the section "{anchor or title}", which {page} does not have'

    for source in SOURCE.findall(comment):
        if not Path(source).exists():
            yield f"{source}, which does not exist"

    for function in FUNCTION.findall(comment):
        if function not in words and function not in FOREIGN:
            yield f"{function}(), which does not exist"


def main():
    exempt = set(Path("tests/lint-exempt.txt").read_text().split())
    suffixes = (*C_SUFFIXES, *SCRIPT_SUFFIXES, ".md")
    paths = [path for root in ROOTS for path in Path(root).rglob("*") if path.suffix in suffixes and path.is_file()]
    paths = [path for path in paths if "corpus" not in path.parts]
    paths += Path("docs/internals").glob("*.md")

    comments, words = {}, set()
    for path in sorted(paths):
        comments[path], code = split_comments(path)
        words.update(re.findall(r"\w+", code))

    for path, found in comments.items():
        if str(path) in exempt and path.suffix != ".md":
            continue
        for line, comment in found:
            for missing in find_missing(comment, words):
                print(f"{path}:{line} names {missing}")


main()
