#!/usr/bin/env python3
"""The runner counts every skip, forgives nothing, and leaves no process."""

import contextlib
import io
import os
import re
import shutil
import subprocess
import tempfile
from collections import Counter, defaultdict
from pathlib import Path
from unittest import mock

from harness.tap import Tap
from runner import families, schedule, times
from runner.job import Job
from runner.parts import CI_PARTS, ci_part_of
from runner.plan import Plan, Row, runs_of
from runner.report import Report

TESTS = Path(__file__).resolve().parents[2]

GOOD = "echo 1..1; echo ok 1"
SLOW = "echo 1..1; echo not ok 1; echo '# too slow: 2 s'"


def once(script):
    """Returns a script that does this at its first try, and passes at the second."""
    return f'if mkdir "$STATE/tried" 2>/dev/null; then {script}; else {GOOD}; fi'


# Name, script, needs, and the counts of the last line: passed, failed, skipped.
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
    ("nor for a quiet file that was slow", once(SLOW), "quiet", (0, 1, 0)),
    ("a crash is one more failure", SLOW + "; echo '# crash: httpd'", "", (0, 2, 0)),
    ("so is a signal", SLOW + "; kill -ABRT $$", "", (0, 2, 0)),
]


def printed_by(script, needs=""):
    with tempfile.TemporaryDirectory() as state, contextlib.redirect_stdout(io.StringIO()) as out:
        command, environment = ["sh", "-c", script], {"STATE": state}
        job = Job("check", "plain", "name", command, environment, frozenset(needs.split()))
        report = Report(lambda _, reason: reason == "listed")
        for run in schedule.run_all([job], Path(state)):
            report.add(run)
        return report.finish(), out.getvalue()


def counts(script, needs, expected):
    is_well, printed = printed_by(script, needs)
    assert printed.endswith("\n{} passed, {} failed, {} skipped\n".format(*expected)), printed
    assert is_well == (expected[1] == 0)


def hung_file():
    schedule.SECONDS_MAX = 3
    printed = printed_by('setsid sleep 100 & echo "# figure: $!"; sleep 100')[1]
    assert "timed out" in printed, printed
    assert not os.path.exists(f"/proc/{int(printed.splitlines()[1])}")


def costliest_jobs_are_named():
    """The work is done by an orphan, as that of a daemon is once its launcher has been killed."""
    work = "import time\nwhile time.process_time() < 0.3: pass"
    scripts = {"idle": GOOD, "busy": f'(python3 -c "{work}" &) | cat; {GOOD}'}
    jobs = [Job("ci", "plain", name, ["sh", "-c", script]) for name, script in scripts.items()]
    with tempfile.TemporaryDirectory() as logs, contextlib.redirect_stdout(io.StringIO()) as out:
        report = Report(lambda *_: True)
        for run in schedule.run_all(jobs, Path(logs)):
            report.add(run)
        report.finish()
    listed = re.findall(r"(?m)^ +([\d.]+) s  plain (\w+)$", out.getvalue())
    assert [name for _, name in listed] == ["busy", "idle"], out.getvalue()
    assert float(listed[0][0]) >= 0.3, listed


def first_failure_is_repeated():
    script = r"printf 'not ok 1 - one\n# its cause\nnot ok 2 - two\n1..2\n'"
    end = printed_by(script)[1].split("FAILED: plain name")[1]
    assert "\n    not ok 1 - one\n    # its cause\n" in end and "two" not in end, end


def error_after_long_traceback_is_repeated():
    frames = r'#   File "/usr/lib/python3.15/a.py", line 1\n#     call()\n#     ~~~~^^\n' * 30
    script = rf"printf 'not ok 1 - one\n{frames}# AssertionError: its cause\n1..1\n'"
    end = printed_by(script)[1].split("FAILED: plain name")[1]
    assert "\n    not ok 1 - one\n    # AssertionError: its cause\n" in end, end


def deferred_cases():
    plan = Plan("build", "consul")
    jobs = list(plan.jobs())
    live = {job.file for job in jobs if job.kind == "asan" and job.environment["CONSUL_REAL"]}
    for job in jobs:
        is_without = job.environment.get("CONSUL_REAL") == ""
        assert plan.is_listed(job, "needs the real Consul") == (is_without and job.file in live), (
            job
        )


def check_gets_no_tool():
    jobs = [job for job in Plan("build", "consul").jobs() if job.tier == "check"]
    (level,) = {job.environment["TESTS_LEVEL"] for job in jobs}
    with tempfile.TemporaryDirectory() as cache:
        environment = os.environ | {"TESTS_LEVEL": level, "TESTS_CACHE": cache}
        command = [TESTS / "lib/tool", "dnsmasq"]
        done = subprocess.run(command, env=environment, capture_output=True, text=True)
        assert done.returncode == 1 and "may not use dnsmasq" in done.stderr, done.stderr
        assert not os.listdir(cache)


def every_file_runs():
    jobs = list(Plan("build", "consul").jobs())
    patterns = "*_test.c *_sim.c *_fuzz.c *_test.py *.bats".split()
    files = {str(path.relative_to(TESTS)) for one in patterns for path in TESTS.rglob(one)}
    assert files <= {job.file for job in jobs}, files - {job.file for job in jobs}
    assert len({job.name for job in jobs}) == len(jobs), "two jobs would share a log and a record"
    assert all(job.tier == "release" for job in jobs if "network" in job.needs)


def second_runs():
    def runs(tier, *needs, file="e2e/any.bats"):
        return " ".join(map(":".join, runs_of(file, Row(tier, frozenset(needs)))))

    assert runs("check") == "check:plain ci:asan"
    assert runs("ci") == "ci:plain release:asan"
    assert runs("ci", "asan") == "release:plain ci:asan"
    assert runs("ci", "asan", "plain", "tsan") == "ci:plain ci:asan ci:tsan"
    assert runs("check", "no-asan") == "check:plain"
    assert runs("release") == "release:plain release:asan"
    system, again = "system/dns/reverse_test.py", " release:ipv4 release:ipv6 release:both"
    assert runs("ci", "no-asan", file=system) == "ci:plain" + again
    assert runs("release", "no-asan", file=system) == "release:plain"
    assert runs("release", "no-asan", "families", file=system) == "release:plain" + again


def asan_takes_callers_options():
    with mock.patch.dict(os.environ, ASAN_OPTIONS="malloc_context_size=1"):
        jobs = [job for job in Plan("build", "consul").jobs() if job.kind == "asan"]
    assert {(job.file.endswith(".c"), job.environment["ASAN_OPTIONS"]) for job in jobs} == {
        (True, "abort_on_error=1:color=never:detect_leaks=1"),
        (False, "abort_on_error=1:color=never:detect_leaks=0:malloc_context_size=1"),
    }


def envoys_meet_sanitizers():
    jobs = [job for job in Plan("build", "consul").jobs() if job.file.startswith("envoy/")]
    kinds = {(job.kind, "quiet" in job.needs) for job in jobs if job.tier == "ci"}
    assert kinds == {("asan", False), ("plain", True)}, kinds


def family_jobs(version, has_all_families=False):
    """Returns the families of each file in the release check of a version."""
    found = defaultdict(list)
    with mock.patch.object(families, "release_version", return_value=version):
        for job in Plan("build", "consul", has_all_families).jobs():
            if job.kind in families.FAMILIES and job.file != families.ADDRESSES:
                found[job.file].append(job.environment["PROCONSUL_TEST_FAMILY"])
    return found


def families_take_turns():
    releases = [family_jobs(version) for version in ("19.3.0", "19.4.0", "19.5.0")]
    for file, possible in family_jobs("19.3.0", has_all_families=True).items():
        chosen = [release[file] for release in releases]
        if families.name_of(file) in families.ABOUT_ADDRESSES:
            assert chosen == [possible] * 3, (file, chosen)
        else:
            assert {family for (family,) in chosen} == set(possible), (file, chosen)
    for release in releases:
        shares = Counter(family for chosen in release.values() for family in chosen)
        assert min(shares[family] for family in families.FAMILIES) > len(release) / 5, shares
    changelog = (TESTS.parent / "conf/debian/changelog").read_text()
    assert changelog.startswith(f"proconsul ({families.release_version()}) ")


def families_name_tests():
    names = {families.name_of(job.file) for job in Plan("build", "consul").jobs()}
    left_out = {name for _, _, row in families.LEFT_OUT for name in row.split()}
    assert left_out <= names, left_out - names
    repeated = set(map(families.name_of, family_jobs("19.3.0")))
    assert set(families.ABOUT_ADDRESSES) <= repeated, set(families.ABOUT_ADDRESSES) - repeated


def job_with(*needs, file="next"):
    return Job("ci", "plain", file, [], needs=frozenset(needs))


def run_with(*needs, is_extra=False):
    return schedule.Run(job_with(*needs, file="running"), Path(), 0, is_extra)


def quiet_job_is_alone():
    assert schedule.next_of([job_with("quiet")], [run_with("spare")])
    assert not schedule.next_of([job_with("quiet")], [run_with()])
    assert not schedule.next_of([job_with("quiet")], [run_with(is_extra=True)])
    assert not schedule.next_of([job_with()], [run_with("quiet")])
    with mock.patch.multiple(schedule, SLOTS=3, EXTRA_JOBS_MAX=3):
        assert schedule.extra_of([job_with()], [run_with()])
        assert not schedule.extra_of([job_with()], [run_with("quiet")])
        assert not schedule.extra_of([job_with()], [run_with("core")])
        assert not schedule.extra_of([job_with("quiet")], [run_with()])


def jobs_at_once(unused_share):
    """Returns how many of four jobs run at most, with one slot and room for two extra jobs."""
    counts = []

    def ended(running):
        """Lets a job end only when the runner has had a turn without starting another."""
        counts.append(len(running))
        return really_ended(running) if counts[-2:] == [len(running)] * 2 else None

    really_ended = schedule.ended
    jobs = [Job("ci", "plain", name, ["sh", "-c", GOOD]) for name in "abcd"]
    with (
        tempfile.TemporaryDirectory() as logs,
        mock.patch.multiple(schedule, SLOTS=1, EXTRA_JOBS_MAX=2, ended=ended),
        mock.patch.object(schedule.Load, "unused_share", return_value=unused_share),
    ):
        assert [run.result.passed for run in schedule.run_all(jobs, Path(logs))] == [1] * 4
    return max(counts)


def idle_time_is_used():
    assert jobs_at_once(unused_share=0.1) == 1
    assert jobs_at_once(unused_share=0.9) == 3


def parts_have_their_builds():
    makefile = (TESTS / "tests.mk").read_text()
    builds = dict(re.findall(r"(?m)^BUILDS_(\w+) *:= (.*)", makefile))
    targets = {"asan": "sanitized", "tsan": "thread-sanitized", "fuzz": "sanitized"}
    needed = {part: set() for part in CI_PARTS}
    for job in Plan("build", "consul").jobs():
        if job.tier != "release":
            is_unit = job.tier == "check" or job.kind == "lint" or job.file.endswith(".c")
            plain = "tests-built" if is_unit else "own-dist"
            needed[ci_part_of(job)].add(targets.get(job.kind, plain))
    assert {part: set(words.split()) for part, words in builds.items()} == needed
    assert f"[{', '.join(CI_PARTS)}]" in (TESTS.parent / ".github/workflows/ci.yml").read_text()
    assert f"{' | '.join(CI_PARTS)})" in (TESTS.parent / ".ci/run").read_text()


# A test of the small project below. It notes its run, and then does what a file tells it.
SMALL_TEST = """import os, sys
name = os.path.basename(sys.argv[0])[0]
os.execlp("sh", "sh", "-c", f"printf {name} >>$STATE/ran; . $STATE/{name}")
"""


class Project:
    """A source tree with the runner, and with the tests a, b and c in one tier."""

    def __init__(self, folder, tier="release"):
        self.tier = tier
        self.root, self.state = Path(folder, "root"), Path(folder)
        shutil.copytree(TESTS / "lib/runner", self.root / "tests/lib/runner")
        (self.root / ".gitignore").write_text("build/\n__pycache__/\n")
        (self.root / "tests/plan.txt").write_text(f"*_test.py {tier} no-asan\n")
        for name in "abc":
            (self.root / f"tests/{name}_test.py").write_text(SMALL_TEST)

    def run(self, a, b, c, *flags):
        """Returns the tests that have run, the exit status, and the output."""
        for name, script in {"a": a, "b": b, "c": c, "ran": ""}.items():
            (self.state / name).write_text(script)
        variables = {
            "STATE": self.state,
            "TESTS_CACHE": self.state,
            "CONSUL_REAL": "-",
            "JOBS": "1",
            "TIER": self.tier,
            "PYTHONPATH": "tests/lib",
        }
        command = 'echo $$ >"$STATE/pid"; exec python3 -m runner $TIER --only "?_test.*" "$@"'
        done = subprocess.run(
            ["sh", "-c", command, "sh", *flags],
            cwd=self.root,
            env=os.environ | variables,
            capture_output=True,
            text=True,
        )
        assert not done.stderr, done.stderr
        return (self.state / "ran").read_text(), done.returncode, done.stdout


def release_resumes():
    stop = 'kill -INT "$(cat "$STATE/pid")"; sleep 100'
    fails, skips = "echo 1..1; echo not ok 1", "echo '1..0 # skip needs a moon'"
    with tempfile.TemporaryDirectory() as folder:
        project = Project(folder)
        ran, status, said = project.run(GOOD, stop, GOOD)
        assert (ran, status) == ("ab", 1) and "The same command resumes it" in said, said
        assert "    1 passed on this tree" in said and " plain b_test.py\n" in said, said

        ran, status, said = project.run(GOOD, skips, fails)
        assert (ran, status) == ("bc", 1) and "    1 failed at their last run" in said, said
        assert "    1 cannot run on this machine" in said and "needs a moon" in said, said

        # The runner may be killed while it writes its record.
        with (project.state / "release-check.jsonl").open("a") as record:
            record.write('\n{"job": "plain c_te')
        assert project.run(GOOD, GOOD, GOOD)[:2] == ("cb", 0)
        assert project.run(GOOD, GOOD, GOOD)[:2] == ("", 0)
        assert project.run(GOOD, GOOD, GOOD, "--again")[:2] == ("abc", 0)

        (project.root / "new.c").touch()
        ran, status, said = project.run(GOOD, GOOD, GOOD, "--missing")
        assert (ran, status) == ("", 1) and "    3 passed only on another tree" in said, said
        assert project.run(GOOD, GOOD, GOOD)[:2] == ("abc", 0)


def longest_jobs_start_first():
    with tempfile.TemporaryDirectory() as folder:
        project = Project(folder, "ci")
        table = project.root / "tests/times.txt"
        table.write_text("9 plain a_test.py\n70 plain b_test.py\n5 plain gone_test.py\n")
        assert project.run(f"sleep 1; {GOOD}", SLOW, GOOD)[:2] == ("cba", 1)

        ran, status, said = project.run(GOOD, GOOD, GOOD, "--save-times")
        assert (ran, status) == ("", 0) and "new times for 2 of 3 jobs" in said, said
        noted = times.read(project.root / "build/test-logs/times.txt")
        assert times.read(table) == noted | {"plain b_test.py": 70}, table.read_text()
        assert noted.keys() == {"plain a_test.py", "plain c_test.py"}, noted
        assert noted["plain a_test.py"] >= 2, noted


def repeats_forgive_nothing():
    with tempfile.TemporaryDirectory() as folder:
        project = Project(folder)
        ran, status, said = project.run(GOOD, once(SLOW), GOOD, "--repeat", "2")
        assert (ran, status) == ("abcabc", 1), said
        assert said.endswith("\n5 passed, 1 failed, 0 skipped\n"), said
        (log,) = re.findall(r"FAILED: plain b_test.py round 1 \((.*)\)", said)
        assert "too slow" in (project.root / log).read_text()

        # The record has the failure, and new times do not void the passes.
        project.run(GOOD, GOOD, GOOD, "--save-times")
        assert project.run(GOOD, GOOD, GOOD)[:2] == ("b", 0)
        assert sorted(project.run(GOOD, GOOD, GOOD, "--repeat", "2")[0]) == list("aabbcc")


def only_changed_jobs_run():
    with tempfile.TemporaryDirectory() as folder:
        project = Project(folder, "ci")
        assert project.run(GOOD, "echo 1..1; echo not ok 1", GOOD, "--changed")[:2] == ("abc", 1)
        in_part = "echo 1..2; echo ok 1; echo 'ok 2 # skip needs a moon'"
        assert project.run(GOOD, in_part, GOOD, "--changed")[:2] == ("b", 0)
        assert project.run(GOOD, GOOD, GOOD, "--changed")[:2] == ("b", 0)
        with (project.root / "tests/c_test.py").open("a") as file:
            print("# An edit.", file=file)
        ran, status, said = project.run(GOOD, GOOD, GOOD, "--changed")
        assert (ran, status) == ("c", 0) and "2 jobs have passed before" in said, said
        assert project.run(GOOD, GOOD, GOOD)[:2] == ("abc", 0)


def unit_tests_depend_on_programs():
    with tempfile.TemporaryDirectory() as folder:
        project = Project(folder, "ci")

        def append(name, line):
            (project.root / name).parent.mkdir(parents=True, exist_ok=True)
            with (project.root / name).open("a") as file:
                print(line, file=file)

        def runs_after(name):
            append(name, "# An edit.")
            return project.run(GOOD, GOOD, GOOD, "--changed")[0]

        append("tests/plan.txt", "*_test.c ci no-asan")
        for name, header in ("s", "start.h"), ("u", "tap.h"):
            append(f"tests/{name}_test.c", "")
            append(f"build/obj/tests/{name}_test.d", f"{name}_test.o: tests/lib/{header}")
            append(f"build/tests/{name}_test", f"#!/bin/sh\nprintf {name} >>$STATE/ran; {GOOD}")
            (project.root / f"build/tests/{name}_test").chmod(0o755)
        assert runs_after("dnsd/main.c") == "abcsu"
        assert runs_after("dnsd/main.c") == "abcs"
        assert runs_after("build/obj/dnsd/main.o") == "abcs"
        assert runs_after("build/tests/u_test") == "u"
        assert runs_after("tests/vectors/packet") == "abcsu"
        assert runs_after("tests/fuzz/corpus/dns/packet") == ""


def edits_void_readers():
    with tempfile.TemporaryDirectory() as folder:
        project = Project(folder)

        def runs_after(name, line="# An edit."):
            with (project.root / name).open("a") as file:
                print(line, file=file)
            return project.run(GOOD, GOOD, GOOD)[0]

        (project.root / "docs/use").mkdir(parents=True)
        assert runs_after("tests/pages.py", 'import b_test; open("docs/use/dns.md")') == "abc"
        assert runs_after("tests/a_test.py", '"""See docs/use/ui.md."""; import pages') == "a"
        assert runs_after("docs/use/dns.md") == "a"
        assert runs_after("docs/use/ui.md") == ""
        assert runs_after("tests/b_test.py") == "ab"
        assert runs_after("tests/c_test.py", 'open(f"docs/{name}.md")') == "c"
        assert runs_after("docs/use/ui.md") == "c"
        assert runs_after("tests/pages.py") == "abc"

        (project.root / "man").mkdir()
        assert runs_after("man/raftd.8") == "c"
        assert runs_after("tests/a_test.py", 'run(OURS, "install")') == "a"
        assert runs_after("man/raftd.8") == runs_after("docs/use/ui.md") == "ac"
        assert runs_after("man/pages.c") == "abc"


# Stands for make under .ci/run. It runs the script in the variable that is named after its target.
MAKE = """#!/bin/sh
case $1 in
check) [ -d "$TESTS_CACHE" ] && [ -z "$(ls -A "$TESTS_CACHE")" ] && eval "$check" ;;
check-all) [ "$2 $3 $4" = "TIERS=ci PART=$part STRICT=1" ] && eval "$check_all" ;;
sanitized) touch sanitized ;;
esac
"""
PASSES = "echo 5 passed, 0 failed, 1 skipped"
FAILS = "echo 3 passed, 2 failed, 0 skipped; echo 'make: *** Error 1'; exit 2"
# Name, what `make check` and `make check-all` do, the counts of the last line, and the part.
CI_CASES = [
    ("CI adds the counts of both commands", PASSES, PASSES, (10, 0, 2)),
    ("CI fails if make check does, and goes on", FAILS, PASSES, (8, 2, 1)),
    ("CI fails if make check-all does", PASSES, FAILS, (8, 2, 1)),
    ("CI fails if a build does", PASSES, "printf error; exit 2", (5, 1, 1)),
    ("the part check of CI has make check", FAILS, PASSES, (8, 2, 1), "check"),
    ("another part has not", FAILS, PASSES, (5, 0, 1), "e2e"),
]


def ci_counts(check, check_all, expected, part=""):
    with tempfile.TemporaryDirectory() as root:
        for name, text in ("conf/packages", "#!/bin/sh"), ("bin/make", MAKE), (".ci/run", ""):
            Path(root, name).parent.mkdir()
            Path(root, name).write_text(text)
            Path(root, name).chmod(0o755)
        script = shutil.copy(TESTS.parent / ".ci/run", f"{root}/.ci/run")
        path = f"{root}/bin:{os.environ['PATH']}"
        environment = {"PATH": path, "check": check, "check_all": check_all, "part": part}
        command = ["bash", script, *part.split()]
        done = subprocess.run(command, env=environment, capture_output=True, text=True)
        assert Path(root, "sanitized").exists() == (not part)
    lines = done.stdout.splitlines()
    last = "{} passed, {} failed, {} skipped".format(*expected)
    assert [line for line in lines if line[:1].isdigit()] == lines[-1:] == [last], done.stdout
    assert re.fullmatch(r"CI has used \d+ s of CPU, with its builds\.", lines[-2]), lines
    assert done.returncode == (expected[1] > 0)


os.chdir(TESTS.parent)
with Tap() as tap:
    for name, *case in CASES:
        tap.test(name, counts, *case)
    tap.test("a file that hangs fails, and its processes end", hung_file)
    tap.test("the costliest jobs are named, with their CPU time", costliest_jobs_are_named)
    tap.test("the end of a run repeats each job's first failure", first_failure_is_repeated)
    tap.test("it repeats the error below a long traceback", error_after_long_traceback_is_repeated)
    tap.test("a case may wait for the real Consul only if its file meets it", deferred_cases)
    tap.test("a test of make check gets no program from tests/lib/tool", check_gets_no_tool)
    tap.test("each test file has a tier", every_file_runs)
    tap.test("a file runs with sanitizers in the next tier", second_runs)
    tap.test("the caller's options for ASan reach all but unit tests", asan_takes_callers_options)
    tap.test("CI runs Envoy's tests sanitized, unless they measure time", envoys_meet_sanitizers)
    tap.test("the version chooses a family, except for tests of addresses", families_take_turns)
    tap.test("the tables of families name only tests that exist", families_name_tests)
    tap.test("only spare jobs run beside a quiet one", quiet_job_is_alone)
    tap.test("the release check resumes, and says what is missing", release_resumes)
    tap.test("an edit of a guide or a test voids only the jobs that read it", edits_void_readers)
    tap.test("the longest jobs start first, and a run gives their times", longest_jobs_start_first)
    tap.test("--repeat runs each job again, and no pass hides a failure", repeats_forgive_nothing)
    tap.test("--changed skips the jobs that have passed unchanged", only_changed_jobs_run)
    tap.test("a unit test runs again if its program has changed", unit_tests_depend_on_programs)
    tap.test("extra jobs start only while the processors are idle", idle_time_is_used)
    tap.test("each part of CI builds what its jobs need, and no more", parts_have_their_builds)
    for name, *case in CI_CASES:
        tap.test(name, ci_counts, *case)
