#!/usr/bin/env python3
"""A client that openapi-python-client generates from docs/reference/openapi.json works."""

import base64
import importlib
import io
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import use_library
from harness.cases import run_cases
from harness.comparisons import same
from harness.programs import ROOT, tool
from harness.settling import settle
from harness.waits import wait_for

FILE = Path(ROOT, "docs/reference/openapi.json")
TOKEN = "the-master-token"
ACL = {"enabled": True, "default_policy": "deny", "tokens": {"master": TOKEN, "agent": TOKEN}}
KEY = "shop/größe ?#%/limit"


def generate(folder):
    """Writes the package `api`, with a module for each route."""
    (folder / "config.json").write_text('{"post_hooks": []}')
    flags = ["--path", FILE, "--meta", "none", "--config", "config.json", "--output-path", "api"]
    subprocess.run(
        [sys.executable, "-m", "openapi_python_client", "generate", *flags],
        cwd=folder,
        env={**os.environ, "PYTHONPATH": str(GENERATOR)},
        stdout=sys.stderr,
        check=True,
    )
    routes = sum(map(len, json.loads(FILE.read_text())["paths"].values()))
    same(len(list(folder.glob("api/api/*/[a-z]*.py"))), routes)
    use_library(folder)


def module(name):
    return importlib.import_module("api." + name)


def registers(client):
    models = module("models")
    check = models.CheckType(ttl="1h", status="passing")
    service = models.ServiceDefinition(name="web", port=8080, tags=["a", "b"], check=check)
    register = module("api.services_and_checks_of_the_agent.put_agent_service_register")
    same(register.sync_detailed(client=client, body=service).status_code, 200)
    find = module("api.health.get_health_service_by_service").sync
    (found,) = wait_for(
        "web", lambda: find("web", client=client, tag=["a", "b"], passing=models.Flag.TRUE)
    )
    same((found.node.node, found.service.port), ("s1", 8080))


def reads_a_key(client):
    put, get = module("api.keys.put_kv_by_key").sync, module("api.keys.get_kv_by_key")
    value = module("types").File(io.BytesIO(b"\xff7"))
    same(put(KEY, client=client, body=value, cas=0), True)
    answer = get.sync_detailed(KEY, client=client)
    (entry,) = answer.parsed
    same((entry.key, base64.b64decode(entry.value)), (KEY, b"\xff7"))
    same(int(answer.headers["X-Consul-Index"]), entry.modify_index)
    same(get.sync("shop/", client=client, recurse=module("models").Flag.TRUE), [entry])
    same(client.get_httpx_client().get("/v1/kv/shop/?keys").json(), [KEY])
    same(get.sync_detailed("shop/absent", client=client).status_code, 404)


def reads_an_entry(client):
    models, group = module("models"), "api.configuration_entries."
    kind = models.ServiceResolverEntryKind.SERVICE_RESOLVER
    entry = models.ServiceResolverEntry(kind=kind, name="web", connect_timeout="3s")
    same(module(group + "put_config").sync(client=client, body=entry), True)
    read = module(group + "get_config_by_kind_by_name").sync(kind.value, "web", client=client)
    same((type(read), read.connect_timeout), (models.ServiceResolverEntry, "3s"))


def works(f):
    """the client has all routes, registers a service, and reads a key with slashes"""
    server = f.server("ours", "s1", "dc1", acl=ACL)
    settle(server, token=TOKEN)
    with tempfile.TemporaryDirectory() as folder:
        generate(Path(folder))
        url, direct = f"http://{server.host}:8500", {"trust_env": False}
        with module("client").AuthenticatedClient(url, TOKEN, httpx_args=direct) as client:
            registers(client)
            reads_a_key(client)
            reads_an_entry(client)


if __name__ == "__main__":
    GENERATOR = tool("openapi-generator")
    use_library(GENERATOR)
    run_cases(works)
