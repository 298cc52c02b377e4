#!/usr/bin/env python3
"""`enroll` asks a running supervisord for its programs, wherever and however they are defined."""

import json
import subprocess
import tempfile

from harness import network, supervisord_machine
from harness.comparisons import contains, same
from harness.programs import BUILD
from harness.tap import Tap

# The shell has its own processes, network and mounts, which end with it.
MACHINE = """
mount -t tmpfs layers "$PWD"
cd "$PWD"
for top in etc usr; do
    mkdir $top $top.work
    mount -t overlay -o lowerdir=/$top,upperdir=$PWD/$top,workdir=$PWD/$top.work layers /$top
done
{supervisord}
for top in /run /var/lib /var/log; do mount -t tmpfs -o mode=755 empty $top; done
ip link add eth0 type veth peer name eth1
ip address add 10.0.0.1/24 dev eth0
for link in lo eth0 eth1; do ip link set $link up; done
mkdir /etc/site
sed -i 's|^files = .*|files = /etc/site/*.ini|' /etc/supervisor/supervisord.conf
({start}) >&2
cat >/etc/site/agent.ini <<END
[group:discovery]
programs=agent
[program:agent]
command={program} agent
    -config-dir=%(here)s/../proconsul.d
END
mkdir /etc/proconsul.d
{program} enroll create -no-start >&2 || :
{program} enroll create -format=json
supervisorctl status discovery:agent >&2
"""


def starts():
    script = MACHINE.format(
        program=BUILD / "proconsul",
        supervisord=supervisord_machine.unpack(""),
        start=supervisord_machine.START,
    )
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            ["unshare", "-fmnp", "--mount-proc", "--kill-child", "bash", "-ec", script],
            cwd=folder,
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"},
            capture_output=True,
            text=True,
            check=False,
        )
    assert done.returncode == 0, done.stdout + done.stderr
    same(json.loads(done.stdout)["Action"], "start")
    contains(done.stderr, "supervisorctl update discovery && supervisorctl start discovery:agent")


with Tap() as tap:
    NAME = "a program of a group, from another folder and with a command on two lines, is started"
    if reason := network.can_unshare():
        tap.skip(NAME, reason)
    else:
        tap.test(NAME, starts)
