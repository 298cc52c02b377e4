#!/usr/bin/env python3
"""Compares the verdicts of checks on a server that cuts, stalls, resets or garbles its answers.

lib/exchange_sets.py makes the exchanges, and all of them are checked at once. Consul 1.8.7 has
no HTTP/2 pings, so this program runs again through newer.py for those. With the real Consul,
SEED=N picks other bytes. Prints TAP.
"""

import os
import random
import subprocess
import sys
from pathlib import Path

from alike import Alike
from exchange_sets import grpc, http, pings
from faulty_server import serve
from pair import Agent, Pair, until
from record import IS_NEWER

# The timeout of each round, in seconds. A busy machine can make a good answer late, so an
# exchange whose verdicts differ is played again with more time.
TIMEOUTS = (2, 4, 10)
CHECKS_PER_SERVICE = 100


class Checking(Agent):
    def config(self):
        return {"check_update_interval": "0s", "log_level": "err"}


def definition(exchange, address, timeout):
    check = {"CheckID": exchange.name, "Interval": "3s", "Timeout": f"{timeout}s"}
    check["TLSSkipVerify"] = has_tls = exchange.tls is not None
    if exchange.kind == "HTTP":
        url = f"{'https' if has_tls else 'http'}://{address}/"
        return check | {"HTTP": url, "Method": exchange.method}
    switch = "GRPCUseTLS" if exchange.kind == "GRPC" else "H2PingUseTLS"
    return check | {exchange.kind: address, switch: has_tls}


def results(agent, checks):
    """Run the checks, and return what the agent says of each."""
    starts = range(0, len(checks), CHECKS_PER_SERVICE)
    for start in starts:
        service = {"Name": f"s{start}", "Checks": checks[start : start + CHECKS_PER_SERVICE]}
        status, text = agent.call("PUT", "/v1/agent/service/register", service)
        assert status == 200, text
    silent = "/v1/agent/checks?filter=Output==%22%22"
    until("a run of each check", lambda: not agent.json(silent))
    found = agent.json("/v1/agent/checks")
    for start in starts:
        agent.call("PUT", f"/v1/agent/service/deregister/s{start}")
    return found


def verdict(exchange, result):
    """Returns the status, and the output too if it lacks the exchange's words."""
    if exchange.words in result["Output"]:
        return result["Status"]
    return f"{result['Status']}: {result['Output']}"


def is_settled(alike, exchange, verdicts):
    if exchange.ours:
        return verdicts[-1] == exchange.ours
    return alike.is_settled(f"exchange {exchange.name}", verdicts)


def compare(alike, pair, exchanges):
    address = pair.network + "9"
    ports = serve(address, pair.folder, exchanges)
    verdicts, left = {}, exchanges
    for timeout in TIMEOUTS:
        checks = [definition(one, f"{address}:{ports[one.name]}", timeout) for one in left]
        sides = [results(agent, checks) for agent in pair]
        for one in left:
            verdicts[one] = [verdict(one, side[one.name]) for side in sides]
        left = [one for one in left if not is_settled(alike, one, verdicts[one])]
        if not left:
            break
    for one in exchanges:
        if not alike.same(f"exchange {one.name}", verdicts[one], one.name.partition(":")[0]):
            for side in sides:
                alike.tap.note(f"{one.name}: {side[one.name]['Output']!a}")
    wrong = [f"{one.name}: {verdicts[one][-1]}" for one in left if one.ours]
    alike.holds("we give the verdicts that differ on purpose", not wrong, *wrong)


def newer_compare(alike):
    """Compare the pings with the record of Consul 1.14.3."""
    command = [sys.executable, Path(__file__).with_name("newer.py"), "exchanges"]
    environment = os.environ | {"LIVE": "", "RECORD": "", "SEED": ""}
    done = subprocess.run(command, env=environment, capture_output=True, text=True)
    alike.holds("pings end as in Consul 1.14.3", done.returncode == 0, *done.stdout.splitlines())


def main():
    seed = os.environ.get("SEED")
    alike = Alike("http", is_usual=not seed)
    sets = (pings,) if IS_NEWER else (http, grpc)
    exchanges = [one for make in sets for one in make(random.Random(int(seed or 1)))]
    with Pair("exchanges", ["-dev"], Checking) as pair:
        compare(alike, pair, sorted(exchanges, key=lambda one: one.name))
    if not IS_NEWER:
        newer_compare(alike)
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
