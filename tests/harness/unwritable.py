"""A secured cluster in which the disk of a server can fail, hang or fill up."""

import os
import subprocess
import time
from pathlib import Path
from unittest import mock

from harness import disks, network
from harness.acls import MASTER, with_token
from harness.api import put, register
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.federation import Federation
from harness.lookups import NOERROR, lookup
from harness.tap import Tap
from harness.views import feed_by_follower
from harness.waits import soon, wait_for

OLD, NEW = "192.0.2.1", "192.0.2.2"
MAX_STALE = 1.5


class Machines(Federation):
    """Each server has a small disk whose syncs can be made to fail or hang."""

    def __init__(self):
        super().__init__(network.Routed(4))
        self.syncs = {}

    def server(self, kind, name, dc, expect=1, wan=None, **settings):
        data, most = Path(self.folder, name), f"{MAX_STALE}s"
        data.mkdir()
        network.run("mount", "-t", "tmpfs", "-o", "size=32m,mode=755", "none", str(data))
        self.syncs[name] = disks.Sync(self.folder, name)
        settings.update(discovery_max_stale=most, dns_config={"max_stale": most})
        with mock.patch.dict(os.environ, self.syncs[name].environment):
            return super().server(kind, name, dc, expect, wan, **settings)

    def end(self):
        for name in self.syncs:
            subprocess.run(["umount", "-l", Path(self.folder, name)], check=False)
        super().end()


# --- Faults: each begins one at a server, and returns what ends it. ---


def failing_disk(stage, server):
    stage.f.syncs[server.name].fail()
    return stage.f.syncs[server.name].mend


def hanging_disk(stage, server):
    stage.f.syncs[server.name].hang()
    return stage.f.syncs[server.name].mend


def full_disk(stage, server):
    """The log's files have room of their own, which must be used up too."""
    mend, leader = disks.fill(server.data), stage.leader()

    def is_refused():
        put(leader, "ballast", "x" * 400_000)
        return "failed to store logs" in server.logged()[known:]

    known = len(server.logged())
    wait_for("a write fails", is_refused, every=0.2)
    return mend


def prepare(stage, client):
    """Give the client views of the old state. Returns their server."""
    server = feed_by_follower(stage, client)
    register(stage.leader(), "db", OLD)
    put(stage.leader(), "k", OLD)
    stage.settle()
    soon(lambda: lookup(client, "db"), (NOERROR, [OLD]))
    return server


def recover(stage, server):
    mark, path = time.monotonic_ns(), "/v1/" + with_token("kv/mended?raw&stale", MASTER)
    put(stage.leader(), "mended", str(mark))
    wait_for(f"{server.name} catches up", lambda: server.get_own(path) == mark, every=0.2)


def main(cases):
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("a server that cannot write", network.can_unshare())
            return
        with Machines() as f:
            stage = SecuredCluster(f)
            run_in_order(tap, f, cases, stage, stage.client("c1"))
            tap.test("no daemon has crashed", f.check_no_crash)
