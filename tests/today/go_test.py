#!/usr/bin/env python3
"""Runs the cases of api/, which use today's Go client and its harness."""

import functools
import json
import subprocess
from pathlib import Path

from harness.oidc_provider import OidcProvider
from harness.programs import ROOT, go_environment
from harness.setups import (
    OPEN,
    OURS,
    PATIENCE,
    ROOT_TOKEN,
    SECURED,
    SECURED_TODAY,
    judge,
    tool_or_skip,
)

BUILD = OURS.parent / "today"


def run(*command, **options):
    done = subprocess.run(
        command, cwd=Path(ROOT, "tests/today/api"), capture_output=True, text=True, **options
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@functools.cache
def program():
    """Compiles without a network, and without optimising, which would take longer than the run."""
    flags = ["-vet=off", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s"]
    run("go", "test", "-c", *flags, "-o", BUILD / "api", env=go_environment(MODULES))
    changes = run("gofmt", "-d", ".", env=go_environment(MODULES))
    assert not changes, changes
    return BUILD / "api"


def cases(tap, setup):
    (setup.folder / "consul").symlink_to(OURS)
    environment = setup.environment(ROOT_TOKEN if setup.is_secured else "")
    environment["PATH"] = f"{setup.folder}:{environment['PATH']}"
    environment["TEST_VERSION"] = "1.22.0" if setup.is_today else "1.8.7"
    environment["TEST_PATIENCE"] = f"{PATIENCE}s"
    with OidcProvider() as provider:
        environment["TEST_OIDC_CONFIG"] = json.dumps(provider.config())
        for name in run(program(), "-test.list=.").split():
            if setup.is_secured or not name.startswith("TestACL"):
                one = functools.partial(run, env=environment, timeout=3 * PATIENCE)
                tap.test(name, one, program(), f"-test.run=^{name}$")


if __name__ == "__main__":
    MODULES = tool_or_skip("consul-api")
    judge(cases, [OPEN, SECURED, SECURED_TODAY])
