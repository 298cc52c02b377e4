"""The row `ui` of bench.py: the management page in headless Chromium, on the agent's machine.

Times are taken in the page, and end after the frame that paints the result.
"""
import os
import sys
import time

from harness.federation import Federation
from harness.network import Loopback
from harness.programs import ROOT

sys.path.append(os.path.join(ROOT, "tests/browser"))
from driver import Browser

IDLE_SECONDS = 60  # the overview reads some parts once a minute
WATCH = """
window.painted = text => new Promise(done => new MutationObserver((_, observer) => {
    if (!document.querySelector("main")?.textContent.includes(text))
        return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => done(performance.now())));
}).observe(document, {subtree: true, childList: true, characterData: true}));
window.firstRows = painted("service-00000");
"""
CHANGE = """
const begun = performance.now(), shown = painted(arguments[0]);
fetch("/v1/catalog/register", {method: "PUT",
    body: JSON.stringify({Node: "n0", SkipNodeUpdate: true, Service: {Service: arguments[0]}})});
return [await shown - begun];
"""
SCROLL = """
const times = [];
scrollTo(0, 0);
while (times.length <= 200) {
    times.push(await new Promise(requestAnimationFrame));
    scrollBy(0, 120);
}
const gaps = times.slice(1).map((time, i) => time - times[i]).sort((a, b) => a - b);
return scrollY > 20000 ? [200000 / (times[200] - times[0]), gaps[197]] : "the list did not scroll";
"""


def register(agent, numbers, instances):
    """Register services on 100 nodes, with a check for each instance."""
    operations = [{"Node": {"Verb": "set", "Node": {"Node": f"n{n}", "Address": f"127.1.0.{n}"}}}
                  for n in range(100)]
    for number in numbers:
        name = f"service-{number:05}"
        for node in (f"n{(number + n) % 100}" for n in range(instances)):
            operations += [
                {"Service": {"Verb": "set", "Node": node,
                             "Service": {"ID": name, "Service": name, "Port": 80, "Tags": ["v1"]}}},
                {"Check": {"Verb": "set", "Check": {"Node": node, "CheckID": name, "Name": name,
                                                    "ServiceID": name, "Status": "passing"}}}]
    for at in range(0, len(operations), 64):
        agent.call("PUT", "txn", operations[at:at + 64])


def idle(agent, browser, url):
    """The agent's CPU in percent of a core."""
    browser.open(url)
    time.sleep(5)
    before = agent.cpu_fine()
    time.sleep(IDLE_SECONDS)
    return (agent.cpu_fine() - before) / IDLE_SECONDS * 100


def lines(options):
    """Yields the arguments of report()."""
    def sampled(take):
        samples = []
        for number in range(options.rounds):
            time.sleep(1)
            samples.append(take(number))
        return {"proconsul": samples}

    def first_rows(is_cached):
        browser.open(origin + "/robots.txt")
        if not is_cached:
            browser.devtools("Network.clearBrowserCache")
        browser.open(origin + "/ui/dc1/services")
        return [browser.run("return firstRows")]

    with Federation(Loopback("127.60.116")) as cluster, Browser() as browser:
        agent = cluster.server("ours", "s1", "dc1", ui=True)
        origin = f"http://{agent.address}:8500"
        agent.wait_for_path("dc1")
        register(agent, range(1000), 10)
        browser.call("POST", "/window/rect", {"width": 1280, "height": 800})
        browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=WATCH)
        yield "page: rows, first visit", sampled(lambda _: first_rows(False)), [("ms", 0)]
        yield "page: rows, next visit", sampled(lambda _: first_rows(True)), [("ms", 0)]
        yield "page: write to screen", sampled(lambda n: browser.run(CHANGE, f"a-{999 - n}")), [("ms", 0)]
        for title, path in (("closed", "/robots.txt"), ("overview", "/ui/dc1/overview"),
                            ("services", "/ui/dc1/services")):
            yield f"page: idle, {title}", {"proconsul": [[idle(agent, browser, origin + path)]]}, [("% of a core", 3)]
        browser.open("about:blank")
        register(agent, range(1000, 10000), 1)
        first_rows(True)
        yield "page: scroll 10,000", sampled(lambda _: browser.run(SCROLL)), [("frames/s", 0), ("p99 ms", 1)]
