#!/usr/bin/env python3
"""A stream of changes says when it stalls, where it stands, and when the history is another."""
import base64
import contextlib
import json
import os
import pathlib
import select
import shutil
import signal
import subprocess

from stream_test import EVENTS, alone, refused, write

from harness import acls, cases
from harness.change_streams import Stream, after
from harness.comparisons import contains, same
from harness.programs import OURS, ROOT
from harness.waits import soon, wait_for


class Lines:
    """A file to which a command or a handler appends lines of the stream."""

    def __init__(self, f, name):
        self.path = pathlib.Path(f.folder, name)
        self.path.touch()
        self.path.chmod(0o666)

    def tell(self, *names):
        def told():
            lines = map(json.loads, self.path.read_text().split("\n")[:-1])
            return tuple(line.get("Key", line["Kind"]) for line in lines)
        soon(told, names)

    def watches(self):
        return [{"type": "changes", "prefix": "q/", "args": ["sh", "-c", f"cat >>{self.path}"]}]


@contextlib.contextmanager
def command(f, agent, *flags):
    """Run `proconsul changes`. Yields its process, its lines, and the file of its warnings."""
    lines, log = Lines(f, "out"), pathlib.Path(f.folder, "err")
    with lines.path.open("w") as out, log.open("w") as err, subprocess.Popen(
            [OURS, "changes", f"-http-addr={agent.host}:8500", "-prefix=q/", *flags],
            stdout=out, stderr=err) as process:
        try:
            yield process, lines, log
        finally:
            process.kill()


def has_bytes(stream):
    return bool(select.select([stream.answer], [], [], 2)[0])


def secured(f):
    """Returns settings with a gossip key, TLS and ACLs."""
    subprocess.run([os.path.join(ROOT, "tests/lib/certificates"), f.folder], check=True)
    return {**acls.settings({"default": acls.MASTER}), "encrypt": base64.b64encode(os.urandom(32)).decode(),
            "ca_file": f.folder + "/ca.pem", "cert_file": f.folder + "/server.pem",
            "key_file": f.folder + "/server-key.pem", "verify_incoming_rpc": True, "verify_outgoing": True,
            "performance": {"raft_multiplier": 2, "rpc_hold_timeout": "1s"}}


def no_leader(f):
    settings, handler = secured(f), Lines(f, "handler")
    servers = [f.server("ours", f"s{n}", "dc1", 3, **settings) for n in range(3)]
    acls.expect("ok", servers[0], acls.MASTER, "acl/tokens")
    client = f.client("ours", "c", "dc1", watches=handler.watches(), **settings)
    client.settle()
    with command(f, client) as (_, lines, log):
        plain, told = (Stream(client, "prefix=q/" + more).ready() for more in ("", "&progress"))
        stale = Stream(servers[0], "prefix=q/&stale").ready()
        for reader in lines, handler:
            reader.tell("ready")
        errors = client.logged().count("Watch errored")
        for server in servers[1:]:
            server.kill()
        wait_for("a warning", lambda: "Stalled: " in log.read_text())
        same(after(told, "progress")["Kind"], "stalled")
        while has_bytes(plain):
            same(plain.answer.readline(), b"\n")
        same(told.next()["Kind"], "stalled")
        assert not has_bytes(plain), "the stream looks healthy"
        refused(Stream(servers[0], "prefix=q/"), 500, "No cluster leader")
        assert client.logged().count("Watch errored") > errors
        servers[1].start()
        same(after(told, "stalled")["Kind"], "progress")
        wait_for("a write", lambda: client.put("/v1/kv/q/1"))
        same([after(stream, "progress")["Key"] for stream in (plain, told, stale)], ["q/1"] * 3)
        lines.tell("ready", "q/1")
        contains(log.read_text(), "stream of changes has resumed")


def silent_server(f):
    """Gossip notices nothing, so only the missing answers show the outage."""
    server, client = alone(f), f.client("ours", "c", "dc1", gossip_lan={"probe_interval": "60s"})
    client.settle()
    stream = Stream(client, "prefix=q/&progress").ready()
    server.pause()
    assert any(b'"stalled"' in stream.answer.readline() for _ in range(4)), "the stream looks healthy"
    server.resume()
    same(after(stream, "stalled")["Kind"], "progress")


def quiet(f):
    server = alone(f, history={"max_bytes": 200_000})
    with command(f, server) as (_, lines, _):
        lines.tell("ready")
        told, events = Stream(server, "prefix=q/&progress").ready(), Stream(server, "prefix=q/", EVENTS).ready()
        write(server, ["q/0"])  # from here on, the command and `told` share their pages
        lines.tell("ready", "q/0")
        index = max(write(server, [f"busy/{n % 10}"], 10_000) for n in range(50))
        same(Stream(server, f"prefix=q/&index={events.id}").next()["Kind"], "reset")
        fields = (events.answer.readline() for _ in range(16))
        assert any(line.startswith(b"id: ") and int(line[4:]) >= index for line in fields), "no position"
        place = next(line for line in iter(told.next, None) if line["Index"] >= index)
        Stream(server, f"prefix=q/&index={place['Index']}&history={place['History']}").ready()
        os.kill(server.daemon("httpd"), signal.SIGKILL)
        wait_for("a write", lambda: server.put("/v1/kv/q/1"))
        lines.tell("ready", "q/0", "q/1")


def rebuilt(f):
    """The readers come back when the new history has passed their index."""
    server, handler = alone(f), Lines(f, "handler")
    write(server, ["q/1"])
    backup = server.call("GET", "snapshot")
    client = f.client("ours", "c", "dc1", watches=handler.watches())
    client.settle()
    with command(f, server) as (process, lines, _):
        plain, events = Stream(client, "prefix=q/").ready(), Stream(server, "prefix=q/&progress", EVENTS).ready()
        for reader in lines, handler:
            reader.tell("ready")
        for _ in range(30):
            write(server, "x")
        index = write(server, ["q/lost"])
        same([after(stream, "progress")["Key"] for stream in (plain, events)], ["q/lost"] * 2)
        for reader in lines, handler:
            reader.tell("ready", "q/lost")
        process.send_signal(signal.SIGSTOP)
        client.pause()
        server.kill()
        shutil.rmtree(server.data)
        server.start()
        server.wait_for_path("dc1")
        server.call("PUT", "snapshot", backup)
        server.wait_for_path("dc1")
        while write(server, "x") < index + 10:
            pass
        process.send_signal(signal.SIGCONT)
        client.resume()
        client.call("PUT", "agent/join/" + server.address)
        for reader in lines, handler:
            reader.tell("ready", "q/lost", "reset", "q/1", "ready")
    for stream in plain, Stream(server, "prefix=q/&progress", {**EVENTS, "Last-Event-ID": events.id}):
        contains(stream.next()["Reason"], "rebuilt or restored")
        same(stream.keys(1), ["q/1"])
    with command(f, server, f"-index={index}", "-history=" + events.id.split("@")[1]) as (_, lines, _):
        lines.tell("reset", "q/1", "ready")


if __name__ == "__main__":
    cases.run_named_cases({
        "without a leader a stream says so or falls silent": [no_leader],
        "a stream says that the servers do not answer": [silent_server],
        "a quiet stream learns its position, and resumes without a reset": [quiet],
        "all readers are reset after a cluster is rebuilt from a backup": [rebuilt]})
