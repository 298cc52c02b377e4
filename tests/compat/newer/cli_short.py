#!/usr/bin/env python3
"""Command lines whose results depend on the version. Ours learns that from its agent."""

import re
import sys
import tempfile
from pathlib import Path

from alike import Alike
from cli import PURE, compare_worlds, world_of

ACLS = '-hcl=acl { enabled = true, default_policy = "deny", tokens { master = "root" } }'
READER = "5ec2e700-0000-4000-8000-00000000aaaa"
LINES = (
    "kv put -cas a/b/c one",
    "kv put -cas a/b/c two",
    "kv put -cas -modify-index=0 a/d three",
    "kv put -cas -modify-index=1 a/d four",
    "kv get -recurse a/",
    "kv get -keys a/",
    "kv get -keys -recurse a/",
    # This token may not read agent/self.
    f"watch -token={READER} -type=key -key=none",
)


def results_of(name, folder):
    with world_of(name, folder, [ACLS]) as (world, _):
        world.environment["CONSUL_HTTP_TOKEN"] = "root"
        world.prefix = "short: "
        path, token = "/v1/acl/token?token=root", {"SecretID": READER, "Policies": [{"Name": "p"}]}
        policy = {"Name": "p", "Rules": 'key_prefix "" { policy = "read" }'}
        world.until(lambda: world.run("acl", "token", "read", "-self")[0] == 0, "ACLs")
        world.put("/v1/acl/policy?token=root", policy)
        world.put(path, token)
        for line in LINES:
            world.same(*line.split())
        world.same("members", key=lambda text: re.sub(r" +", " ", text.split("\n")[0]))
    return world.results


alike = Alike("cli")
with tempfile.TemporaryDirectory(prefix="compat-cli.") as FOLDER:
    Path(FOLDER).chmod(0o755)
    compare_worlds(alike, PURE[-1], *(results_of(name, FOLDER) for name in PURE))
sys.exit(alike.done())
