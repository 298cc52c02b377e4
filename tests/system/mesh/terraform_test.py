#!/usr/bin/env python3
"""Terraform's provider writes configuration entries, and its second plan is empty."""

import json
import subprocess

from harness.setups import OPEN, OPEN_TODAY, PATIENCE, judge, need_namespaces, tool_or_skip

DEFAULT = {"Namespace": "default", "Partition": "default"}
LIMITS = {"TLSMinVersion": "TLSv1_2", "CipherSuites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]}
LISTENER = {"Port": 443, "Protocol": "http", "Services": [{"Name": "web", "RequestHeaders": {}}]}
BLANK = {
    "proxy-defaults/global": {
        "Config": {"protocol": "http"},
        "AccessLogs": {},
        "TransparentProxy": {},
        "Mode": "direct",
    },
    "service-defaults/web": {"Protocol": "http", "TransparentProxy": {}, "MutualTLSMode": "strict"},
    "service-defaults/bare": {"Protocol": "http"},
    "service-router/web": {"Routes": [{"Destination": {"Service": "bare", **DEFAULT}}]},
    "service-resolver/bare": {"LoadBalancer": {}, "PrioritizeByLocality": {"Mode": "none"}},
    "service-intentions/web": {
        "Sources": [{"Name": "a", "Action": "allow", "Precedence": 9, "Type": "consul", **DEFAULT}]
    },
}
BUILT = {
    "service-resolver/db": {"Failover": {"*": {"Targets": [{"Datacenter": "dc2"}]}}},
    "ingress-gateway/door": {"TLS": LIMITS, "Listeners": [{**LISTENER, "TLS": {"Enabled": True}}]},
    "mesh/mesh": {"TLS": {"Incoming": LIMITS}, "Peering": {}},
}


def run(setup, *words):
    done = subprocess.run(
        [PROGRAM, *words, "-no-color"],
        cwd=setup.folder,
        env=setup.environment(""),
        input="",
        capture_output=True,
        text=True,
        timeout=PATIENCE,
    )
    assert done.returncode == 0, f"{done.returncode}: {done.stdout}{done.stderr}"


def settles(setup, entries):
    resources = {}
    for path, fields in entries.items():
        kind, name = path.split("/")
        first = [] if name == "global" else ["consul_config_entry.proxy-defaults-global"]
        resource = {"kind": kind, "name": name, "config_json": json.dumps(fields)}
        resources[f"{kind}-{name}"] = {**resource, "depends_on": first}
    source = {
        "terraform": {
            "required_providers": {"consul": {"source": "registry.terraform.io/hashicorp/consul"}}
        },
        "resource": {"consul_config_entry": resources},
    }
    (setup.folder / "main.tf.json").write_text(json.dumps(source))
    run(setup, "init", f"-plugin-dir={PLUGINS}")
    run(setup, "apply", "-auto-approve")
    run(setup, "plan", "-detailed-exitcode")


def cases(tap, setup):
    tap.test("with empty blocks and words for defaults", settles, setup, BLANK)
    tap.test("with failover targets and TLS", settles, setup, BLANK | BUILT)


if __name__ == "__main__":
    need_namespaces()
    PROGRAM, PLUGINS = (
        tool_or_skip("opentofu") / "bin/tofu",
        tool_or_skip("terraform-provider") / "plugins",
    )
    judge(cases, [OPEN, OPEN_TODAY])
