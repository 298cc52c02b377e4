#!/usr/bin/env python3
"""The copy that tests/lint/short_macros makes for cppcheck means the same as the source."""

import re
import subprocess
import tempfile
from pathlib import Path

from harness.tap import Tap
from runner.sources import TOP, sources

SPLIT = re.compile(r"(?m)^#define (\w+\([\w, ]*\)) \w+_PART0\(")


def expanded(header, calls):
    """Returns the tokens of these calls of a header's macros, and the header's number of lines."""
    text = re.sub(r"(?m)^#include.*", "", header.read_text())
    source = "\n".join([text, "calls: __LINE__", *calls])
    output = subprocess.check_output(["gcc", "-E", "-P", "-w", "-"], input=source, text=True)
    return re.findall(r"\w+|\S", output[output.index("calls:") :])


def tables_are_equal():
    headers, split = sources("*.h", ":!tests"), []
    with tempfile.TemporaryDirectory() as copy:
        command = [TOP / "tests/lint/short_macros", copy]
        subprocess.run(command, input="\n".join(headers), cwd=TOP, text=True, check=True)
        for name in headers:
            if calls := SPLIT.findall(Path(copy, name).read_text()):
                assert expanded(Path(copy, name), calls) == expanded(TOP / name, calls), name
                split += [call.partition("(")[0] for call in calls]
    assert {"CONFIG_KEYS", "METHODS", "METRICS"} <= set(split), split


with Tap() as tap:
    tap.test("each table expands to the same tokens, and no line moves", tables_are_equal)
