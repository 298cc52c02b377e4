"""Makes the jobs of each part from the files of tests/ and the table tests/plan.txt."""

import os
import subprocess
import sys
from fnmatch import fnmatch
from pathlib import Path

from .job import Job

TESTS = Path("tests")
CHECK = ["unit", "simulation", "system", "recorded"]
OWN_PARTS = ["programs", "browser", "install", "stress"]
CHECK_ALL = ["lint", "planted", "fuzz", "asan", "live", *OWN_PARTS]
CHECK_RELEASE = ["asan-rest", "tsan", "later", "soak", "release"]
MARKS = {"long", "busy", "alone", "timed", "plain", "once", "later", "threads", "unsanitized"}
MARKS |= {*OWN_PARTS}
# The suffix of the build that a part runs, if that is not the plain one.
BUILDS = {"asan": "-asan", "asan-rest": "-asan", "soak": "-asan", "tsan": "-tsan"}
# The flags of each simulation, and the seconds of each fuzzer, in the part `soak`.
SOAK_FLAGS = {
    "sim/gossip_sim.c": "-n 200 -m 200",
    "sim/raft_sim.c": "-n 200",
    "sim/views_sim.c": "-n 1500",
}
SOAK_FUZZ_TIME = "60"
# The states of each function that clang-tidy's analyzer follows there.
SOAK_NODES = "20000"
# Cases that `make check` leaves to the second run of their file.
DEFERRED = ("needs the real Consul", "needs check-all")
ASAN = "abort_on_error=1:color=never:detect_leaks="


def table_read():
    """Returns the marks of each file, and the rows (part, file, reason) of listed skips."""
    marks, skips = {}, []
    for line in (TESTS / "plan.txt").read_text().splitlines():
        first, *words = line.split() or ["#"]
        if first == "skip":
            skips.append((words[0], words[1], " ".join(words[2:])))
        elif not first.startswith("#"):
            if not names(first) or not MARKS.issuperset(words):
                sys.exit(f"tests/plan.txt: no such file or mark: {line}")
            marks |= dict.fromkeys(names(first), frozenset(words))
    return marks, skips


def names(*patterns):
    return sorted(str(file.relative_to(TESTS)) for one in patterns for file in TESTS.glob(one))


def command_of(name, build):
    if name.endswith(".c"):
        return [f"{build}/tests/{name.removesuffix('.c')}"]
    if name.endswith(".bats"):
        return ["bats", "--tap", f"tests/{name}"]
    # Debian's Python has Debian's libraries.
    return ["/usr/bin/python3"] * name.endswith(".py") + [f"tests/{name}"]


class Plan:
    def __init__(self, build, real):
        self.build, self.real = os.path.abspath(build), real
        self.marks, self.skips = table_read()

    def marks_of(self, name):
        return self.marks.get(name, frozenset())

    def is_listed(self, job, reason):
        if job.part in CHECK and reason in DEFERRED:
            return "once" not in job.marks
        return any(
            job.part == part and fnmatch(job.name, file) and reason == text
            for part, file, text in self.skips
        )

    def job(self, part, name, **environment):
        build = self.build + BUILDS.get(part, "")
        marks = self.marks_of(name) | ({"busy"} if name.endswith(".c") else set())
        if part in CHECK_RELEASE:
            marks |= {"unhurried"}
        if part == "release":
            marks |= {"busy", "online"}
        if build != self.build:
            marks -= {"timed"}
        environment |= {
            "PROCONSUL_BUILD": build,
            "TESTS_LEVEL": "check" if part in CHECK else "all",
            "CONSUL_REAL": "" if part in CHECK else self.real,
            "ASAN_OPTIONS": ASAN + str(int(name.endswith(".c"))),
        }
        flags = SOAK_FLAGS[name].split() if part == "soak" else []
        return Job(part, name, command_of(name, build) + flags, environment, marks)

    def parts_of(self, name):
        """Returns the parts that run a test file."""
        marks = self.marks_of(name)
        threads = ["tsan"] * ("threads" in marks)
        if name.endswith(".c"):
            first = ["simulation", "soak"] if name.startswith("sim/") else ["unit"]
            return [*first, "asan-rest" if "once" in marks else "asan", *threads]
        if name.startswith("release/"):
            return ["release"]
        parts = list(marks.intersection(OWN_PARTS))
        if not parts:
            first = "recorded" if name.startswith("compat/") else "system"
            parts = [first] if "once" in marks else [first, "live" if "plain" in marks else "asan"]
        if "later" in marks:
            parts[-1] = "later"
        if "asan" not in parts and "unsanitized" not in marks:
            parts.append("asan-rest")
        return parts + threads

    def jobs(self):
        programs = names("*/*_test.c", "sim/*_sim.c")
        for name in programs + names("*/*.bats", "compat/*.py", "*/*_test.py", "audit/all"):
            yield from (self.job(part, name) for part in self.parts_of(name))
        for name in names("fuzz/*_fuzz.c"):
            command = ["tests/fuzz/one", f"{self.build}/fuzz/{Path(name).stem}"]
            yield Job("fuzz", name, command, marks=frozenset({"busy"}))
            yield Job("soak", name, command, {"FUZZ_TIME": SOAK_FUZZ_TIME}, frozenset({"busy"}))
        # These take the processor time that the others leave.
        environment, idle = {"PROCONSUL_BUILD": self.build}, frozenset({"idle"})
        for part in ("lint", "planted"):
            yield Job(part, f"{part}/all", [f"tests/{part}/all"], environment, idle)
        deep = {"TIDY_NODES": SOAK_NODES, "WITH_HEADERS": "1"}
        yield Job("soak", "lint/all", ["tests/lint/all", "tidy", "cppcheck_"], deep, idle)


def real_consul():
    """Returns the path of Consul 1.8.7, which is fetched unless CONSUL_REAL names one."""
    if os.environ.get("CONSUL_REAL"):
        return os.environ["CONSUL_REAL"]
    root = subprocess.check_output([TESTS / "lib/tool", "consul"], text=True)
    return f"{root.strip()}/usr/bin/consul"
