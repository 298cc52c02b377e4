"""Makes Envoys reject updates, and reads what `status` and `why` say about that."""

import json
import subprocess

from harness import api
from harness.acls import MASTER, manage
from harness.programs import OURS
from harness.waits import soon

TOO_LONG = "/a{300}"
DENIED = 403, "RBAC: access denied"


def limit_patterns(stage, size):
    """Set the size from which the next Envoys reject a pattern."""
    layer = {"name": "small", "static_layer": {"re2.max_program_size.error_level": size}}
    stage.bootstrap = {"layered_runtime": {"layers": [layer]}}


def restart(instance, which):
    instance.envoy.stop()
    instance.start(which)


def run(stage, *words, token=MASTER):
    flags = f"-http-addr={stage.agent.address}:8500", "-token=" + token, "-format=json"
    done = subprocess.run([OURS, words[0], *flags, *words[1:]], capture_output=True, text=True)
    return json.loads(done.stdout), done.returncode


def shows(stage, kind, *parts):
    """Wait until the agent has one condition of this kind for each part, and no other."""

    def found():
        seen = manage(stage.agent, "GET", "agent/status")
        causes = [c["Cause"] for c in seen["Faults"] + seen["Warnings"] if c["Kind"] == kind]
        return sorted(next((part for part in parts if part in c), c) for c in causes)

    soon(found, sorted(parts))
    if parts:
        soon(lambda: api.metric(stage.agent, f'condition{{kind="{kind}"}}'), len(parts))


def why(stage, name, token=MASTER):
    return {one["Cause"] for one in run(stage, "why", name, token=token)[0]["Findings"]}
