"""Prints the samples of bench.py, and writes their medians as tables for docs/reference/figures.md.

The ratio is proconsul's median divided by that of the better Consul, for each unit by itself.
"""

import math
import re
import statistics
from pathlib import Path
from typing import NamedTuple

NAMES = {
    "real": "Consul 1.8.7",
    "newer": "Consul 1.14.3",
    "earlier": "earlier proconsul",
    "ours": "proconsul",
}
# More is better in these units, and less in all others.
RATES = {"req/s", "queries/s", "MB/s", "trips/s", "conn/s", "per CPU s", "per minute"}
# These describe the load or a part of proconsul, so they have no ratio.
NOT_COMPARED = {"changes/s", "in catalogd", "for s", "% own CPU", "ms late", "PUTs", "us busiest"}
CEILINGS = Path(__file__).with_name("ceilings.txt")


class Unable(str):
    """Stands for the samples of a system that cannot run a row, and says why."""


class Ceiling(NamedTuple):
    """The most that a figure may be which is known to miss its target."""

    value: float
    is_multiple: bool  # of the target


def ceilings_parse(text: str) -> dict[tuple[str, str], Ceiling]:
    """Returns the ceilings of a text like ceilings.txt, by title and unit."""
    found = {}
    for paragraph in re.sub(r"(?m)^#.*\n", "", text).split("\n\n"):
        lines = [line for line in paragraph.splitlines() if line]
        for line in (line for line in lines if not line.startswith(" ")):
            if not (cells := re.fullmatch(r"(.+?) \| (.+?) \| (\d+(?:\.\d+)?)(x?)", line)):
                raise ValueError(f"{CEILINGS.name}: '{line}' is not TITLE | UNIT | CEILING")
            if not lines[-1].startswith(" "):
                raise ValueError(f"{CEILINGS.name}: '{line}' has no reason below it")
            if cells.group(1, 2) in found:
                raise ValueError(f"{CEILINGS.name}: the figure of '{line}' has two ceilings")
            found[cells.group(1, 2)] = Ceiling(float(cells[3]), bool(cells[4]))
    return found


def verdict(figure: float, target: float, ceiling: Ceiling | None) -> tuple[bool, str]:
    """Returns whether a figure passes, and the words for that. Capitals mark a failure."""
    if figure <= target:
        return True, "met"
    if ceiling is None:
        return False, "MISSED"
    most = ceiling.value * (target if ceiling.is_multiple else 1)
    if figure <= most:
        return True, f"missed, within its ceiling of {most:g}"
    return False, f"MISSED, above its ceiling of {most:g}"


def ratio_of(medians, unit):
    """Returns the ratio, or None. Without a Consul, it is that of a row's two columns."""
    peers = [medians[NAMES[kind]] for kind in ("real", "newer") if NAMES[kind] in medians]
    if peers and NAMES["ours"] in medians:
        base, value = (max if unit in RATES else min)(peers), medians[NAMES["ours"]]
    elif not peers and len(medians) == 2:
        base, value = medians.values()
    else:
        return None
    return value / base if base > 0 and unit not in NOT_COMPARED else None


def ratio_text(ratio):
    if ratio is None:
        return ""
    digits = 2 if ratio >= 0.1 or ratio <= 0 else 1 - math.floor(math.log10(ratio))
    return f"{ratio:.{digits}f}"


class Results:
    """The tables go into an open file, if there is one. Other columns begin another table."""

    def __init__(self, tables=None, ceilings=None):
        self.tables, self.columns = tables, None
        self.ceilings = ceilings_parse(CEILINGS.read_text()) if ceilings is None else ceilings

    def table_add(self, columns, cells):
        def line(words):
            print("| " + " | ".join(words) + " |", file=self.tables, flush=True)

        if self.tables is None:
            return
        if columns != self.columns:
            print(file=self.tables)
            line(["", *columns])
            line(["---"] * (len(columns) + 1))
        self.columns = columns
        line(cells)

    def report(self, title, samples, units, targets=()):
        """Returns whether all figures pass and no system has failed. A failure has no ratio.

        `samples` has for each system an Unable, or a list of tuples as wide as `units`, in which
        a text stands for a sample that has failed. `targets` are the most that proconsul may need
        of the first units, or None.
        """
        title, gaps = title.strip(), {}
        for name, taken in samples.items():
            if isinstance(taken, Unable):
                gaps[name] = "cannot run"
                print(f"{title:31} {name} cannot run this: {taken}", flush=True)
            elif errors := [sample for sample in taken if isinstance(sample, str)]:
                gaps[name] = "failed"
                print(f"{title:31} FAILED {name}: {errors[0]}", flush=True)
        is_fine, all_pass = "failed" not in gaps.values(), True
        for column, (unit, digits) in enumerate(units if len(gaps) < len(samples) else ()):
            line, medians, cells = f"{title:31} {unit:12}", {}, dict(gaps)
            for name in (name for name in samples if name not in gaps):
                values = [sample[column] for sample in samples[name]]
                medians[name] = statistics.median(values)
                cells[name] = f"{medians[name]:,.{digits}f}"
                spread = f"[{min(values):.{digits}f}-{max(values):.{digits}f}]"
                line += f" {name}: {cells[name] + ' ' + spread:24}"
            ratio = ratio_text(ratio_of(medians, unit) if is_fine else None)
            line, name = f"{line} ratio {ratio}" if ratio else line.rstrip(), f"{title}, {unit}"
            target = targets[column] if column < len(targets) else None
            if target is not None and NAMES["ours"] in medians:
                ceiling = self.ceilings.get((title, unit))
                passes, words = verdict(medians[NAMES["ours"]], target, ceiling)
                all_pass &= passes
                line += f"  target {target:g}: {words}"
                name += f" (target: {target:g})"
            print(line, flush=True)
            row = [name, *(cells[name] for name in samples), ratio]
            self.table_add([*samples, "ratio"], row)
        return is_fine and all_pass
