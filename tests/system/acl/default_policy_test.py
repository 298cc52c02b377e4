#!/usr/bin/env python3
"""A reload that changes acl.default_policy changes what the agent says about it."""

import json
from pathlib import Path

from harness import acls
from harness.cases import run_cases
from harness.comparisons import same
from harness.settling import settle
from harness.waits import soon

HEADER = "X-Consul-Default-Acl-Policy"


def announced(server):
    """Returns the header of a cached read, and of a read that is never cached."""
    paths = (acls.with_token(path, acls.MASTER) for path in ("/v1/kv/color", "/v1/agent/self"))
    return [server.ask("GET", path).headers[HEADER] for path in paths]


def reloads(f):
    """the header follows each reload, and kv export without a token is then refused"""
    server = f.server("ours", "s1", "dc1", **acls.settings(default_policy="allow"))
    settle(server, token=acls.MASTER)
    acls.manage(server, "PUT", "kv/color", "blue")
    for policy, status in ("allow", 0), ("deny", 1), ("allow", 0):
        server.settings["acl"]["default_policy"] = policy
        Path(server.file).write_text(json.dumps(server.settings))
        acls.manage(server, "PUT", "agent/reload")
        soon(lambda: announced(server), [policy, policy], 10)
        same(server.cli("kv", "export").returncode, status)


run_cases(reloads)
