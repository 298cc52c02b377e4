#!/usr/bin/env python3
"""Follows docs/operate/repair.md on a single server whose log has lost its last write."""

from harness import manual, network
from harness.tap import Tap

PAGE = "docs/operate/repair.md"
# The page's systemctl starts and stops one launcher.
MACHINE = """
mount -t tmpfs none /var/lib
flags="-server -bootstrap-expect=1 -bind=127.0.0.1 -data-dir=/var/lib/proconsul"
log=$PWD/agent.log
systemctl() {
    if [ $1 = start ]; then
        proconsul agent $flags >>$log 2>&1 &
        agent=$!
    elif [ -n "$agent" ]; then
        kill $agent; wait $agent; agent=
    fi
}
"""


def damage(shell):
    def put(key):
        manual.step(shell, f"proconsul kv put {key} 8080", f"Success! Data written to: {key}")

    shell.run(MACHINE + "systemctl start")
    put("app/port")
    manual.step(shell, "proconsul snapshot save unused.snap", "Saved and verified ...")
    shell.run("systemctl stop; mkdir old; cp -p /var/lib/proconsul/raft/raft.db* old")
    shell.run("systemctl start")
    put("app/lost")
    shell.run("systemctl stop; rm /var/lib/proconsul/raft/raft.db*")
    shell.run("cp -p old/* /var/lib/proconsul/raft")
    manual.step(shell, "proconsul agent $flags", "...has lost writes...salvage...")


def main():
    with Tap() as tap:
        if why := network.can_unshare():
            tap.skip("the commands of the page", why)
            return
        manual.report(tap, PAGE, manual.follow(PAGE, damage))


if __name__ == "__main__":
    main()
