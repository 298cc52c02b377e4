#!/usr/bin/env python3
"""DNS for prepared queries, from a client's views and from a server's cache."""

from harness import acls, network
from harness.acls import manage
from harness.api import get, metric, register
from harness.cases import run_in_order
from harness.clusters import MEASURED
from harness.comparisons import same
from harness.federation import Federation
from harness.lookups import AAAA, NOERROR, NXDOMAIN, SERVFAIL, A, question, resolve
from harness.tap import Tap
from harness.waits import soon, wait_for

RULES = 'node_prefix "" { policy = "read" } service_prefix "open" { policy = "read" }'
NOTHING = (NXDOMAIN, [])
NO_RECORDS = (NOERROR, [])
EXECUTIONS = "prepared_query_execute_count"


def found(*numbers):
    return NOERROR, sorted(f"192.0.2.{number}" for number in numbers)


def instance(agent, service, number, status="passing", **fields):
    body = {
        "Node": f"{service}-{number}",
        "Address": f"192.0.2.{number}",
        "Service": {"Service": service, **fields},
        "Check": {"Name": "up", "ServiceID": service, "Status": status},
    }
    manage(agent, "PUT", "catalog/register", body)


class QueriedAgents:
    """A server and its client, whose DNS may read the services whose names begin with "open"."""

    def __init__(self, f):
        self.f = f
        self.server = f.server("ours", "s", "dc1", **self.settings())
        self.client = f.client("ours", "c", "dc1", **self.settings())
        self.agents = self.client, self.server
        path = "/v1/" + acls.with_token("kv/ready", acls.MASTER)
        wait_for("a write", lambda: self.client.put(path, b"1"))
        policies = acls.links(acls.policy(self.server, "dns", RULES))
        manage(self.server, "PUT", "acl/token/" + acls.ANONYMOUS, {"Policies": policies})

    def settings(self):
        return {**acls.settings({"agent_master": acls.AGENT_MASTER}), **MEASURED}

    def create(self, name, service, **fields):
        """Return a function that replaces the fields of the new query, or else deletes it."""
        query = {"Name": name, "Service": service, **fields}
        path = "query/" + manage(self.server, "POST", "query", query)["ID"]

        def edit(agent=self.server, **changes):
            manage(agent, "PUT" if changes else "DELETE", path, {**query, **changes})

        return edit

    def executions(self):
        return metric(self.server, EXECUTIONS)

    def shows(self, name, wanted):
        for agent in self.agents:
            soon(lambda a=agent: resolve(a.address, name + ".query.consul"), wanted)

    def is_cached(self, name, wanted):
        """The client must not ask the server, nor the server's dnsd its catalogd."""

        def growth(agent, counter):
            before = metric(self.server, counter)
            for _ in range(3):
                same(resolve(agent.address, name + ".query.consul"), wanted)
            return metric(self.server, counter) - before

        return growth(self.client, EXECUTIONS) == 0 and growth(self.server, "client_rpc") == 0

    def caches(self, name, wanted):
        self.shows(name, wanted)
        wait_for(f"{name} is cached", lambda: self.is_cached(name, wanted))


def shuffled(s):
    """a cached query gives each question other instances, and no more than fit"""
    for number in range(12):
        instance(s.server, "open-web", number)
    s.create("web", {"Service": "open-web"}, DNS={"TTL": "7s"})
    s.caches("web", found(*range(12)))
    for agent in s.agents:
        firsts = set()
        for _ in range(8):
            text = agent.dig("+noedns", "+noall", "+answer", "web.query.consul")
            records = [line.split() for line in text.splitlines()]
            same([record[1] for record in records], ["7"] * 3)
            firsts.add(records[0][4])
        assert len(firsts) > 1, firsts
    path = "query/web/execute?stale&limit=1"
    firsts = {get(s.client, path).json()["Nodes"][0]["Node"]["Node"] for _ in range(8)}
    assert len(firsts) > 1, firsts


def changes(s):
    """it follows its instances, their floor, its edits, and its deletion"""
    s.caches("edited", NOTHING)
    for number in (1, 2):
        instance(s.server, "open-db", number, Tags=[f"v{number}"])
    edit = s.create("edited", {"Service": "open-db"})
    s.caches("edited", found(1, 2))
    s.caches("_edited._tcp", found(1, 2))
    instance(s.server, "open-db", 1, "critical", Tags=["v1"])
    s.caches("edited", found(2))
    manage(s.server, "PUT", "catalog/floors/open-db?percent=90")
    s.caches("edited", found(1, 2))
    edit(Service={"Service": "open-db", "Tags": ["!v1"]})
    s.caches("edited", found(2))
    proxy = {"Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "open-db"}}
    edit(Service={"Service": "open-db", "Connect": True})
    s.caches("edited", NOTHING)
    register(s.server, "open-proxy", "192.0.2.3", **proxy)
    s.caches("edited", found(3))
    edit()
    s.caches("edited", NOTHING)


def own_writes(s):
    """the client shows its own writes at once, also the end of a query's session"""

    def ask():
        return resolve(s.client.address, "mine.query.consul")

    instance(s.server, "open-mine", 1)
    for _ in range(3):
        body = {"Node": "open-mine-1", "Checks": []}
        session = manage(s.server, "PUT", "session/create", body)["ID"]
        edit = s.create("mine", {"Service": "open-mine"}, Session=session)
        s.caches("mine", found(1))
        instance(s.client, "open-mine", 1, "critical")
        same(ask(), NOTHING)
        instance(s.client, "open-mine", 1)
        same(ask(), found(1))
        edit(s.client, Service={"Service": "open-none"})
        same(ask(), NOTHING)
        edit(s.client, Service={"Service": "open-mine"})
        same(ask(), found(1))
        manage(s.client, "PUT", "session/destroy/" + session)
        same(ask(), NOTHING)


def templates(s):
    """each name of a template has its own answer, until a better match is created"""
    for number in (1, 2):
        instance(s.server, f"open-t{number}", number)
    template = {"Type": "name_prefix_match", "Regexp": "^t-(.*)$"}
    s.create("t-", {"Service": "open-t${match(1)}"}, Template=template)
    s.caches("t-1", found(1))
    s.caches("t-2", found(2))
    edit = s.create("t-1", {"Service": "open-t2"})
    s.caches("t-1", found(2))
    edit()
    s.caches("t-1", found(1))


def own_token(s):
    """a query shows what its own token may read, for as long as it has that token"""
    instance(s.server, "secret", 1)
    policy = acls.policy(s.server, "all", acls.READ_ALL)
    token = acls.token(s.server, policy)
    edit = s.create("secret", {"Service": "secret"})
    s.caches("secret", NOTHING)
    for secret, wanted in ((token["SecretID"], found(1)), ("", NOTHING)) * 10:
        edit(s.client, Token=secret)
        same(resolve(s.client.address, "secret.query.consul"), wanted)
        s.caches("secret", wanted)
    edit(Token=token["SecretID"])
    s.caches("secret", found(1))
    manage(s.client, "PUT", "acl/policy/" + policy["ID"], {"Name": "all", "Rules": RULES})
    same(resolve(s.client.address, "secret.query.consul"), NOTHING)
    # This token has the rights of the client's, which must not vouch for it.
    twin = acls.token(s.server, manage(s.server, "GET", "acl/policy/name/dns"))
    instance(s.server, "open-twin", 1)
    s.create("twin", {"Service": "open-twin"}, Token=twin["SecretID"])
    s.caches("twin", found(1))
    manage(s.client, "DELETE", "acl/token/" + twin["AccessorID"])
    same(resolve(s.client.address, "twin.query.consul"), (SERVFAIL, []))
    s.shows("twin", (SERVFAIL, []))


def near(s):
    """a query that sorts by distance is executed for each question"""
    for number in range(4):
        instance(s.server, "open-near", number)
    edit = s.create("near", {"Service": "open-near"})
    s.caches("near", found(*range(4)))
    edit(s.client, Service={"Service": "open-near", "Near": "open-near-2"})
    for agent in s.agents * 4:
        before = s.executions()
        same(agent.dig("+short", "near.query.consul").split()[0], "192.0.2.2")
        same(s.executions(), before + 1)


def counted(s):
    """prepared-query.execute counts each question once, cached or not"""

    def total():
        return sum(metric(agent, EXECUTIONS) for agent in s.agents)

    instance(s.server, "open-count", 1)
    s.create("count", {"Service": "open-count"})
    s.create("count-near", {"Service": "open-count", "Near": "_agent"})
    for agent in s.agents:
        with network.udp_socket(agent.address) as udp:
            udp.settimeout(20)
            udp.connect((agent.address, 8600))
            for name in ("count", "count-near", "count-none") * 2:
                before = total()
                for kind in (A, AAAA) * 3:
                    udp.send(question(name + ".query.consul", kind=kind))
                for _ in range(6):
                    udp.recv(4096)
                soon(total, before + 6)


def dotted(s):
    """the names above a query with dots exist, as a strict resolver demands"""
    instance(s.server, "open-dot", 1)
    s.caches("prod", NOTHING)
    edit = s.create("web.EU.prod", {"Service": "open-dot"})
    for name in ("prod", "eu.prod", "prod._tcp", "eu.prod._tcp"):
        s.caches(name, NO_RECORDS)
    for name in ("web.eu.prod", "_web.eu.prod._tcp"):
        s.shows(name, found(1))
    for name in ("rod", "eu", "prod2", "us.prod", "x.web.eu.prod"):
        s.shows(name, NOTHING)
    same(get(s.client, "query/prod/execute").status, 404)
    for fields in ({}, {"Near": "_agent"}):
        delete = s.create("eu.prod", {"Service": "open-none", **fields})
        same(get(s.client, "query/eu.prod/execute").json()["DNS"], {"TTL": ""})
        s.shows("eu.prod", NO_RECORDS)
        delete()
    edit(Template={"Type": "name_prefix_match"})
    s.shows("prod", NOTHING)
    edit()


def dotted_templates(s):
    """a template with dots makes no other name exist, at which musl would end its search"""
    instance(s.server, "open-geo", 1)
    template = {"Template": {"Type": "name_prefix_match"}}
    deletes = [s.create(name, {"Service": "open-geo"}, **template) for name in ("geo.", "a.db")]
    for name in ("geo.db", "a.db", "a.db2"):
        s.shows(name, found(1))
    for name in ("db", "db2", "geo", "other"):
        s.shows(name, NOTHING)
    for delete in deletes:
        delete()


def failover(s):
    """a cached query fails over when its last instance fails, and returns with it"""
    far = s.f.server("ours", "far", "dc2", wan=s.server, primary_datacenter="dc2")
    far.settle()
    wait_for("the other datacenter", lambda: get(s.server, "catalog/nodes?dc=dc2").status == 200)
    instance(far, "open-over", 2)
    instance(s.server, "open-over", 1)
    s.create("over", {"Service": "open-over", "Failover": {"Datacenters": ["dc2"]}})
    s.caches("over", found(1))
    instance(s.server, "open-over", 1, "critical")
    s.shows("over", found(2))
    instance(far, "open-over", 3)
    s.shows("over", found(2, 3))
    instance(s.server, "open-over", 1)
    s.shows("over", found(1))
    # A name above a query exists after a failover in vain, and in the other datacenter.
    s.create("vain", {"Service": "open-none", "Failover": {"Datacenters": ["dc2"]}})
    s.create("a.vain", {"Service": "open-over"})
    s.shows("vain", NO_RECORDS)
    manage(far, "POST", "query", {"Name": "a.far", "Service": {"Service": "open-over"}})
    same(resolve(s.client.address, "far.query.dc2.consul"), NO_RECORDS)
    same(resolve(s.client.address, "vain.query.dc2.consul"), NOTHING)


def outage(s):
    """without servers the client answers from the view of a query"""
    instance(s.server, "open-last", 1)
    s.create("last", {"Service": "open-last", "Failover": {"NearestN": 1}})
    s.caches("last", found(1))
    s.server.kill()
    soon(lambda: metric(s.client, "views_current"), 0)
    same(resolve(s.client.address, "last.query.consul"), found(1))
    same(resolve(s.client.address, "unknown.query.consul"), (SERVFAIL, []))


CASES = (
    shuffled,
    changes,
    own_writes,
    templates,
    own_token,
    near,
    counted,
    dotted,
    dotted_templates,
    failover,
    outage,
)


def main():
    network.private()
    with Tap() as tap, Federation(network.Loopback()) as f:
        run_in_order(tap, f, CASES, QueriedAgents(f))
        tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
