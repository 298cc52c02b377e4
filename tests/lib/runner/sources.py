#!/usr/bin/env python3
"""Prints the project's files, also where there is no git: sources.py [PATTERN | :!FOLDER]...

In a checkout these are the files that git tracks. In an unpacked tarball they are all that
.gitignore does not name. As in git, a `*` in a pattern also matches slashes.
"""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
# git itself would also accept a repository in a folder above, which knows none of our files.
IS_CHECKOUT = (TOP / ".git").exists()


def git(*words: str) -> str:
    return subprocess.check_output(["git", *words], cwd=TOP, text=True).strip()


def previous_commit() -> str:
    """Returns the commit of the previous release."""
    (commit,) = re.findall(r"(?m)^LAST_RELEASE := (\w+)", (TOP / "tests/tests.mk").read_text())
    return commit


def present() -> Iterator[str]:
    """Yields the files that .gitignore does not name, whether git tracks them or not."""
    ignored = ["/.git", *(TOP / ".gitignore").read_text().split()]

    def below(folder: str) -> Iterator[str]:
        for entry in os.scandir(TOP / folder):
            path, is_folder = folder + entry.name, entry.is_dir(follow_symlinks=False)
            names = (entry.name,) if folder else (entry.name, "/" + entry.name)
            if not any(fnmatchcase(name, one.rstrip("/")) for name in names for one in ignored):
                yield from below(path + "/") if is_folder else [path]

    return below("")


def sources(*patterns: str) -> list[str]:
    """Returns the files that match a pattern, or all, without those in a `:!FOLDER`."""
    left_out = tuple(one[2:] + "/" for one in patterns if one.startswith(":!"))
    wanted = [one for one in patterns if not one.startswith(":!")] or ["*"]
    files = git("ls-files", "-z").split("\0")[:-1] if IS_CHECKOUT else sorted(present())
    return [
        file
        for file in files
        if not file.startswith(left_out) and any(fnmatchcase(file, one) for one in wanted)
    ]


if __name__ == "__main__":
    for file in sources(*sys.argv[1:]):
        print(file)
