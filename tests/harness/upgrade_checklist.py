"""Upgrades a cluster by the checklist of CHANGELOG.md, from which it takes the commands."""

import json
import os
import re
import shutil
import signal
from pathlib import Path

from harness.comparisons import same
from harness.programs import BUILD, ROOT, run
from harness.rolling_upgrades import WRITES_A_STEP
from harness.supervisors import PROGRAMS
from harness.waits import NotYet, wait_for

# The items that have a block of commands, in their order.
RELEASE = "Check the release."
VALIDATE = "Validate the configuration"
BACKUP = "Save a backup"
RESTART = "Restart the daemons."
WAIT = "Wait for the agent"
REFRESH = "If the cluster is enrolled, refresh your files."


def read_commands() -> dict[str, list[str]]:
    """Returns the commands of each item of the newest checklist that has some, by its title."""
    page = Path(ROOT, "CHANGELOG.md").read_text()
    checklist = page.split("\n### Upgrade checklist\n")[1].split("\n### ")[0]
    found = {}
    for title, text in re.findall(r"(?ms)^\d+\. \*\*(.*?)\*\*(.*?)(?=^\S|\Z)", checklist):
        if lines := re.findall(r"(?m)^ {7,}(\S.*)", text):
            found[title] = lines
    same(list(found), [RELEASE, VALIDATE, BACKUP, RESTART, WAIT, REFRESH])
    return found


def install(source: Path, programs: Path) -> None:
    """Move copies of a release's programs over those in a folder, as `make install` does."""
    programs.mkdir(exist_ok=True)
    for name in PROGRAMS:
        Path(shutil.copy(source / name, programs / "draft")).rename(programs / name)


class Checklist:
    """Types the commands in `folder`, which for an enrolled cluster contains the folder `cluster`.

    Each agent has the attributes `programs`, the folder from which it runs, and `config`, its
    file or folder of configuration. After each restart, the `writers` must make progress."""

    def __init__(self, folder, secret, writers):
        self.folder, self.secret, self.writers = Path(folder), secret, writers
        self.commands = read_commands()
        (self.folder / "consul").symlink_to(BUILD / "proconsul")

    def type(self, agent, line, has_token=True):
        """Run a line on an agent's machine. It uses the release that is installed there."""
        variables = os.environ | (agent.environment or {})
        variables["PATH"] = f"{agent.programs}:{variables['PATH']}"
        if has_token:
            variables["CONSUL_HTTP_ADDR"] = agent.host + ":8500"
            variables["CONSUL_HTTP_TOKEN"] = self.secret
        return run("sh", "-ec", line, env=variables, cwd=self.folder)

    def type_until_success(self, agent, line):
        def succeeds():
            try:
                self.type(agent, line)
            except AssertionError as failure:
                raise NotYet(str(failure)) from None
            return True

        wait_for(f"`{line}` succeeds at {agent.name}", succeeds, every=0.5)

    def prepare(self, agents, flag_settings=None):
        """Take the steps before the upgrade.

        flag_settings(agent) returns the required settings that an agent gets by flags."""
        (members,), (validate,) = self.commands[RELEASE], self.commands[VALIDATE]
        levels = re.findall(r"\blevel=\d+", self.type(agents[0], members))
        same(levels, ["level=23"] * len(agents))
        for agent in agents:
            named = str(agent.config)
            if flag_settings:
                (self.folder / "flags.json").write_text(json.dumps(flag_settings(agent)))
                named += " flags.json"
            self.type(agent, validate.replace("/etc/proconsul.d", named))
        status, backup = self.commands[BACKUP]
        self.type_until_success(agents[0], status)
        self.type(agents[0], backup)

    def upgrade(self, agent, is_enrolled=False):
        """Take the steps on one machine. An enrolled one must need no token of the operator."""
        install(BUILD, agent.programs)
        (restart,) = self.commands[RESTART]
        # Unlike on real machines, the command finds several agents here.
        self.type(agent, f"{restart} -run-dir={agent.find_run_dir()}", has_token=not is_enrolled)
        self.wait_for_agent(agent)

    def wait_for_agent(self, agent):
        (status,) = self.commands[WAIT]
        self.type_until_success(agent, status)
        for writer in self.writers:
            writer.wait_for_writes(WRITES_A_STEP)

    def restart_whole(self, agent, meanwhile=None):
        """Restart an agent that runs as `proconsul agent`, and call `meanwhile` in between."""
        assert agent.stop(signal.SIGUSR2), f"{agent.name} does not end"
        if meanwhile:
            meanwhile()
        agent.start()
        self.wait_for_agent(agent)

    def refresh(self, agent):
        """Refresh the operator's files with the program of an upgraded agent."""
        (refresh,) = self.commands[REFRESH]
        self.type(agent, refresh, has_token=False)
