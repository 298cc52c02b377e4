#!/usr/bin/env python3
"""A reload applies restart_grace, and status lists what waits for a reload or a restart."""

import json
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import same
from harness.conditions import command, found, kinds, until, wait_until_cleared
from harness.grace import Holder
from harness.last_line import is_calm
from harness.slow_file import SlowFile
from harness.waits import soon, wait_for

WHOLE = 'status="needs a restart" daemons="the whole agent"'


def reload(agent, **settings):
    agent.settings.update(settings)
    Path(agent.file).write_text(json.dumps(agent.settings))
    done = agent.cli("reload")
    assert done.returncode == 0, done
    return done.stdout


def restart(agent, *daemons):
    done = agent.cli("restart", "-run-dir=" + agent.find_run_dir(), *daemons)
    assert done.returncode == 0, done
    return done.stderr


def wait_for_awaited(agent, *causes):
    def shown():
        status = agent.get("/v1/agent/status")
        if not status:
            return None
        rows = status["Warnings"] or []
        return sorted(row["Cause"] for row in rows if row["Kind"] == "restart-awaited")

    wait_for(f"status shows {causes}", lambda: shown() == sorted(causes))


def reload_applies_grace(f):
    """a reload applies restart_grace, so the next SIGTERM keeps services and locks"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "c1", "dc1")
    client.settle()
    assert "key=restart_grace status=applied" in reload(client, restart_grace="10m")
    holder = Holder(client, server)
    assert client.stop(limit=60)
    assert "Stopping for a restart" in client.logged()
    wait_for("the grace", lambda: "is awaited until" in (holder.output() or ""))
    assert "restart=10m" in server.cli("members", "-detailed").stdout
    client.start()
    holder.wait_for_return()
    assert holder.has_lock()

    reload(client, restart_grace="0s")
    assert client.stop(limit=60)
    holder.wait_for_removal()


def status_lists_awaited_keys(f):
    """status lists each key until the restart that applies it"""
    agent = f.server("ours", "s1", "dc1")
    agent.settle()
    said = reload(agent, session_ttl_min="5s", ports={"dns": 8601}, log_rotate_bytes=9)
    assert f"key=log_rotate_bytes {WHOLE}" in said, said
    launcher = "restart the whole agent for log_rotate_bytes"
    catalogd = "restart catalogd for session_ttl_min"
    wait_for_awaited(agent, launcher, catalogd, "restart dnsd for ports.dns")
    shown = agent.cli("status").stdout
    assert catalogd in shown and not is_calm(shown), shown
    restart(agent, "dnsd")
    wait_for_awaited(agent, launcher, catalogd)
    assert restart(agent) == f"Warning: some settings are not in use yet: {launcher}\n"
    wait_for_awaited(agent, launcher)

    assert f"key=domain {WHOLE}" in reload(agent, domain="example", log_rotate_bytes=0)
    restart(agent)
    wait_for_awaited(agent, "restart the whole agent for domain")
    assert agent.stop(limit=60)
    agent.start()
    agent.settle()
    reload(agent)
    wait_for_awaited(agent)


def reload_applies_addresses(f):
    """a reload applies the addresses in retry_join, but a provider waits for a restart"""
    server = f.server("ours", "s1", "dc1")
    server.settle()
    for name, first in ("c1", []), ("c2", [server.host + ":1"]):
        client = f.client("ours", name, "dc1", retry_join=first, retry_interval="200ms")
        wait_for("its start", lambda c=client: len(c.get("/v1/agent/members") or []) == 1)
        assert "key=retry_join status=applied" in reload(client, retry_join=[server.address])
        client.settle()
    wait_for_awaited(client)
    reload(
        client,
        retry_join=[server.address, "provider=srv service=s domain=test resolver=127.0.0.1:1"],
    )
    wait_for_awaited(client, "restart gossipd for retry_join")


def status_names_edited_files(f):
    """status warns of edited files at that agent, until a reload accepts or refuses them"""
    server = f.server("ours", "s1", "dc1")
    client = f.client("ours", "c1", "dc1")
    client.settle()
    file, edited = Path(server.file), "s1 has configuration files that have not been reloaded"
    file.write_text(json.dumps({**server.settings, "node_meta": {"rack": "2"}}))
    until(server, "reload-awaited", edited)
    until(server, "reload-awaited", edited, token="over-http")
    soon(lambda: command(server).returncode, 0)
    wait_until_cleared(client, "reload-awaited")
    file.write_text("{")
    same(server.cli("reload").returncode, 1)
    soon(lambda: kinds(server), ["reload-refused"])
    reload(server)
    assert edited not in found(server, "reload-awaited")
    file.touch()
    soon(lambda: is_calm(command(server).stdout), True)


def status_names_slow_files(f):
    """status answers while the files cannot be read, and says that it cannot tell"""
    server = f.server("ours", "s1", "dc1")
    server.settle()
    with SlowFile(Path(server.file)) as slow:
        slow.is_free.clear()
        try:
            until(
                server,
                "reload-awaited",
                "s1 cannot tell whether .*: reading the files timed out after 2 s",
            )
            soon(lambda: command(server).returncode, 0)
        finally:
            slow.is_free.set()
        wait_until_cleared(server, "reload-awaited")


if __name__ == "__main__":
    run_cases(
        reload_applies_grace,
        reload_applies_addresses,
        status_lists_awaited_keys,
        status_names_edited_files,
        status_names_slow_files,
    )
