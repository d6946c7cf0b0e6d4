"""What each system needs, and the choice of a host's packages. Nothing here reads or changes a host."""

import os
import re
from dataclasses import dataclass
from typing import Any

# These agree with mesh/io/system/pg_install.h.
OLDEST, NEWEST = 15, 18

PROGRAMS = {"database": "pgmesh-node", "observer": "pgmesh-node", "witness": "pgmesh-witness", "application": "pgmesh-hosts"}


@dataclass(frozen=True)
class System:
    server: tuple[str, ...]  # %s is the major version.
    tools: dict[str, tuple[str, ...]]  # What a host needs for each purpose.
    sources: dict[str, str]  # Where to get the packages whose names begin so.
    file: str  # What follows the package's name in the name of its file.
    pin: str  # What separates a name from a version.


TOOLS = {
    "tls": ("python3-cryptography",),
    "expiry": ("openssl",),
    "users": ("python3-psycopg2",),
    "sudo": ("acl",),
    "store": ("ca-certificates",),
    "pgbouncer": ("pgbouncer",),
}
ANY_ROLE = ("tls", "expiry", "pgbouncer")  # Only a database server needs the other tools.
SYSTEMS = {
    "Debian": System(
        server=("postgresql-%s",),
        tools={**TOOLS, "backup": ("pgbackrest",)},
        sources={"postgresql": "PGDG's repository", "pgbackrest": "PGDG's repository, or on Ubuntu the component universe"},
        file=r"_.*\.deb",
        pin="=",
    ),
    "RedHat": System(
        server=("postgresql%s-server", "postgresql%s-contrib"),
        tools={**TOOLS, "backup": ("pgbackrest", "libssh2")},
        sources={"postgresql": "PGDG's repository", "pgb": "PGDG's repository", "libssh2": "EPEL"},
        file=r"-\d.*(?<!\.src)\.rpm",
        pin="-",
    ),
}
EL_DEFAULT = 17


@dataclass(frozen=True)
class Request:
    family: str
    role: str
    exists: bool
    upgrades: bool
    purposes: list[str]  # Keys of System.tools, and relay, dashboard and library.
    installed: dict[str, str]
    running_major: int  # Each of these versions is 0 if there is none.
    wanted_major: int
    allows_untested: bool
    directory: str  # It is empty if the packages come from a repository.
    files: list[str]


def list_majors(system: System, names: list[str]) -> list[int]:
    matches = (re.fullmatch(system.server[0] % r"(\d+)", name) for name in names)
    return [int(match.group(1)) for match in matches if match]


def choose_major(request: Request, system: System, offered: list[str], default: int) -> int:
    present = max(list_majors(system, list(request.installed)), default=0)
    given = request.running_major or request.wanted_major or present
    if given:
        return given

    if request.family == "RedHat":
        default = EL_DEFAULT
    if OLDEST <= default <= NEWEST:
        return default
    return max((major for major in list_majors(system, offered) if OLDEST <= major <= NEWEST), default=default)


def check_major(request: Request, system: System, major: int) -> list[str]:
    present = max(list_majors(system, list(request.installed)), default=0)
    if major < OLDEST or (major > NEWEST and not request.allows_untested and not request.running_major):
        return [f"pgmesh supports PostgreSQL {OLDEST} to {NEWEST}, not {major}. Set pgmesh_postgresql, and add PGDG's repository if necessary."]
    if present > major:
        return [f"pgmesh would use the installed PostgreSQL {present} instead of {major}. Remove the newer version."]
    return []


def list_own_packages(request: Request) -> list[str]:
    needed = ["pgmesh-common", PROGRAMS[request.role], "pgmesh"]
    if "relay" in request.purposes:
        needed.append("pgmesh-hosts")
    if "dashboard" in request.purposes and request.role != "application":
        needed.append("pgmesh-http")

    if request.upgrades:
        return needed + [name for name in request.installed if name not in needed and re.match("pgmesh(?!.*-(dbgsym|debug))", name)]
    return [name for name in needed if not request.exists or name not in request.installed]


def list_tools(request: Request, system: System) -> list[str]:
    """The first package of a purpose is the tool. The others are its prerequisites, which an installed tool already has."""
    purposes = [purpose for purpose in request.purposes if request.role == "database" or purpose in ANY_ROLE]
    groups = [system.tools[purpose] for purpose in purposes if purpose in system.tools]
    return [name for group in groups if group[0] not in request.installed for name in group]


def find_files(request: Request, system: System, names: list[str]) -> dict[str, str]:
    found = {name: [path for path in request.files if re.fullmatch(name + system.file, os.path.basename(path))] for name in names}
    return {name: paths[0] for name, paths in found.items() if len(paths) == 1}


def explain_missing(system: System, name: str) -> str:
    source = next((source for start, source in system.sources.items() if name.startswith(start)), "the distribution's repositories")
    return f"no repository offers the package {name}. Enable {source}."


def choose_packages(facts: dict[str, Any], offer: list[str]) -> dict[str, object]:
    """The offer has the names of the available packages, and "default=MAJOR" for the distribution's PostgreSQL."""
    request = Request(**facts)
    system = SYSTEMS[request.family]
    own, others = list_own_packages(request), list_tools(request, system)
    major, library, problems, unavailable = 0, [], [], []

    # The PostgreSQL of an existing member is never touched.
    if request.role == "database" and not request.exists:
        default = max((int(line.partition("=")[2]) for line in offer if line.startswith("default=")), default=0)
        major = choose_major(request, system, offer, default)
        if major == 0:
            unavailable.append(explain_missing(system, "postgresql"))
        else:
            problems += check_major(request, system, major)
            others = [name % major for name in system.server] + others
            library = [f"pgmesh-pg{major}"] * ("library" in request.purposes)

    others = [name for name in others if name not in request.installed]
    unavailable += [explain_missing(system, name) for name in others if name not in offer]

    # The commit library is not built for every version, and only the portable packages have pgmesh-libs.
    files = find_files(request, system, own + library + ["pgmesh-libs"] * ("pgmesh-common" in own))
    lacking = [name for name in own if name not in files]
    if request.directory and lacking:
        problems.append(f"pgmesh_packages, {request.directory}, must be a directory with one version of {', '.join(lacking)}.")

    # A further package must not upgrade a running member as a side effect.
    is_pinned = request.exists and not request.upgrades and "pgmesh-common" in request.installed
    return {
        "major": major,
        "own": own,
        "others": others,
        "library": library,
        "files": files,
        "pin": system.pin + request.installed["pgmesh-common"] if is_pinned else "",
        "problems": problems,
        "unavailable": unavailable,
        "notes": [
            f"pgmesh_packages has no {name}, so this server gets no commit library. Run make ansible where apt offers PostgreSQL {major}."
            for name in library
            if request.directory and name not in files and name not in request.installed
        ],
    }


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"pgmesh_choose_packages": choose_packages}
