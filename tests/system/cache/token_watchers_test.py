#!/usr/bin/env python3
"""Watchers of a short list that have a token each share its view and its rendering.

Each answer is compared with that of a consistent read which does not block, and so is rendered by
itself.
"""

import contextlib
import gzip
import http.client
import itertools
import signal

from harness import acls, network
from harness.acls import READ_ALL, manage, with_token
from harness.api import get, index_of, key_set, metric, register
from harness.cases import run_in_order
from harness.clusters import SecuredCluster
from harness.comparisons import same
from harness.federation import Federation
from harness.processes import restart_daemon
from harness.tap import Tap
from harness.waits import soon, wait_for

WATCHERS = 8
SHARING = WATCHERS - 2  # the first two know of no crowd
INSTANCES = 5
WEB = "health/service/web?passing"
HEADERS = "X-Consul-Index", "X-Consul-Floor", "Content-Type"
SERIAL = itertools.count()


def tokens_of(stage, rules, are_alike=False):
    """Return tokens of one policy. Unless they are alike, each has a node identity too."""
    leader, name = stage.leader(), f"p{next(SERIAL)}"
    policy = acls.policy(leader, name, rules)
    identities = [[{"NodeName": f"{name}-{n}", "Datacenter": "dc1"}] for n in range(WATCHERS)]
    made = [
        acls.token(leader, policy, NodeIdentities=[] if are_alike else one) for one in identities
    ]
    stage.settle()
    return made


def transact(stage, operations):
    manage(stage.leader(), "PUT", "txn", operations)


def instance(number):
    service = {"ID": "web", "Service": "web", "Tags": [str(next(SERIAL))]}
    return {"Service": {"Verb": "set", "Node": f"n{number}", "Service": service}}


def check(number, status):
    fields = {"Node": f"n{number}", "CheckID": "up", "Name": "up", "ServiceID": "web"}
    return {"Check": {"Verb": "set", "Check": {**fields, "Status": status}}}


def retag(stage):
    transact(stage, [instance(0)])


class Watcher:
    def __init__(self, stage, agent, path, token):
        self.stage, self.path, self.secret = stage, path, token["SecretID"]
        self.index = index_of(get(stage.leader(), path.replace("&stale", ""), self.secret))
        self.link = http.client.HTTPConnection(agent.address, 8500, timeout=120)
        self.ask()

    def ask(self):
        target = with_token(f"{self.path}&index={self.index}&wait=5m", self.secret)
        self.link.request("GET", "/v1/" + target, headers={"Accept-Encoding": "gzip"})

    def answer(self):
        """A blocking read may end without a change, or fail during an election."""
        with contextlib.closing(self.link):
            while True:
                answer = self.link.getresponse()
                body = answer.read()
                if answer.status == 403 or (answer.status < 500 and index_of(answer) > self.index):
                    return answer, body and gzip.decompress(body)
                assert answer.status != 500 or b"malformed" not in gzip.decompress(body)
                self.ask()

    def check(self):
        """Return the answer, which must be what the token reads at the leader."""
        answer, body = self.answer()
        path = self.path.replace("&stale", "") + "&consistent"
        wanted = get(self.stage.leader(), path, self.secret)
        same((answer.status, body), (wanted.status, wanted.body))
        same([answer.headers[name] for name in HEADERS], [wanted.headers[name] for name in HEADERS])
        return wanted


def watch_all(stage, agent, path, tokens):
    watchers = [Watcher(stage, agent, path, token) for token in tokens]
    # They have arrived when later calls have been to a server and back.
    for _ in range(3):
        get(agent, "status/peers")
    return watchers


def change_seen(stage, agent, path, tokens, change=retag):
    watchers = watch_all(stage, agent, path, tokens)
    change(stage)
    return [watcher.check() for watcher in watchers]


def deltas(stage, agent):
    """A follower passes on the deltas of its leader."""
    return sum(metric(one, "views_deltas_total") for one in {agent, *stage.servers})


def shares(stage, agent, path, tokens, change=retag):
    """Change a list until its watchers get deltas. Returns their last answers."""

    def attempt():
        before = deltas(stage, agent)
        answers = change_seen(stage, agent, path, tokens, change)
        return deltas(stage, agent) >= before + SHARING and answers

    return wait_for(f"deltas for {path} at {agent.name}", attempt)


def no_crowd(stage, _):
    """two watchers get no view, and neither do many that each see another part"""
    leader = stage.leader()
    few = tokens_of(stage, READ_ALL)[:2]
    unequal = tokens_of(stage, READ_ALL + 'node "n1" { policy = "deny" }')
    before = metric(leader, "views_instances_read_total")
    for tokens in (few, unequal) * 2:
        change_seen(stage, leader, WEB + "&stale", tokens)
    same(metric(leader, "views_instances_read_total"), before)


def everywhere(stage, client):
    """they get deltas at the leader, a follower and a client, while one instance fails"""
    tokens = tokens_of(stage, READ_ALL)
    for agent in (stage.leader(), stage.follower(), client):
        for path in (WEB, WEB + "&stale"):
            same(len(shares(stage, agent, path, tokens)[0].json()), INSTANCES - 1)
    shares(stage, client, WEB + "&pretty", tokens)


def own_rows(stage, client):
    """two crowds with different rights get their own rows, and a deleted token gets none"""
    for agent in (stage.leader(), client):
        whole = tokens_of(stage, READ_ALL)
        partial = tokens_of(stage, READ_ALL + 'node "n1" { policy = "deny" }', are_alike=True)
        shares(stage, agent, WEB, partial)
        answers = shares(stage, agent, WEB, whole + partial)
        same([len(answers[n].json()) for n in (0, -1)], [INSTANCES - 1, INSTANCES - 2])

        watchers = watch_all(stage, agent, WEB, whole)
        manage(stage.leader(), "DELETE", "acl/token/" + whole[-1]["AccessorID"])
        same(watchers.pop().answer()[0].status, 403)
        retag(stage)
        for watcher in watchers:
            watcher.check()


def under_a_floor(stage, client):
    """all get the instances that a floor keeps, and its header"""
    tokens = tokens_of(stage, READ_ALL)
    manage(stage.leader(), "PUT", "catalog/floors/web?percent=100")
    transact(stage, [check(number, "passing") for number in range(INSTANCES)])
    transact(stage, [check(number, "critical") for number in range(1, INSTANCES)])
    for agent in (stage.leader(), client):
        same(shares(stage, agent, WEB, tokens)[0].headers["X-Consul-Floor"], "100")
    manage(stage.leader(), "DELETE", "catalog/floors/web")


def empty_and_back(stage, client):
    """a folder becomes empty and returns, also after httpd was killed"""
    tokens, path = tokens_of(stage, 'key_prefix "app/" { policy = "read" }'), "kv/app/?recurse"

    def fill(_):
        transact(stage, [key_set(f"app/{n}", b"%0200d" % (next(SERIAL) * n)) for n in range(2)])

    def empty(_):
        manage(stage.leader(), "DELETE", path)

    fill(stage)
    for agent in (stage.leader(), client):
        shares(stage, agent, path, tokens, fill)
        same(change_seen(stage, agent, path, tokens, empty)[0].status, 404)
        same(change_seen(stage, agent, path, tokens, fill)[0].status, 200)
        restart_daemon(agent, "httpd", signal.SIGKILL)
        soon(lambda a=agent: get(a, path).status, 200)
        shares(stage, agent, path, tokens, fill)


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        stage = SecuredCluster(f)
        for number in range(INSTANCES):
            register(stage.leader(), "web", "", node=f"n{number}")
        transact(stage, [check(2, "critical")])
        cases = (no_crowd, everywhere, own_rows, under_a_floor, empty_and_back)
        run_in_order(tap, f, cases, stage, stage.client("c1"))


if __name__ == "__main__":
    main()
