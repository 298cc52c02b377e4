"""Follows a page of the manual as a reader would, in one shell and a network of its own.

An indented line that begins with "$ " is a command. The lines below it are its output, where
"..." stands for any text. A fenced block whose first line is "# NAME.EXT" or "// NAME.EXT" is a
file to write.
"""

import os
import re
import select
import subprocess
import tempfile
import time
from pathlib import Path

from harness.programs import OURS, ROOT

PROGRAM = Path(OURS).absolute()
PATIENCE = 90
HAS_STARTED = "until proconsul catalog services | grep -q consul; do sleep 0.1; done"
BLOCK = re.compile(r"(?ms)^```\w+\n((?:#|//) (\S+\.\w+)\n.*?)^```$|^(    \$ .*?\n)(?=\n\S|\Z)")
# A reader is slower than a check or an election. So these commands, which are safe to repeat,
# run until they show what the page does. All others run once.
REPEATABLE = re.compile(
    r"cat |dig |supervisorctl status|curl .*(/v1/health/|:8000/)|sudo \S+ audit|"
    r"proconsul (members|join|why|status|catalog|operator|kv (get|put))"
)
JOB_REPORT = re.compile(r"(?m)^.*: line \d+: +\d+ (Killed|Terminated).*\n")


class Shell:
    """A bash in namespaces of its own. All that it has started ends with it."""

    def __init__(self, folder):
        self.notes = folder / "notes"
        self.home = folder / "home"
        self.notes.mkdir()
        self.home.mkdir()
        self.count = 0
        kept = {k: v for k, v in os.environ.items() if not re.match(r"(?i)consul_|\w+_proxy", k)}
        namespaces = "unshare --net --mount --pid --fork --mount-proc --kill-child".split()
        self.process = subprocess.Popen(
            [*namespaces, "bash"],
            cwd=self.home,
            env=kept | {"PATH": f"{PROGRAM.parent}:{kept['PATH']}"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            bufsize=0,
        )
        self.run("ip link set lo up")

    def run(self, command):
        self.count += 1
        script, output = self.notes / f"{self.count}.sh", self.notes / f"{self.count}.out"
        script.write_text(command)
        self.process.stdin.write(f". {script} </dev/null >{output} 2>&1; echo\n".encode())
        is_done = select.select([self.process.stdout], [], [], PATIENCE)[0]
        if not (is_done and self.process.stdout.read(1)):
            self.process.kill()
            raise AssertionError(f"it does not return:\n{output.read_text()}")
        return JOB_REPORT.sub("", output.read_text())

    def close(self):
        try:
            self.process.communicate(timeout=PATIENCE)
        finally:
            self.process.kill()


def section(page, heading):
    """Returns the commands below a heading."""
    part = Path(ROOT, "docs", page).read_text().split(f"# {heading}\n")[1].split("\n##")[0]
    return re.findall(r"(?s)```sh\n(.*?)```", part)


def is_complete(command):
    """bash only warns of a here-document that has not ended."""
    parsed = subprocess.run(["bash", "-n", "-c", command], capture_output=True)
    is_open = command.endswith("\\") or b"here-document" in parsed.stderr
    return parsed.returncode == 0 and not is_open


def commands(block):
    """Yields each command of a block, which may have several lines, and its output."""
    for step in re.split(r"(?m)^\$ ", re.sub(r"(?m)^    ", "", block))[1:]:
        command, *rest = step.splitlines()
        while not is_complete(command):
            command += "\n" + rest.pop(0)
        yield command, "\n".join(rest)


def matches(expected, got):
    def trimmed(text):
        return re.sub(r"(?m) +$", "", text).strip()

    pattern = ".*".join(map(re.escape, trimmed(expected).split("...")))
    return re.fullmatch(pattern, trimmed(got), re.DOTALL)


def step(shell, command, expected):
    deadline = time.monotonic() + (PATIENCE if REPEATABLE.match(command) else 0)
    while not matches(expected, got := shell.run(command)):
        assert time.monotonic() < deadline, f"the page shows:\n{expected}\nit prints:\n{got}"
        time.sleep(0.2)
    if command.startswith("proconsul agent -dev"):
        shell.run(HAS_STARTED)


def follow(page, prepare=None):
    """Returns each command with its fault or None, up to the first fault.

    `prepare` gets the shell before the first command, to set up what the page assumes.
    """
    results, command = [], "the start"
    with tempfile.TemporaryDirectory(prefix="manual-") as folder:
        shell = Shell(Path(folder))
        try:
            if prepare:
                prepare(shell)
            for content, name, block in BLOCK.findall(Path(ROOT, page).read_text()):
                if name:
                    (shell.home / name).write_text(content)
                for command, expected in commands(block):
                    step(shell, command, expected)
                    results.append((command, None))
        except AssertionError as fault:
            results.append((command, fault))
        finally:
            shell.close()
    return results


def report(tap, page, results):
    shown = len(re.findall(r"(?m)^ *\$ ", Path(ROOT, page).read_text()))
    for command, fault in results:
        tap.case(fault is None, f"{page}: {command.splitlines()[0][:70]}")
        tap.note(fault or "")
    tap.case(len(results) == shown > 0, f"{page}: all {shown} commands have run")


def validate(text):
    with tempfile.NamedTemporaryFile("w", suffix=".hcl") as file:
        file.write('data_dir = "/none"\nbind_addr = "127.0.0.1"\n' + text)
        file.flush()
        done = subprocess.run([PROGRAM, "validate", file.name], capture_output=True, text=True)
    assert done.returncode == 0, f"{text}\n{done.stdout}{done.stderr}"


def validate_blocks(*pages):
    """Each block of HCL on these pages must be a valid configuration."""
    text = "".join(Path(ROOT, page).read_text() for page in pages)
    blocks = re.findall(r"(?s)```hcl\n(.*?)```", text)
    assert blocks
    for block in blocks:
        validate(block)
