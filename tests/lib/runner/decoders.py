"""Finds the files that a fuzzer tests. tests/fuzz/README.md explains the lines `Decoder`."""

import re
from pathlib import Path


class BadDecoder(Exception):
    """The head of a fuzzer does not name its decoder."""


def files_of(fuzzer: Path) -> list[Path]:
    """Returns the files in the lines `Decoder` at the head of a fuzzer's source."""
    lines = re.findall(r"(?m)^ \* Decoder (.*)", fuzzer.read_text())
    top, files = fuzzer.parents[2], []
    for word in " ".join(lines).split():
        matches = sorted(top.glob(re.sub("/$", "/**/*.c", word)))
        if not matches:
            raise BadDecoder(f"no file matches {word} in the line `Decoder` of {fuzzer.name}")
        files += matches
    if not files:
        raise BadDecoder(f"{fuzzer.name} has no line `Decoder`")
    return files
