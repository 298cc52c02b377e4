#!/usr/bin/env python3
"""Print each file or page that an installed text names, but that is not installed.

Usage: manual_names.py ROOT [TEXT...], after `consul install -root=ROOT`. A TEXT is a path
below ROOT. Without one, the texts are all installed files: pages, guides, examples, units,
and the program with its messages.
"""

import functools
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(sys.argv[1])
LOCAL = ROOT / "usr/local"
GUIDES = LOCAL / "share/doc/proconsul"
PROGRAM = LOCAL / "bin/proconsul"
OUR_PAGE = r"proconsul[a-z.-]*|gossipd|raftd|catalogd|healthd|httpd|dnsd"


@functools.cache
def help_has(topic):
    done = subprocess.run([PROGRAM, "help", topic], capture_output=True, env={}, check=False)
    return done.returncode == 0


def names(path, text):
    """Yields each name in a text, and whether it can be found."""
    text = re.sub(r"\bXr (\S+) (\d)", r"\1(\2)", text)
    for page, section in re.findall(rf"\b({OUR_PAGE})\((\d)\)", text):
        file = LOCAL / f"share/man/man{section}/{page}.{section}"
        yield f"{page}({section})", file.exists() and help_has(f"{page}({section})")
    for page in re.findall(rf"\bman (?:\d )?({OUR_PAGE})\b", text):
        yield f"man {page}", any(LOCAL.glob(f"share/man/man?/{page}.?")) and help_has(page)
    for topic in re.findall(r"`(?:pro)?consul help ([a-z][a-z ./-]*)`", text):
        yield f"help {topic}", help_has(topic)
    for guide in re.findall(r"(?<![\w/])docs/[\w/-]+\.md", text):
        yield guide, (GUIDES / guide).exists() and help_has(guide)
    for file in re.findall(r"(?m)^\.Pa ((?:common|conf|tests)/\S+|\w+\.md)", text):
        yield file, (GUIDES / file).exists()
    for file in re.findall(r"share/doc/proconsul/[\w/.-]*\w", text):
        yield file, (LOCAL / file).exists()
    # Only a package has these, so a step that names one would fail here.
    for file in re.findall(r"/usr/share/doc/proconsul/examples\S*", text):
        yield file, False
    if path.suffix == ".md":
        for link in re.findall(r"\]\(([^)#:\s]+)[)#]", text):
            yield link, (path.parent / link).exists()


def text_of(path):
    if path == PROGRAM:
        return b"\n".join(re.findall(rb"[ -~]{7,}", path.read_bytes())).decode()
    return path.read_text(errors="replace")


def main():
    named = [ROOT / text for text in sys.argv[2:]]
    paths = named or [p for p in ROOT.rglob("*") if p.is_file() and not p.is_symlink()]
    missing = {
        f"{path.relative_to(ROOT)}: {name}\n"
        for path in paths
        for name, is_found in names(path, text_of(path))
        if not is_found
    }
    print("".join(sorted(missing)), end="")
    return int(bool(missing))


if __name__ == "__main__":
    sys.exit(main())
