"""Sets the clocks of enrolled agents, and waits for their renewed certificates."""

import ssl
import time

from harness.agents import Clock
from harness.enrollment import MASTER
from harness.waits import wait_for

HOUR, DAY = 3600, 86400
OPEN = {"enabled": True, "default_policy": "allow", "tokens": {"master": MASTER, "agent": MASTER}}


def clocked(f, offset=0):
    def prepare(agent):
        agent.clock = Clock(agent, f.folder, agent.name + ".clock")
        agent.clock.set(offset)

    return prepare


def life_left(site, agent):
    """Returns the seconds from the true time to the end of an agent's certificate, or 0."""
    served = site.served(agent)
    return ssl.cert_time_to_seconds(served["notAfter"]) - time.time() if served else 0


def until_it_lasts(site, agent, seconds):
    wait_for(f"a later certificate of {agent.name}", lambda: life_left(site, agent) > seconds)
