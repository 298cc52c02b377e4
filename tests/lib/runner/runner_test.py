#!/usr/bin/env python3
"""The runner counts every skip, forgives nothing but slowness, and leaves no process."""

import contextlib
import io
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
sys.path[:1] = [str(TESTS), str(TESTS / "cluster")]

from runner import schedule  # noqa: E402
from runner.job import Job  # noqa: E402
from runner.plan import CHECK, CHECK_RELEASE, Plan  # noqa: E402
from runner.report import Report  # noqa: E402
from tap import Tap  # noqa: E402

GOOD = "echo 1..1; echo ok 1"
SLOW = "echo 1..1; echo not ok 1; echo '# too slow: 2 s'"


def once(script):
    """Returns a script that does this at its first try, and passes at the second."""
    return f'if mkdir "$STATE/tried" 2>/dev/null; then {script}; else {GOOD}; fi'


# Name, script, marks, and the counts of the last line: passed, failed, skipped.
CASES = [
    ("a case passes", GOOD, "", (1, 0, 0)),
    ("a skipped case is counted", "echo 1..1; echo 'ok 1 a # skip listed'", "", (0, 0, 1)),
    ("a skipped file is counted", "echo '1..0 # SKIP listed'", "", (0, 0, 1)),
    ("an unlisted skip fails", "echo '1..0 # skip other'", "", (0, 1, 0)),
    ("a file without cases fails", "echo 1..0", "", (0, 1, 0)),
    ("a file without a plan fails", "echo ok 1", "", (1, 1, 0)),
    ("a file that ends early fails", "echo 1..2; echo ok 1", "", (1, 1, 0)),
    ("a bad status fails", GOOD + "; exit 1", "", (1, 1, 0)),
    ("a sanitizer's report fails", GOOD + "; echo '# ThreadSanitizer: race'", "", (1, 1, 0)),
    ("there is no second try", once(SLOW), "", (0, 1, 0)),
    ("a timed file has one if it was slow", once(SLOW), "timed", (1, 0, 0)),
    ("but no third", SLOW, "timed", (0, 1, 0)),
    ("nor one after a wrong result", once("echo 1..1; echo not ok 1"), "timed", (0, 1, 0)),
    ("nor after a crash", once(SLOW + "; echo '# crash: httpd'"), "timed", (0, 2, 0)),
    ("nor after a signal", once(SLOW + "; kill -ABRT $$"), "timed", (0, 2, 0)),
]


def printed_by(script, marks=""):
    with tempfile.TemporaryDirectory() as state, contextlib.redirect_stdout(io.StringIO()) as out:
        job = Job("part", "name", ["sh", "-c", script], {"STATE": state}, frozenset(marks.split()))
        report = Report(lambda _, reason: reason == "listed")
        for run in schedule.run_all([job], Path(state)):
            report.add(run)
        return report.finish(), out.getvalue()


def counts(script, marks, expected):
    is_well, printed = printed_by(script, marks)
    assert printed.endswith("\n{} passed, {} failed, {} skipped\n".format(*expected)), printed
    assert is_well == (expected[0] > 0 and expected[1] == 0)
    assert ("second try: " in printed) == ("timed" in marks and expected[1] == 0 or script == SLOW)


def hung_file():
    schedule.SECONDS_MAX = 3
    printed = printed_by('setsid sleep 100 & echo "# figure: $!"; sleep 100')[1]
    assert "timed out" in printed, printed
    assert not os.path.exists(f"/proc/{int(printed.splitlines()[1])}")


def deferred_cases():
    plan = Plan("build", "consul")
    jobs = list(plan.jobs())
    again = [job for job in jobs if job.part not in CHECK_RELEASE or job.part == "later"]
    live = {job.name for job in again if job.environment.get("CONSUL_REAL")}
    for job in jobs:
        may_defer = job.part in CHECK and job.name in live and "once" not in job.marks
        assert plan.is_listed(job, "needs the real Consul") == may_defer, job


def check_gets_no_tool():
    jobs = [job for job in Plan("build", "consul").jobs() if job.part in CHECK]
    (level,) = {job.environment["TESTS_LEVEL"] for job in jobs}
    with tempfile.TemporaryDirectory() as cache:
        environment = os.environ | {"TESTS_LEVEL": level, "TESTS_CACHE": cache}
        command = [TESTS / "lib/tool", "dnsmasq"]
        done = subprocess.run(command, env=environment, capture_output=True, text=True)
        assert done.returncode == 1 and "may not use dnsmasq" in done.stderr, done.stderr
        assert not os.listdir(cache)


def release_parts():
    plan = Plan("build", "consul")
    assert plan.parts_of("release/any_test.py") == plan.parts_of("release/any.bats") == ["release"]
    jobs = list(plan.jobs())
    assert {job.part for job in jobs if "online" in job.marks} == {"release"}
    builds = [(job, job.environment.get("PROCONSUL_BUILD", "")) for job in jobs]
    sanitized = {job.name for job, build in builds if build.endswith("-asan")}
    for job in jobs:
        if job.part not in ("lint", "planted", "fuzz", "soak", "release"):
            assert job.name in sanitized or "unsanitized" in job.marks, job


# Stands for make under .ci/run. It runs the script in the variable that is named after its target.
MAKE = """#!/bin/sh
case $1 in
check) [ -d "$TESTS_CACHE" ] && [ -z "$(ls -A "$TESTS_CACHE")" ] && eval "$check" ;;
check-all) [ "$2 $3" = "PARTS=after-check STRICT=1" ] && eval "$check_all" ;;
esac
"""
PASSES = "echo 5 passed, 0 failed, 1 skipped"
FAILS = "echo 3 passed, 2 failed, 0 skipped; echo 'make: *** Error 1'; exit 2"
# Name, what `make check` and `make check-all` do, and the counts of the last line.
CI_CASES = [
    ("CI adds the counts of both commands", PASSES, PASSES, (10, 0, 2)),
    ("CI fails if make check does, and goes on", FAILS, PASSES, (8, 2, 1)),
    ("CI fails if make check-all does", PASSES, FAILS, (8, 2, 1)),
    ("CI fails if a build does", PASSES, "printf error; exit 2", (5, 1, 1)),
]


def ci_counts(check, check_all, expected):
    with tempfile.TemporaryDirectory() as root:
        for name, text in ("conf/packages", "#!/bin/sh"), ("bin/make", MAKE), (".ci/run", ""):
            Path(root, name).parent.mkdir()
            Path(root, name).write_text(text)
            Path(root, name).chmod(0o755)
        script = shutil.copy(TESTS.parent / ".ci/run", f"{root}/.ci/run")
        path = f"{root}/bin:{os.environ['PATH']}"
        environment = {"PATH": path, "check": check, "check_all": check_all}
        done = subprocess.run(["bash", script], env=environment, capture_output=True, text=True)
    lines = done.stdout.splitlines()
    last = "{} passed, {} failed, {} skipped".format(*expected)
    assert [line for line in lines if line[:1].isdigit()] == lines[-1:] == [last], done.stdout
    assert done.returncode == (expected[1] > 0)


os.chdir(TESTS.parent)
with Tap() as tap:
    for name, *case in CASES:
        tap.test(name, counts, *case)
    tap.test("a file that hangs fails, and its processes end", hung_file)
    tap.test("a case may wait for the real Consul only if its file meets it", deferred_cases)
    tap.test("a test of make check gets no program from tests/lib/tool", check_gets_no_tool)
    tap.test("check-release has the slow files, and sanitizes all the others", release_parts)
    for name, *case in CI_CASES:
        tap.test(name, ci_counts, *case)
