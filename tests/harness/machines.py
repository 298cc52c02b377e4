"""A machine with systemd and nothing of ours, for the tests of what is shipped."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import network
from harness.processes import PROCESS_NAMES
from harness.programs import BUILD, ROOT
from harness.supervisors import Systemd
from harness.tap import Tap
from harness.waits import wait_for

ARCH = {"x86_64": "amd64", "aarch64": "arm64"}.get(os.uname().machine)
HAS_LEADER = "curl -fsS http://127.0.0.1:8500/v1/status/leader | grep -q :8300"
EMPTY = """Name: {name}
Version: 1
Release: 1
Summary: {name}
License: ISC
BuildArch: noarch
{relation}
%description
%files
"""


def make(*words):
    variables = {name: value for name, value in os.environ.items() if not name.startswith("MAKE")}
    build = "BUILD=" + os.path.relpath(BUILD, ROOT)
    subprocess.run(
        ["make", "-s", build, *words], cwd=ROOT, env=variables, stdout=sys.stderr, check=True
    )


def dist():
    """Returns the folder of the single file: PROCONSUL_DIST, or else one that is built now."""
    if "PROCONSUL_DIST" in os.environ:
        return Path(os.environ["PROCONSUL_DIST"])
    make("dist", f"ARCHES={ARCH}")
    return BUILD / "dist" / ARCH


class Machine(Systemd):
    def shell(self, script, check=True):
        """Run a script as root; returns all that it printed, and its status unless `check`."""
        clean = ["env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin"]
        done = subprocess.run(
            ["timeout", "300", *map(str, self.inside()), *clean, "sh", "-ec", script],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert not (check and done.returncode), f"{script}\nstatus {done.returncode}\n{done.stdout}"
        return done.stdout.strip() if check else (done.stdout.strip(), done.returncode)

    def eventually(self, script):
        """Run a script until it succeeds."""
        try:
            wait_for("", lambda: self.shell(script, False)[1] == 0, every=0.5)
        except AssertionError:
            self.shell(script)  # fails with what it printed

    def path(self, name):
        return Path(f"/proc/{self.first}/root{name}")

    def write(self, name, text):
        self.path(name).parent.mkdir(parents=True, exist_ok=True)
        self.path(name).write_text(text)

    def copy(self, file, name):
        shutil.copy(file, self.path(name))

    def daemon_pids(self):
        """In the previous release, each daemon's process has the name of its program."""
        names = PROCESS_NAMES.items()
        return {name: self.shell(f"pgrep -xo '{name}|{own}'") for name, own in names}


def walk(*steps):
    """Boot a machine, and call each step with it until one fails. A step's docstring is its
    name."""
    if not network.is_private():
        os.environ["PROCONSUL_DIST"] = str(dist())  # its build needs the network
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="machine-") as folder:
        machine = Machine("machine", "127.0.0.1", folder)
        try:
            tap.test("a machine boots", lambda: machine.boot(MACHINE_BARE="yes"))
            for step in steps if machine.first else ():
                if not tap.test(step.__doc__, step, machine):
                    tap.note(machine.shell("journalctl -o cat -n 40; tail /var/log/consul/* || :"))
                    break
        finally:
            machine.kill()


def empty_package(machine, name, relation):
    """Build a package without files, and return its path."""
    machine.write("/srv/empty.spec", EMPTY.format(name=name, relation=relation))
    machine.shell("rpmbuild --quiet -bb --define '_rpmdir /srv' /srv/empty.spec")
    return f"/srv/noarch/{name}-1-1.noarch.rpm"
