"""Remembers how each job of the release check ended, and on which tree of source files.

The check takes hours. With this record it can be stopped, and later run only what is missing.
For a job, two trees are the same if they differ in no file that it reads (inputs.py).
"""

import json
from collections import defaultdict
from dataclasses import asdict, dataclass
from pathlib import Path

from .job import Job
from .sources import IS_CHECKOUT, git

PASSED = "passed on this tree"
EARLIER = "passed only on another tree"
FAILED = "failed at their last run"
UNABLE = "cannot run on this machine"
NEVER = "have not run yet"
# What has passed somewhere is the least likely to find a bug, so it runs last.
ORDER = [FAILED, UNABLE, NEVER, EARLIER]
NAMED_MAX = 20


def commit_now() -> str:
    return git("describe", "--always", "--dirty") if IS_CHECKOUT else "a tarball"


@dataclass
class Entry:
    tree: str  # the hash of the files that the job reads
    commit: str  # for people; it ends in "-dirty" if the tree had changes
    passed: int
    failed: int
    skips: list[str]  # the reasons


class Ledger:
    """A file with a line of JSON for each finished job. The last line of a job and tree counts."""

    def __init__(self, path: Path, trees: dict[str, str], commit: str) -> None:
        """`trees` has the present hash for the name of each job."""
        self.path, self.trees, self.commit = path, trees, commit
        self.entries: dict[str, list[Entry]] = defaultdict(list)
        for line in path.read_text().splitlines() if path.exists() else ():
            try:
                fields = json.loads(line)
                self.entries[fields.pop("job")].append(Entry(**fields))
            except ValueError:
                continue  # A crash has cut this line, so its job runs again.

    def add(self, job: Job, passed: int, failed: int, skips: list[str]) -> None:
        entry = Entry(self.trees[job.name], self.commit, passed, failed, sorted(set(skips)))
        self.entries[job.name].append(entry)
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with self.path.open("a") as file:
            file.write("\n" + json.dumps({"job": job.name, **asdict(entry)}))

    def last(self, job: Job) -> Entry | None:
        """Returns the job's last run on this tree, or else on any."""
        entries = self.entries[job.name]
        here = [entry for entry in entries if entry.tree == self.trees[job.name]]
        return (here or entries or [None])[-1]

    def state_of(self, job: Job) -> str:
        entry = self.last(job)
        if entry is None:
            return NEVER
        if entry.failed:
            return FAILED
        if not entry.passed:
            return UNABLE
        return PASSED if entry.tree == self.trees[job.name] else EARLIER

    def missing(self, jobs: list[Job]) -> list[Job]:
        """Returns the jobs that have not passed on this tree, the most doubtful first."""
        left = [job for job in jobs if self.state_of(job) != PASSED]
        return sorted(left, key=lambda job: ORDER.index(self.state_of(job)))

    def line_of(self, job: Job) -> str:
        entry = self.last(job)
        if entry is None:
            return job.name
        skips = f": skipped what {', '.join(entry.skips)}" if entry.skips else ""
        return f"{job.name} ({entry.commit}){skips}"

    def summary(self, jobs: list[Job], named_max: int | None = NAMED_MAX) -> list[str]:
        """Returns lines that count the jobs in each state, and name those with a gap."""
        lines = [f"The release check has {len(jobs)} jobs. This is {self.commit}."]
        for state in (PASSED, *reversed(ORDER)):
            found = [job for job in jobs if self.state_of(job) == state]
            named = [job for job in found if state != PASSED or self.last(job).skips]
            lines.append(f"{len(found):5} {state}")
            lines += [f"        {self.line_of(job)}" for job in named[:named_max]]
            if named_max is not None and len(named) > named_max:
                lines.append("        ... (`tests/run release --missing` names all)")
        return lines
