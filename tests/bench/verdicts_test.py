#!/usr/bin/env python3
"""When a figure fails the benchmark, and which programs a row fetches. No agent runs."""

import contextlib
import io
import subprocess

import bench
import https_single
import idle
import large_site
import needs
import results
import scale
import sweep
import sweep_table
import uncached

from harness.comparisons import contains, same
from harness.programs import ROOT
from harness.tap import Tap

CEILINGS = """\
# A comment.
row | ms | 15
row | us | 1.2x
    The reason.
"""


def reported(sample, targets=(10, 100), title="row"):
    """Returns whether the benchmark passes, and its verdict on each unit."""
    table = results.Results(ceilings=results.ceilings_parse(CEILINGS))
    with contextlib.redirect_stdout(io.StringIO()) as printed:
        passes = table.report(title, {"proconsul": [sample]}, [("ms", 0), ("us", 0)], targets)
    return passes, [line.partition("  target ")[2] for line in printed.getvalue().splitlines()]


def verdicts():
    same(reported((10, 100)), (True, ["10: met", "100: met"]))
    known = ["10: missed, within its ceiling of 15", "100: missed, within its ceiling of 120"]
    same(reported((15, 120)), (True, known))
    same(reported((16, 120)), (False, ["10: MISSED, above its ceiling of 15", known[1]]))
    same(reported((15, 121)), (False, [known[0], "100: MISSED, above its ceiling of 120"]))
    same(reported((11, 100), title="other"), (False, ["10: MISSED", "100: met"]))
    same(reported((99, 999), targets=()), (True, ["", ""]))
    same(reported("no answer")[0], False)


def bad_lists():
    for text, error in (
        ("row | 15\n    Why.", "TITLE | UNIT | CEILING"),
        ("row | ms | much\n    Why.", "TITLE | UNIT | CEILING"),
        ("row | ms | 15\n\nrow | us | 15\n    Why.", "has no reason"),
        ("row | ms | 15\nrow | ms | 16\n    Why.", "has two ceilings"),
    ):
        try:
            results.ceilings_parse(text)
        except ValueError as raised:
            contains(str(raised), error)
        else:
            raise AssertionError(f"{text!r} is accepted")


def ceilings_have_targets():
    """Without a system, a row yields its titles and targets and measures nothing.

    --systems keeps a row from adding an earlier release by itself."""
    steps = sweep_table.timed(sweep_table.load())
    # The targets of the sweep are known only after a run, so its ceilings must be multiples.
    found = {(f"sweep: {step.title}", unit): None for step in steps for unit, _ in sweep.UNITS}
    for module in https_single, idle, large_site, scale, uncached:
        wait = ["--wait-seconds=0"] if module is idle else []
        options = bench.parser_make().parse_args(["--systems=ours", *wait])
        for title, _, units, *targets in module.lines(bench.ROWS, [], options):
            padded = [*(targets[0] if targets else []), *[None] * len(units)]
            found |= {(title, unit): most for (unit, _), most in zip(units, padded, strict=False)}
    for figure, ceiling in results.Results().ceilings.items():
        assert figure in found, f"no row measures {figure}"
        target = 1 if ceiling.is_multiple else found[figure]
        assert target is not None and target < ceiling.value, f"{figure} needs no ceiling"


def programs_of_rows():
    def of(rows, named=None):
        kinds = needs.systems(rows.split(), named, bench.LARGE_ROWS)
        return " ".join([*kinds, *needs.packages(rows.split()), *needs.tools(rows.split())])

    same(of("api-gateway"), "ours")
    same(of("uncached"), "newer ours")
    same(of("uncached", ["real", "ours"]), "real ours")
    same(of("get", ["ours"]), "ours bench-wrk")
    same(of("counts", ["earlier", "ours"]), "earlier ours bench-emulator")
    same(of("dns wake shared"), "real newer ours bench-dnsperf nginx etcd")
    lists = *needs.PACKAGES.values(), *needs.NOT_RUN.values()
    named = " ".join([*lists, *(rows for _, rows in needs.TOOLS.values())])
    same(set(named.split()) - set(bench.ROWS), set())
    subprocess.check_output([ROOT + "/conf/packages", "-list", *needs.PACKAGES])


with Tap() as tap:
    tap.test("a known miss is printed, and fails only above its ceiling", verdicts)
    tap.test("a malformed list of ceilings is refused", bad_lists)
    tap.test("each ceiling belongs to a figure with a lower target", ceilings_have_targets)
    tap.test("a row needs only its own programs", programs_of_rows)
