"""Divides the jobs into the parts that `tests/run --part` chooses.

Each job of CI is in exactly one part of CI. The parts of the release check are subjects, so they
may overlap, and many jobs are in none. tests/tests.mk lists the builds of each part.
"""

import subprocess
from fnmatch import fnmatch
from functools import cache
from pathlib import Path

from . import decoders
from .job import Job
from .sources import IS_CHECKOUT, TOP, git, previous_commit

CI_PARTS = ["check", "asan", "cluster", "e2e"]
# Each part has the jobs of the tier `release` whose file or name matches one of its patterns.
RELEASE_PARTS = {
    "upgrades": [
        "*upgrade*",
        "stored/*",
        "system/agent/parent_program_test.py",
        "system/enroll/enroll_turns_faults_test.py",
        "system/enroll/life_test.py",
        "system/install/supervisord_life_test.py",
        "behaviour/user_life_test.py",
    ],
    "installation": ["system/install/*", "container/*", "e2e/container.bats"],
    "shared-services": ["system/sharing/*", "system/http/balancer*"],
    "cache": ["system/cache/*", "e2e/agent_cache.bats", "sim/views_sim.c"],
    "logins": [
        "*login*.py",
        "*oidc*.py",
        "system/acl/binding_test.py",
        "system/acl/grpc_compare_test.py",
        "today/keycloak_test.py",
    ],
    "behaviour": ["behaviour/long*"],
    "whole": ["whole/long*"],
    # A search counts only if the decoder has changed since the last release.
    "fuzzers": ["soak fuzz/*"],
}


def ci_part_of(job: Job) -> str:
    if job.tier == "check" or job.kind in ("lint", "tsan"):
        return "check"
    if job.kind in ("asan", "fuzz"):
        return "asan"
    return "cluster" if job.file.startswith(("system/", "behaviour/", "whole/")) else "e2e"


@cache
def changed_files() -> set[Path] | None:
    """Returns the files that differ from the last release, or None if git cannot tell."""
    if not IS_CHECKOUT:
        return None
    try:
        names = git("diff", "--name-only", "--no-renames", "-z", previous_commit(), "--")
    except subprocess.CalledProcessError:
        return None  # A shallow clone lacks that commit, as git has just said.
    return {TOP / name for name in names.split("\0")}


def has_changed_decoder(job: Job) -> bool:
    """Returns true if a file of a fuzzer's decoder or its header has changed, or may have."""
    changed = changed_files()
    if changed is None:
        return True
    files = decoders.files_of(TOP / "tests" / job.file)
    return any({file, file.with_suffix(".h")} & changed for file in files)


def matches(job: Job, patterns: list[str]) -> bool:
    return any(fnmatch(job.file, one) or fnmatch(job.name, one) for one in patterns)


def is_in_part(job: Job, part: str) -> bool:
    if part in CI_PARTS:
        return ci_part_of(job) == part
    if job.tier != "release" or not matches(job, RELEASE_PARTS[part]):
        return False
    return not job.file.startswith("fuzz/") or has_changed_decoder(job)
