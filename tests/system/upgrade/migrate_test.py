#!/usr/bin/env python3
"""Follows docs/start/migrate.md, also with a client that keeps Consul, there and back.

The source is a secured Consul 1.14.3, on machines with systemd and packages. Meanwhile clients
write, follow keys, ask DNS, hold a lock, and call a service through two real Envoys. Tokens expire,
sessions end, checks flap, and one client keeps Consul. MIGRATE_KEYS is the number of keys.
"""

import json
import os
import platform
import re
import signal
import subprocess
import tempfile

from migrate_load import Flapper, Sessions, Tokens, fill, forgive
from migrate_site import MigratingCluster, blocks, wait_for_writes

from harness import acls, api, envoys, network
from harness.acls import MASTER, manage
from harness.background import Loop
from harness.comparisons import contains, same
from harness.last_line import GREP_CALM
from harness.lookups import NOERROR, lookup
from harness.programs import OURS, fetch_newer
from harness.relay import relay
from harness.tap import Tap
from harness.users import BlockingReader, KeyWriter, Lock, TolerantWriter
from harness.waits import soon, wait_for

BEGIN, STATISTICS, SWAP, *STEPS = blocks("migrate.md", "From a later Consul")
CLIENTS, CLIENT_BACK, CONFIGURE, START, REHEARSE, MOVE, BACK, FINISH = STEPS
NAME_STAYING, MOVE_STAYING = blocks("migrate-clients.md")
KEYS = int(os.environ.get("MIGRATE_KEYS", "50000"))
# The lines of `compare` that the load causes.
LIVING = r"key (load|brief)/|token |session |\w+ \w+ flap:|\w+ keep1\b"
STATUS = "proconsul status -token=" + MASTER
NODE = {"Node": "outside", "Address": "192.0.2.9"}
DIRECT = (
    ("PUT", "kv/deep/down/direct", "1"),
    ("DELETE", "kv/deep/down/direct", None),
    ("PUT", "catalog/register", NODE),
    ("PUT", "catalog/register", {**NODE, "Service": {"Service": "far"}}),
    ("PUT", "catalog/register", {**NODE, "Service": {"Service": "far", "Port": 1}}),
    ("PUT", "catalog/register", {**NODE, "Check": {"Name": "up"}}),
    ("PUT", "catalog/deregister", {"Node": "outside", "ServiceID": "far"}),
    ("PUT", "session/create", {"Node": "app1"}),
    ("POST", "query", {"Name": "direct", "Service": {"Service": "db"}}),
    ("PUT", "config", {"Kind": "service-resolver", "Name": "far"}),
    ("DELETE", "config/service-resolver/far", None),
    ("PUT", "connect/intentions/exact?source=a&destination=b", {"Action": "deny"}),
    ("PUT", "acl/token", {}),
    ("PUT", "acl/policy", {"Name": "direct"}),
    ("PUT", "acl/role", {"Name": "direct"}),
)


class Walk:
    """The cases, in their order. A docstring is the name of a case."""

    def __init__(self, site, tap):
        self.site, self.shell, self.tap = site, site.shell, tap
        self.loops, self.writers, self.mortals, self.flappers = [], [], [], []

    def resolve(self, *agents):
        found = [lookup(agent, "db") for agent in agents]
        assert (NOERROR, [self.app2.address]) in found, found

    def load(self):
        return [*self.loops, *self.writers, *self.mortals, *self.flappers]

    def check(self, home):
        """Check the load, and that `home` feeds DNS, Envoy and leaves."""
        for loop in self.mortals + self.writers:
            loop.check_kept(home)
        for loop in self.load():
            loop.check()
        for flapper in self.flappers:
            flapper.check_seen(home)
        self.lock.renew()
        name = "s" + os.urandom(4).hex()
        api.register(home, name, "192.0.2.7")
        soon(lambda: lookup(self.app2, name), (NOERROR, ["192.0.2.7"]))
        self.site.allow("/", "/" + name)
        acls.expect("ok", self.app1, MASTER, "agent/connect/ca/leaf/" + name)
        same(manage(home, "GET", "connect/ca/roots")["ActiveRootID"], self.root)

    def moves(self, block, home):
        for writer in self.writers:
            writer.longest = 0
        said = self.shell(block)
        contains(said, "The clients use the target")
        self.tap.note("\n".join(re.findall(r"(?m)^(?:Copied|Writes were) .*", said)))
        self.tap.note(f"the slowest write took {max(w.longest for w in self.writers):.2f} s")
        self.tap.note(f"the machine's load is {os.getloadavg()[0]:.1f}")
        self.check(home)
        same(len(manage(home, "GET", "kv/data/?keys")), KEYS)

    def boot(self):
        """nine machines boot"""
        self.site.boot()
        names = "o1", "n1", "app1", "app2", "keep1"
        self.old, self.new, self.app1, self.app2, self.keep1 = (self.site.at[n] for n in names)

    def begin(self):
        """Consul runs a secured mesh"""
        self.site.start_servers()
        self.site.start_clients()
        self.site.start_mesh()
        manage(self.keep1, "PUT", "agent/service/register", {"Name": "kept"})
        self.root = manage(self.old, "GET", "connect/ca/roots")["ActiveRootID"]
        self.lock = Lock(self.app1, TTL="600s")
        self.mesh = Loop("the mesh", lambda: same(self.site.call_db(), (200, "db")), 0.1)
        self.loops.append(self.mesh)

    def clients(self):
        """the clients are replaced and one goes back, each with its data and its unit enabled"""
        dns = Loop("DNS at either client", lambda: self.resolve(self.app1, self.app2), 0.1)
        identity = "cat /opt/consul/node-id; systemctl is-enabled consul"
        before = self.app1.shell(identity)
        self.shell(STATISTICS)
        for block, version in (CLIENTS, "1.8.7"), (CLIENT_BACK, "1.14.3"):
            self.shell(block)
            soon(lambda: lookup(self.app1, "db")[0], NOERROR)
            line = "proconsul members | grep '^app1 .* client '"
            soon(lambda v=version, line=line: v in self.shell(line), True)
            same(self.app1.shell(identity), before)
            self.site.wait_for_routes()
            if block is CLIENT_BACK:
                # After a start, Consul may send Envoy its listeners before it knows the routes.
                # The listener of the upstream is then missing for some seconds.
                forgive(self.mesh)
            self.check(self.old)
        dns.check()
        dns.end()

    def laggard(self):
        """the rehearsal names the clients of Consul, and then finds no difference"""
        self.shell(CONFIGURE + START)
        wait_for_writes(self.new)
        said = self.shell("proconsul migrate -rehearse $new", (1,))
        contains(said, "app1 runs Consul")
        contains(said, "keep1 runs Consul")
        self.shell(CLIENTS.replace("app1 app2", "app1") + NAME_STAYING)
        self.check(self.old)
        contains(self.shell(REHEARSE), "keep1")
        same(len(self.old.get("/v1/status/peers")), 3)
        # Only the first copy has brought the new servers' tokens.
        self.logged_before = {server.name: len(server.logged()) for server in self.site.named("n")}

    def give_up(self):
        """the new servers can be stopped, under load"""
        self.staying = TolerantWriter(self.keep1, 0.2)
        self.writers = [KeyWriter(self.app1), KeyWriter(self.app2), self.staying]
        self.mortals = [Tokens(self.app1), Sessions(self.app1)]
        self.flappers = [Flapper(self.app1), Flapper(self.app2)]
        self.loops += [
            Loop("the lock", self.lock.renew, 0.2),
            BlockingReader(self.app2, "kv/load/?keys"),
        ]
        self.loops.append(BlockingReader(self.app1, "health/service/db?passing"))
        for agent in self.app1, self.app2:
            self.loops.append(Loop("DNS at " + agent.name, lambda a=agent: self.resolve(a), 0.1))
        self.staying.wait_for_writes(limit=120)
        for verb in "stop", "start":
            self.shell(f"for m in n1 n2 n3; do ssh $m systemctl {verb} consul; done")
            self.check(self.old)
        self.shell("until proconsul migrate -rehearse $new; do sleep 1; done")

    def refusal(self):
        """the move refuses while the client that stays is alive"""
        contains(self.shell(MOVE, (1,)), "keep1")
        self.staying.wait_for_writes(limit=120)
        self.check(self.old)
        self.keep1.shell("systemctl stop consul")

    def direct_writes(self):
        """each kind of write straight to an old server makes the copy fail"""
        for method, path, body in DIRECT:

            def write(request=(method, path, body)):
                manage(self.old, *request)

            with relay(self.new, b"PUT /v1/snapshot", write) as target:
                said = self.shell("proconsul migrate http://" + target, (1,))
            assert "was not copied" in said, (method, path, said)
        self.check(self.old)

    def death(self):
        """the pause ends by itself after kill -9 of the tool and of a gossipd"""
        with relay(self.new, b"PUT /v1/snapshot", lambda: tool.kill() or True) as target:
            words = ["migrate", "-http-addr=10.0.0.1:8500", "-token=" + MASTER, target]
            tool = subprocess.Popen([OURS, *words])
            same(tool.wait(), -signal.SIGKILL)
        os.kill(self.app2.daemon("gossipd"), signal.SIGKILL)
        contains(self.app1.shell(STATUS, False)[0], "has paused writes")
        self.check(self.old)

    def grow(self):
        """with all keys, the rehearsal differs only in what has changed since the copy"""
        fill(self.old, KEYS)
        # No pause holds the writes of a server's own agent. This loop fails while o2 is stopped.
        self.server_flapper = Flapper(self.site.at["o2"])
        self.server_flapper.check_seen(self.old)
        for mortals in self.mortals:
            mortals.wait_for_an_end(self.old)

        def compared():
            """`compare` fails if a token expires while it is read."""
            said = self.shell(REHEARSE, (1, 2))
            return "kind token: Unexpected response code: 403" not in said and said

        said = wait_for("a whole comparison", compared, 180)
        self.tap.note("\n".join(re.findall(r"(?m)^(?:Copied|The move will|Warning:) .*", said)))
        contains(said, "The clusters differ")
        differing = re.findall(r"(?m)^.*: (?:only in|differs in) .*", said)
        same([line for line in differing if not re.match(LIVING, line)], [])
        self.check(self.old)

    def move(self):
        """the move"""
        self.moves(MOVE, self.new)

    def restart(self):
        """a client that restarts finds the new servers"""
        at_app2 = [loop for loop in self.load() if re.search("app2|kv/", loop.name)]
        killed = self.app2.daemon("httpd")
        self.app2.shell("systemctl kill -s KILL consul")
        wait_for("a new agent", lambda: self.app2.daemon("httpd") not in (None, killed))
        wait_for_writes(self.app2)
        for loop in at_app2:
            forgive(loop)
        self.check(self.new)

    def back(self):
        """the way back, which refuses intentions with Permissions"""
        start, back = BACK.split("until ")
        wait = "until proconsul kv put a; do sleep 1; done\n"
        contains(self.shell(start + wait + back.split(";")[0], (1,)), "web => db")
        self.shell("proconsul intention create -http-addr=$new -replace -allow web db")
        self.moves(BACK, self.old)
        self.server_flapper.remove()  # the page says that such a service does not move
        soon(lambda: self.server_flapper.states(self.old), [])
        self.keep1.shell("systemctl start consul")
        self.staying.wait_for_writes(limit=120)

    def move_staying(self):
        """the move with a client that stays, whose writes fail or are kept"""
        self.staying.refused, self.staying.gap = 0, 0.0
        self.moves(MOVE_STAYING, self.new)
        self.staying.wait_for_writes(limit=120)
        self.tap.note(f"keep1 could not write for {self.staying.gap:.1f} s")
        assert self.staying.refused > 0
        soon(lambda: lookup(self.app1, "kept"), (NOERROR, [self.keep1.address]))
        (db,) = manage(self.keep1, "GET", "health/service/db?index=1&wait=1s")
        same(db["Node"]["Node"], "app2")

    def finish(self):
        """the new servers become ordinary, and an old one cannot come back"""
        self.shell(FINISH)
        self.staying.wait_for_writes(limit=120)
        self.check(self.new)
        known = len(self.new.logged())
        self.old.shell("systemctl start consul")
        wait_for("n1 refuses o1", lambda: "No installed keys" in self.new.logged()[known:], every=1)
        members = manage(self.app1, "GET", "agent/members")
        found = {m["Name"]: m["Tags"]["role"] for m in members if m["Status"] == 1}
        staying = self.site.named("n", "app", "keep")
        same(found, {m.name: "consul" if m.name[0] == "n" else "node" for m in staying})
        assert '"move"' not in json.dumps(members), members
        servers = manage(self.new, "GET", "catalog/service/consul")
        same([server["Node"] for server in servers], ["n1", "n2", "n3"])

    def is_well(self):
        """all is well: the new servers have their tokens, and end tokens and sessions"""
        for mortals in self.mortals:
            mortals.wait_for_an_end(self.new)
        for server in self.site.named("n"):
            # Only an agent with its token can send a coordinate.
            acls.expect("ok", self.new, MASTER, "coordinate/node/" + server.name)
            logged = server.logged()[self.logged_before[server.name] :]
            same(re.findall(".*blocked by ACLs.*", logged), [])
        while self.flappers:
            self.flappers.pop().remove()
        for agent in self.site.named("n", "app"):
            agent.eventually(f'said=$({STATUS}); echo "$said"; echo "$said" | {GREP_CALM}')
        self.check(self.new)

    def cases(self):
        yield from (self.boot, self.begin, self.clients, self.laggard, self.give_up, self.refusal)
        yield from (self.direct_writes, self.death, self.grow, self.move, self.restart, self.back)
        yield from (self.move_staying, self.finish, self.is_well)


def main(tap):
    why = network.can_unshare() or (platform.machine() != "x86_64" and "needs x86-64")
    if why:
        tap.skip("docs/start/migrate.md", why)
        return
    fetch_newer()
    envoys.program(envoys.OLDEST)  # while there is a network
    network.private()
    assert network.is_private()
    with tempfile.TemporaryDirectory(prefix="migrate-") as folder:
        site = MigratingCluster(folder, BEGIN + SWAP)
        try:
            for case in Walk(site, tap).cases():
                if not tap.test(case.__doc__, case):
                    break
        finally:
            site.end(tap)


if __name__ == "__main__":
    with Tap() as TAP:
        main(TAP)
