#!/usr/bin/env python3
"""Runs the commands at the start of docs/envoy.md, with `connect envoy` as nobody."""

import os
import platform
import re
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from stage import NEWEST, NOBODY, Backend, fetch, program

# isort: split
import network
from agents import OURS, ROOT, wait_for
from tap import Tap

COMMAND = re.compile(r"(?m)^\S.*<<EOF\n(?:.*\n)*?EOF$|^\S.*$")
NAME = "ten commands lead from two services to a split of 90 to 10"


def commands_of_guide():
    """Returns them with the ports of two new backends."""
    text = Path(ROOT, "docs/envoy.md").read_text().split("```sh\n")[1].split("```")[0]
    for port, name in ("8081", "v1\n"), ("8082", "v2\n"):
        text = text.replace(port, str(Backend(name).port))
    return COMMAND.findall(text)


def environment_in(folder):
    folder.chmod(0o1777)
    (folder / "envoy").symlink_to(program(NEWEST))
    copy = shutil.copy(OURS, folder / "copy")  # nobody may be unable to reach the build
    as_nobody = f'[ "$1" != connect ] || exec {" ".join(NOBODY)} {copy} "$@"'
    (folder / "proconsul").write_text(f'#!/bin/sh\n{as_nobody}\nexec {Path(OURS).resolve()} "$@"\n')
    (folder / "proconsul").chmod(0o755)
    kept = {key: value for key, value in os.environ.items() if key.endswith("SAN_OPTIONS")}
    return {**kept, "PATH": f"{folder}:{os.environ['PATH']}", "TMPDIR": str(folder)}


def is_split(command, env):
    text = subprocess.check_output(["bash", "-c", command], env=env, text=True)
    counts = {name: int(count) for count, name in map(str.split, text.splitlines())}
    return sum(counts.values()) == 100 and 4 <= counts.get("v2", 0) <= 18


def guide(folder):
    commands, env, log = commands_of_guide(), environment_in(folder), folder / "log"
    assert len(commands) == 10, commands
    with log.open("w") as out:
        words = ["bash", "-ec", "\n".join([*commands[:-1], "trap '' TERM; wait"])]
        shell = subprocess.Popen(
            words, cwd=folder, env=env, stdout=out, stderr=out, start_new_session=True
        )

    def is_answered():
        assert shell.poll() is None, "a command has failed"
        return fetch(9191)[0] == 200

    try:
        wait_for("an answer of api", is_answered, 90, 0.3)
        wait_for("a split", lambda: is_split(commands[-1], env), 90, 1)
        assert not re.search("(?i)deprecated|rejected", log.read_text())
    except AssertionError as error:
        raise AssertionError(f"{error}\n{log.read_text()[-3000:]}") from None
    finally:
        if shell.poll() is None:
            os.killpg(shell.pid, signal.SIGTERM)
            shell.wait()


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private() or platform.machine() != "x86_64":
            tap.skip(NAME, network.can_unshare() or "needs x86-64")
            return
        network.run("ip", "link", "set", "lo", "up")
        with tempfile.TemporaryDirectory(prefix="guide.") as folder:
            tap.test(NAME, guide, Path(folder))


if __name__ == "__main__":
    main()
