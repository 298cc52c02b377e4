"""Tokens and policies for the tests of clusters with ACLs (agents are those of federation.py)."""
import json
import sys

import network
from agents import ROOT, Unanswered, need_real, wait_for
from federation import Federation
from tap import Tap
from waiting import NotYet

sys.path.append(ROOT + "/tests/lib")

from runner.permits import CasePool

REAL = "real"
MASTER = "6d617374-6572-4000-8000-000000000000"
DENIED, NOT_FOUND = "Permission denied", "ACL not found"
LEGACY = "The ACL system is currently in legacy mode."


def settings(tokens=None, **acl):
    """The settings of an agent that denies by default, and whose primary datacenter is dc1."""
    return {"primary_datacenter": "dc1",
            "acl": {"enabled": True, "default_policy": "deny", "token_ttl": "500ms",
                    "policy_ttl": "500ms", "role_ttl": "500ms",
                    "tokens": {"master": MASTER, "agent": MASTER, **(tokens or {})}, **acl}}


def with_token(path, secret):
    return f"{path}{'&' if '?' in path else '?'}token={secret}"


def manage(agent, method, path, body=None):
    return agent.call(method, with_token(path, MASTER), body)


def outcome(agent, secret, path, method="GET", body=None):
    """Returns "ok", or the error of a request without the prefixes that forwarding adds."""
    try:
        answer = agent.ask(method, "/v1/" + with_token(path, secret),
                           None if body is None else json.dumps(body), timeout=40)
    except Unanswered as why:
        return str(why)
    if answer.status == 200:
        return "ok"
    return answer.body.decode().replace("rpc error making call: ", "") or str(answer.status)


def soon(get, wanted, limit=None):
    """Wait until get() returns what is wanted."""
    def is_so():
        got = get()
        if got != wanted:
            raise NotYet(repr(got))
        return True

    wait_for(f"the result {wanted!r}", is_so, limit)


def expect(wanted, agent, *request):
    """Wait until a request has this outcome."""
    soon(lambda: (agent.name, request, outcome(agent, *request)), (agent.name, request, wanted))


def policy(agent, name, rules, **fields):
    return manage(agent, "PUT", "acl/policy", {"Name": name, "Rules": rules, **fields})


def links(*objects):
    return [{"ID": one["ID"]} for one in objects]


def token(agent, *policies, **fields):
    return manage(agent, "PUT", "acl/token", {"Policies": links(*policies), **fields})


def tags(agent, pool=""):
    """The tag acls of each live member."""
    members = agent.get("/v1/" + with_token("agent/members" + pool, MASTER)) or []
    return {m["Name"]: m["Tags"]["acls"] for m in members if m["Status"] == 1}


def tell(stories):
    """Run stories at the same time, each with agents of its own; arguments select by name.

    Under tests/run each story waits for a permit.
    A story that gets REAL as an argument is skipped without the real Consul.
    """
    network.private()
    loopback = network.Loopback()

    def run(number, story, *arguments):
        if REAL in arguments:
            need_real()
        with Federation(loopback, 1 + 10 * number) as f:
            try:
                story(f, *arguments)
                f.check_no_crash()
            except AssertionError as error:
                tails = [f"{a.name}: {line}" for a in f.agents
                         for line in a.logged().splitlines()[-5:]]
                raise RuntimeError("\n".join(tails)) from error

    with Tap() as tap, CasePool(4) as pool:
        runs = {name: pool.submit(run, number, *story)
                for number, (name, story) in enumerate(stories.items())
                if " ".join(sys.argv[1:]) in name}
        for name, one in runs.items():
            tap.test(name, one.result)
