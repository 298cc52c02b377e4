"""What one change of a service costs a server, by the size of the service.

change  20 client agents each have a blocking query for a service of 2,000 instances, then of
        20,000, and one instance changes. `growth` is the server's CPU time at the larger size,
        divided by that at the smaller one.

The server's time is without what it uses when idle, since the clients take ten times as long
to answer at the larger size. Each size has a cluster of its own; one system runs at a time.
"""

import contextlib
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import wake
from bench_cluster import Processes, instance, instances, new_mark, staged
from cluster import guarded, turns
from results import NAMES
from via import WATCHERS, ServiceFollower

ROWS = ["change"]
SIZES = (2000, 20000)
IDLE_SECONDS = 4  # two heartbeats of each client
BATCH = 20  # instances; a transaction takes 64 operations


def transactions(count, service="web"):
    """Yields the writes that register so many instances."""
    bodies = [body for _, body in instances(service, count)]
    for first in range(0, count, BATCH):
        operations = []
        for body in bodies[first : first + BATCH]:
            node = body["Node"]
            operations += [
                {"Node": {"Verb": "set", "Node": {"Node": node, "Address": body["Address"]}}},
                {"Service": {"Verb": "set", "Node": node, "Service": body["Service"]}},
                {"Check": {"Verb": "set", "Check": {"Node": node, **body["Check"]}}},
            ]
        yield "/v1/txn", operations


def idle_share(stage):
    """Returns the share of a core that the server uses while nothing changes."""
    servers = Processes(stage.servers)
    before, begun = wake.rest(servers) / 1e9, time.monotonic()
    time.sleep(IDLE_SECONDS)
    return (servers.cpu_seconds() - before) / (time.monotonic() - begun)


def one_change(stage, watchers, count, idle):
    """Returns ms to the last answer, and the CPU time of the server and of one client."""
    servers, clients, mark = Processes(stage.servers), Processes(stage.clients), new_mark()

    def wait_for(watcher):
        at, body = watcher.wait_for(mark)
        return at, body.count(b'"CheckID"')

    with ThreadPoolExecutor(len(watchers)) as pool, stage.connect() as http:
        answers = pool.map(wait_for, watchers)
        wake.rest(servers)
        before, begun = (servers.cpu_seconds(), clients.cpu_seconds()), time.monotonic()
        stage.write(http, *instance("web", 0, mark))
        times, counts = zip(*answers, strict=True)
    server, client = servers.cpu_seconds() - before[0], clients.cpu_seconds() - before[1]
    server -= idle * (time.monotonic() - begun)
    assert set(counts) == {count}, "instances are missing"
    return (max(times) - begun) * 1e3, server * 1e3, client * 1e3 / len(watchers)


def samples_of(kind, count, rounds):
    cluster = [kind], 1, WATCHERS, False, list(transactions(count))
    with staged(*cluster) as (stage,), contextlib.ExitStack() as held:
        watchers = [ServiceFollower(stage, client) for client in stage.clients]
        for watcher in watchers:
            held.callback(watcher.http.close)
            watcher.poll("&stale")
        one_change(stage, watchers, count, 0)  # warm up: the agents subscribe
        idle = idle_share(stage)
        return [guarded(one_change, stage, watchers, count, idle) for _ in range(rounds)]


def samples_at(count, kinds, options):
    samples = {}
    for kind, rounds in turns(kinds, options):
        taken = guarded(samples_of, kind, count, rounds)
        samples.setdefault(NAMES[kind], []).extend([taken] if isinstance(taken, str) else taken)
    return samples


def with_growth(small, large):
    """A sample that has failed is a text."""
    costs = [sample[1] for sample in small if not isinstance(sample, str)]
    if not costs:
        return small
    usual = statistics.median(costs)
    return [one if isinstance(one, str) else (*one, one[1] / usual) for one in large]


def lines(rows, kinds, options):
    """Yields the arguments of report()."""
    if "change" not in rows:
        return
    small, large = (samples_at(count, kinds, options) for count in SIZES)
    units = [("ms to last", 0), ("server ms", 2), ("client ms", 1)]
    yield f"change, {SIZES[0]:,} inst.", small, units
    large = {name: with_growth(small[name], samples) for name, samples in large.items()}
    yield f"change, {SIZES[1]:,} inst.", large, [*units, ("growth", 2)]
