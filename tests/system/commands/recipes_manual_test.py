#!/usr/bin/env python3
"""Runs the commands of the recipes as printed, with the real programs."""

from harness import network
from harness.manual import follow, report, step
from harness.programs import consul_template, tool
from harness.tap import Tap

RECIPES = "docs/use/recipes.md"
TEMPLATE = "docs/use/consul-template.md"


def prepare_recipes(shell):
    shell.run(f'export NODE_PATH="{tool("npm:consul").parent}"')
    step(shell, "proconsul agent -dev -node=n1 >agent.log &", "")


def follow_template(tap):
    modules = str(tool("consul-template"))
    if modules.startswith("needs "):
        tap.skip(f"the commands of {TEMPLATE}", modules)
        return
    path = f'PATH="{consul_template(modules).parent}:{tool("nginx")}/usr/sbin:$PATH"'
    report(tap, TEMPLATE, follow(TEMPLATE, lambda shell: shell.run(path)))


def main():
    with Tap() as tap:
        if why := network.can_unshare():
            tap.skip("the commands of the recipes", why)
            return
        report(tap, RECIPES, follow(RECIPES, prepare_recipes))
        follow_template(tap)


if __name__ == "__main__":
    main()
