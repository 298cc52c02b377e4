"""Prints the counts of each file, and at the end the skips, the costliest jobs and the sums."""

import re
import textwrap
from collections import Counter, defaultdict

ALIKE = re.compile(r"^# ([a-z]+): (\d+) of (\d+) alike, (\d+) on purpose$", re.M)
COSTLIEST_MAX = 20
CAUSE_LINES_MAX = 20
# In a traceback of Python: quoted source, and the calls within its own library.
NOISE = re.compile(r'#     |#   File ".*/lib/python3')


def counts(name, sums):
    return (
        f"{name:<48}{sums['passed']:5} passed{sums['failed']:3} failed{sums['skipped']:4} skipped"
    )


def cause_of(result) -> str:
    """Returns the beginning of the first failure, since often only the end of a run is kept."""
    lines = "".join(result.failures[:1]).splitlines()
    telling = [line for line in lines if not NOISE.match(line)]
    return "".join(f"\n    {line}" for line in telling[:CAUSE_LINES_MAX])


class Report:
    """The sums of all runs so far. `is_listed(job, reason)` says whether a skip may happen."""

    def __init__(self, is_listed):
        self.is_listed = is_listed
        self.parts = defaultdict(Counter)
        self.comparisons = defaultdict(Counter)
        self.skips = Counter()
        self.failed = []
        self.cpu_seconds = Counter()  # by the name of the job

    def add(self, run):
        """Prints a finished run; returns how many of its cases count as failed."""
        job, result = run.job, run.result
        name, part = job.label, f"{job.tier} {job.kind}"
        unlisted = [reason for reason in result.skips if not self.is_listed(job, reason)]
        sums = Counter(
            passed=result.passed,
            failed=len(result.failures) + len(unlisted),
            skipped=len(result.skips) - len(unlisted),
            cpu=run.cpu_seconds,
        )
        self.parts[part].update(sums)
        self.cpu_seconds[job.name] += run.cpu_seconds
        self.skips.update((part, reason) for reason in result.skips)
        for area, *numbers in ALIKE.findall(result.output):
            tally = dict(zip(("alike", "all", "meant"), map(int, numbers), strict=True))
            self.comparisons[part, area].update(tally)
        notes = re.findall(r"^# figure: (.*)", result.output, re.M)
        notes += [f"this skip is not in tests/plan.txt: {reason}" for reason in unlisted]
        if sums["failed"]:
            self.failed.append(f"{name} ({run.log}){cause_of(result)}")
            notes += [line for line in result.output.splitlines() if not line.startswith("ok ")]
        print(f"{counts(name, sums)}{run.seconds:5.0f} s{run.cpu_seconds:6.1f} s of CPU")
        print(textwrap.indent("".join(note + "\n" for note in notes), "    "), end="", flush=True)
        return sums["failed"]

    def print_costliest(self) -> None:
        """Prints the CPU time of all jobs, which includes that of their processes' children."""
        print(f"The jobs have used {self.cpu_seconds.total():.0f} s of CPU. The costliest are:")
        for name, seconds in self.cpu_seconds.most_common(COSTLIEST_MAX):
            print(f"{seconds:8.1f} s  {name}")

    def finish(self, remarks=()):
        """Prints the sums, with remarks before the last line; returns true if none has failed."""
        print()
        if len(self.cpu_seconds) > 1:
            self.print_costliest()
            print()
        for (part, area), sums in sorted(self.comparisons.items()):
            alike, meant = f"{sums['alike']} of {sums['all']} alike", sums["meant"]
            print(f"{part} comparisons of {area}: {alike}, {meant} differ on purpose")
        for (part, reason), count in sorted(self.skips.items()):
            print(f"skipped in {part}: {count} x {reason}")
        for failure in self.failed:
            print(f"FAILED: {failure}")
        print()
        for part, sums in sorted(self.parts.items()):
            print(f"{counts(part, sums)}{sums['cpu']:11.0f} s of CPU")
        print("".join(line + "\n" for line in remarks), end="")
        total = sum(self.parts.values(), Counter())
        print(f"{total['passed']} passed, {total['failed']} failed, {total['skipped']} skipped")
        return total["failed"] == 0
