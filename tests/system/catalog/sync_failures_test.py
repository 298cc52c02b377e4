#!/usr/bin/env python3
"""An agent that cannot sync, save or run checks says so, and the servers name it."""

import json
import signal
import socket
import subprocess
import time
from pathlib import Path

from harness import acls
from harness.acls import MASTER, manage
from harness.agents import reload
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.conditions import command, found, is_content, until
from harness.membership import DEAF
from harness.processes import stopped, table
from harness.programs import OURS
from harness.waits import soon, wait_for

NODE = 'node "c1" { policy = "write" } service_prefix "" { policy = "read" }'
BEAT = {"CheckID": "beat", "TTL": "1h", "Status": "passing"}
MISSING_HANDLER = {"type": "nodes", "args": ["/no/such/handler"]}


def pair(f):
    """Returns a server, a client with a token of its own, and that token and its policy."""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    acls.expect("ok", server, MASTER, "kv/ready", "PUT", 1)
    policy = acls.policy(server, "c1", NODE)
    token = acls.token(server, policy)
    client = f.client("ours", "c1", "dc1", **acls.settings({"agent": token["SecretID"]}))
    service = {"Name": "web", "Check": BEAT}
    acls.expect("ok", client, MASTER, "agent/service/register", "PUT", service)
    is_content(client, server)
    return server, client, token, policy


def why(agent, name):
    words = [OURS, "why", f"-http-addr={agent.host}:8500", f"-token={MASTER}", "-format=json", name]
    report = json.loads(subprocess.run(words, capture_output=True).stdout)
    return [one["Text"] for one in report["Findings"] if one["Cause"] == "node-in-trouble"]


def token_is_deleted(f):
    """an idle client notices that its token is gone, and status and why at the server name it"""
    server, client, token, policy = pair(f)
    same(why(server, "web"), [])
    manage(server, "DELETE", "acl/token/" + token["AccessorID"])
    began = time.monotonic()
    until(server, "node-in-trouble", "c1 reports faults: duty-fails")
    print(f"# the server has named the client after {time.monotonic() - began:.0f} s")
    until(client, "duty-fails", "c1 .*reaching the servers: .*agent token.*: ACL not found")
    contains(why(server, "web")[0], "The agent of c1 reports faults (duty-fails), so the catalog")
    contains(
        why(server, "other")[0], "that node may have an instance that is missing from the catalog"
    )

    rules = 'agent_prefix "" { policy = "read" } operator = "read"'
    blind = acls.token(server, acls.policy(server, "blind", rules))["SecretID"]
    done = command(server, token=blind)
    same((done.returncode, "c1 reports" in done.stdout), (2, False))
    contains(done.stdout, "Some nodes that report faults are not shown")

    acls.token(server, policy, SecretID=token["SecretID"])
    is_content(client, server)


def node_is_refused(f):
    """an agent whose token lacks node:write says that it cannot register its node"""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    acls.expect("ok", server, MASTER, "kv/ready", "PUT", 1)
    policy = acls.policy(server, "c1", "")
    secret = acls.token(server, policy)["SecretID"]
    client = f.client("ours", "c1", "dc1", **acls.settings({"agent": secret}))
    until(client, "duty-fails", ".*the agent cannot register its node: .*node:write.*")
    until(server, "node-in-trouble", "c1 reports faults: duty-fails")
    manage(server, "PUT", "acl/policy/" + policy["ID"], {"Name": "c1", "Rules": NODE})
    is_content(client, server)


def server_lacks_its_token(f):
    """a new server without an agent token says so at once, and with the cure"""
    old = f.server("ours", "o1", "dc1", **acls.settings())
    acls.expect("ok", old, MASTER, "kv/ready", "PUT", 1)
    saved = manage(old, "GET", "snapshot")
    old.kill()
    new = f.server("ours", "n1", "dc1", retry_join=[], **acls.settings({"agent": ""}))
    acls.expect("ok", new, MASTER, "kv/ready", "PUT", 1)
    manage(new, "PUT", "snapshot", saved)
    assert new.stop()
    blocked = "Node info update blocked by ACLs"
    before = new.logged().count(blocked)
    new.start()
    wait_for("the refusal", lambda: new.logged().count(blocked) > before)
    began = time.monotonic()
    until(new, "duty-fails", "n1 .*the agent cannot register its node: .*node:write.*")
    assert time.monotonic() - began < 10, "too slow: the fault has waited for the duty's patience"
    contains(" ".join(command(new).stdout.split()), "-node-identity=NODE:DATACENTER")
    token = acls.token(new, NodeIdentities=[{"NodeName": "n1", "Datacenter": "dc1"}])
    manage(new, "PUT", "agent/token/agent", {"Token": token["SecretID"]})
    is_content(new)


def service_is_refused(f):
    """a refused service is named with the missing right, but only at its own agent"""
    server, client, _, _ = pair(f)
    rules = 'service "secret" { policy = "write" }'
    policy = acls.policy(server, "secret", rules)
    secret = acls.token(server, policy)["SecretID"]
    service = {"Name": "secret", "Check": BEAT}
    acls.expect("ok", server, secret, "agent/service/register", "PUT", service)
    manage(server, "PUT", "acl/policy/" + policy["ID"], {"Name": "secret", "Rules": ""})
    manage(server, "PUT", "agent/check/fail/beat")
    until(server, "registration-refused", 's1 .*: check "beat": Permission denied.*service:write.*')
    same(command(client, token=MASTER).returncode, 0)

    manage(server, "PUT", "acl/policy/" + policy["ID"], {"Name": "secret", "Rules": rules})
    is_content(server)
    same(manage(server, "GET", "health/checks/secret")[0]["Status"], "critical")


def service_of_a_file_is_refused(f):
    """a client's refused service makes status fail at the server, and other clients only warn"""
    server, other, _, _ = pair(f)
    client = f.client("ours", "c2", "dc1", service={"name": "plain"}, **acls.settings())
    until(client, "registration-refused", 'c2 .*: service "plain": .*service:write.*')
    until(server, "node-in-trouble", "c2 reports faults: registration-refused")
    assert "plain" not in command(server).stdout
    contains(" ".join(command(server).stdout.split()), "See 'A registration is refused'")
    until(other, "node-in-trouble", "c2 reports faults: registration-refused")
    same(command(other).returncode, 0)


def typo_at_a_client(f):
    """a client's refused reload is only a warning at the server, until a graver fault follows"""
    server, client, _, _ = pair(f)
    Path(client.file).write_text(json.dumps({**client.settings, "log_levle": "info"}))
    same(client.cli("reload", "-token=" + MASTER).returncode, 1)
    until(server, "node-in-trouble", "c1 reports faults: reload-refused")
    same(command(client).returncode, 1)
    is_content(server)
    contains(command(server).stdout, "* c1 reports faults")
    rules = 'agent_prefix "" { policy = "read" } operator = "read"'
    blind = acls.token(server, acls.policy(server, "blind", rules))["SecretID"]
    soon(lambda: command(server, token=blind).returncode, 0)
    same(found(server, "node-in-trouble", blind), [])

    policy = acls.policy(server, "web", 'service "web" { policy = "write" }')
    secret = acls.token(server, policy)["SecretID"]
    service = {"Name": "web", "Check": {**BEAT, "CheckID": "late", "Status": "critical"}}
    acls.expect("ok", client, secret, "agent/service/register", "PUT", service)
    manage(server, "PUT", "acl/policy/" + policy["ID"], {"Name": "web", "Rules": ""})
    manage(client, "PUT", "agent/check/pass/late")
    until(server, "node-in-trouble", "c1 reports faults: registration-refused,reload-refused")
    same(command(server).returncode, 1)


def servers_hang(f):
    """an idle client notices that its calls get no answer"""
    server, client, _, _ = pair(f)
    with stopped(server.process.pid, server.daemon("raftd")):
        until(client, "duty-fails", ".*reaching the servers: .*")
    is_content(client)


def disk_refuses(f):
    """a folder that takes no files is a fault until it does, without further registrations"""
    server = f.server("ours", "s1", "dc1")
    is_content(server)
    (folder,) = Path(f.folder).rglob("services")
    folder.chmod(0o500)
    contains(
        server.error("PUT", "agent/service/register", '{"Name": "web"}'),
        "cannot save the registration",
    )
    until(server, "duty-fails", ".*saving services and checks: .*: Permission denied")
    folder.chmod(0o700)
    is_content(server)
    same(list(folder.iterdir()), [])


def with_probe(f):
    server = f.server("ours", "s1", "dc1")
    check = {"Name": "port", "TCP": f"{server.host}:8500", "Interval": "1s", "Timeout": "1s"}
    server.call("PUT", "agent/check/register", check)
    soon(lambda: server.call("GET", "agent/checks")["port"]["Status"], "passing")
    return server


def prober_dies(f):
    """a prober that keeps dying is a fault"""
    server = with_probe(f)
    family = socket.AF_INET6 if ":" in server.address else socket.AF_INET
    with socket.create_server((server.address, 8999), family=family):
        check = {"Name": "mute", "HTTP": f"http://{server.host}:8999", "Interval": "1s"}
        server.call("PUT", "agent/check/register", check)

        def kill_and_look():
            pids = [p for p in server.pids() if table().get(p, (0, ""))[1] == "healthd-prober"]
            server.send_signal(signal.SIGKILL, pids)
            return found(server, "duty-fails")

        contains(
            wait_for("the fault", kill_and_look, every=0.5)[0], "runs network checks, keeps dying"
        )
    is_content(server)


def prober_hangs(f):
    """a prober that hangs is a fault"""
    server = with_probe(f)
    with stopped(wait_for("the prober", lambda: server.daemon("healthd-prober"))):
        until(
            server,
            "duty-fails",
            ".*running checks: healthd-prober, .* does not return results in time",
        )
    is_content(server)


def daemon_hangs(f):
    """the server names a client whose dnsd hangs"""
    server, client, _, _ = pair(f)
    with stopped(client.process.pid, client.daemon("dnsd")):
        until(server, "node-in-trouble", "c1 reports faults: daemon-hangs")
    is_content(server)


def warning_tags(agent):
    members = agent.call("GET", "agent/members")
    return {m["Name"]: m["Tags"]["warnings"] for m in members if "warnings" in m["Tags"]}


def carriers(agent, kind):
    return sorted(name for name, tag in warning_tags(agent).items() if kind in tag.split(","))


def warnings_of_clients(f):
    """three clients tell a common warning, and the fourth still tells its rare one"""
    # Nobody probes, since a client that counts as failed for a moment would free its place.
    server = lone_server(f, watches=[MISSING_HANDLER], **DEAF)
    until(server, "script-fails", ".*")
    for number in 1, 2, 3:
        client = f.client("ours", f"c{number}", "dc1", watches=[MISSING_HANDLER], **DEAF)
    common = ["c1", "c2", "c3"]
    soon(lambda: carriers(server, "script-fails"), common)
    fourth = f.client("ours", "c4", "dc1", **DEAF)
    soon(lambda: carriers(fourth, "script-fails"), common)
    reload(fourth, watches=[MISSING_HANDLER])
    until(fourth, "script-fails", "c4 .*")
    reload(fourth, log_rotate_bytes=9)
    soon(lambda: carriers(server, "restart-awaited"), ["c4"])
    same(carriers(server, "script-fails"), common)
    told = r"c[123] .*: script-fails; also reported by c[123], c[123] and perhaps others"
    until(server, "node-warns", told, "c4 reports a warning: restart-awaited")
    is_content(server)

    reload(client, watches=[])
    soon(lambda: carriers(server, "script-fails"), ["c1", "c2", "c4"])


def client_starts_first(f):
    """a client tells no warning before it knows a server, and never that it has failed to join"""
    later = f.network.address(f.first + 1)
    client = f.client("ours", "c1", "dc1", retry_join=[later], retry_interval="1s")
    until(client, "join-failed", "c1 .*")
    reload(client, log_rotate_bytes=9)
    until(client, "restart-awaited", "c1 .*")
    # The tag of faults shows that gossipd has looked at the conditions since then.
    Path(client.file).write_text("{")
    same(client.cli("reload").returncode, 1)

    def own_faults():
        return client.call("GET", "agent/members")[0]["Tags"].get("faults", "")

    wait_for("the tag of faults", lambda: "reload-refused" in own_faults(), every=0.5)
    same(warning_tags(client), {})
    reload(client)
    server = f.server("ours", "s1", "dc1")
    tags = wait_for("the tag of warnings", lambda: warning_tags(server), every=0.2)
    assert "join-failed" not in tags["c1"], tags
    soon(lambda: carriers(server, "restart-awaited"), ["c1"])


if __name__ == "__main__":
    run_cases(
        token_is_deleted,
        node_is_refused,
        server_lacks_its_token,
        service_is_refused,
        service_of_a_file_is_refused,
        typo_at_a_client,
        servers_hang,
        disk_refuses,
        prober_dies,
        prober_hangs,
        daemon_hangs,
        warnings_of_clients,
        client_starts_first,
    )
