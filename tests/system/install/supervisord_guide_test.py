#!/usr/bin/env python3
"""Follows docs/start/supervisord.md with the file of the zip, on a machine without systemd."""

from harness import manual, network, supervisord_machine
from harness.machines import ARCH
from harness.programs import BUILD
from harness.tap import Tap

PAGE = "docs/start/supervisord.md"
# The shell has its own mounts. The overlays keep all changes in memory.
MACHINE = """(
set -e
mount -t tmpfs layers "$PWD"
cd "$PWD"
for top in etc usr; do
    mkdir $top $top.work
    mount -t overlay -o lowerdir=/$top,upperdir=$PWD/$top,workdir=$PWD/$top.work layers /$top
done
cp {program} .
{supervisord}
for top in /run /var/lib /var/log /usr/local /opt /root; do
    mount -t tmpfs -o mode=755 empty $top
done
mv consul /root
rm -rf /usr/bin/systemd* /usr/bin/systemctl /usr/bin/journalctl /usr/lib/systemd /etc/systemd
ip link add eth0 type veth peer name eth1
ip address add 10.0.0.1/24 dev eth0
ip link set eth0 up
ip link set eth1 up
echo prepared
)"""
# `install` takes a file with other bytes for an upgrade.
NEWER_FILE = "trap '[ ! -e audit.txt ] || { rm audit.txt; echo newer >>consul; }' RETURN"


def prepare(shell):
    program = BUILD / "dist" / ARCH / "consul"
    said = shell.run(MACHINE.format(program=program, supervisord=supervisord_machine.unpack("")))
    assert said.endswith("prepared\n"), said
    shell.run("cd /root; PATH=/usr/local/bin:/usr/sbin:/usr/bin; unset ${!PROCONSUL_*} ${!PYTHON*}")
    shell.run(supervisord_machine.START + NEWER_FILE)


with Tap() as tap:
    if reason := network.can_unshare():
        tap.skip(PAGE, reason)
    else:
        manual.report(tap, PAGE, manual.follow(PAGE, prepare))
