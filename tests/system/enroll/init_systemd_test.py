#!/usr/bin/env python3
"""Runs docs/operate/offline-ca.md and docs/mesh/cluster-mesh.md against four machines with systemd.

The machines are those of e2e/machine.sh, each with a network of its own and the suite freshly
installed. `ssh` and `scp` are scripts that enter them."""

import re
import tempfile

from harness import network
from harness.offline_ca_guide import NAMES, Walk, blocks
from harness.tap import Tap

INSTALLS = len(NAMES) + 1  # the operator's machine has one too


def is_short():
    text = re.sub(r"(?s)ssh [^\n]*<<END\n.*?\nEND\n", "", "".join(blocks()[:2]))
    lines = [line for line in text.splitlines() if line and not re.match("for|done|until", line)]
    count = INSTALLS + sum(len(NAMES) if line.startswith(" ") else 1 for line in lines)
    assert count <= 20, f"{count} commands"


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="init-") as folder:
        tap.test("the page takes at most 20 commands", is_short)
        if not network.is_private():
            tap.skip("docs/operate/offline-ca.md", network.can_unshare())
            return
        walk = Walk(folder)
        try:
            for name, step in (
                ("four machines boot", walk.boot),
                ("the page ends in a call through both sidecars, and a DNS answer", walk.follow),
                ("all servers vote, TLS has no problem, and no unit has failed", walk.is_sound),
                ("servers make backups with their token", walk.backs_up),
                ("members and reload work for root without a token", walk.serves_root),
                ("why and reload tell root of a service that is refused", walk.explains_to_root),
                ("other users are refused, and told what to do", walk.refuses_others),
                ("debug takes the journal and the units' configuration", walk.asks_for_help),
            ):
                if not tap.test(name, step):
                    break
        finally:
            walk.end(tap)


if __name__ == "__main__":
    main()
