"""Makes the jobs of each tier from the files of tests/ and the table tests/plan.txt."""

import os
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path

from . import families
from .job import Job

TESTS = Path("tests")
TIERS = ["check", "ci", "release"]
NEEDS = {"quiet", "core", "network", "asan", "plain", "no-asan", "tsan", "families"}
# The suffix of the build that a kind of run uses, if that is not the plain one.
BUILDS = {"asan": "-asan", "soak": "-asan", "tsan": "-tsan"}
# The flags of each simulation, and the seconds of CPU of each fuzzer, in their long runs.
SOAK_FLAGS = {
    "sim/gossip_sim.c": "-n 200 -m 200",
    "sim/raft_sim.c": "-n 200",
    "sim/views_sim.c": "-n 1500",
}
SOAK_FUZZ_TIME = "300"
# The states of each function that clang-tidy's analyzer follows in its long run.
SOAK_NODES = "20000"
# The reasons for which a file's plain run may leave a case to its run with sanitizers.
DEFERRED = ("needs the real Consul", "needs check-all")
ASAN = "abort_on_error=1:color=never"


@dataclass(frozen=True)
class Row:
    tier: str
    needs: frozenset[str]


def names(pattern: str) -> list[str]:
    return sorted(str(file.relative_to(TESTS)) for file in TESTS.glob(pattern))


def table_read() -> tuple[dict[str, Row], set[tuple[str, str]]]:
    """Returns the row of each file, and each listed skip with its file."""
    rows: dict[str, Row] = {}
    skips = set()
    for number, line in enumerate((TESTS / "plan.txt").read_text().splitlines(), 1):
        first, *words = line.split() or ["#"]
        place = f"tests/plan.txt:{number}"
        if first.startswith("#"):
            continue
        if first == "skip":
            skips.add((words[0], " ".join(words[1:])))
            continue
        files = [name for name in names(first) if name not in rows]
        if not files:
            sys.exit(f"{place}: {first} matches no file that an earlier row has not taken")
        if not words or words[0] not in TIERS:
            sys.exit(f"{place}: the second word must be a tier: {', '.join(TIERS)}")
        if unknown := set(words[1:]) - NEEDS:
            sys.exit(f"{place}: {min(unknown)} is none of {', '.join(sorted(NEEDS))}")
        rows |= dict.fromkeys(files, Row(words[0], frozenset(words[1:])))
    return rows, skips


def command_of(file: str, build: str) -> list[str]:
    if file.endswith(".c"):
        return [f"{build}/tests/{file.removesuffix('.c')}"]
    if file.endswith(".bats"):
        return ["bats", "--tap", f"tests/{file}"]
    return ["python3"] * file.endswith(".py") + [f"tests/{file}"]


def asan_options(file: str) -> str:
    """Only unit tests look for leaks. The caller's own options count for the other tests."""
    if file.endswith(".c"):
        return f"{ASAN}:detect_leaks=1"
    return f"{ASAN}:detect_leaks=0:{os.environ.get('ASAN_OPTIONS', '')}"


def runs_of(file: str, row: Row, has_all_families: bool = False) -> Iterator[tuple[str, str]]:
    """Yields the tier and the kind of each run of a test file."""
    is_asan_enough = "asan" in row.needs and "plain" not in row.needs
    yield "release" if is_asan_enough else row.tier, "plain"
    if "no-asan" not in row.needs:
        is_in_ci = row.tier == "check" or "asan" in row.needs
        yield "ci" if is_in_ci else "release", "asan"
    if "tsan" in row.needs:
        yield "ci", "tsan"
    if file in SOAK_FLAGS:
        yield "release", "soak"
    if "families" in row.needs or (file.startswith("system/") and row.tier != "release"):
        chosen = families.families_of(file, families.release_version())
        for family in families.possible_families(file) if has_all_families else chosen:
            yield "release", family


def has_recorded_answers(file: str) -> bool:
    return file.startswith("compat/") and file != "compat/clients.py"


class Plan:
    """All jobs. `build` is the folder of the plain build, and `real` the path of Consul 1.8.7."""

    def __init__(self, build: str, real: str, has_all_families: bool = False) -> None:
        self.build, self.real = os.path.abspath(build), real
        self.has_all_families = has_all_families
        self.rows, self.skips = table_read()
        # Lines are counted in plain runs, so these stand in for CI's runs with the sanitizers.
        if self.build.endswith("-coverage"):
            self.rows = {f: Row(row.tier, row.needs | {"plain"}) for f, row in self.rows.items()}

    def is_listed(self, job: Job, reason: str) -> bool:
        """Returns true if CI allows a job to skip a case for this reason."""
        if reason in DEFERRED and job.kind == "plain" and not job.environment["CONSUL_REAL"]:
            return "no-asan" not in job.needs
        return any(fnmatch(job.file, file) and reason == text for file, text in self.skips)

    def job(self, tier: str, kind: str, file: str, needs: frozenset[str]) -> Job:
        build = self.build + BUILDS.get(kind, "")
        command = command_of(file, build) + (SOAK_FLAGS[file].split() if kind == "soak" else [])
        is_without_real = tier == "check" or (kind == "plain" and has_recorded_answers(file))
        environment = {
            "PROCONSUL_BUILD": build,
            "TESTS_LEVEL": "check" if tier == "check" else "all",
            "CONSUL_REAL": "" if is_without_real else self.real,
            "ASAN_OPTIONS": asan_options(file),
        }
        if kind in families.FAMILIES:
            command = families.PREFIX + command
            environment |= {"PROCONSUL_TEST_PRIVATE": "1", "PROCONSUL_TEST_FAMILY": kind}
        if kind == "soak":
            needs = frozenset({"spare"})
        return Job(tier, kind, file, command, environment, needs)

    def linters(self) -> Iterator[Job]:
        """Yields the checks of the source. They take the processor time that tests leave."""
        environment, spare = {"PROCONSUL_BUILD": self.build}, frozenset({"spare"})
        for file in ("lint/all", "lint/planted"):
            yield Job("ci", "lint", file, [f"tests/{file}"], environment, spare)
        deep = {"TIDY_NODES": SOAK_NODES}
        yield Job("release", "soak", "lint/all tidy", ["tests/lint/all", "tidy"], deep, spare)

    def fuzzers(self) -> Iterator[Job]:
        environment = {"PROCONSUL_BUILD": self.build}
        for file in names("fuzz/*_fuzz.c"):
            name = Path(file).name.removesuffix("_fuzz.c")
            run = ["tests/fuzz/run"]
            sanitized = {"PROCONSUL_BUILD": self.build + BUILDS["asan"]}
            yield Job("ci", "fuzz", file, [*run, "replay", name], sanitized)
            yield Job("release", "coverage", file, [*run, "coverage", name], environment)
            search = [*run, "search", name, "--seconds", SOAK_FUZZ_TIME]
            yield Job("release", "soak", file, search, environment, frozenset({"core"}))

    def jobs(self) -> Iterator[Job]:
        yield from self.linters()
        for file, row in self.rows.items():
            for tier, kind in runs_of(file, row, self.has_all_families):
                yield self.job(tier, kind, file, row.needs)
        for family in families.FAMILIES:
            yield self.job("release", family, families.ADDRESSES, frozenset())
        yield from self.fuzzers()


def real_consul() -> str:
    """Returns the path of Consul 1.8.7, which is fetched unless CONSUL_REAL names one."""
    if os.environ.get("CONSUL_REAL"):
        return os.environ["CONSUL_REAL"]
    root = subprocess.check_output([TESTS / "lib/tool", "consul"], text=True)
    return f"{root.strip()}/usr/bin/consul"
