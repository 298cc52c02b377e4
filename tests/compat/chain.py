#!/usr/bin/env python3
"""Compares discovery chains, and the checks across entries, with the real Consul.

Both get the same random writes and deletions of entries for a few services, and are asked
for chains in between. `chain.py SEED ROUNDS` runs other and more of them. Prints TAP.
"""

import os
import random
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from urllib.request import urlopen

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lib"))
from alike import Alike                   # noqa: E402
from pair import PORT, UUID, Agent, Pair  # noqa: E402

CHAIN = "/v1/discovery-chain/"
NAMES = ["a", "b", "c", "d", "e"]
MODES = ["none", "local", "remote"]
DATACENTERS = ["dc1", "dc2", "dc3"]
# Ours add this to Consul's errors about protocols.
HIDDEN = re.compile(r'; service-defaults "\w+" has no Protocol, .* in proxy-defaults')


class Server(Agent):
    def config(self):
        return {"log_level": "warn"}

    def is_ready(self):
        return self.get(CHAIN + "a")[0] == 200


def some(chance, **choices):
    """An object that has each of the fields by chance, with one of its values."""
    return {key: random.choice(values) for key, values in choices.items() if random.random() < chance}


def target():
    return {**some(0.8, Service=NAMES), **some(0.2, ServiceSubset=["v1", "v2"]), **some(0.05, Namespace=["x"])}


def resolver():
    entry = some(0.3, ConnectTimeout=["3s", "1m"])
    if random.random() < 0.7:
        entry["Subsets"] = {"v1": {"Filter": "Service.Meta.v == 1"}, "v2": {"OnlyPassing": True}}
        entry.update(some(0.4, DefaultSubset=["v1", "v2"]))
    if random.random() < 0.4:
        entry["Redirect"] = {**target(), **some(0.4, Datacenter=DATACENTERS)}
    else:
        entry["Failover"] = {key: {**target(), **some(0.6, Datacenters=[DATACENTERS, ["dc2"]])}
                             for key in random.sample(["*", "v1"], random.randrange(3))}
    return entry


KINDS = {
    "proxy-defaults": lambda: {"Config": some(0.9, protocol=["http", "http", "HTTP", "grpc", 7]),
                               "MeshGateway": some(0.5, Mode=MODES)},
    "service-defaults": lambda: {**some(0.9, Protocol=["http"] * 6 + ["tcp"]), **some(0.15, ExternalSNI=["e.x"]),
                                 "MeshGateway": some(0.5, Mode=MODES)},
    "service-router": lambda: {"Routes": [
        {"Match": {"HTTP": {"PathPrefix": "/%d" % n}},
         **some(0.9, Destination=[{**target(), **some(0.3, RequestTimeout=["2s"], NumRetries=[3])}])}
        for n in range(random.randrange(3))]},
    "service-splitter": lambda: {"Splits": [
        {"Weight": weight, **target()} for weight in random.choice([[100], [0, 100], [90, 10], [20, 30, 50]])]},
    "service-resolver": resolver,
    "ingress-gateway": lambda: {"Listeners": [
        {"Port": 80, "Protocol": random.choice(["tcp", "http"]), "Services": [{"Name": random.choice(NAMES)}]}]},
    "terminating-gateway": lambda: {"Services": [{"Name": "outside"}]},
}


class Both:
    def __init__(self, pair, alike):
        self.pair, self.real, self.ours = pair, pair.real, pair.ours
        self.alike = alike

    def ask(self, group, method, path, body=None):
        def answer(agent):
            status, text = agent.call(method, path, body)
            return status, HIDDEN.sub("", UUID.sub("<uuid>", text))

        answers = [answer(agent) for agent in self.pair]
        # Consul takes chains and splitters in a random order. That decides which of several
        # errors it reports, and how it rounds the weights of deeply nested splitters.
        for _ in range(300 if self.real else 0):
            real, ours = answers
            if real == ours or real[0] != ours[0] or (real[0] != 500 and "Weight" not in real[1]):
                break
            answers[0] = answer(self.real)
        self.alike.same("%s %s %s" % (method, path, body), answers, group)

    def put(self, group, kind, name, **fields):
        self.ask(group, "PUT", "/v1/config", {"Kind": kind, "Name": name, **fields})


def requests(both):
    for path in ["", "a", "a/b", "a?compile-dc=dc2", "a?cached", "a?stale", "a?dc=nowhere", "a?ns=x"]:
        both.ask("requests", "GET", CHAIN + path)
    for body in ["", "null", "[]", "7", "{", {"Other": 1}, {"OverrideConnectTimeout": "zz"},
                 {"OverrideConnectTimeout": 1500}, {"override_connect_timeout": "-1s"}, {"overrideprotocol": 5},
                 {"override_mesh_gateway": [{"mode": "local"}]}, {"OverrideMeshGateway": {"Mode": "far"}},
                 {"OverrideMeshGateway": "local"}]:
        both.ask("requests", "POST", CHAIN + "a?compile-dc=dc2", body)


def blocking(both):
    for timeout, query in [("7s", ""), ("8s", "&cached")]:
        with urlopen("http://%s:%d%sw" % (both.ours.address, PORT, CHAIN)) as answer:
            index = answer.headers["X-Consul-Index"]
        with ThreadPoolExecutor() as pool:
            woken = pool.submit(both.ours.get, CHAIN + "w?index=" + index + query)
            both.put(None, "service-resolver", "w", ConnectTimeout=timeout)
            both.alike.holds("a write wakes ?index" + query, timeout in woken.result()[1])


def weights(both):
    for name in ["x", "y", "z"]:
        both.put("weights", "service-defaults", name, Protocol="http")
    for name, other, weight in [("y", "z", 33.33), ("x", "y", 66.67), ("x", "y", 0.01), ("x", "y", 50), ("x", "y", -50)]:
        both.put("weights", "service-splitter", name,
                 Splits=[{"Weight": weight, "Service": other}, {"Weight": 100 - weight}])
        both.ask("weights", "GET", CHAIN + name)


def change(both, group):
    kind = random.choices(list(KINDS), [2, 3, 3, 4, 6, 1, 1])[0]
    name = "global" if kind == "proxy-defaults" else random.choice(NAMES)
    if random.random() < 0.3:
        both.ask(group, "DELETE", "/v1/config/%s/%s" % (kind, name))
    else:
        both.put(group, kind, name, **KINDS[kind]())
    both.ask(group, "POST", CHAIN + random.choice(NAMES) + random.choice(["", "?compile-dc=dc2"]),
             some(0.2, OverrideProtocol=["tcp", "http", "grpc"], OverrideConnectTimeout=["3s", "5s"],
                  OverrideMeshGateway=[{"Mode": mode} for mode in MODES]))


def main(seed=1, rounds=400):
    alike = Alike("http", is_usual=not sys.argv[1:])
    random.seed(seed)
    with Pair("chain", ["-dev"], Server) as pair:
        both = Both(pair, alike)
        requests(both)
        blocking(both)
        weights(both)
        for number in range(rounds):
            change(both, "random changes from %d" % (number // 100 * 100))
    return alike.done()


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
