"""The overview: calm when all is well, and each kind of fault at its top."""
import contextlib
import os
import signal
import subprocess
import time

from page import MARKUP, UI
from page_frame import SILENT

from harness.comparisons import same
from harness.membership import alive

WATCHFUL = {"gossip_lan": {"probe_interval": "400ms", "probe_timeout": "200ms", "suspicion_mult": 3},
            "autopilot": {"cleanup_dead_servers": False, "last_contact_threshold": "5s"}}
# The module that the page has loaded already. The built-in UI has it in the folder of its release.
OWN_API = "import(new URL('api.js', document.querySelector('script[type=module]').src).href)"
# Lets the time limit of requests end after a moment.
HASTE = """
window.patientTimeout = setTimeout;
setTimeout = (then, ms) => patientTimeout(then, ms >= 45000 ? 100 : ms);
"""
ALARMS = """
const faults = document.getElementById("faults");
window.alarms = [];
new MutationObserver(() => alarms.push(faults.textContent)).observe(faults, {childList: true});
"""
# Adds warnings to the agent's status.
WARN = """
const real = fetch, Warnings = arguments[0];
window.fetch = async (request) => {
    const response = await real(request);
    return request.url.includes("agent/status") ? Response.json({...await response.json(), Warnings}) : response;
};
"""


def register(page, status, output=MARKUP, checks=("disk",)):
    page.api("PUT", "catalog/register", {
        "Node": "ov-node", "Address": "127.9.9.9", "Service": {"Service": "ov-web"},
        "Checks": [{"CheckID": name, "Name": name + MARKUP, "ServiceID": "ov-web", "Status": status,
                    "Output": output} for name in checks]})


def since(page):
    return page.run("return arguments[0].dateTime", page.find("[data-key='ov-node/disk'] time"))


def figures(page):
    page.open()
    leader = next(s for s in page.servers if s.address + ":8300" == page.api("GET", "status/leader"))
    page.see(leader.name + "\nelected", "in the datacenter", "through s1", "TLS is not set up", within=".tiles")
    page.see("s1", "s2", "s3", "follower", within="table")
    page.see("catalogd", "running", within=".daemons")


def checks(page):
    page.open("dc1/overview?faults=all")
    register(page, "critical")
    page.see("ov-web is down", "ov-web on ov-node disk" + MARKUP, within=".verdict")
    begun = since(page)
    register(page, "critical", "another output", ["disk", *"tuvwxyz"])
    page.open("dc1/overview?faults=all")
    page.see("another output", "may be several minutes old")
    same(since(page), begun)
    register(page, "warning", checks=["disk", *"tuvwxyz"])
    page.until("a new status has a new age", lambda: since(page) > begun)
    page.see("and 5 more", within=".verdict")
    page.width(360)
    page.accessible()
    page.api("PUT", "catalog/deregister", {"Node": "ov-node"})
    page.gone("ov-web", within=".verdict")


def changes(page):
    page.api("PUT", "txn", [{"KV": {"Verb": "set", "Key": f"ov/{n}{MARKUP}"}} for n in range(3)])
    page.open()
    page.see("ov/0" + MARKUP, "and 2 more", within=".latest")
    page.click("Pause")
    page.api("PUT", "kv/ov/later", "1")
    register(page, "critical")
    page.see("problem", within=".verdict h2")
    assert "ov/later" not in page.text(".latest")
    page.api("PUT", "catalog/deregister", {"Node": "ov-node"})
    page.click("Resume")
    page.click("ov/later")
    same(page.address(), "dc1/kv/ov/later/edit")
    page.api("DELETE", "kv/ov/?recurse")


def busy(page):
    page.api("PUT", "kv/ov-quiet", "1")
    for n in range(60):
        page.api("PUT", f"kv/ov-busy/{n}", "1")
    page.open()
    page.see("ov-quiet", "and 57 more", within=".latest")
    for n in range(12):
        page.api("PUT", "kv/ov-counter", str(n))
    page.see("12 changes", "ov-quiet", within=".latest")
    same([page.text(".latest").count(name) for name in ("ov-counter", "ov-busy/")], [1, 3])
    page.api("DELETE", "kv/ov-?recurse")


def little(page):
    secret = page.token('key_prefix "ov/open" { policy = "read" }')
    page.login(secret)
    page.open()
    page.see("No fault was found in the data that your token can read", "a token with operator:read", "a token with agent:read")
    assert "Permission denied" not in page.text()
    page.width(360)
    same(page.run("const range = new Range(); range.selectNodeContents(arguments[0]); return range.getClientRects().length",
                  page.find(".tiles .address")), 1)
    for key in "ov/secret", "ov/open":
        page.api("PUT", "kv/" + key, "1")
    page.see("ov/open")
    assert "ov/secret" not in page.text()
    page.api("DELETE", "kv/ov/?recurse")


@contextlib.contextmanager
def own_agents(page):
    """Ends the agents that are started within."""
    earlier = len(page.cluster.agents)
    try:
        yield page.cluster
    finally:
        for agent in page.cluster.agents[earlier:]:
            agent.kill()


def outage(page):
    with own_agents(page) as cluster:
        servers = [cluster.server("ours", f"ov{n}", "ov", expect=3, **UI, **WATCHFUL) for n in range(3)]
        servers[0].settle()
        page.until("all are healthy", lambda: servers[0].call("GET", "internal/ui/servers")["FailureTolerance"])
        leader = servers[0].call("GET", "status/leader")
        page.agent, first, second = sorted(servers, key=lambda s: s.address + ":8300" != leader)
        page.open()
        covered = "Checked: this agent; 3 servers, 3 voters; 0 clients; 1 service, 0 down."
        page.see("No fault found", "1 server can fail", "0 faults, 0 warnings. " + covered)
        first.kill()
        page.see("2 problems", first.name + " has failed", "cannot be reached", "1 failed")
        page.agent.call("PUT", "agent/force-leave/" + first.name)
        page.see("The cluster cannot tolerate another server failure", "2 of 2 voting servers", "1 left")
        second.kill()
        page.until("the leader steps down", lambda: page.agent.get("/v1/status/leader") == "")
        page.open()
        page.see("No leader", "voting servers", second.name + ": connection refused", within=".verdict")
        page.see("candidate", "connection refused", within="table")
        page.accessible()
        page.until("gossip knows", lambda: alive(page.agent) == [page.agent.name], 60)
        for path in "nodes", "nodes/" + second.name:
            page.go("ov/" + path)
            page.see("critical", "Gossip reports that this node has failed", within="main")
        page.go("ov/events")
        page.see("No events to show")
        page.agent.call("PUT", "event/fire/ov-leaderless")
        page.see("ov-leaderless")


@contextlib.contextmanager
def lone_agent(page, name):
    """Shows the overview of a server that is alone."""
    with own_agents(page) as cluster:
        page.agent = cluster.server("ours", name, name, **UI)
        page.agent.settle()
        page.open()
        page.see("elected", "catalogd", limit=60)
        yield page.agent


def frozen(page):
    """The limit is below the 45 s after which a request would fail by itself."""
    with lone_agent(page, "ov-frozen") as agent:
        agent.pause()
        page.see(SILENT, "Cannot tell whether the cluster is healthy", limit=40)
        page.see("ov-frozen\nelected", "catalogd", within="main")
        page.run(HASTE)
        page.run(OWN_API + ".then(m => m.ask('kv/a', {method: 'PUT'})).catch(e => document.title = e.message)")
        page.until("the write ends", lambda: "not known whether the request was carried out" in page.run("return document.title"))
        page.run("setTimeout = patientTimeout")

        # This ends the requests that are waiting.
        agent.kill()
        page.run("return fetch('/v1/status/leader').catch(() => {})")
        page.see(SILENT, "ov-frozen\nelected", "catalogd")
        agent.start()
        page.gone(SILENT, limit=60)


def no_false_alarm(page):
    with lone_agent(page, "ov-quiet") as agent:
        # This view has no request open but its streams.
        page.go("ov-quiet/services")
        page.see("consul", within="main")
        page.run(ALARMS)
        time.sleep(20)
        page.run("for (const end = Date.now() + 16000; Date.now() < end;);")
        page.run("Object.defineProperty(document, 'hidden', {value: true, configurable: true})")
        time.sleep(20)
        page.run("delete document.hidden; document.dispatchEvent(new Event('visibilitychange'))")

        # The answer takes a minute, which is longer than both limits.
        agent.call("PUT", "kv/large", os.urandom(240_000))
        link = {"offline": False, "latency": 2000, "downloadThroughput": 4000, "uploadThroughput": 4000}
        page.browser.devtools("Network.enable")
        page.browser.devtools("Network.emulateNetworkConditions", **link)
        try:
            page.run(OWN_API + ".then(m => m.get('kv/large')).then(([e]) => window.size = e.Value.length)")
            same(page.until("the value arrives", lambda: page.run("return window.size"), 120), 320_000)
        finally:
            page.browser.devtools("Network.disable")
        same(page.run("return alarms"), [])

        agent.pause()
        page.see(SILENT, limit=15)
        agent.resume()
        page.gone(SILENT)


def worded(page):
    """Real causes take long to provoke. These texts are from dropped.c and floors.c in catalogd/leader/."""
    floor = "the service {} has 1 of 9 instances healthy, which is below its required minimum of 50 %"
    warnings = [
        {"Kind": "server-dropped", "Subject": "s2", "Words": "reports a server that was removed from Raft",
         "Cause": "s9 was dead, and autopilot removed it from Raft at 2026-01-01T00:00:00Z"},
        {"Kind": "floor-holds", "Words": "Failing instances of a service still get traffic",
         "Cause": f"{floor.format('web')}; {floor.format('db in the mesh')}", "Advice": "Run `proconsul why web` now."}]
    page.open("dc1/nothing")
    page.run(WARN, warnings)
    page.go("dc1/overview?faults=all")
    page.see("s9 was removed from Raft", "Run proconsul why web now.", within=".verdict")
    assert {"web", "db"} <= set(page.texts(".verdict a"))


def client_warns(page):
    """Gossip tells only the kind of a client's warning."""
    with own_agents(page) as cluster:
        page.agent = cluster.server("ours", "ov-hears", "ov-warns", **UI)
        for name in "ov-one", "ov-two":
            cluster.client("ours", name, "ov-warns", watches=[{"type": "nodes", "args": ["/no/such"]}])
        page.until("the server knows", lambda: "also reported" in str(page.agent.call("GET", "agent/status")))
        page.open()
        page.see("has a script that fails", "Also reported by ov-", "on that machine", within=".verdict")
        assert "script-fails" not in page.text()
        same(sorted(page.texts(".verdict a")), ["ov-one", "ov-two"])
        page.language("zh-CN")
        page.open()
        page.see("上的脚本运行失败", "请在该机器上运行", within=".verdict")
        page.screenshot()


def hanging(page):
    pid = page.agent.daemon("dnsd")
    page.agent.send_signal(signal.SIGSTOP, [pid])
    try:
        page.until("the agent knows", lambda: "daemon-hangs" in str(page.api("GET", "agent/status")))
        page.open()
        page.see("dnsd hangs", f"kill -9 {pid}", "health checks, the cluster has 1 fault, 0 warnings.", within=".verdict")
        page.see("hangs", within=".daemons")
    finally:
        page.agent.send_signal(signal.SIGCONT, [pid])
    page.until("it runs again", lambda: not page.api("GET", "agent/status")["Faults"])


def elsewhere(page):
    with own_agents(page) as cluster:
        ca = cluster.folder + "/ov-ca.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", ca + ".key",
                        "-subj", "/CN=ov", "-days", "10", "-out", ca], check=True, capture_output=True)
        time.sleep(1)  # in its first second the certificate has ten whole days
        far = cluster.server("ours", "ov-far", "ov-far")
        page.agent = cluster.server("ours", "ov-near", "ov-near", wan=far, ca_file=ca, **UI)
        page.agent.wait_for_path("ov-far")
        page.open()
        page.see("ov-near has a certificate that expires soon", "ov-ca.pem", "Renew the certificate", within=".verdict")
        page.see("CA certificate", "9 days")
        page.click("ov-far")
        page.see("open the page of an agent in ov-far", far.address)
        far.kill()
        page.open()
        page.see("Datacenter ov-far", within=".verdict")


CASES = {
    "tells the leader, its election and the servers": figures,
    "failing checks come and go, with their age": checks,
    "tells past and new changes, and pauses": changes,
    "a busy writer leaves room for other changes": busy,
    "a token that may do little is told what it lacks": little,
    "a server dies, and then the majority": outage,
    "the warning of a client is a sentence, with links to the nodes": client_warns,
    "a daemon hangs": hanging,
    "a certificate runs out, and a datacenter is lost": elsewhere,
    "a frozen or dead agent is reported, and its last state stays": frozen,
    "warnings name and link their subjects, and set commands as code": worded,
}
SLOW_CASES = {
    "a frozen agent is reported within 15 s, but no idle, busy or hidden tab and no thin link": no_false_alarm,
}
