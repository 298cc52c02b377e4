#!/usr/bin/env python3
"""OpenTofu keeps its states and their locks in keys. It uses no provider, and so fetches none."""

import json
import subprocess

from harness.comparisons import same
from harness.setups import OPEN, PATIENCE, SECURED, judge, need_namespaces, tool_or_skip, wait_for

RULES = 'key_prefix "tofu/" { policy = "write" }\nsession_prefix "" { policy = "write" }'
SOURCE = """
terraform {
  backend "consul" { path = "tofu/shop" }
}
variable "text" { default = "hello" }
variable "command" { default = "true" }
resource "terraform_data" "one" {
  input            = var.text
  triggers_replace = var.command
  provisioner "local-exec" { command = var.command }
}
output "text" { value = terraform_data.one.output }
"""
APPLY = ["apply", "-auto-approve", "-no-color"]


class Tofu:
    def __init__(self, setup):
        self.setup, self.token = setup, setup.token(RULES)
        (setup.folder / "main.tf").write_text(SOURCE)

    def run(self, *words, status=0, token=None):
        done = subprocess.run(
            [PROGRAM, *words],
            cwd=self.setup.folder,
            env=self.setup.environment(token or self.token),
            input="",
            capture_output=True,
            text=True,
            timeout=PATIENCE,
        )
        assert done.returncode == status, f"{done.returncode}: {done.stdout}{done.stderr}"
        return done.stderr if status else done.stdout

    def keys(self):
        return self.setup.call("GET", "kv/tofu/?keys")

    def stores_state(self):
        self.run("init")
        self.run(*APPLY)
        same(self.setup.call("GET", "kv/tofu/shop?raw")["outputs"]["text"]["value"], "hello")
        same(self.keys(), ["tofu/shop"])

    def locks_state(self):
        held = self.setup.folder / "held"
        command = "touch held; while [ -e held ]; do sleep 0.1; done"
        holder = self.setup.launch("tofu", [PROGRAM, *APPLY, f"-var=command={command}"], self.token)
        wait_for("the first run holds the lock", held.exists)
        refusal = self.run(*APPLY, status=1)
        held.unlink()
        assert "Error acquiring the state lock" in refusal, refusal
        same(holder.wait(PATIENCE), 0)
        self.run(*APPLY)

    def splits_large_state(self):
        text = "0123456789" * 30_000
        (self.setup.folder / "large.tfvars.json").write_text(json.dumps({"text": text}))
        self.run("workspace", "new", "large")
        self.run(*APPLY, "-var-file=large.tfvars.json")
        pieces = [key for key in self.keys() if key.startswith("tofu/shop-env:large/tfstate.")]
        assert len(pieces) > 1, self.keys()
        assert self.run("output", "-raw", "text") == text, "the state has changed"

    def needs_rights(self):
        reader = self.setup.token(RULES.replace("write", "read", 1))
        refusal = self.run(*APPLY, status=1, token=reader)
        assert "403" in refusal, refusal


def cases(tap, setup):
    tofu = Tofu(setup)
    if tap.test("a state is stored", tofu.stores_state):
        tap.test("a second run is locked out until the first ends", tofu.locks_state)
        tap.test("a workspace has a state that is larger than a key", tofu.splits_large_state)
        if setup.is_secured:
            tap.test("a token that only reads changes no state", tofu.needs_rights)


if __name__ == "__main__":
    need_namespaces()
    PROGRAM = tool_or_skip("opentofu") / "bin/tofu"
    judge(cases, [OPEN, SECURED])
