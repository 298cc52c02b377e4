"""Follows the logs of a run, and tells at once of each report and each unplanned death."""

import re
from collections import Counter
from collections.abc import Callable
from pathlib import Path

REPORT = re.compile(
    r"(ERROR|WARNING|FATAL): \w+Sanitizer|Sanitizer:? CHECK failed"
    r"|: runtime error: |Assertion .* failed"
)
# What each parent says when it has lost a child.
DEATH = re.compile(
    r"Daemon died|Error starting agent|The process that runs (scripts|network checks \S+) has died"
    r"|(catalogd-forker|certificate signing requests|proconsul-relay) has exited"
    r"|gossipd-finder exited without a result"
    r"|has failed: (signal|exit status)"
    r"| exited: \S+ \((?!exit status (0|66);)"
)
# A daemon that has got SIGKILL, in the words of the launcher and of supervisord.
KILLED = re.compile(r'daemon=(\w+) status="signal 9"| exited: (\w+) \(terminated by SIGKILL')
# supervisord logs these when it starts and when it begins to stop. While it stops, a client
# leaves the cluster, and gossipd then exits with the status 64.
STARTED, STOPPING = "supervisord started with pid", "received SIGTERM indicating exit request"
HAS_LEFT = " exited: gossipd (exit status 64; expected)"
DATED = re.compile(r"\s*\d{4}-\d\d-\d\d")
BEFORE_LINES, STACK_LINES = 10, 200


class Log:
    """One growing file. `killed` counts by name the daemons that the test itself has killed."""

    def __init__(self, path: Path, killed: Counter[str]) -> None:
        self.path, self.killed, self.offset = path, killed, 0
        self.unshown: list[str] = []
        self.stack_room = 0
        self.is_stopping = False

    def new_lines(self) -> list[str]:
        """A line that is not yet whole is left for the next call."""
        with self.path.open("rb") as file:
            file.seek(self.offset)
            whole, newline, _ = file.read().rpartition(b"\n")
        self.offset += len(whole + newline)
        return whole.decode(errors="replace").splitlines()

    def is_planned(self, line: str) -> bool:
        if self.is_stopping and HAS_LEFT in line:
            return True
        found = KILLED.search(line)
        name = found and (found[1] or found[2])
        if not name or self.killed[name] == 0:
            return False
        self.killed[name] -= 1
        return True


class Findings:
    """`all` has the first line of each finding, and `counts` how many there are of each kind."""

    def __init__(self, say: Callable[[str], object]) -> None:
        self.say = say
        self.logs: dict[Path, Log] = {}
        self.all: list[str] = []
        self.counts: Counter[str] = Counter()

    def add(self, kind: str, text: str) -> None:
        self.counts[kind] += 1
        self.all.append(text)
        self.say(f"FOUND {text}")

    def read(self, path: Path, killed: Counter[str]) -> None:
        """Show what is new. A stack has no dates, unlike the lines that other daemons put in it."""
        log = self.logs.setdefault(path, Log(path, killed))
        for line in log.new_lines():
            if STARTED in line or STOPPING in line:
                log.is_stopping = STOPPING in line
            is_report = bool(REPORT.search(line))
            if is_report or (DEATH.search(line) and not log.is_planned(line)):
                for earlier in log.unshown:
                    self.say(f"  {path.stem}: {earlier}")
                self.add("reports" if is_report else "deaths", f"{path.stem}: {line.strip()}")
                log.unshown, log.stack_room = [], STACK_LINES
            elif line.startswith("==> "):
                log.stack_room = 0  # the next start of the program
            elif log.stack_room > 0 and not DATED.match(line):
                self.say(f"  {path.stem}: {line}")
                log.stack_room -= 1
            else:
                log.unshown = [*log.unshown, line][-BEFORE_LINES:]
