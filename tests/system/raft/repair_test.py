#!/usr/bin/env python3
"""The repair of damage costs no more than the damage has destroyed, and shows no old state."""

import contextlib
import time
from concurrent.futures import ThreadPoolExecutor

from harness import acls, api, damage
from harness.background import Loop
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import own_fault, wait_for_kind
from harness.damage import snapshot
from harness.federation import MAKING
from harness.lookups import SERVFAIL, resolve
from harness.processes import kill_daemon
from harness.raft import keys, term, write
from harness.raft_logs import empty
from harness.repairs import (
    QUICK,
    RENEWED,
    RESTARTS,
    SET_ASIDE,
    STEADY,
    bury,
    flip_entry,
    have,
    kill_all,
    leader_of,
    lone,
    never_logged,
    put,
    raft,
    share,
    start_all,
    stat,
    still_leads,
    three,
    wait_for_log,
    wait_until_whole,
)
from harness.waits import Unanswered, wait_for

# --- Damage at a running server. ---


def damaged_leader_fills(f, make_newcomer):
    leader, follower, other = three(f, STEADY)
    put(leader, "twice", b"the-first-value")
    put(leader, "twice", b"the-second-value")
    bury(leader)
    before = term(leader)
    flip_entry(leader, b"the-first-value")
    newcomer = make_newcomer(follower)
    wait_for_kind(leader, "disk-damaged")
    share(leader, [other, newcomer], "new")
    wait_until_whole(newcomer)
    same(api.value(newcomer, "twice"), "the-second-value")
    still_leads(leader, before)
    never_logged(leader, *RESTARTS)
    leader.kill()
    leader.start()
    have([leader], "old", "new")
    never_logged(leader, SET_ASIDE)


def follower_replaced(f):
    """a leader with a damaged old entry stays, and fills a new server"""

    def replace(follower):
        follower.call("PUT", "agent/leave")
        follower.stop()
        return f.server("ours", "new", "dc1", expect=3, performance=STEADY)

    damaged_leader_fills(f, replace)


def follower_emptied(f):
    """a leader with a damaged old entry stays, and fills an emptied server"""

    def restart_empty(follower):
        empty(follower)
        follower.start()
        return follower

    damaged_leader_fills(f, restart_empty)


def scrub(f):
    """an idle server finds a damaged entry and a damaged snapshot, and mends both as it runs"""
    server = lone(f, raft_snapshot_interval="100ms")
    put(server, "kept", b"the-kept-value")
    wait_for("a checkpoint", lambda: b"the-kept-value" in raft(server, "raft.db").read_bytes())
    flip_entry(server, b"the-kept-value")
    wait_for_log(server, RENEWED)
    contains(wait_for("the fault", lambda: own_fault(server, "disk-damaged"))["Cause"], "checksum")
    damage.flip(damage.newest_snapshot(server), b"the-kept-value")
    wait_for("a new snapshot", lambda: list(raft(server).glob("snapshots/*.damaged")))
    never_logged(server, *RESTARTS)
    server.kill()
    server.start()
    have([server], "old")
    same(api.value(server, "kept"), "the-kept-value")
    never_logged(server, SET_ASIDE)


# --- Answers during a repair. ---


class UnchangedAnswers:
    """Asks a server for a key, a service and by a deleted token. Only errors may differ."""

    def __init__(self, server, secret):
        self.server, self.secret = server, secret
        self.rounds = self.answered = 0
        self.wanted = wait_for("answers", lambda: all(seen := self.look()) and seen)

    def read(self, query):
        with contextlib.suppress(Unanswered):
            answer = self.server.ask("GET", "/v1/kv/watched?raw&stale" + query, timeout=3)
            if answer.status < 500:
                body = answer.body.removeprefix(MAKING.encode())
                return answer.status, body, answer.headers["X-Consul-Index"]
        return None

    def look(self):
        """Returns the three answers, with None for an error."""
        found = resolve(self.server.address, "web.service.consul", 3)
        is_error = found[0] in (None, SERVFAIL)
        return self.read(""), None if is_error else found, self.read("&token=" + self.secret)

    def compare(self):
        seen = self.look()
        for got, wanted in zip(seen, self.wanted, strict=True):
            same(got or wanted, wanted)
        self.rounds += 1
        self.answered += all(seen)

    def running(self):
        self.loop = Loop("the watcher", self.compare, 0.02)
        return self.loop

    def wait_for_more(self, counter, count):
        goal = getattr(self, counter) + count
        wait_for(counter, lambda: self.loop.failures or getattr(self, counter) >= goal)


def watched_follower(f, has_snapshot):
    """Returns a follower whose log is damaged before three changes, the others, and a watcher."""
    leader, victim, other = three(f, **acls.settings({"default": acls.MASTER}))
    wait_for("ACLs", lambda: acls.outcome(leader, acls.MASTER, "acl/tokens") == "ok")
    token = acls.token(leader, acls.policy(leader, "keys", 'key_prefix "" { policy = "read" }'))
    api.register(leader, "web", "192.0.2.10")
    put(leader, "watched", b"before")
    share(leader, [victim], "before")
    if has_snapshot:
        snapshot(victim)
    put(leader, "spoiled", b"the-spoiled-value")
    api.register(leader, "web", "192.0.2.20")
    acls.manage(leader, "DELETE", "acl/token/" + token["AccessorID"])
    put(leader, "watched", b"after")
    share(leader, [victim, other], "after")
    watcher = UnchangedAnswers(victim, token["SecretID"])
    key, service, refusal = watcher.wanted
    same((key[1], service[1], refusal[0]), (b"after", ["192.0.2.20"], 403))
    flip_entry(victim, b"the-spoiled-value")
    return victim, [leader, other], watcher


def filled(victim, others, watcher):
    share(others[0], [victim], "filled")
    wait_until_whole(victim)
    watcher.wait_for_more("answered", 5)


def state_stays_with_leader(f):
    """a server whose raftd has lost entries shows no older state while a leader fills it"""
    victim, others, watcher = watched_follower(f, has_snapshot=False)
    with watcher.running():
        kill_daemon(victim, "raftd")
        wait_for_log(victim, SET_ASIDE)
        filled(victim, others, watcher)
    never_logged(victim, "state is being rebuilt")


def state_stays_without_leader(f):
    """without a leader it keeps its state, and a new catalogd shows no older one"""
    victim, others, watcher = watched_follower(f, has_snapshot=True)
    with watcher.running():
        for other in others:
            other.kill()
        kill_daemon(victim, "raftd")
        wait_for_kind(victim, "log-incomplete")
        watcher.wait_for_more("answered", 10)
        kill_daemon(victim, "catalogd")
        wait_for_log(victim, "restoring snapshot")
        watcher.wait_for_more("rounds", 3)
        start_all(others)
        filled(victim, others, watcher)


def catalogd_restarts_too(f):
    """no older state shows if catalogd restarts while a leader fills the log"""
    victim, others, watcher = watched_follower(f, has_snapshot=True)
    with watcher.running():
        kill_daemon(victim, "raftd")
        wait_for("the salvage", lambda: SET_ASIDE in victim.logged(), every=0.005)
        kill_daemon(victim, "catalogd")
        filled(victim, others, watcher)


def all_killed(f):
    """a server that is killed just after a write shows no older state while it awaits a leader"""
    first, *others = servers = three(f, STEADY)
    for number in range(20):
        share(first, servers, f"key-{number}")
    shown = keys(first)
    kill_all(servers)
    gives_up_at = time.monotonic() + 2 * STEADY["raft_multiplier"]
    first.start()
    stat(first, "applied_index")
    early = first.ask("GET", "/v1/kv/k/?keys&stale")
    if early.status < 500 and time.monotonic() < gives_up_at:
        same(len(early.json()) if early.status == 200 else 0, len(shown))
    wait_for("its old state", lambda: isinstance(first.get("/v1/catalog/nodes?stale"), list))
    start_all(others)
    have(servers, *shown)


# --- Votes after a repair. ---


def two_snapshots(servers):
    """Take two snapshots at each server, between writes, and kill all."""
    for key in ("first", "second"):
        share(servers[0], servers, key)
        for server in servers:
            snapshot(server)
    share(servers[0], servers, "third")
    kill_all(servers)


def newest_snapshots_damaged(servers, victims, started):
    two_snapshots(servers)
    for victim in victims:
        damage.flip(damage.newest_snapshot(victim), b"k/second")
    start_all(started)
    have(started, "old", "first", "second", "third")
    for victim in victims:
        wait_for_kind(victim, "disk-damaged")
        never_logged(victim, "log-incomplete")


def two_lose_nothing(f):
    """two servers whose newest snapshots are damaged have lost nothing, and elect a leader"""
    servers = three(f)
    newest_snapshots_damaged(servers, servers[:2], servers)


def one_loses_nothing(f):
    """a server whose newest snapshot is damaged votes while another is down"""
    servers = three(f)
    newest_snapshots_damaged(servers, servers[:1], servers[:2])


def lone_loses_nothing(f):
    """a lone server whose newest snapshot is damaged starts by itself"""
    servers = [lone(f)]
    newest_snapshots_damaged(servers, servers, servers)


def two_know_their_ends(f):
    """two servers that have lost an entry in the middle wait for the third, and vote for it"""
    servers = whole, *victims = three(f, STEADY)
    put(whole, "middle", b"the-middle-value")
    share(whole, servers, "last")
    for victim in victims:
        victim.stop()  # which moves the write-ahead log into raft.db
    whole.kill()
    for server in servers:
        server.settings["performance"] = QUICK
    for victim in victims:
        flip_entry(victim, b"the-middle-value")
        victim.start()
    for victim in victims:
        found = wait_for("the fault", lambda v=victim: own_fault(v, "log-incomplete"))
        contains(found["Cause"], "votes only for a server whose log reaches")
    whole.start()
    have(servers, "old", "last")
    for victim in victims:
        wait_until_whole(victim)
    whole.kill()
    have(victims, "old", "last")
    same(api.value(victims[0], "middle"), "the-middle-value")


# --- An interrupted restore. ---


def restore_alone(servers, archive):
    """Let the leader restore while its followers are stopped. Returns it, or None if too late."""
    leader = leader_of(servers)
    followers = [server for server in servers if server is not leader]
    for follower in followers:
        follower.pause()
    with ThreadPoolExecutor(1) as pool:
        asked = pool.submit(leader.put, "/v1/snapshot", archive, 60)
        wait_for("its end", lambda: asked.done() or "restored user snapshot" in leader.logged())
        if "restored user snapshot" in leader.logged():
            wait_for("its mark", (raft(leader) / "restore.unconfirmed").exists)
            kill_all(servers)
            return leader
    for follower in followers:
        follower.resume()
    return None


def interrupted_restore(servers, archive):
    share(servers[0], servers, "new")
    old_leader = wait_for("a restore", lambda: restore_alone(servers, archive), 120)
    others = [server for server in servers if server is not old_leader]
    for server in servers:
        server.settings["performance"] = QUICK
    start_all(others)
    share(others[0], others, "later")
    old_leader.start()
    wait_for_kind(old_leader, "restore-erased")
    share(others[0], servers, "last")
    wait_until_whole(old_leader)
    same(keys(old_leader), ["last", "later", "new", "old"])
    same([own_fault(server, "committed-erased") for server in servers], [None] * 3)
    others[0].kill()
    write(old_leader, "needs-it")


def restore_of_lower_index(f):
    """a leader whose restore nobody has taken erases it, says so, and is filled"""
    servers = three(f, STEADY)
    interrupted_restore(servers, servers[0].call("GET", "snapshot"))


def restore_of_higher_index(f):
    """it does so too if the backup is far ahead of the cluster's log"""
    servers = three(f, STEADY)
    source = f.server("ours", "source", "dc1", retry_join=[])
    for _ in range(150):
        write(source, "of-the-backup")
    archive = source.call("GET", "snapshot")
    assert stat(source, "applied_index") > 2 * stat(servers[0], "applied_index")
    source.kill()
    interrupted_restore(servers, archive)


if __name__ == "__main__":
    run_cases(
        restore_of_higher_index,
        restore_of_lower_index,
        follower_replaced,
        follower_emptied,
        two_know_their_ends,
        state_stays_without_leader,
        state_stays_with_leader,
        catalogd_restarts_too,
        all_killed,
        two_lose_nothing,
        one_loses_nothing,
        scrub,
        lone_loses_nothing,
    )
