"""What the tests that play the meshes of odd.py share."""

import json
import shutil
import sys
from pathlib import Path

import odd

from harness import acls
from harness.envoys import plant

REJECTED = "update_rejected|config_fail|listener_create_failure"
# To make all other metrics would take most of Envoy's time.
KEPT = [{"suffix": end} for end in ("warming", "warming_clusters", *REJECTED.split("|"))]
METRICS = {"use_all_default_tags": False, "stats_matcher": {"inclusion_list": {"patterns": KEPT}}}


def seeds(first, count):
    """Returns the seeds that the program's arguments name, or else these."""
    words = [int(word) for word in sys.argv[1:]]
    first, count = (*words, 1)[:2] if words else (first, count)
    return range(first, first + count)


def files_copy(certificates, folder):
    """Returns the files for an odd.Maker, which Envoy's user may open."""
    files = {"logs": f"{folder}/logs"}
    Path(files["logs"]).mkdir()
    Path(files["logs"]).chmod(0o777)
    for use, name in {"ca": "agent-ca", "cert": "agent", "key": "agent-key"}.items():
        files[use] = shutil.copy(f"{certificates}/dc1/s/certs/{name}.pem", folder)
        Path(files[use]).chmod(0o644)
    return files


def tagged(mesh, number):
    """Returns a copy of a mesh with this number in its names."""
    return json.loads(json.dumps(mesh).replace(odd.TAG, str(number)))


def takes(agent, path, body):
    """Returns whether the agent accepts a write."""
    method = "POST" if path == "query" else "PUT"
    path = "/v1/" + acls.with_token(path, acls.MASTER)
    return agent.ask(method, path, json.dumps(body), 60).status == 200


def store(agent, writes):
    """Make the writes, and plant the entries that are refused. Returns how many went each way."""
    entries = [write for write in writes if write["path"] == "config"]
    refused = [write for write in writes if not takes(agent, **write) and write in entries]
    if refused:
        plant(agent, *(write["body"] for write in refused))
    return {"entries written": len(entries) - len(refused), "entries from snapshots": len(refused)}
