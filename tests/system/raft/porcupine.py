"""Has histories (linearizability.py) judged by porcupine, a checker that is not ours.

tests/system/raft/porcupine_model/main.go gives it the model of a key. The library comes from
tests/lib/tool, so program() must be called once before network.private().
"""

import functools
import json
import subprocess
import sys
from pathlib import Path

from harness.programs import OURS, ROOT, go_environment, tool

SOURCE = Path(ROOT, "tests/system/raft/porcupine_model")
BUILD = Path(OURS).resolve().parent / "porcupine"


def go(name, *words):
    """Run `go` or `gofmt` in the source's folder, without a network; returns what it prints."""
    modules = str(tool("porcupine"))
    if modules.startswith("needs "):
        sys.exit(f"porcupine {modules}")
    command, environment = [name, *words], go_environment(modules)
    done = subprocess.run(command, cwd=SOURCE, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@functools.cache
def program():
    go("go", "build", "-o", BUILD / "porcupine", ".")
    return BUILD / "porcupine"


def call_of(op):
    """Returns an operation as the `call` of main.go."""
    call = {
        "Kind": op.kind,
        "Key": op.key,
        "Value": op.value,
        "Expected": op.expected,
        "Session": op.session,
        "Invoked": round(op.invoked * 1e9),
    }
    if op.returned is None:
        return call
    call["Returned"] = round(op.returned * 1e9)
    if op.kind == "get":
        value, holder = op.answer
        return call | {"Seen": {"Exists": value is not None, "Value": value, "Holder": holder}}
    return call | {"Accepted": op.answer}


def verdicts(ops, folder, limit="1m"):
    """Write a history into a folder; returns "Ok", "Illegal" or "Unknown" for each key."""
    path = Path(folder, "history.jsonl")
    path.write_text("".join(json.dumps(call_of(op)) + "\n" for op in ops))
    done = subprocess.run([program(), "-limit", limit, path], capture_output=True, text=True)
    assert done.returncode in (0, 1), f"porcupine ended with {done.returncode}: {done.stderr}"
    lines = (line.split(" ", 1) for line in done.stdout.splitlines())
    return {key: verdict for verdict, key in lines}


def check(ops, folder, limit="1m"):
    """Fail unless each key is found linearizable within the limit; returns a summary."""
    found, keys = verdicts(ops, folder, limit), sorted({op.key for op in ops})
    bad = [f"{key} is {found.get(key)}" for key in keys if found.get(key) != "Ok"]
    assert not bad, f"porcupine does not pass {len(bad)} of {len(keys)} keys: {', '.join(bad[:5])}"
    return f"porcupine: {len(ops)} operations on {len(keys)} keys are linearizable"
