#!/usr/bin/env python3
"""The parts of the release check have the right jobs, and make builds what these need."""

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from harness.comparisons import contains, same
from harness.tap import Tap
from runner.parts import RELEASE_PARTS, is_in_part, matches
from runner.plan import Plan
from runner.sources import TOP

GIT = "git -c user.name=a -c user.email=a@localhost -c commit.gpgsign=false".split()
# The decoder of each fuzzer in the small project below, and all its sources.
DECODERS = {"a": "dnsd/a.c", "b": "raftd/"}
SOURCES = "dnsd/a.c dnsd/a.h dnsd/linked.c raftd/wire/b.c".split()


def release_jobs():
    return [job for job in Plan("build", "consul").jobs() if job.tier == "release"]


def listed(*words, root=TOP):
    """Returns the names of the jobs that the runner chooses, or else its error."""
    done = subprocess.run(
        ["python3", "-P", "-m", "runner", "--list", *words],
        env=os.environ | {"PYTHONPATH": root / "tests/lib"},
        capture_output=True,
        text=True,
    )
    return {line[8:] for line in done.stdout.splitlines()} if done.returncode == 0 else done.stderr


def patterns_match():
    jobs = release_jobs()
    for part, patterns in RELEASE_PARTS.items():
        for pattern in patterns:
            assert any(matches(job, [pattern]) for job in jobs), f"{part} has no job for {pattern}"


def parts_are_chosen():
    whole = "plain whole/long_test.py"
    same(listed("check", "ci", "release", "--part", "whole"), {whole})
    both = "release", "--part", "whole", "--part", "cache"
    same(listed(*both, "--only", "soak *"), {"soak sim/views_sim.c"})
    same(listed(*both, "--only", "whole/*"), {whole})
    contains(listed("ci", "--part", "cache"), "no job of ci matches ['cache']")


def parts_have_their_builds():
    makefile = (TOP / "tests/tests.mk").read_text()
    same(re.search(r"(?m)^RELEASE_PARTS *:= (.*)", makefile)[1].split(), list(RELEASE_PARTS))
    builds = dict(re.findall(r"(?m)^RELEASE_BUILDS_(\S+) *:= (.*)", makefile))
    jobs = release_jobs()
    for part in RELEASE_PARTS.keys() - {"fuzzers"}:
        needed = {"tools"}
        for job in (job for job in jobs if is_in_part(job, part)):
            plain = "tests-built" if job.file.endswith(".c") else "system-built"
            needed.add("sanitized" if job.kind in ("asan", "soak") else plain)
        same((part, set(builds[part].split())), (part, needed))


def project_write(root):
    """Writes a source tree with the runner and two fuzzers."""
    shutil.copytree(TOP / "tests/lib/runner", root / "tests/lib/runner")
    files = dict.fromkeys([*SOURCES, "tests/plan.txt"], "")
    for name, decoder in DECODERS.items():
        files[f"tests/fuzz/{name}_fuzz.c"] = f" * Decoder  {decoder}\n * Links    dnsd/linked.c\n"
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def changed_decoders_are_chosen():
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)

        def git(*words):
            return subprocess.check_output([*GIT, *words], cwd=root, text=True).strip()

        def chosen():
            return listed("release", "--part", "fuzzers", root=root)

        def release_set(commit):
            (root / "tests/tests.mk").write_text(f"LAST_RELEASE := {commit}\n")

        project_write(root)
        a, b = "soak fuzz/a_fuzz.c", "soak fuzz/b_fuzz.c"
        same(chosen(), {a, b})  # as in a tarball
        git("init", "-q")
        git("add", ".")
        git("commit", "-qm", "The release.")
        release_set("1234abcd")
        same(chosen(), {a, b})  # as in a shallow clone
        release_set(git("rev-parse", "HEAD"))
        (root / "dnsd/linked.c").write_text("An edit.")
        contains(chosen(), "no job of release matches")
        (root / "raftd/wire/b.c").write_text("An edit.")
        git("commit", "-qam", "A change.")
        same(chosen(), {b})
        (root / "dnsd/a.h").write_text("An edit that is not committed.")
        same(chosen(), {a, b})


os.chdir(TOP)
with Tap() as tap:
    tap.test("each pattern of a part matches a job of the release check", patterns_match)
    tap.test("--part chooses jobs of several parts, and --only some of these", parts_are_chosen)
    tap.test("each part builds what its jobs need, and no more", parts_have_their_builds)
    if shutil.which("git"):
        tap.test("a fuzzer runs if its decoder has changed", changed_decoders_are_chosen)
    else:
        tap.skip("a fuzzer runs if its decoder has changed", "needs git")
