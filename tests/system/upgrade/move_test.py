#!/usr/bin/env python3
"""`proconsul migrate` between two servers of ours, with ACLs.

tests/system/upgrade/migrate_test.py moves a real Consul 1.14.3.
"""

import json
import os
import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from harness import acls, api, network
from harness.acls import MASTER, manage
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.programs import OURS
from harness.relay import relay
from harness.tap import Tap
from harness.users import KeyWriter, Lock
from harness.waits import soon, wait_for

KEY = "kv/proconsul/move"


class Story:
    def __init__(self, f):
        settings = {**acls.settings({"agent_master": acls.AGENT_MASTER}), "ports": {"dns": -1}}
        self.old = f.server("ours", "old", "dc1", **settings)
        self.client = f.client("ours", "c1", "dc1", leave_on_terminate=False, **settings)
        self.new = f.server("ours", "new", "dc1", successor=True, **settings)
        self.pool, self.tool, self.lock = ThreadPoolExecutor(2), None, None

    def migrate(self, source, target, *flags):
        """Returns the exit status and the output. The two may be agents or addresses."""
        source, target = (a if isinstance(a, str) else a.host + ":8500" for a in (source, target))
        words = ["migrate", "-token=" + MASTER, "-http-addr=" + source, "-max-pause=120s"]
        self.tool = subprocess.Popen(
            [OURS, *words, *flags, target], stdout=-1, stderr=subprocess.STDOUT, text=True
        )
        said = self.tool.communicate()[0]
        return self.tool.returncode, said

    def ends(self, status, text, *arguments):
        got, said = self.migrate(*arguments)
        assert got == status and text in said, (got, said)

    def kill_tool(self):
        self.tool.kill()
        return True

    def status_says(self, *texts):
        def says():
            said = self.client.cli("status", "-format=json", "-token=" + MASTER).stdout
            return all(text in said for text in texts)

        wait_for(f"status says {texts}", says, every=0.2)

    def writes_go_to(self, home, other):
        name = os.urandom(4).hex()
        acls.expect("ok", self.client, MASTER, "kv/" + name, "PUT", 1)
        same((api.value(home, name), api.value(other, name)), ("1", 404))

    def held_write(self, key):
        """Begin a write, and see that reads and renewals pass it."""
        self.status_says("move-holds-writes")
        write = self.pool.submit(api.put, self.client, key, "1")
        for _ in range(3):
            self.lock.renew()
        same((write.done(), api.value(self.client, key, "consistent")), (False, 404))
        return write

    def apart(self):
        """a successor keeps to itself, and a client that may not read the key is named"""
        for agent in self.old, self.new, self.client:
            acls.expect("ok", agent, MASTER, "kv/ready", "PUT", 1)
        self.status_says("move-unfinished", "Permission denied")
        self.writes_go_to(self.old, self.new)
        for server in self.old, self.new:
            same(server.get("/v1/status/peers"), [server.host + ":8300"])
        self.ends(1, "c1 is not ready", self.old, self.new, "-max-pause=200ms")
        self.ends(1, "old servers and one of the new", self.old, self.old)
        self.ends(1, "the clients use the target", self.new, self.old)

    def rehearsal(self):
        """a rehearsal copies, and moves nobody"""
        policy = acls.policy(self.old, "move", 'key "proconsul/move" { policy = "read" }')
        manage(self.old, "PUT", "acl/token/" + acls.ANONYMOUS, {"Policies": acls.links(policy)})
        soon(lambda: bool(manage(self.old, "GET", "health/node/c1")), True)
        self.lock = Lock(self.client)
        everything = 'key_prefix "" { policy = "write" }'
        acls.policy(self.old, "all-keys", everything)
        acls.policy(self.old, "others", everything + ' key_prefix "proconsul/" { policy = "read" }')
        status, said = self.migrate(self.old, self.new, "-rehearse")
        assert status == 0 and "Copied" in said, said
        writers = re.findall(r"(?m)^  (\S+)$", said.partition("allow writing that key:")[2])
        same(sorted(writers), ["all-keys", "global-management"])
        same(api.value(self.new, "lock"), "mine")
        self.writes_go_to(self.old, self.new)

    def direct_writes(self):
        """a write straight to the source makes the copy fail"""
        for path, method, body, named in (
            ("kv/ready", "DELETE", None, "/v1/kv/"),
            ("config", "PUT", {"Kind": "service-resolver", "Name": "a"}, "/v1/config/"),
        ):

            def write(request=(method, path, body)):
                manage(self.old, *request)

            with relay(self.new, b"PUT /v1/snapshot", write) as target:
                self.ends(1, named, self.old, target)
            self.writes_go_to(self.old, self.new)

    def death_before(self):
        """after kill -9 of the tool and of catalogd, writes wait for the end of the session"""
        with relay(self.old, b"?release=", self.kill_tool) as source:
            same(self.migrate(source, self.new)[0], -signal.SIGKILL)
        os.kill(self.client.daemon("catalogd"), signal.SIGKILL)
        write = self.held_write("before")
        manage(self.old, "PUT", "session/destroy/" + manage(self.old, "GET", KEY)[0]["Session"])
        write.result()
        same((api.value(self.old, "before"), api.value(self.new, "before")), ("1", 404))

    def death_after(self):
        """a second run finishes a move that has happened, and names a late write"""
        with relay(self.new, b"PUT /v1/" + KEY.encode(), self.kill_tool) as target:
            same(self.migrate(self.old, target)[0], -signal.SIGKILL)
        self.status_says("the agent uses the new servers")
        write = self.held_write("after")
        self.ends(0, "The clients use the target", self.old, self.new)
        write.result()
        self.writes_go_to(self.new, self.old)
        api.put(self.old, "late", "1")
        self.ends(1, "to the target servers: \n  late", self.old, self.new)
        self.ends(1, "Nothing was changed", self.old, self.new, "-rehearse")
        same(api.value(self.new, "after"), "1")

    def restart(self):
        """a restarted client does not fall back"""
        self.client.kill()
        self.client.start()
        self.writes_go_to(self.new, self.old)

    def under_load(self):
        """back and forth, no write fails or is lost, the lock stays, and blocking reads follow"""
        writer = KeyWriter(self.client)
        for source, target in (self.new, self.old), (self.old, self.new):
            api.put(self.client, "watched", "")
            reads = [api.block(self.pool, self.client, "kv/watched?raw")]
            reads.append(api.block(self.pool, self.client, "kv/watched?raw&consistent"))
            self.ends(0, "Writes were paused for", source, target)
            api.put(target, "watched", target.name)
            for read in reads:
                same(read.result().status, 200)
            same(api.value(self.client, "watched", "default"), target.name)
            writer.check_kept(target)
            self.lock.renew()
        writer.end()

    def finish(self):
        """without the setting the successor is an ordinary server"""
        self.old.kill()
        soon(lambda: "old" in acls.tags(self.client), False, 120)
        self.new.stop()
        del self.new.settings["successor"]
        self.new.start()

        def tags():
            return json.dumps(manage(self.client, "GET", "agent/members"))

        soon(lambda: '"move"' in tags() or "successor" in tags(), False)
        acls.expect("ok", self.client, MASTER, "kv/finished", "PUT", 1)
        self.lock.renew()


def refusals():
    """only a server without other datacenters may be a successor"""
    for more in ["-data-dir=/nonexistent"], ["-dev", "-retry-join-wan=127.0.0.1"]:
        words = [OURS, "agent", "-bind=127.0.0.1", "-hcl=successor=true", *more]
        done = subprocess.run(words, capture_output=True, text=True, timeout=60)
        contains(done.stdout + done.stderr, "'successor' can only be used on a server")


if __name__ == "__main__":
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as federation:
        s = Story(federation)
        first = s.apart, s.rehearsal, s.direct_writes, s.death_before, s.death_after
        for case in (*first, s.restart, s.under_load, s.finish, refusals):
            if not tap.test(case.__doc__, case):
                for one in federation.agents:
                    tap.note("\n".join(one.logged().splitlines()[-15:]))
                break
        tap.test("no daemon has crashed", federation.check_no_crash)
