"""Runs the same requests against a server of ours and a real one, both with ACLs."""
import concurrent.futures
import json
import re

from alike import PROGRAMS, Alike  # noqa: E402

from harness.agents import Cluster
from harness.network import Loopback
from harness.waits import wait_for

MASTER = "5d1c0a52-7b0e-4c59-9a41-3f6f0d1e2b77"


class Side:
    def __init__(self, agent):
        self.agent = agent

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


def compare(parts, environment=None, own=()):
    """Each part takes a Side, and yields a name, the expected status and the answer.

    The parts of `own` run only with ours."""
    def run(kind):
        cluster = Cluster(kind, Loopback(), 1, environment=environment, settings={
            "primary_datacenter": "dc1", "performance": {"raft_multiplier": 1},
            "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": MASTER}}})
        side = Side(cluster.servers[0])
        try:
            cluster.start()
            wait_for("ACLs", lambda: side.agent.get("/v1/acl/policies?token=" + MASTER))
            return {part: list(part(side)) for part in [*parts, *own * (kind == "ours")]}
        except Exception:
            print(*("# " + line for line in cluster.tails()), sep="\n")
            raise
        finally:
            cluster.end()

    alike = Alike("http")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sides = list(pool.map(run, PROGRAMS))
    for part, cases in sides[-1].items():
        title = part.__name__.replace("_", " ")
        wrong = [f"{name}: {answer}" for name, status, answer in cases if answer[0] != status]
        alike.holds(f"{title}: {len(cases)} statuses", not wrong, *wrong)
        if part in own:
            continue
        for rows in zip(*(side[part] for side in sides), strict=True):
            name = re.sub(r"(?<=localhost|127.0.0.1):\d+", ":PORT", str(rows[0][0]))
            alike.same(f"acl {title}: {name}", [answer for _, _, answer in rows], title)
    return alike.done()
