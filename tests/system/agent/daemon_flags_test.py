#!/usr/bin/env python3
"""Each daemon answers -h, -V and -n without root and without a run directory."""

import os
import re
import subprocess
import tempfile
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.programs import OURS

DAEMONS = "gossipd raftd catalogd healthd httpd dnsd".split()
FLAGS = ["-bind=127.0.0.1", "-data-dir=data"]
NOBODY = 65534


def run(daemon, *words, text="", mode=0o644):
    """Runs a daemon without root beside the file a.hcl, and returns its status and output."""
    user = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.geteuid() == 0 else {}
    with tempfile.TemporaryDirectory() as folder, open(Path(OURS).with_name(daemon)) as program:
        os.chmod(folder, 0o777)
        file = Path(folder, "a.hcl")
        file.write_text(text)
        file.chmod(mode)
        done = subprocess.run(
            [daemon, *words],
            executable=f"/proc/self/fd/{program.fileno()}",
            pass_fds=[program.fileno()],
            cwd=folder,
            capture_output=True,
            text=True,
            check=False,
            **user,
        )
        same(os.listdir(folder), ["a.hcl"])
    return done.returncode, done.stdout + done.stderr


def refusal(daemon, text, mode=0o644):
    status, output = run(daemon, "-n", *FLAGS, "-config-file=a.hcl", text=text, mode=mode)
    same((status, "configuration OK" in output), (1, False))
    return output


def help_and_release(_):
    """-h names the daemon's job and page, and -V its release"""
    for daemon in DAEMONS:
        status, output = run(daemon, "-h")
        same(status, 0)
        contains(output, f"Usage: {daemon} -run-dir DIR")
        contains(output, f"\n{daemon} ")
        contains(output, f"help {daemon}`")
        same(run(daemon, "-run-dir", "run", "--help"), (0, output))
        same(run(daemon, "-n", "-h"), (0, output))
        status, output = run(daemon, "-V")
        same(run(daemon, "--version"), (0, output))
        same((status, re.sub(r"[0-9.]+", "N", output)), (0, f"{daemon} (proconsul N)\n"))


def a_good_configuration_passes(_):
    """-n passes a good configuration, wherever the flag stands"""
    passed = (0, "configuration OK\nChecked a.hcl\n")
    for daemon in DAEMONS:
        same(run(daemon, "-n", *FLAGS, "-config-file=a.hcl"), passed)
        same(run(daemon, "-run-dir", "run", *FLAGS, "-config-file", "a.hcl", "-n"), passed)
    contains(run("dnsd", "-node", "-V", "-n", "-dev")[1], "Only the flags were checked")


def mistakes_are_refused(_):
    """-n refuses what the start would refuse"""
    contains(refusal("dnsd", "prots { dns = 53 }"), "prots")
    contains(refusal("gossipd", 'encrypt = "YWJj"'), "key size")
    contains(refusal("httpd", 'acl { enabled = true, default_policy = "x" }'), "policy")
    contains(refusal("raftd", 'server = true\nca_file = "lost.pem"'), "lost.pem")
    script = 'check { name = "c", args = ["true"], interval = "1s" }'
    contains(refusal("healthd", script), "Scripts are disabled")


def an_unreadable_file_is_not_judged(_):
    """-n says that it cannot check a file that its user may not read"""
    contains(refusal("dnsd", "", mode=0), "run this command as root")
    for text in ('datacenter = "a: permission denied"', 'ca_file = "a: permission denied"'):
        output = refusal("raftd", text)
        contains(output, "a: permission denied")
        same("as root" in output, False)


run_cases(
    help_and_release,
    a_good_configuration_passes,
    mistakes_are_refused,
    an_unreadable_file_is_not_judged,
)
