#!/usr/bin/env python3
"""Streams of xDS share lookups, yet each gets exactly what its own token may read.

SEED chooses other tokens, policies and changes.
"""

import itertools
import os
import random
import re
import subprocess

from harness import acls
from harness.acls import MASTER, READ_ALL, manage
from harness.api import metric
from harness.cases import run_cases
from harness.clusters import MEASURED
from harness.comparisons import contains, same
from harness.delta_client import ENDPOINTS, FILTERS, LISTENERS, SECRETS, DeltaStream
from harness.seeded import shuffled
from harness.settling import settle
from harness.waits import soon, wait_for
from harness.xds_client import connect

SEED = int(os.environ.get("SEED", "1"))
SERVICES, UPSTREAMS, NODES = ("web", "api"), ("db", "cache"), ("n0", "n1")
CALLERS = {"db": ("web", "api"), "cache": ("web",)}
LOCAL = list(itertools.product(UPSTREAMS, NODES))
REMOTE = [("db", "far0"), ("db", "far1")]  # in dc2, if there is one
INSTANCES = LOCAL + REMOTE
# A policy may deny any of these. An upstream's proxies have a name of their own.
DENIABLE = [
    *(("service", name + end) for name in UPSTREAMS for end in ("", "-proxy")),
    *(("node", name) for name in NODES),
]
DENIABLE_REMOTELY = [("service", "db"), ("service", "db-proxy"), ("node", "far0"), ("node", "far1")]
MESH = {
    "connect": {"enabled": True, "test_ca_leaf_root_change_spread": "100ms"},
    "ports": {"grpc": 8502},
    **MEASURED,
}
NUMBERS = itertools.count()


def secured_server(f):
    """With this token_ttl, only catalogd's watch on a token can act in time."""
    settings = acls.settings({"agent_master": acls.AGENT_MASTER}, token_ttl="1h")
    server = f.server("ours", "s1", "dc1", **settings, **MESH)
    settle(server, token=MASTER)
    wait_for("the CA", lambda: manage(server, "GET", "connect/ca/roots")["Roots"])
    for name, sources in CALLERS.items():
        allow(server, name, *sources)
    publish(server, 0)
    return server


def failover_start(f, server):
    """Returns the server of dc2, to which db fails over."""
    remote = acls.second_datacenter(f, server)
    failover = {"*": {"Datacenters": ["dc2"]}}
    entry = {"Kind": "service-resolver", "Name": "db", "Failover": failover}
    manage(server, "PUT", "config", entry)
    publish_instances(remote, REMOTE, 0)
    return remote


def proxy_of(service, **more):
    settings = {"DestinationServiceName": service, **more}
    return {"Kind": "connect-proxy", "Port": 20000, "Proxy": settings}


def register(server, node, row):
    manage(
        server, "PUT", "catalog/register", {"Node": node, "Address": "192.0.2.1", "Service": row}
    )


def allow(server, name, *callers):
    sources = [{"Name": caller, "Action": "allow"} for caller in callers]
    manage(
        server, "PUT", "config", {"Kind": "service-intentions", "Name": name, "Sources": sources}
    )


def cluster_ip(name, step):
    return f"198.18.{step}.{200 + UPSTREAMS.index(name)}"


def publish_instances(server, instances, step):
    for name, node in instances:
        number = INSTANCES.index((name, node))
        row = {"Service": name + "-proxy", "Address": f"127.{step}.{number}.200"}
        row["TaggedAddresses"] = {"virtual": {"Address": cluster_ip(name, step)}}
        direct = {"DialedDirectly": name == "db"}  # so its addresses are in listeners too
        register(server, node, proxy_of(name, TransparentProxy=direct) | row)


def publish(server, step):
    """Gives each instance addresses, and each service an intention, that name this step."""
    publish_instances(server, LOCAL, step)
    for name in SERVICES:
        allow(server, name, f"calls{name}at{step}x")


def open_stream(agent, proxy, token, node=""):
    """The stream also asks for the keys and rules of services that are not its own."""
    stream = DeltaStream(connect(f"{agent.host}:8502"), proxy, token, node)
    stream.subscribe(SECRETS, *(f"leaf:{name}" for name in SERVICES))
    stream.subscribe(FILTERS, *(f"intentions:tcp:{name}" for name in SERVICES))
    return stream


def instances_in(data, step=r"\d+"):
    return {INSTANCES[int(n)] for n in re.findall(rf"127\.{step}\.(\d)\.200".encode(), data)}


def keys_of(stream):
    return {name for _, name, data in stream.log if b"PRIVATE KEY" in data}


class Pod:
    """A sidecar with a token and a policy of its own, and a model of what it may get."""

    def __init__(self, server, service, is_local, denied=(), access="write", is_transparent=False):
        self.is_transparent = is_transparent
        self.server, self.service, self.name = server, service, f"pod{next(NUMBERS)}"
        self.denied, self.access, self.intentions = set(denied), access, "read"
        self.policy = acls.policy(server, self.name, self.rules())
        self.token = self.token_make()
        upstreams = [
            {"DestinationName": name, "LocalBindPort": 9000 + n} for n, name in enumerate(UPSTREAMS)
        ]
        settings = {"Mode": "transparent"} if is_transparent else {"Upstreams": upstreams}
        row = {**proxy_of(service, **settings), "ID": self.name}
        if is_local:
            manage(server, "PUT", "agent/service/register", {**row, "Name": service + "-proxy"})
        else:
            register(server, "virtual", {**row, "Service": service + "-proxy"})
        node = "" if is_local else "virtual"
        self.stream = open_stream(server, self.name, self.token["SecretID"], node)
        self.ending = None if access == "write" else "PERMISSION_DENIED"
        self.steady_from = None  # the place in the log since which its rights are unchanged

    def token_make(self):
        return acls.token(self.server, self.policy)

    def rules(self):
        grants = f'policy = "{self.access}" intentions = "{self.intentions}"'
        own = f'service "{self.service}" {{ {grants} }}'
        denials = [f'{kind} "{name}" {{ policy = "deny" }}' for kind, name in sorted(self.denied)]
        return "\n".join([READ_ALL, own, *denials])

    def rewrite(self, denied=(), access="write", intentions="read"):
        self.denied, self.access, self.intentions = set(denied), access, intentions
        self.steady_from = None
        if access != "write":
            self.ending = "PERMISSION_DENIED"
        body = {"Name": self.name, "Rules": self.rules()}
        manage(self.server, "PUT", "acl/policy/" + self.policy["ID"], body)

    def delete_token(self):
        manage(self.server, "DELETE", "acl/token/" + self.token["AccessorID"])
        self.ending = "UNAUTHENTICATED"

    def readable(self):
        """Returns the instances, the services' rules and the inferred upstreams that it may get."""
        if self.ending:
            return set(), set(), set()
        inferred = {
            name
            for name in UPSTREAMS
            if self.is_transparent
            and self.service in CALLERS[name]
            and ("service", name) not in self.denied
        }
        instances = {
            (name, node)
            for name, node in LOCAL
            if not self.denied & {("service", name), ("service", name + "-proxy"), ("node", node)}
            and (name in inferred or not self.is_transparent)
        }
        return instances, {self.service} if self.intentions == "read" else set(), inferred

    def seen(self, step):
        """Returns what has ever come of this step, in the form of readable()."""
        data = b"".join(data for _, _, data in self.stream.log)
        rules = {name for name in SERVICES if f"calls{name}at{step}x".encode() in data}
        inferred = {name for name in UPSTREAMS if cluster_ip(name, step).encode() in data}
        return instances_in(data, step), rules, inferred

    def dialed(self, step):
        """Returns the instances whose addresses of this step are in the listeners."""
        return instances_in(b"".join(self.stream.resources(LISTENERS).values()), step)

    def wait(self, step):
        if self.ending:
            contains(wait_for("the end of " + self.name, lambda: self.stream.end), self.ending)
        else:
            soon(
                lambda: (self.stream.end, *self.seen(step), keys_of(self.stream)),
                (None, *self.readable(), {"leaf:" + self.service}),
            )
        if self.is_transparent and not self.ending:
            direct = {one for one in self.readable()[0] if one[0] == "db" and one in LOCAL}
            soon(lambda: self.dialed(step), direct)

    def check(self, step):
        same(self.seen(step), self.readable())
        log = list(self.stream.log)
        for kind, name, data in log[self.steady_from or len(log) :]:
            if kind == ENDPOINTS:
                wanted = {one for one in self.readable()[0] if name.startswith(one[0] + ".")}
                assert instances_in(data) >= wanted, f"{self.name} has lost instances of {name}"
            elif kind == LISTENERS and name.startswith("outbound_listener"):
                for upstream in self.readable()[2]:
                    assert f"{upstream}.default.".encode() in data, (
                        f"{self.name} has lost {upstream}"
                    )
        self.steady_from = len(log)


class FederatedPod(Pod):
    """A sidecar whose token may have fewer rights in dc2, or be unknown there."""

    def __init__(self, remote, denied_remotely, has_local_token, *arguments, **keywords):
        self.remote, self.has_local_token = remote, has_local_token
        self.denied_remotely = set(denied_remotely)
        super().__init__(*arguments, **keywords)

    def remote_policy(self):
        denials = sorted(self.denied_remotely)
        rules = "\n".join(f'{kind} "{name}" {{ policy = "deny" }}' for kind, name in denials)
        return {"Name": self.name + "-dc2", "Rules": rules, "Datacenters": ["dc2"]}

    def token_make(self):
        self.second_policy = manage(self.server, "PUT", "acl/policy", self.remote_policy())
        return acls.token(self.server, self.policy, self.second_policy, Local=self.has_local_token)

    def rewrite_remotely(self, denied):
        self.denied_remotely, self.steady_from = set(denied), None
        manage(self.server, "PUT", "acl/policy/" + self.second_policy["ID"], self.remote_policy())

    def readable_remotely(self):
        denied = self.denied | self.denied_remotely
        return {
            (name, node)
            for name, node in REMOTE
            if not denied & {("service", name), ("service", name + "-proxy"), ("node", node)}
            and not self.has_local_token
        }

    def wait_for_replication(self):
        """Waits until dc2 has the present policies and answers as the model does."""
        for policy in self.policy, self.second_policy:
            path = "acl/policy/" + policy["ID"]
            rules = manage(self.server, "GET", path)["Rules"]
            soon(lambda path=path: manage(self.remote, "GET", path)["Rules"], rules)
        path = acls.with_token("health/connect/db?dc=dc2", self.token["SecretID"])
        soon(
            lambda: {("db", one["Node"]["Node"]) for one in self.server.call("GET", path) or []},
            self.readable_remotely(),
        )

    def readable(self):
        instances, *others = super().readable()
        return instances | (set() if self.ending else self.readable_remotely()), *others


def check_step(server, pods, step):
    publish(server, step)
    for pod in pods:
        pod.wait(step)
    for pod in pods:
        pod.check(step)


def random_rights(f):
    """with random policies and changes in two datacenters, each stream gets what it may read"""
    server, rng, pods = secured_server(f), random.Random(SEED), []
    remote = failover_start(f, server)
    print(f"# SEED={SEED}")

    def check_both(step):
        for pod in pods:
            if not pod.ending:
                pod.wait_for_replication()
        publish_instances(remote, REMOTE, step)
        check_step(server, pods, step)

    def remote_denials(*counts):
        return rng.sample(DENIABLE_REMOTELY, rng.choice(counts))

    def denials(*counts):
        return rng.sample(DENIABLE, rng.choice(counts))

    def widen_and_narrow(pod):
        pod.rewrite()
        pod.rewrite(denials(1))

    changes = [
        Pod.delete_token,
        Pod.rewrite,
        widen_and_narrow,
        lambda pod: pod.rewrite(denials(1, 2)),
        lambda pod: pod.rewrite(access="read"),
        lambda pod: pod.rewrite(intentions="deny"),
    ]
    for step, change in zip(range(1, 49, 2), shuffled(rng, changes), strict=False):
        pods = [pod for pod in pods if not pod.ending]
        for _ in range(8 - len(pods)):
            service, denied = rng.choice(SERVICES), denials(0, 0, 1, 2)
            is_local, is_transparent = rng.random() < 0.5, rng.random() < 0.5
            in_dc2 = remote, remote_denials(0, 0, 1), rng.random() < 0.2
            in_dc1 = server, service, is_local, denied
            pods.append(FederatedPod(*in_dc2, *in_dc1, is_transparent=is_transparent))
        check_both(step)
        for pod in rng.sample(pods, 2):
            change(pod)
        rng.choice(pods).rewrite_remotely(remote_denials(0, 1, 1))
        check_both(step + 1)


def lender_loses_rights(f):
    """a stream loses nothing when the token with which its lookups are made is narrowed"""
    server = secured_server(f)
    lender = Pod(server, "web", is_local=True)
    lender.wait(0)
    for step, denial in enumerate(DENIABLE):
        other = Pod(server, "web", is_local=step % 2)
        check_step(server, [lender, other], 2 * step + 1)
        lender.rewrite([denial])
        check_step(server, [lender, other], 2 * step + 2)
        lender.stream.close()
        lender = other


def limited_lender(f):
    """a rate-limited token is tried once for a lookup, however many streams have it"""
    server = secured_server(f)
    first = Pod(server, "api", is_local=False)
    first.wait(0)
    other = Pod(server, "web", is_local=False)
    other.wait(0)
    limited = Pod(server, "web", is_local=False)
    secret, accessor = limited.token["SecretID"], limited.token["AccessorID"]
    crowd = [open_stream(server, limited.name, secret, "virtual") for _ in range(12)]
    wait_for("their keys", lambda: all(map(keys_of, crowd)))
    manage(server, "PUT", f"operator/limits/token/{accessor}?read=0")
    first.delete_token()  # its lookups pass to the newest stream
    first.wait(0)
    check_step(server, [other], 1)
    refusals = metric(server, "limit_refused_calls_total")
    assert 0 < refusals < len(crowd), refusals


def quick_changes(f):
    """a right that is granted and withdrawn at once is gone before the next write"""
    server = secured_server(f)
    pods = [Pod(server, "web", is_local) for is_local in (True, False, False)]
    check_step(server, pods, 1)
    for step, denial in enumerate(DENIABLE, 2):
        for pod in pods[:2]:
            pod.rewrite()
            pod.rewrite([denial])
        check_step(server, pods, step)


def one_leaf(f):
    """a further pod costs one lookup, and the shared leaf is renewed without its first token"""
    server = secured_server(f)
    first = Pod(server, "web", is_local=False)
    first.wait(0)
    lookups = metric(server, "xds_lookups")
    others = [Pod(server, "web", is_local) for is_local in (True, False, True, False)]
    check_step(server, others, 1)
    soon(lambda: metric(server, "xds_lookups"), lookups + len(others))

    def leaves():
        return {pod.stream.held[SECRETS, "leaf:web"] for pod in others}

    old = {first.stream.held[SECRETS, "leaf:web"]}
    same(leaves(), old)
    for is_local in (True, False):
        reader = Pod(server, "web", is_local, access="read")
        reader.wait(1)
        same(reader.stream.log, [])
    first.delete_token()
    words = ["openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout"]
    key = subprocess.check_output(words, text=True)
    manage(
        server,
        "PUT",
        "connect/ca/configuration",
        {"Provider": "consul", "Config": {"PrivateKey": key}},
    )
    wait_for("one new leaf", lambda: len(leaves()) == 1 and leaves() != old)
    same({first.stream.held[SECRETS, "leaf:web"]}, old)


def terminating_gateways(f):
    """each stream of a terminating gateway gets only the keys that its own token may have"""
    server = secured_server(f)
    Pod(server, "web", is_local=False).wait(0)
    links = [{"Name": name} for name in SERVICES]
    manage(
        server, "PUT", "config", {"Kind": "terminating-gateway", "Name": "exit", "Services": links}
    )
    register(server, "virtual", {"Kind": "terminating-gateway", "Service": "exit", "Port": 8443})
    streams = []
    for name in SERVICES:
        writes = "".join(f' service "{one}" {{ policy = "write" }}' for one in ("exit", name))
        token = acls.token_with_rules(server, name, READ_ALL + writes)
        streams.append(open_stream(server, "exit", token["SecretID"], "virtual"))
        wait_for("a key", lambda name=name: f"leaf:{name}" in keys_of(streams[-1]))
    same([keys_of(stream) for stream in streams], [{"leaf:web"}, {"leaf:api"}])


def lenient_client(f):
    """a client that allows by default gives no key to a token that the servers refuse"""
    server = secured_server(f)
    client = f.client("ours", "c1", "dc1", **acls.settings(default_policy="allow"), **MESH)
    settle(server, client, token=MASTER)
    manage(client, "PUT", "agent/service/register", {**proxy_of("web"), "Name": "web-proxy"})
    rightful = open_stream(client, "web-proxy", MASTER, "ignored")
    soon(lambda: keys_of(rightful), {"leaf:web"})
    token = acls.token(server)["SecretID"]
    other = open_stream(client, "web-proxy", token)
    refusal = "method=ConnectCA.Sign right=service:write"
    wait_for("the answer", lambda: keys_of(other) or refusal in server.logged())
    same(keys_of(other), set())


if __name__ == "__main__":
    run_cases(
        random_rights,
        lender_loses_rights,
        limited_lender,
        quick_changes,
        one_leaf,
        terminating_gateways,
        lenient_client,
    )
