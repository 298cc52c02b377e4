"""Saves a cluster with shared services, replaces an instance, and restores the backup."""

from pathlib import Path

from harness.settling import settle
from harness.sharing import beating, get, put, register
from harness.waits import soon

OLD, NEW, BOTH, BARE = (f"192.0.2.{number}" for number in range(11, 15))


def save(server):
    put(server, "kv/color", "old")
    path = Path(server.data + ".snap")
    path.write_bytes(get(server, "snapshot"))
    put(server, "kv/color", "new")
    return str(path)


def wait_until_restored(*servers):
    for server in servers:
        soon(lambda s=server: get(s, "kv/color?raw&stale"), b"old")
    settle(*servers)


def restore(servers, path):
    """Returns what the command says about shared services."""
    done = servers[0].cli("snapshot", "restore", path)
    assert (done.returncode, done.stdout) == (0, "Restored snapshot\n"), done
    wait_until_restored(*servers)
    return done.stderr


def healthy(server, service="web"):
    rows = get(server, f"health/service/{service}?passing&stale")
    return sorted(row["Service"]["Address"] for row in rows)


def deploy(server):
    """Save a backup, and then replace the instance at OLD by one at NEW. Returns the backup."""
    register(server, beating("old", Address=OLD))
    register(server, beating("both", Address=BOTH))
    backup = save(server)
    register(server, beating("new", Address=NEW))
    put(server, "agent/service/deregister/old")
    return backup
