#!/usr/bin/python3
"""A secured cluster with shared services and a mesh keeps its size through hours of churn.

CHURN_MINUTES sets the duration. The first quarter fills the history and the caches, so the last
quarter is compared with the second.

A leak shows in the allocated bytes of one agent. Resident memory is compared only as a sum:
a busy daemon keeps up to 8 MiB of freed pages (common/base/trim.c), and these gather at whichever
server answers the client.
"""

import collections
import contextlib
import itertools
import os
import pathlib
import ssl
import statistics
import time

from harness.acls import manage
from harness.cases import run_cases
from harness.clusters import SecuredCluster
from harness.pods import Pod, RunningPods, registered
from harness.processes import memory_mib
from harness.waits import wait_for

SECONDS = float(os.environ.get("CHURN_MINUTES", "120")) * 60
ROUND_SECONDS, ROUNDS_A_LEADER, LIFETIME_ROUNDS, PATIENCE = 10, 60, 5, 120
LASTING_PODS, PODS_A_ROUND, SERVICES, UPSTREAMS, PORT = 40, 4, 20, 5, 8503
KEYS, VALUE_BYTES = 16, 16384
MORE_MEMORY, MORE_MIB, MORE_FILES = 1.05, 1, 5


class Size(collections.namedtuple("Size", "resident allocated files")):
    def __str__(self):
        return f"{self.resident:.1f} MiB ({self.allocated:.1f} allocated), {self.files:.0f} files"


class MeshCluster(SecuredCluster):
    def settings(self, role):
        settings = super().settings(role, token_ttl="30s", policy_ttl="30s", role_ttl="30s")
        serving = {"shared_services": True, "ports": {"grpc_tls": PORT}} if role == "s" else {}
        return settings | serving | {"connect": {"enabled": True}}

    def connected(self, pods):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        return RunningPods(pods, [(server.address, PORT) for server in self.servers], context)


def pods_start(undo, cluster, server, number):
    """Each has a new name, address and token, and every second one is transparent."""
    first = LASTING_PODS + number * PODS_A_ROUND
    pods = [Pod(n, SERVICES, UPSTREAMS, n % 2 == 0) for n in range(first, first + PODS_A_ROUND)]
    for pod in pods:
        pod.node = f"n{pod.number % SERVICES}-virtual"
        manage(server, "PUT", "catalog/register", pod.registration())
        identity = {"ServiceIdentities": [{"ServiceName": pod.service}]}
        token = manage(server, "PUT", "acl/token", identity)
        pod.token = token["SecretID"]
        undo.callback(manage, server, "DELETE", "acl/token/" + token["AccessorID"])
        row = {"Node": pod.node, "ServiceID": pod.proxy}
        undo.callback(manage, server, "PUT", "catalog/deregister", row)
    undo.enter_context(cluster.connected(pods)).wait(limit=PATIENCE)
    sources = [{"Name": "*", "Action": "allow" if number % 3 else "deny"}]
    entry = {"Kind": "service-intentions", "Name": f"s{number % SERVICES}", "Sources": sources}
    manage(server, "PUT", "config", entry)


def instance_start(undo, agent, name, number, query=""):
    own = f"{name}-{number}"
    url = f"http://{agent.address}:8500/v1/status/leader"
    checks = [{"CheckID": own, "TTL": "25s"}, {"HTTP": url, "Interval": "5s"}]
    body = {"Name": name, "ID": own, "Address": "192.0.2.7", "Port": 80, "Checks": checks}
    manage(agent, "PUT", "agent/service/register" + query, body)
    manage(agent, "PUT", "agent/check/pass/" + own)
    manage(agent, "GET", f"health/service/{name}?cached")
    undo.callback(manage, agent, "PUT", "agent/service/deregister/" + own)


def keys_write(undo, agent, number):
    session = manage(agent, "PUT", "session/create", {"TTL": "10m"})["ID"]
    manage(agent, "PUT", f"kv/locks/{number}?acquire={session}", "held")
    undo.callback(manage, agent, "DELETE", f"kv/locks/{number}")
    undo.callback(manage, agent, "PUT", "session/destroy/" + session)
    for key in range(KEYS):
        manage(agent, "PUT", f"kv/settings/{key}", os.urandom(VALUE_BYTES // 2).hex())
    manage(agent, "GET", "kv/settings/?recurse&stale")


def size_of(agent):
    pids = agent.pids()
    files = sum(len(list(pathlib.Path(f"/proc/{pid}/fd").iterdir())) for pid in pids)
    gauges = manage(agent, "GET", "agent/metrics")["Gauges"]
    [allocated] = (g["Value"] for g in gauges if g["Name"].endswith("runtime.alloc_bytes"))
    return Size(memory_mib(pids)[1], allocated / 2**20, files)


def churn(cluster, client):
    """Yields the sizes of all agents after each round."""
    rounds, end = collections.deque(), time.monotonic() + SECONDS
    with contextlib.ExitStack() as everything:
        for number in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count()):
            begun, server = time.monotonic(), cluster.servers[number % len(cluster.servers)]
            rounds.append(undo := everything.enter_context(contextlib.ExitStack()))
            pods_start(undo, cluster, server, number)
            instance_start(undo, server, "shared", number, "?shared=true")
            instance_start(undo, client, "local", number)
            keys_write(undo, client, number)
            if len(rounds) > LIFETIME_ROUNDS:
                rounds.popleft().close()
            sizes = [size_of(agent) for agent in (*cluster.servers, client)]
            if number % ROUNDS_A_LEADER == 1:
                print(f"# round {number}: {'; '.join(map(str, sizes))}", flush=True)
                manage(server, "POST", "operator/raft/transfer-leader")
            yield sizes
            time.sleep(max(0, begun + ROUND_SECONDS - time.monotonic()))


def combined(how, sizes):
    return Size(*map(how, zip(*sizes, strict=True)))


def medians(samples):
    """Returns the usual size of each agent."""
    return [combined(statistics.median, sizes) for sizes in zip(*samples, strict=True)]


def level(f):
    """memory and open files stay level while pods, instances, locks and leaders change"""
    cluster = MeshCluster(f)
    leader, client = cluster.leader(), cluster.client("c1")
    wait_for("a leaf", lambda: manage(leader, "GET", "agent/connect/ca/leaf/first"))
    wait_for("sharing", lambda: manage(leader, "GET", "catalog/node/shared-services"))
    pods = registered(leader, LASTING_PODS, SERVICES, UPSTREAMS, is_transparent=True)
    with cluster.connected(pods) as lasting:
        samples = list(churn(cluster, client))
        lasting.wait(limit=PATIENCE)
    quarter = len(samples) // 4
    early, late = medians(samples[quarter : 2 * quarter]), medians(samples[-quarter:])
    before, after = combined(sum, early), combined(sum, late)
    print(f"# figure: in {len(samples)} rounds, four agents went from {before} to {after}")
    for old, new in zip(early, late, strict=True):
        assert new.allocated <= old.allocated * MORE_MEMORY + MORE_MIB, f"from {old} to {new}"
    assert after.resident <= before.resident * MORE_MEMORY + MORE_MIB, "the memory has grown"
    assert after.files <= before.files + MORE_FILES, "more files are open"


run_cases(level)
