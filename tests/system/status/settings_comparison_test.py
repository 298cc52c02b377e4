#!/usr/bin/env python3
"""Servers compare the settings that change answers, also those of clients."""

import json
from pathlib import Path

from harness.acls import MASTER, manage
from harness.agents import Clock
from harness.cases import run_cases
from harness.conditions import found, until, wait_until_cleared
from harness.processes import restart_daemon
from harness.settling import settle
from harness.waits import wait_for

ACL = {"enabled": True, "default_policy": "deny", "tokens": {"master": MASTER, "agent": MASTER}}
KEY = "AAECAwQFBgcICQoLDA0ODw=="


def reload_with(agent, **settings):
    Path(agent.file).write_text(json.dumps(agent.settings | settings))
    manage(agent, "PUT", "agent/reload")


def without_acls(f):
    """a server without ACLs is a warning, and a fault after an hour"""
    clocks = []
    a = f.server("ours", "a", "dc1", acl=ACL)
    settle(a, token=MASTER)
    b = f.server("ours", "b", "dc1", expect=0, prepare=lambda s: clocks.append(Clock(s, f.folder)))
    cause = "its acl.enabled is false, but true at a"
    wait_for("the warning", lambda: any(cause in text for text in found(b, "settings-differ")))
    assert not found(b, "server-lax")
    # Only the uptime moves on, so that the wall clocks still agree.
    clocks[0].offset = -3600
    clocks[0].sleep(3600)
    for server in b, a:
        until(server, "server-lax", f"b has weaker security settings than another server: {cause}")


def client_without_acls(f):
    """a client with weaker ACLs is named, and one with the same is not"""
    a = f.server("ours", "a", "dc1", acl=ACL)
    settle(a, f.client("ours", "closed", "dc1", acl=ACL), token=MASTER)
    f.client("ours", "open", "dc1")
    f.client("ours", "lax", "dc1", acl=ACL | {"default_policy": "allow"})
    without = "open has settings that differ from the servers: its acl.enabled is false"
    until(
        a,
        "settings-differ",
        "lax has settings that differ .*: its acl.default_policy is allow",
        without,
    )
    reload_with(a, acl=ACL | {"default_policy": "allow"})
    until(a, "settings-differ", without)


def client_dns(f):
    """a client's DNS settings are a warning only for an hour after a change"""
    clocks = []
    a = f.server("ours", "a", "dc1", prepare=lambda s: clocks.append(Clock(s, f.folder)))
    passing = {"only_passing": True}
    c = f.client("ours", "c", "dc1")
    settle(a, c, f.client("ours", "meant", "dc1", alt_domain="meant", dns_config=passing))
    reload_with(c, dns_config=passing)
    until(
        a,
        "settings-differ",
        "c has settings that differ .*: its dns_config.only_passing has changed .*",
    )
    c.stop()
    c.settings["alt_domain"] = "other"
    c.start()
    until(a, "settings-differ", "c has settings that differ .*: its alt_domain has changed .*")
    clocks[0].offset = -3600
    clocks[0].sleep(3600)
    wait_until_cleared(a, "settings-differ")


def in_use(f):
    """the values in use count, however they are spelled"""
    a = f.server("ours", "a", "dc1", encrypt=KEY)
    harmless = {"domain": "Consul", "primary_datacenter": "dc1", "acl": {"down_policy": "allow"}}
    odd = {"encrypt_verify_incoming": False, "dns_config": {"only_passing": True}}
    b = f.server("ours", "b", "dc1", expect=0, encrypt=KEY, **harmless, **odd)
    settle(a, b)

    def differ(*keys):
        found(b, "settings-differ")  # makes b compare now
        patterns = (
            f"{name} has different settings .*: its {key} is .*" for name in "ab" for key in keys
        )
        until(a, "settings-differ", *patterns)

    differ("dns_config.only_passing", "encrypt_verify_incoming")
    Path(b.file).write_text(json.dumps({k: v for k, v in b.settings.items() if k not in odd}))
    b.call("PUT", "agent/reload")
    differ("encrypt_verify_incoming")
    restart_daemon(b, "gossipd")
    wait_until_cleared(a, "settings-differ")


run_cases(without_acls, client_without_acls, client_dns, in_use)
