#!/usr/bin/env python3
"""Upgrades, stops and removes the client of an ordinary user, by the commands of the manual.

The client begins with the previous release. No command is told where the run directory is.
"""

from pathlib import Path

from each_deployment import daemons_of, small_fleet
from fleet import Fleet

from harness import network
from harness.background import Loop
from harness.cases import need_root, run_steps
from harness.comparisons import contains, same
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.programs import BUILD, ROOT, previous_commit, release
from harness.settling import settle
from harness.supervisors import PROGRAMS
from harness.tap import Skip, Tap
from harness.waits import soon, wait_for

WEB = '{"Name": "web", "Check": {"Args": ["true"], "Interval": "1s"}}'
LEFT, FAILED = 3, 4


def quoted(page: str, command: str) -> str:
    """Returns a command that a page has within a sentence."""
    contains(Path(ROOT, "docs/operate", page).read_text(), f"`{command}`")
    return command


class Life:
    def __init__(self, fleet: Fleet, earlier: Path) -> None:
        self.server, self.client = fleet.roles["leader"], fleet.roles["client"]
        self.earlier = earlier

    def state(self) -> int:
        members = self.server.get("/v1/agent/members")
        return members and next(one["Status"] for one in members if one["Name"] == self.client.name)

    def await_service(self) -> None:
        settle(self.server, self.client)
        soon(lambda: lookup(self.server, "web"), (NOERROR, [self.client.address]))
        status = quoted("upgrade.md", "proconsul status")
        wait_for("no fault", lambda: self.client.shell(status, False).returncode == 0, every=0.5)

    def starts(self) -> None:
        """an ordinary user runs a client of the previous release, with a service and a lock"""
        self.client.prepare()
        for name in PROGRAMS:
            self.client.install(self.earlier / name)
        self.client.settings_write(self.server)
        self.client.launch()
        wait_for("the service", lambda: self.client.put("/v1/agent/service/register", WEB))
        self.await_service()
        session = self.client.ask("PUT", "/v1/session/create").json()["ID"]
        assert self.client.put("/v1/kv/lock?acquire=" + session)

    def upgrades(self) -> None:
        """the user upgrades it, and no request fails"""
        for name in PROGRAMS:
            self.client.install(BUILD / name)
        with Loop("the writer", lambda: same(self.client.put("/v1/kv/color"), True)) as writer:
            self.client.shell(quoted("upgrade.md", "proconsul restart"))
            writer.check()
        for name, pid in daemons_of(self.client).items():
            assert Path(f"/proc/{pid}/exe").samefile(self.client.programs / name), f"{name} is old"
        self.await_service()
        assert self.client.get("/v1/kv/lock")[0].get("Session"), "the lock is lost"

    def stops(self) -> None:
        """at a stop it leaves the cluster, DNS and its lock, and returns with its service"""
        self.client.terminate("proconsul")
        wait_for("the agent's end", lambda: not self.client.running())
        soon(self.state, LEFT)
        soon(lambda: lookup(self.server, "web"), (NXDOMAIN, []))
        soon(lambda: self.server.get("/v1/session/list"), [])
        self.client.launch()
        self.await_service()

    def is_removed(self) -> None:
        """after its machine has died, force-leave removes it from the catalog"""
        self.client.kill()
        soon(self.state, FAILED)
        command = quoted("by-hand.md", "proconsul force-leave app2").split()[1:-1]
        address = f"-http-addr={self.server.host}:8500"
        network.run(str(BUILD / "proconsul"), *command, address, self.client.name)
        soon(self.state, LEFT)
        soon(lambda: self.server.get("/v1/catalog/service/web"), [])
        soon(lambda: len(self.server.get("/v1/catalog/nodes") or []), 1)


def main() -> None:
    with Tap() as tap:
        try:
            need_root()
            earlier = Path(release(previous_commit())).parent
            network.private()
            with small_fleet(tap, "user") as fleet:
                life = Life(fleet, earlier)
                run_steps(tap, (life.starts, life.upgrades, life.stops, life.is_removed))
        except Skip as why:
            tap.skip("the life of an ordinary user's client", why)


main()
