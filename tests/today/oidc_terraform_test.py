#!/usr/bin/env python3
"""Terraform's provider creates an auth method of type oidc, and its second plan is empty."""

import json
import os
import subprocess
from pathlib import Path

from harness import acls
from harness.cases import run_cases
from harness.comparisons import same
from harness.oidc_provider import OidcProvider, oidc_login
from harness.settling import settle
from harness.setups import PATIENCE, need_namespaces, tool_or_skip


def source_of(config):
    method = {"name": "sso", "type": "oidc", "display_name": "Company"}
    rule = {"auth_method": "${consul_acl_auth_method.sso.name}", "bind_type": "service"}
    rule |= {"bind_name": "payments", "selector": "payments in list.groups"}
    provider = {"source": "registry.terraform.io/hashicorp/consul"}
    return {
        "terraform": {"required_providers": {"consul": provider}},
        "locals": {"config": config},
        "resource": {
            "consul_acl_auth_method": {
                "sso": {**method, "config_json": "${jsonencode(local.config)}"}
            },
            "consul_acl_binding_rule": {"payments": rule},
        },
    }


def settles(f):
    """a user logs in through the method, which a second plan leaves alone"""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    settle(server, token=acls.MASTER)
    variables = {"PATH": os.environ["PATH"], "HOME": f.folder, "CHECKPOINT_DISABLE": "1"}
    variables |= {"CONSUL_HTTP_ADDR": server.host + ":8500", "CONSUL_HTTP_TOKEN": acls.MASTER}

    def run(*words):
        options = {"capture_output": True, "text": True, "input": "", "timeout": PATIENCE}
        command = [PROGRAM, *words, "-no-color"]
        done = subprocess.run(command, cwd=f.folder, env=variables, check=False, **options)
        assert done.returncode == 0, f"{done.returncode}: {done.stdout}{done.stderr}"

    with OidcProvider() as provider:
        Path(f.folder, "main.tf.json").write_text(json.dumps(source_of(provider.config())))
        run("init", f"-plugin-dir={PLUGINS}")
        run("apply", "-auto-approve")
        run("plan", "-detailed-exitcode")
        same(oidc_login(server)["ServiceIdentities"], [{"ServiceName": "payments"}])


if __name__ == "__main__":
    need_namespaces()
    PROGRAM = tool_or_skip("opentofu") / "bin/tofu"
    PLUGINS = tool_or_skip("terraform-provider") / "plugins"
    run_cases(settles)
