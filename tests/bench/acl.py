"""The row `acl` of bench.py: reads with ACLs on beside the same without, for each system.

There are 1,000 tokens, each with 5 of 100 policies; every request picks one at random.
"""
import contextlib
import itertools
import json
import os
import random
import tempfile

from cluster import NAMES
from https import sampled

MASTER = "5ec2e700-0000-4000-8000-00000000bbbb"
SECRET = "5ec2e700-0000-4000-8000-%012d"
RULES = 'key_prefix "team-%d/" { policy = "write" }\n' + "".join(
    f'{what} {{ policy = "read" }}\n'
    for what in ('key_prefix "bench/"', 'node_prefix ""', 'service "web"'))
SCRIPT = """
request = function()
    local token = math.random(1, 1000)
    %s
    return wrk.format(nil, %s)
end
"""
HEADERS = {"ACLs off": "",
           "ACLs on": 'wrk.headers["X-Consul-Token"] = string.format("%s", token)' % SECRET}
PATHS = {"KV GET, own key": '"/v1/kv/bench/" .. token',
         "KV GET, any key": '"/v1/kv/bench/" .. math.random(1, 1000)',
         "health": '"/v1/health/service/web?passing"'}
SETTINGS = ('primary_datacenter = "dc1" acl { enabled = true default_policy = "deny" '
            f'tokens {{ master = "{MASTER}" agent = "{MASTER}" default = "{MASTER}" }} }}')


def tokens_make(system):
    pick = random.Random(1)
    for n in range(100):
        system.call("PUT", "/v1/acl/policy", json.dumps({"Name": f"p{n}", "Rules": RULES % n}))
    for n in range(1, 1001):
        system.call("PUT", "/v1/acl/token", json.dumps({
            "SecretID": SECRET % n,
            "Policies": [{"Name": f"p{p}"} for p in pick.sample(range(100), 5)]}))
    system.call("PUT", "/v1/agent/token/default", json.dumps({"Token": SECRET % 1}))


def written(system, text):
    path = os.path.join(system.folder, "load")
    with open(path, "w") as file:
        file.write(text)
    return path


def lines(kinds, options, bench):
    """Yields the arguments of report(); `bench` is the module with the loads."""
    with tempfile.TemporaryDirectory(prefix="proconsul-bench-") as folder, contextlib.ExitStack() as held:
        os.chmod(folder, 0o755)
        systems = {}
        for n, (mode, kind) in enumerate(itertools.product(HEADERS, kinds), 1):
            system = bench.System(f"{kind} {mode}", bench.binary(kind), f"127.60.86.{n}", folder)
            held.callback(system.stop)
            system.start(*(["-hcl", SETTINGS] if mode == "ACLs on" else []))
            bench.fill(system)
            if mode == "ACLs on":
                tokens_make(system)
            systems[mode, kind] = system
        loads = {title: (bench.wrk, {mode: SCRIPT % (headers, path) for mode, headers in HEADERS.items()})
                 for title, path in PATHS.items()}
        loads["DNS"] = bench.dnsperf, dict.fromkeys(HEADERS, "web.service.consul A\n")
        for title, (load, texts) in loads.items():
            takes = {(mode, kind): (lambda seconds, s, file: load(s, seconds, file), system,
                                    written(system, texts[mode]))
                     for (mode, kind), system in systems.items()}
            for take, *arguments in takes.values():
                take(options.seconds + 1, *arguments)  # warm up
            samples = sampled(options, takes)
            for mode in HEADERS:
                yield (f"{title}, {mode}", {NAMES[kind]: samples[mode, kind] for kind in kinds},
                       [("req/s", 0), ("CPU us/req", 1)])
