"""Three servers and three clients with default settings, and the steps that scenarios take.

Chance would decide which server leads, and which one a client uses. So each client is first
moved to a server of its own, and steps name roles, which are fixed after the first election:

leader, follower, second   the servers
client                     the follower's client; the others are leaders_client and seconds_client
remote                     the only server of dc2, if the scenario names it
majority                   the leader and the follower
followers, servers, clients, all
"""

import json
import math
import os
import random
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import firewall
from slow_disk import SlowDisk

from harness import delay, network
from harness.agents import Agent
from harness.settling import settle
from harness.volumes import Volume
from harness.waits import wait_for

SERVERS = "leader", "follower", "second"
CLIENTS = "leaders_client", "client", "seconds_client"
GROUPS = {"followers": SERVERS[1:], "servers": SERVERS, "clients": CLIENTS}
GROUPS |= {"majority": SERVERS[:2], "all": SERVERS + CLIENTS}
VOLUME_MIB, PROCESSES_MAX = 256, 100
USERS = range(1_000_000_000, 2_000_000_000)  # Clusters side by side must not share a user's limit.


class Machine(Agent):
    """A client has two instances of web. The second is down while a scenario's steps last."""

    def __init__(self, fleet, is_server):
        number = len(fleet.machines) + 1
        network.machine_make(number, network.addresses_of(number))
        name, net = f"{'s' if is_server else 'c'}{number}", fleet.net
        self.config = fleet.folder / f"{name}.json"
        flags = [f"-config-file={self.config}"]
        super().__init__(
            fleet.kind, name, net.address(number), fleet.folder, flags, net.prefix(number)
        )
        self.data, self.is_server = str(fleet.folder / "disks" / name), is_server
        self.instances = [] if is_server else [f"10.78.{number}.1", f"10.78.{number}.2"]
        self.is_present, self.changed = False, -math.inf
        self.is_second_up = None  # as the running agent was last told
        self.environment = {"GOMAXPROCS": "1"}  # or the idle threads of many Consuls spin
        self.number = number
        self.disk = SlowDisk() if is_server and fleet.has_slow_disks else None
        self.volume = Volume(self.data, VOLUME_MIB) if fleet.has_volumes else None
        self.user = random.choice(USERS) if fleet.has_users else None
        fleet.machines.append(self)

    def command(self):
        """Root has no limit on processes, so an agent that shall reach one has its own user."""
        words, count = super().command(), len(self.prefix)
        if self.user:
            words[count:count] = [
                *("prlimit", f"--nproc={PROCESSES_MAX}"),
                *("setpriv", f"--reuid={self.user}", f"--regid={self.user}", "--clear-groups"),
            ]
        return words

    def launch(self):
        if self.user:
            os.chown(self.data, self.user, self.user)
        super().launch()

    def start_with(self, settings):
        check = {"ttl": "1h", "status": "passing"}
        web = [{"name": "web", "id": one, "address": one, "check": check} for one in self.instances]
        own = {"server": True, "bootstrap_expect": 3} if self.is_server else {"services": web}
        self.config.write_text(json.dumps({"disable_update_check": True, **own, **settings}))
        self.is_second_up = None
        if self.disk:
            self.disk.run(self.start)
        else:
            self.start()

    def await_start(self):
        wait_for(f"{self.name} answers", lambda: self.get("/v1/agent/members"), every=0.3)
        self.set_present(True)

    def set_present(self, is_present):
        """A machine that is absent is not probed, and its instances should get no traffic."""
        if is_present != self.is_present:
            self.changed, self.is_present = time.monotonic(), is_present


class Fleet:
    """`machines` has all that ever ran, and `roles` the present holder of each role."""

    def __init__(self, kind, folder, settings, steps):
        self.kind, self.folder, self.settings = kind, Path(folder), settings
        shortages = {step[2] for step in steps if step[0] == "ail"}
        self.has_slow_disks = any(verb == "slow_disks" for verb, *_ in steps)
        self.has_volumes = bool(shortages & {"frozen", "space"})
        self.has_users = bool(shortages & {"processes", "descriptors"})
        self.net, self.machines = network.Routed(0), []
        # Clusters that run side by side would otherwise wait for each other's syncs.
        (self.folder / "disks").mkdir()
        network.run("mount", "-t", "tmpfs", "-o", "mode=755", "none", f"{folder}/disks")
        self.roles = {role: Machine(self, role in SERVERS) for role in GROUPS["all"]}

    def holders(self, role):
        return [self.roles[one] for one in GROUPS.get(role, [role])]

    def set_up(self, has_remote):
        servers, clients = self.holders("servers"), self.holders("clients")
        self.start("servers")
        if has_remote:
            self.roles["remote"] = Machine(self, True)
            wan = {"datacenter": "dc2", "retry_join_wan": [one.address for one in servers]}
            self.roles["remote"].start_with({"bootstrap_expect": 1, **wan})
        wait_for("a leader", lambda: servers[0].put("/v1/kv/ready"), every=0.5)
        self.start("clients")
        path = "/v1/catalog/service/web"
        wait_for("all instances", lambda: len(servers[0].get(path)) == 2 * len(clients), every=0.5)
        leader = settle(*servers, *clients)
        servers.sort(key=lambda server: server is not leader)
        self.roles |= zip(SERVERS, servers, strict=True)
        for server in servers * has_remote:
            wait_for("dc2", lambda one=server: one.get("/v1/catalog/nodes?dc=dc2"), every=0.5)
        self.pin(clients, servers)

    def pin(self, clients, servers):
        """Refuse each client at all servers but one, until it has moved there."""
        firewall.install(
            firewall.reset_rule([client], {*servers} - {own}, "8300")
            for client, own in zip(clients, servers, strict=True)
        )
        for client in clients:
            wait_for(f"{client.name} moves", lambda one=client: one.put("/v1/kv/ready"))
        self.heal()

    def elections(self):
        """Returns how often a server has become the leader."""
        logs = (Path(one.log).read_bytes() for one in self.machines if one.is_server)
        return sum(log.count(b"entering leader state") for log in logs)

    def withdraw(self, role):
        for machine in self.holders(role):
            machine.set_present(False)
        return self.holders(role)

    # --- The steps. ---

    def wait(self, seconds):
        time.sleep(seconds)

    def lose(self, loss):
        sides = self.holders(loss.source), self.holders(loss.target)
        firewall.install(firewall.rules_of(loss, *sides))

    def reset(self, source, target, port):
        firewall.install([firewall.reset_rule(self.holders(source), self.holders(target), port)])

    def throttle(self, role, mbits):
        near = self.holders(role)
        firewall.throttle(near, {*self.machines} - {*near}, mbits)

    def heal(self):
        firewall.install([])

    def spread(self, milliseconds, *roles):
        """Put each role so much further away than the one before, in round trip and for good."""
        places = {machine.number: 0 for machine in self.machines}
        for rank, role in enumerate(roles, 1):
            places |= {one.number: rank * milliseconds / 1000 for one in self.holders(role)}
        delay.start(self.net, places)

    def slow_disks(self, role, seconds):
        """Each sync takes so long, or hangs with None."""
        for machine in self.holders(role):
            machine.disk.delay(seconds)

    def mend_disks(self, role):
        assert any(one.disk.delayed for one in self.holders(role)), "no sync has been delayed"
        self.slow_disks(role, 0)

    def start(self, role):
        """Clients start after servers, since a join that comes too early is repeated after 30 s."""
        joins = {"retry_join": [server.address for server in self.holders("servers")]}
        for is_server in True, False:
            machines = [one for one in self.holders(role) if one.is_server == is_server]
            for machine in machines:
                machine.start_with(joins | self.settings)
            for machine in machines:
                machine.await_start()

    def stop(self, role):
        with ThreadPoolExecutor() as pool:
            list(pool.map(Machine.stop, self.withdraw(role)))

    def kill(self, role):
        self.pause(role)  # so that none of them sees another die
        for machine in self.holders(role):
            machine.kill()

    def vanish(self, role):
        """The machine is gone for good, and not even its kernel answers."""
        for machine in self.withdraw(role):
            network.run("ip", "route", "replace", "blackhole", machine.address)
            network.run(*machine.prefix, "ip", "link", "set", "eth0", "down")
            machine.kill()

    def pause(self, role):
        for machine in self.withdraw(role):
            machine.pause()

    def resume(self, role):
        for machine in self.holders(role):
            machine.resume()
            machine.set_present(True)

    def rename(self, role):
        for machine in self.holders(role):
            machine.name += "-new"

    def wipe(self, role):
        for machine in self.holders(role):
            shutil.rmtree(machine.data)

    def replace(self, role):
        """Give the role to a machine with a new name, a new address and an empty disk."""
        for one in GROUPS.get(role, [role]):
            self.roles[one] = Machine(self, one in SERVERS)

    def move(self, role):
        """Give the role, with its name and its disk, to a machine at a new address."""
        former = self.holders(role)
        self.replace(role)
        for old, new in zip(former, self.holders(role), strict=True):
            new.name, new.data = old.name, old.data
