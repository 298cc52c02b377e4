#!/usr/bin/env python3
"""Presses Tab in bash, zsh and fish, with the files that `make install` gives them."""

import os
import pty
import select
import subprocess
import tempfile
import time
from pathlib import Path

from harness.programs import OURS, ROOT
from harness.tap import Tap

# What is typed, and the line after Tab.
LINES = {
    "proconsul snapsh": "proconsul snapshot",
    "proconsul kv get -rec": "proconsul kv get -recurse",
    "proconsul kv get -stale --detai": "proconsul kv get -stale --detailed",
    "proconsul agent -bootstrap-e": "proconsul agent -bootstrap-expect",
    "proconsul snapshot restore mond": "proconsul snapshot restore monday.snap",
    "proconsul kv get -token-file=mond": "proconsul kv get -token-file=monday.snap",
    "consul operator raft list-p": "consul operator raft list-peers",
}


def shells(share):
    bash = f"{share}/bash-completion/completions"
    return {
        "bash": (["bash", "--norc"], f". {bash}/proconsul; . {bash}/consul"),
        "zsh": (
            ["zsh", "-f"],
            f"fpath+={share}/zsh/site-functions; bindkey -e; autoload compinit; compinit -Du",
        ),
        "fish": (["fish", "--no-config"], f"set fish_complete_path {share}/fish/vendor_*"),
    }


class Terminal:
    def __init__(self, command, home):
        self.home, self.shown = home, b""
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            os.chdir(home)
            path = f"{home}/bin:/usr/bin:/bin"
            os.execvpe(command[0], command, {"HOME": str(home), "TERM": "xterm", "PATH": path})

    def run(self, keys):
        """Type a line, and return what it prints. Control-A and -E go to its ends."""
        out = self.home / "out"
        os.write(self.fd, f"{keys}\x05 >out.new; mv out.new out\r".encode())
        end = time.monotonic() + 60
        while not out.exists():
            assert time.monotonic() < end, self.shown[-500:]
            if select.select([self.fd], [], [], 0.02)[0]:
                self.shown += os.read(self.fd, 65536)
        text = out.read_text()
        out.unlink()
        return text.strip()

    def close(self):
        os.close(self.fd)
        os.waitpid(self.pid, 0)


def completes(home, command, setup):
    terminal = Terminal(command, home)
    try:
        terminal.run(setup + "; true")
        for typed, wanted in LINES.items():
            got = terminal.run(f"{typed}\t\x01echo ")
            assert got == wanted, (typed, got)
    finally:
        terminal.close()


def main():
    with Tap() as tap, tempfile.TemporaryDirectory() as folder:
        home = Path(folder)
        make = ["make", "-s", "-C", ROOT, f"PREFIX={home}", "install-docs", "install-name"]
        subprocess.run(make, check=True, env={"PATH": os.environ["PATH"]})
        (home / "bin/proconsul").symlink_to(OURS)
        (home / "monday.snap").touch()
        # Without this folder, fish starts to read all manual pages.
        (home / ".local/share/fish/generated_completions").mkdir(parents=True)
        for name, shell in shells(home / "share").items():
            tap.test(f"{name} completes commands, flags and files", completes, home, *shell)


if __name__ == "__main__":
    main()
