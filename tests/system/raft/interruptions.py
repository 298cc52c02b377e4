"""The interruptions of interruptions_test.py, and what they may make an agent forget.

An interruption gets a ComparedCluster, one of its agents, and the arguments of its row in
INTERRUPTIONS. FORGOTTEN is the only list of exceptions.
"""

import re
import signal
from pathlib import Path

from interrupted_clusters import KINDS, handled

from harness import agents
from harness.acls import MASTER, manage
from harness.comparisons import same
from harness.processes import DAEMONS, restart_daemon
from harness.programs import binary, run
from harness.settling import settle
from harness.waits import soon, wait_for


def restart_daemons(_, agent, daemon=None):
    """Runs `proconsul restart` for one daemon, or for all."""
    names = [daemon] if daemon else []
    run(binary(agent.kind), "restart", "-run-dir=" + agent.find_run_dir(), *names)


def await_event_clock(c, agent):
    """Waits until Serf's file has the time of the last event, if peers could send that again."""
    if len(c.agents) == 1:
        return
    last = int(c.get(agent, "agent/self")["Stats"]["serf_lan"]["event_time"]) - 1

    def is_saved():
        text = Path(agent.data, "serf/local.snapshot").read_text()
        return max(map(int, re.findall(r"event-clock: (\d+)", text)), default=0) >= last

    wait_for(f"{agent.name} saves its event clock", is_saved)


def kill_daemon(c, agent, daemon):
    if daemon == "gossipd":
        await_event_clock(c, agent)
    restart_daemon(agent, daemon, signal.SIGKILL)


def restart_agent(_, agent):
    assert agent.stop(limit=90), f"{agent.name} does not stop"
    agent.start()


def kill_agent(c, agent):
    await_event_clock(c, agent)
    agent.kill()
    agent.start()


def reload_agent(c, agent):
    """Reloads, and waits until the handler has got the agent's events again (see FORGOTTEN)."""
    count, events = len(handled(agent)), c.events(agent)
    agents.reload(agent, "-token=" + MASTER)
    soon(lambda: handled(agent)[count:], events)
    c.repeats[agent.name].update(range(count, count + len(events)))


def snapshot(c, agent, then_kill=None):
    """Has the leader take a snapshot. A daemon that is killed then begins with that snapshot."""
    manage(agent, "GET", "snapshot")
    if then_kill:
        kill_daemon(c, c.settle(), then_kill)


def restore(_, agent):
    """Restores a new backup, which must undo a write that has followed it."""
    backup = manage(agent, "GET", "snapshot")
    same(manage(agent, "PUT", "kv/after-the-backup", "1"), True)
    manage(agent, "PUT", "snapshot", backup)


def replace_leader(c, _):
    """Stops the leader's processes until the other servers have elected another."""
    leader = c.settle()
    leader.pause()
    others = [one for one in c.agents.values() if one is not leader]
    soon(lambda: any(map(leads, others)), True)
    settle(*others, token=MASTER)
    leader.resume()


def leads(agent):
    return manage(agent, "GET", "agent/self")["Stats"]["consul"]["leader"] == "true"


ALL, WITH_DISK = tuple(KINDS), ("client", "servers")

# A row has the interruption, its arguments, and the kinds of clusters that get it.
INTERRUPTIONS = (
    *((restart_daemons, {"daemon": daemon}, ALL) for daemon in DAEMONS),
    *((kill_daemon, {"daemon": daemon}, ALL) for daemon in DAEMONS),
    (restart_daemons, {}, ALL),
    (restart_agent, {}, WITH_DISK),
    (kill_agent, {}, WITH_DISK),
    (reload_agent, {}, ALL),
    (snapshot, {}, ALL),
    (snapshot, {"then_kill": "catalogd"}, ALL),
    (snapshot, {"then_kill": "raftd"}, ALL),
    (restore, {}, ALL),
    (replace_leader, {}, ("servers",)),
)


def forget_events(calm, interrupted, name):
    for c in calm, interrupted:
        c.old_events[name].update(calm.events(calm.agents[name]))


def forget_tokens(calm, _, name):
    agent = calm.agents[name]
    if not agent.settings["acl"]["enable_token_persistence"]:
        for kind in "default", "agent_master":
            manage(agent, "PUT", "agent/token/" + kind, {"Token": ""})


NEW_AGENT = [(restart_agent, {}), (kill_agent, {})]

# What Consul forgets too. A row has the reason, the interruptions, and a function that makes the
# calm cluster forget the same. A row without these says where the test allows for it.
FORGOTTEN = (
    (
        "The list of past events is only in memory, so any crash of Consul empties it.",
        [*NEW_AGENT, (kill_daemon, {"daemon": "gossipd"})],
        forget_events,
    ),
    (
        "Without enable_token_persistence, a start and a reload take the tokens of the files.",
        [*NEW_AGENT, (reload_agent, {})],
        forget_tokens,
    ),
    (
        "Serf's file is flushed only every 500 ms, so after a crash peers may deliver the last "
        "events again. Kills wait for that flush in await_event_clock().",
        [],
        None,
    ),
    (
        "A reload makes all watches anew, so handlers get the listed events again. "
        "reload_agent() demands exactly these.",
        [],
        None,
    ),
    (
        "The port of a file's sidecar is not saved, but chosen at each start. "
        "sidecar_ports() demands only that no other sidecar has it.",
        [],
        None,
    ),
    (
        "A start and a reload read the files again, which undoes changes to their services. "
        "So no call registers or deregisters such a service through the API.",
        [],
        None,
    ),
    (
        "Timers of sessions and TTL checks begin anew, and a replayed log repeats lock delays. "
        "So TTLs outlast the test, and lock delays end before the next call.",
        [],
        None,
    ),
)
