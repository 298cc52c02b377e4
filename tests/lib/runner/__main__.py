"""Runs tiers of the tests, which `make` has built, and ends in `N passed, N failed, N skipped`.

tests/plan.txt gives each file its tier, and the jobs that are longest in tests/times.txt start
first. The output of each job is kept in BUILD/test-logs/.
A job of the tier `release` that has passed runs again only after a change of a file that it reads.
With --changed, that holds for the other tiers too, except for the linters, which read all files.
JOBS and TEST_TIMEOUT (seconds a file) override the defaults.
"""

import argparse
import dataclasses
import os
import signal
import sys
from pathlib import Path

from . import times
from .cache import CACHE
from .inputs import Tree
from .job import Job
from .ledger import Ledger, commit_now
from .parts import CI_PARTS, RELEASE_PARTS, is_in_part, matches
from .plan import TIERS, Plan, real_consul
from .report import Report
from .schedule import run_all
from .sources import TOP


def options_read() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/run", description=__doc__)
    parser.add_argument("tiers", nargs="+", choices=TIERS)
    parser.add_argument("--build", default="build", help="the plain build (default: build)")
    parser.add_argument(
        "--only",
        action="append",
        metavar="PATTERN",
        help="jobs whose file or name matches, as 'e2e/dns*' or 'asan *'; may be repeated",
    )
    parser.add_argument(
        "--part",
        action="append",
        choices=[*CI_PARTS, *RELEASE_PARTS],
        metavar="NAME",
        help=f"the jobs of a part of CI ({', '.join(CI_PARTS)}) or of the release check"
        f" ({', '.join(RELEASE_PARTS)}); may be repeated",
    )
    parser.add_argument(
        "--all-families", action="store_true", help="run system tests in every address family"
    )
    parser.add_argument("--strict", action="store_true", help="fail on a skip that is not listed")
    parser.add_argument("--again", action="store_true", help="also run what has passed already")
    parser.add_argument("--changed", action="store_true", help="skip what has passed, in any tier")
    parser.add_argument(
        "--repeat",
        type=int,
        default=1,
        metavar="N",
        help="run each job N times, even if it has passed already; every failure counts",
    )
    parser.add_argument(
        "--save-times",
        action="store_true",
        help="copy the times of the jobs' last passes into tests/times.txt, and run nothing",
    )
    parser.add_argument("--list", action="store_true", help="print the jobs, and run none")
    parser.add_argument(
        "--missing", action="store_true", help="print what the release check lacks, and run nothing"
    )
    options = parser.parse_args()
    if options.repeat < 1:
        parser.error("--repeat must be at least 1")
    return options


def is_chosen(job: Job, options: argparse.Namespace) -> bool:
    if job.tier not in options.tiers or not matches(job, options.only or ["*"]):
        return False
    return not options.part or any(is_in_part(job, part) for part in options.part)


def is_recorded(job: Job, options: argparse.Namespace) -> bool:
    return job.tier == "release" or (options.changed and job.kind != "lint")


def ledger_open(plan: Plan, options: argparse.Namespace) -> Ledger:
    jobs = list(plan.jobs())
    tree = Tree(jobs)
    trees = {job.name: tree.hash_of(job) for job in jobs if is_recorded(job, options)}
    return Ledger(CACHE / "release-check.jsonl", trees, commit_now())


def repeated(jobs: list[Job], count: int) -> list[Job]:
    if count == 1:
        return jobs
    return [dataclasses.replace(job, round=n) for n in range(1, count + 1) for job in jobs]


def run_jobs(
    plan: Plan, jobs: list[Job], logs: Path, report: Report, ledger: Ledger | None
) -> bool:
    """Runs jobs until all have ended, or until a signal comes; returns true in the first case."""
    logs.mkdir(parents=True, exist_ok=True)
    runs, have_failed = run_all(jobs, logs), set()
    try:
        for run in runs:
            failed = report.add(run)
            if failed:
                have_failed.add(run.job.name)
            elif run.job.name in have_failed:
                continue  # A later round must not hide the failure in the record.
            elif run.result.passed:
                times.note(logs, run.job, run.seconds)
            # What was missing may be installed by the next run. The release check reports
            # its recorded skips, so only there may such a job count as done.
            is_whole = all(plan.is_listed(run.job, reason) for reason in run.result.skips)
            is_final = is_whole or failed or run.job.tier == "release"
            if ledger and run.job.name in ledger.trees and is_final:
                ledger.add(run.job, run.result.passed, failed, run.result.skips)
    except KeyboardInterrupt:
        runs.close()
        return False
    return True


def main() -> int:
    options = options_read()
    os.chdir(TOP)
    signal.signal(signal.SIGTERM, signal.default_int_handler)

    runs_jobs = not (options.list or options.missing or options.save_times)
    needs_real = runs_jobs and set(options.tiers) != {"check"}
    plan = Plan(options.build, real_consul() if needs_real else "", options.all_families)
    release = [job for job in plan.jobs() if job.tier == "release"]
    jobs = times.longest_first([job for job in plan.jobs() if is_chosen(job, options)])
    logs = Path(options.build, "test-logs")
    if not jobs:
        wanted = " and ".join(str(one) for one in (options.only, options.part) if one)
        sys.exit(f"tests/run: no job of {' or '.join(options.tiers)} matches {wanted}")
    if options.list:
        print("\n".join(f"{job.tier:8}{job.name}" for job in jobs))
        return 0
    if options.save_times:
        count = times.save(logs, jobs, list(plan.jobs()))
        print(f"{times.TABLE} has new times for {count} of {len(jobs)} jobs.")
        return 0
    if options.missing:
        ledger = ledger_open(plan, options)
        print("\n".join(ledger.summary(release, None)))
        return int(bool(ledger.missing(release)))

    is_release = "release" in options.tiers
    ledger = ledger_open(plan, options) if is_release or options.changed else None
    chosen = len(jobs)
    if ledger and not options.again and options.repeat == 1:
        missing = ledger.missing([job for job in jobs if is_recorded(job, options)])
        jobs = [job for job in jobs if not is_recorded(job, options)] + missing
    report = Report(plan.is_listed if options.strict else lambda *_: True)
    has_ended = run_jobs(plan, repeated(jobs, options.repeat), logs, report, ledger)
    left = [f"{len(release)} jobs are left to `make check-release`."]
    remarks = ledger.summary(release) if is_release else left * ("ci" in options.tiers)
    if options.changed:
        remarks.append(f"{chosen - len(jobs)} jobs have passed before with the same inputs.")
    if not has_ended:
        remarks.append("The run was stopped." + " The same command resumes it." * bool(ledger))
    return 0 if report.finish(remarks) and has_ended else 1


if __name__ == "__main__":
    sys.exit(main())
