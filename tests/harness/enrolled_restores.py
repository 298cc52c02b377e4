"""Saves and restores clusters with enrollment, also on the way back to Consul."""

import gzip
import subprocess
from pathlib import Path

from harness.acls import outcome
from harness.comparisons import contains, same
from harness.enrollment import MASTER, EnrolledCluster, manage, managed, new_secret, read
from harness.programs import OURS
from harness.waits import soon, wait_for

CONNECT = {"connect": {"enabled": True}}


def save(f, agent, name="backup"):
    path = Path(f.folder, name)
    path.write_bytes(manage(agent, "GET", "snapshot").body)
    return path


def restore(agent, path, token=MASTER):
    """Returns what the command says about enrollment."""
    words = ["snapshot", "restore", "-token=" + token, f"-http-addr={agent.host}:8500", path]
    done = subprocess.run([OURS, *words], check=False, capture_output=True, text=True)
    same((done.returncode, done.stdout), (0, "Restored snapshot\n"))
    wait_for("a write", lambda: outcome(agent, token, "kv/ready", "PUT", 1) == "ok")
    return done.stderr


def enroll(site, token, name, role="client"):
    """Returns the secret and the ACL token of a new machine, which runs no agent."""
    secret = new_secret()
    reply = site.join(token, name, secret, role)
    assert isinstance(reply, dict), reply
    return secret, reply["AgentToken"]


def is_known(agent, secret):
    answer = agent.ask_once_up("GET", "/v1/acl/token/self?stale&token=" + secret, None)
    return answer.status == 200


def way_back(f, kind):
    """A snapshot with -for-consul brings keys, tokens and intentions to a server of this kind."""
    site = EnrolledCluster(f, shared=CONNECT)
    server = site.alive()
    _, secret = enroll(site, site.token(), "app")
    trust = {"Serial": 1, "Step": "done", "Authority": read(site.ca)}
    managed(server, "PUT", "operator/enroll/trust", trust)
    denial = {"SourceName": "web", "DestinationName": "db", "Action": "deny"}
    managed(server, "POST", "connect/intentions", denial)
    managed(server, "PUT", "kv/color", "blue")
    same(server.cli("limit", "-token=" + MASTER, "-node=s1", "-write=5000").stderr, "")
    whole, direct, converted = save(f, server), f.folder + "/direct", f.folder + "/converted"
    contains(server.cli("snapshot", "inspect", whole).stdout, f"-for-consul -from={whole} ")

    done = server.cli("snapshot", "save", "-token=" + MASTER, "-for-consul", direct)
    contains(done.stderr, "Left out records of enrolled machines: 1")
    contains(
        done.stderr,
        "Left out rate limits and minimum percentages of healthy instances: 1",
    )
    contains(done.stdout, "Saved and verified")
    server.kill()
    convert = [OURS, "snapshot", "save", "-for-consul", f"-from={whole}"]
    subprocess.run([*convert, converted], check=True, capture_output=True)
    piped = subprocess.run([*convert, "/dev/stdout"], check=True, capture_output=True).stdout
    assert b"JoinToken" not in gzip.decompress(piped)
    whole.write_bytes(whole.read_bytes()[:-40])
    cut = subprocess.run([*convert, converted], check=False, capture_output=True, text=True)
    same((cut.returncode, cut.stderr[:25]), (1, "Error converting snapshot"))

    acl = {"enabled": True, "default_policy": "deny", "tokens": {"master": MASTER}}
    theirs = f.server(kind, "t", "dc1", retry_join=[], acl=acl, primary_datacenter="dc1", **CONNECT)
    for path in direct, converted:
        wait_for("a write", lambda: managed(theirs, "PUT", "kv/color", "red"))
        assert "records of enrollment" not in server.cli("snapshot", "inspect", path).stdout
        wait_for("the restore", lambda p=path: restored(theirs, p))
        soon(lambda: manage(theirs, "GET", "kv/color?raw").body, b"blue")
        wait_for("the machine's token", lambda: is_known(theirs, secret))
        soon(lambda: [i["Action"] for i in managed(theirs, "GET", "connect/intentions")], ["deny"])


def restored(agent, path):
    return manage(agent, "PUT", "snapshot", Path(path).read_bytes()).status == 200
