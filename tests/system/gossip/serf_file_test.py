#!/usr/bin/env python3
"""gossipd rewrites Serf's snapshot file when it gets long."""

from pathlib import Path

from harness.cases import run_named_cases
from harness.waits import wait_for


def long_file_is_rewritten(f):
    server = f.server("ours", "s", "dc1")
    server.settle()
    server.kill()
    file = Path(server.data, "serf/local.snapshot")
    with file.open("a") as lines:
        lines.write("not-alive: gone\n" * 10000)
    server.start()
    wait_for("the rewrite", lambda: "gone" not in file.read_text())
    f.client("ours", "later", "dc1")
    wait_for("the new member", lambda: "alive: later " in file.read_text())


if __name__ == "__main__":
    run_named_cases({"a long file is rewritten, and then appended to": (long_file_is_rewritten,)})
