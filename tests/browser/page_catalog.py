"""Services and nodes."""
from urllib.parse import quote

from page import ESCAPE, MARKUP, UI
from page_daemons import RELEASE

from harness import acls

WORD = quote(MARKUP, safe="")
# Keeps the announcements, which vanish after a few seconds.
LISTEN = """
const news = document.getElementById("news");
window.announcements = [];
new MutationObserver(() => announcements.push(news.textContent)).observe(news, {childList: true});
"""


def register(page, node, name, number, status="passing", output="", **fields):
    """Put an instance with one check on a node that has no agent."""
    own = f"{name}-{number}"
    page.api("PUT", "catalog/register", {
        "Node": node, "Address": "127.0.9.1", "NodeMeta": {"rack": MARKUP},
        "Service": {"ID": own, "Service": name, "Port": 80, **fields},
        "Check": {"CheckID": own, "Name": own, "ServiceID": own, "Status": status, "Output": output}})


def rows(page, *names):
    page.until(f"the rows {names}", lambda: page.texts(".list td:first-child a") == list(names))


def confirm(page, verb):
    page.see(verb, within="dialog")
    page.accessible()
    page.click(verb, selector="dialog button")
    page.until("the dialog closes", lambda: not page.texts("dialog"))


def lists(page):
    register(page, "ext-a", "shop-cart", 1, Tags=["blue"])
    register(page, "ext-a", "shop-cart", 2, "critical", "refused")
    register(page, "ext-b", "shop-pay", 1)
    page.open("dc1/services")
    page.fill("Search services", "SHOP-")
    page.see("2 services, 3 instances", "1 critical", "2 passing", within=".total")
    page.accessible()
    for label, value, name in ("State", "critical", "cart"), ("Tag", "blue", "cart"), ("Node", "ext-b", "pay"):
        page.run("arguments[0].focus()", page.find("select", label))
        page.fill(label, value)
        rows(page, "shop-" + name)
        assert f"{label.lower()}={value}" in page.address()
        page.fill(label, "")

    register(page, "ext-b", "shop-mail", 1)
    rows(page, "shop-cart", "shop-mail", "shop-pay")
    register(page, "ext-b", "shop-a/b", 1)
    rows(page, "shop-cart", "shop-a/b", "shop-mail", "shop-pay")
    register(page, "ext-b", "shop-mail", 1, Service="shop-pay")
    rows(page, "shop-cart", "shop-a/b", "shop-pay")
    page.api("PUT", "catalog/register", {"Node": "ext-a", "Address": "127.0.9.1",
                                         "Check": {"Name": "disk", "Status": "warning"}})
    page.see("1 critical", "1 warning", "3 passing", within=".total")
    page.api("PUT", "catalog/register", {"Node": "ext-b", "Address": "127.0.9.1",
                                         "Check": {"Name": "_node_maintenance"}})
    register(page, "ext-b", "shop-cart", 3)
    page.fill("Node", "ext-b")
    page.see("3 services, 4 instances", "4 maintenance", within=".total")

    page.open("dc1/nodes?search=ext-&state=warning")
    rows(page, "ext-a")
    page.see("disk", "1 critical", within=".list")
    page.accessible()
    for node in "ext-a", "ext-b":
        page.api("PUT", "catalog/deregister", {"Node": node})
    page.see("Nothing matches")


def order(page):
    for name, states in {"a": ["passing"], "b": ["warning", "passing", "passing"], "c": ["critical", "passing"],
                         "d": ["critical"]}.items():
        for number, state in enumerate(states):
            register(page, "ext-d", "rank-" + name, number, state)
    page.open("dc1/services?search=rank-")
    for title, names in ("Failing first", "dcba"), ("By name", "abcd"), ("Most instances", "bcad"):
        page.fill("Order", title)
        rows(page, *("rank-" + name for name in names))
    assert "sort=instances" in page.address()
    page.api("PUT", "catalog/deregister", {"Node": "ext-d"})

    assert page.run("""return import('/ui/list.js').then(({list}) => {
        const shown = list({columns: [{title: 'n', cell: String}], key: String}), rows = [...Array(99).keys()];
        document.querySelector('main').replaceChildren(shown);
        shown.show(rows);
        scrollBy(0, shown.querySelector('tbody').getBoundingClientRect().top + 50.5 * 40);
        const before = scrollY;
        shown.show([-1, 50, ...rows.filter(n => n !== 50)]);
        return scrollY - before})""") == 40, "the screen has not stayed with its rows"


def leader_and_domain(page):
    page.open("dc1/nodes")
    page.until("the leader is marked", lambda: [cell.split()[0] for cell in page.texts(".list td") if "leader" in cell] ==
               [s.name for s in page.servers if s.address + ":8300" == page.api("GET", "status/leader")] != [])
    far = page.cluster.server("ours", "dns-far", "dns-far")
    page.agent = page.cluster.server("ours", "dns-near", "dns-near", wan=far, domain="example.", **UI)
    try:
        page.agent.wait_for_path("dns-far")
        page.open("dns-near/services/consul")
        page.see("consul.service.example")
        page.go("dns-far/services/consul")
        page.see("consul.service.dns-far.example")
        page.go("dns-far/nodes")
        page.see("leader", within=".list")
    finally:
        page.agent.kill()
        far.kill()


def external(page):
    fields = {"Tags": [MARKUP], "Meta": {"owner": MARKUP}, "Address": "::1", "Weights": {"Passing": 7, "Warning": 2}}
    register(page, MARKUP, MARKUP, 1, "warning", MARKUP, **fields)
    query = page.api("POST", "query", {"Name": "uses-markup", "Service": {"Service": MARKUP}})
    page.open("dc1/services?tag=" + WORD)
    page.click(MARKUP)
    page.see("uses-markup", "[::1]:80")
    page.accessible()
    page.api("DELETE", "query/" + query["ID"])
    page.gone("uses-markup")
    page.click(MARKUP + "-1")
    page.see("owner=" + MARKUP, "passing 7 · warning 2")
    page.find(".checks time")
    register(page, MARKUP, MARKUP, 1, "warning", "another output", **fields)
    page.see("another output")
    page.width(360)
    page.accessible()
    page.click("Deregister")
    page.see("has no agent", '"delete-cas"', within="dialog")
    confirm(page, "Deregister")
    page.see("has no instances")
    page.open("dc1/nodes/" + WORD)
    page.see("rack=" + MARKUP, "external node")
    page.click("Remove")
    page.see('"Datacenter":"dc1"', within="dialog")
    confirm(page, "Remove")
    assert page.api("GET", "catalog/node/" + WORD) is None


def announced(page, text):
    page.until(f"{text!r} is announced", lambda: text in page.run("return announcements"))


def traffic(page):
    register(page, MARKUP, "pay", 1)
    page.open(f"dc1/services/pay/instances/{WORD}/pay-1")
    page.run(LISTEN)
    page.click("Take out of traffic")
    page.fill("Reason", MARKUP)
    page.see("proconsul maint -enable", "-service=pay-1", "the service will be down", within="dialog")
    confirm(page, "Take out of traffic")
    page.see("maintenance", MARKUP, "by token", within=".checks")
    assert page.api("GET", "health/service/pay?passing") == []
    page.click("pay")
    page.click("Put back", selector=".list button")
    page.see(MARKUP, "Master Token", "through s1", within="dialog")
    confirm(page, "Put back into traffic")
    page.see("passing", "Take out", within=".list")
    announced(page, "The instance is back in traffic.")
    assert len(page.api("GET", "health/service/pay?passing")) == 1

    register(page, MARKUP, "pay", 2)
    page.click("Take out", near="pay-1")
    page.see("Reason", within="dialog")
    assert "will be down" not in page.text("dialog")
    page.click("Take out of traffic")
    page.find("button", "Put back")
    register(page, MARKUP, "pay", 1, "critical", "refused")
    page.see("also failing: pay-1", "check_update_interval", within="main")
    page.click("Put back", selector=".list button")
    page.see("These health checks are failing: pay-1", within="dialog")
    page.click("Put back into traffic")
    announced(page, "The instance is put back, but these health checks are failing: pay-1")
    page.api("PUT", "catalog/deregister", {"Node": MARKUP})


def maintenance(page):
    for agent in page.servers[:2]:
        acls.manage(agent, "PUT", "agent/service/register", {"Name": "till", "ID": "till 1?"})
    for path in "nodes/s1", "services/till/instances/s1/till%201%3F":
        page.open("dc1/" + path)
        page.click("Start maintenance")
        page.fill("Reason", MARKUP)
        page.see("proconsul maint -enable", within="dialog")
        confirm(page, "Start maintenance")
        page.see(MARKUP, within=".checks")
        assert [row["Node"]["Node"] for row in page.api("GET", "health/service/till?passing")] == ["s2"]
        page.click("End maintenance")
        confirm(page, "End maintenance")
        page.gone(MARKUP, within=".checks")
    page.click("Deregister")
    page.see("next reload", within="dialog")
    confirm(page, "Deregister")
    rows(page, "till 1?")
    assert "till 1?" not in page.api("GET", "agent/services")

    page.click("till 1?")
    page.click("Start maintenance")
    page.see("Only the agent of s2", page.servers[1].address, "-service='till 1?'", within="dialog")
    page.accessible()
    page.press(ESCAPE)
    page.click("Deregister")
    page.see("The instance will come back", within="dialog")
    page.accessible()
    acls.manage(page.servers[1], "PUT", "agent/service/deregister/till%201%3F")
    page.see("not registered")


def locks(page):
    path, flags = "kv/held/" + WORD, 2**64 - 3
    session = page.api("PUT", "session/create", {"Name": MARKUP, "LockDelay": "0s"})["ID"]
    page.api("PUT", f"{path}?acquire={session}", "first")
    page.open("dc1/nodes/s1")
    page.see(RELEASE, "held/" + MARKUP)
    page.accessible()
    page.click("Release", near="held/")
    page.see("kv put -release", within="dialog")
    page.api("PUT", f"{path}?acquire={session}&flags={flags}", "second")
    [before] = page.api("GET", path)
    page.click("Release")
    page.see("Nothing was written", within="dialog")
    page.press(ESCAPE)
    page.click("Release", near="held/")
    confirm(page, "Release")
    page.gone("held/")
    [after] = page.api("GET", path)
    assert (after.get("Session"), after["Flags"], after["Value"]) == (None, flags, before["Value"]), after
    page.click("Destroy", near=session)
    confirm(page, "Destroy")
    page.gone(session)
    page.api("DELETE", path)


def little_rights(page):
    register(page, "ext-c", "open", 1)
    register(page, "ext-c", "secret", 1)
    page.login(page.token('service "open" { policy = "read" } node_prefix "" { policy = "read" }'))
    page.open("dc1/services?node=ext-c")
    rows(page, "open")
    page.click("open")
    page.see("open.service.consul, unless")
    page.click("Nodes")
    page.click("ext-c")
    rows(page, "open-1")
    page.click("open-1")
    page.click("Deregister")
    page.click("Deregister", selector="dialog button")
    page.see(acls.DENIED, within="dialog")
    page.open("dc1/nodes/s1")
    page.click("Start maintenance")
    page.see("Your token does not have agent:read", within="dialog")
    page.api("PUT", "catalog/deregister", {"Node": "ext-c"})


def member_time(agent):
    return acls.manage(agent, "GET", "agent/self")["Stats"]["serf_lan"]["member_time"]


def failed_node(page):
    client = page.cluster.client("ours", "doomed", "dc1", disable_coordinates=True, **acls.settings())
    page.open("dc1/nodes/doomed")
    page.see("Start maintenance")
    # If a server has missed the join, its Lamport clock lags, and others ignore its force-leave.
    client.wait_for_log("Join cluster completed")
    page.until("all know of the join", lambda: len(set(map(member_time, [client, *page.servers]))) == 1, limit=60)
    client.kill()
    for node, x in ("doomed", 1), ("s2", 1.003):
        page.api("PUT", "coordinate/update", {
            "Node": node, "Segment": "far", "Coord": {"Vec": [x] + [0] * 7, "Height": 0.001, "Error": 1}})
    page.see("not live", limit=60)
    page.until("coordinates are stored", lambda: str(page.api("GET", "coordinate/nodes")).count("'far'") == 2)
    page.open("dc1/nodes/doomed")
    page.see("5.00 ms · s2")
    page.click("Remove")
    page.see("proconsul force-leave -prune doomed", within="dialog")
    confirm(page, "Remove")
    page.see("s3", within=".list")
    page.gone("doomed", limit=90)  # a new leader may need its next round of a minute


CASES = {
    "lists are searched, filtered and live": lists,
    "services are sorted, the failing ones first": order,
    "the leader is marked and DNS names are shown, also of another datacenter": leader_and_domain,
    "an external instance with markup is shown and removed": external,
    "an instance is taken out of traffic and put back": traffic,
    "maintenance and deregistration, on this agent and another": maintenance,
    "a released key keeps its value and flags": locks,
    "a token with few rights": little_rights,
    "a failed node has round trips and is removed": failed_node,
}
