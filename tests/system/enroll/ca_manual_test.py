#!/usr/bin/env python3
"""Follows the guides that replace a CA: that of the mesh, and that of the agents."""

from harness import manual, network
from harness.tap import Tap

# One server from init. Its /etc/proconsul.d is the folder s1, into which the page's scp copies.
MACHINE = """
ip address add 10.0.0.1/32 dev lo
proconsul init -server=s1@10.0.0.1 -config-dir=$PWD/s1
cp -r cluster/s1 s1
scp() { cp "${@:1:$#-1}" "$(echo "${!#}" | sed 's|root@s1:/etc/proconsul.d|s1|')"; }
proconsul agent -config-dir=s1 -data-dir=data >agent.log &
. cluster/admin/env
"""


def start_server(shell):
    shell.run(MACHINE)
    manual.step(shell, "proconsul operator raft list-peers", "Node ... leader ... true ...")


def main():
    with Tap() as tap:
        if why := network.can_unshare():
            tap.skip("the commands of the pages", why)
            return
        for page, prepare in (
            ("docs/mesh/mesh-ca.md", None),
            ("docs/operate/offline-ca.md", start_server),
        ):
            manual.report(tap, page, manual.follow(page, prepare))


if __name__ == "__main__":
    main()
