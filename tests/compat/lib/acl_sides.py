"""Runs the same requests against a server of ours and a real one, both with ACLs."""
import concurrent.futures
import json
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../cluster"))
from agents import Cluster, have, wait_for          # noqa: E402
from alike import Alike                             # noqa: E402
from network import Loopback                        # noqa: E402

MASTER = "5d1c0a52-7b0e-4c59-9a41-3f6f0d1e2b77"


class Side:
    def __init__(self, agent):
        self.agent, self.is_ours = agent, agent.kind == "ours"

    def ask(self, method, path, body=None, token=MASTER):
        """Returns the status, and the JSON or text of the answer."""
        answer = self.agent.ask(method, f"/v1/{path}?token={token}",
                                body if isinstance(body, bytes) else json.dumps(body), 60)
        is_json = answer.headers.get("Content-Type") == "application/json"
        return answer.status, answer.json() if is_json else answer.body.decode()

    def create(self, kind, **members):
        status, made = self.ask("PUT", "acl/" + kind, members)
        assert status == 200, made
        return made


def compare(net, parts, environment=None):
    """Each part takes a Side, and yields a name, the expected status and the answer."""
    def run(number, kind):
        cluster = Cluster(kind, Loopback(f"{net}.{number}"), 1, environment=environment, settings={
            "primary_datacenter": "dc1", "performance": {"raft_multiplier": 1},
            "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": MASTER}}})
        side = Side(cluster.servers[0])
        try:
            cluster.start()
            wait_for("ACLs", lambda: side.agent.get("/v1/acl/policies?token=" + MASTER), 60)
            return {part: list(part(side)) for part in parts}
        except Exception:
            print(*("# " + line for line in cluster.tails()), sep="\n")
            raise
        finally:
            cluster.end()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        ours, *reals = pool.map(run, (1, 2), filter(have, ("ours", "real")))
    alike = Alike("http")
    for part, cases in ours.items():
        title = part.__name__.replace("_", " ")
        wrong = [f"{name}: {answer}" for name, status, answer in cases if answer[0] != status]
        alike.holds(f"{title}: {len(cases)} statuses", not wrong, *wrong)
        for real in reals:
            for (name, _, answer), (_, _, theirs) in zip(cases, real[part]):
                alike.same(f"acl {title}: {name}", theirs, answer, title)
    return alike.done()
