#!/usr/bin/env python3
"""The binding and the renewal of join tokens, with the command and the servers of 19.1.0."""

import subprocess
import sys
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains
from harness.enrollment import MASTER, TOKENS, EnrolledCluster, manage, managed, node_id
from harness.network import Loopback
from harness.programs import OURS, release, run
from harness.settling import settle
from harness.waits import wait_for


def mixed(f):
    """19.1.0 joins with a bound token, keeps the binding, and can take over the data"""
    earlier = release("ac9a71c9")

    def prepare(server):
        server.kind = "ours" if server.name == "s1" else earlier

    site = EnrolledCluster(f, 3, prepare)
    ours, other, _ = site.servers
    made = managed(ours, "PUT", TOKENS, {"Role": "datacenter"})

    def join(program, name, status):
        """Forgets the reply, as a machine does that is killed before its last file."""
        line = "-join-token=" + made["JoinToken"], "-fingerprint=" + made["Fingerprint"]
        line += "-new-dc=dc2", "-server=" + other.address, "-bind=" + other.address
        own = f"-name={name}", f"-config-dir={f.folder}/{name}.d", f"-data-dir={f.folder}/{name}"
        said = run(program, "enroll", "join", *line, *own, status=status)
        Path(f.folder, name + ".d/proconsul.machine.hcl").unlink(missing_ok=True)
        return said

    def leads(server):
        manage(server, "POST", "operator/raft/transfer-leader?id=" + node_id(server))
        return settle(*site.servers, token=MASTER) is server

    def restart(server, kind):
        server.kill()
        server.kind = kind
        server.start()
        site.wait_for_write(server)
        wait_for(f"the lead of {server.name}", lambda: leads(server), every=1)

    wait_for("the lead of s1", lambda: leads(ours), every=1)
    for program in earlier, earlier, OURS:
        contains(join(program, "b1", 2), "run this command again")
    contains(join(earlier, "b2", 1), "another machine has used this join token")
    restart(ours, earlier)
    contains(join(OURS, "b1", 2), "run this command again")
    restart(other, "ours")
    contains(join(OURS, "b2", 1), "another machine has used this join token")


def renewals(f):
    """a repeated create works with an agent of 19.1.0, which cannot renew join tokens"""
    earlier, address = release("ac9a71c9"), Loopback().address(1)
    own = f"-config-dir={f.folder}/etc", f"-data-dir={f.folder}/data", f"-dir={f.folder}/cluster"
    create = "enroll", "create", *own, "-name=s1", "-bind=" + address
    run(earlier, *create, status=2)
    agent = subprocess.Popen([earlier, "agent", own[0], "-log-level=err"], stdout=sys.stderr)
    try:
        for _ in range(2):
            contains(run(OURS, *create), "-join-token=client.")
    finally:
        agent.terminate()
        agent.wait()


# The first case gets the first addresses, which its own agent uses.
run_cases(renewals, mixed)
