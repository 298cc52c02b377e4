#!/usr/bin/env python3
"""Other features that use TLS work on enrolled agents as they do with certificate files."""

import os
import signal
import subprocess

from enroll_clocks import DAY, OPEN, clocked, until_it_lasts

from harness import conditions
from harness.cases import run_cases
from harness.comparisons import same
from harness.enrollment import EnrolledCluster, manage, managed
from harness.processes import restart_daemon
from harness.programs import OURS
from harness.waits import wait_for


def pair(f, role, *flags):
    """Returns the keys for a certificate file from the agents' CA."""
    command = [OURS, "tls", "cert", "create", "-" + role, *flags]
    subprocess.run(command, cwd=f.folder, check=True, capture_output=True)
    stem = os.path.join(f.folder, f"dc1-{role}-consul-0")
    return {"cert_file": stem + ".pem", "key_file": stem + "-key.pem"}


def is_issued(served):
    """Only certificates of enrollment have the name of the node."""
    return any(".node." in name for _, name in served["subjectAltName"])


def auto_encrypt(f):
    "an enrolled server serves clients of auto_encrypt, after renewals and restarts too"
    site = EnrolledCluster(
        f, 1, clocked(f), {"acl": OPEN, "auto_encrypt": {"allow_tls": True}}, cert_ttl="1h"
    )
    server = site.alive()
    client = f.client("ours", "c1", "dc1", **site.common() | {"auto_encrypt": {"tls": True}})
    site.wait_for_write(client)
    server.clock.sleep(3600)
    until_it_lasts(site, server, 3600)
    for daemon in "raftd", "catalogd":
        restart_daemon(server, daemon, signal.SIGKILL)
        restart_daemon(client, "raftd", signal.SIGKILL)
        site.wait_for_write(client)
        assert is_issued(site.served(server))


def checks(f):
    "a check with the agent's TLS shows the certificate that is current"
    site = EnrolledCluster(f, 1, clocked(f), {"acl": OPEN, "verify_incoming_https": True})
    server = site.alive()
    client = site.client(
        "c1", prepare=clocked(f), enable_agent_tls_for_checks=True, server_name="localhost"
    )

    def passes(name):
        check = {"Name": name, "HTTP": f"https://{server.host}:8501/v1/status/leader"}
        same(manage(client, "PUT", "agent/check/register", check | {"Interval": "1s"}).status, 200)
        wait_for(name, lambda: managed(client, "GET", "agent/checks")[name]["Status"] == "passing")

    passes("first")
    for agent in server, client:
        agent.clock.sleep(40 * DAY)
    passes("later")


def files(f):
    "an expired cert_file does no harm, and a certificate of its own stays on HTTPS"
    site = EnrolledCluster(f, 1, clocked(f, 2 * DAY), {"acl": OPEN})
    server = site.alive()
    server.stop()
    server.settings |= pair(f, "server", "-days=1")
    server.start()
    own = {"https": pair(f, "client")}
    ports = {"https": 8501, "grpc": 8502}
    client = site.client("c1", tls=own, ports=ports)
    assert is_issued(site.served(server))
    assert not is_issued(site.served(client))
    assert is_issued(site.served(client, 8502))
    for daemon in "raftd", "httpd":
        restart_daemon(server, daemon, signal.SIGKILL)
        assert is_issued(site.served(server))
        site.wait_for_write(client)
    same(conditions.found(server, "certificate-expired"), [])
    assert "expired" not in server.logged() + client.logged()


def datacenters(f):
    "two datacenters with the same CA reach each other"
    site = EnrolledCluster(f, shared={"acl": OPEN})
    first = site.alive()
    second = site.server("s2", dc="dc2", wan=first, primary_datacenter="dc2")
    first.wait_for_path("dc2")
    second.wait_for_path("dc1")


if __name__ == "__main__":
    run_cases(auto_encrypt, checks, files, datacenters)
