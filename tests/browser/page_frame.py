"""What all views share: addresses, keyboard, switches, the policy, and faults."""
import re
from pathlib import Path

from page import DOWN, ENTER, ESCAPE, UP

from harness import acls
from harness.comparisons import contains, same
from harness.programs import ROOT
from harness.waits import soon

SERVICES = "frame-a", "frame-b"
SILENT = "The agent does not answer"
# Placeholders for plurals, and for words that each language has by itself.
OF_ONE_LANGUAGE = r" \? |\[|\{(kind\.|verb|english|chinese|[Tt]ext\})"


def register(page, *names):
    for name in names:
        page.api("PUT", "catalog/register", {"Node": "frame", "Address": "127.0.9.9", "Service": {"Service": name}})


def with_services(case):
    def run(page):
        register(page, *SERVICES)
        try:
            case(page)
        finally:
            acls.expect("ok", page.agent, acls.MASTER, "catalog/deregister", "PUT", {"Node": "frame"})
    return run


@with_services
def addresses(page):
    page.api("PUT", "kv/frame/app.js", b"1")
    register(page, "http://frame")
    for fragment, address, text in [
            ("", "overview", "s3"),
            ("#service/frame-a", "services/frame-a", "127.0.9.9"),
            ("#node/frame", "nodes/frame", "frame-b"),
            ("#keys/frame%2F", "kv/frame/", "app.js"),
            ("#key/frame%2Fapp.js", "kv/frame/app.js/edit", "app.js")]:
        page.open(fragment)
        page.see(text, within="main")
        same(page.address(), "dc1/" + address)
    for address, text in [("dc1/nodes", "frame"), ("dc1/kv", "frame"), ("dc1/nothing", "Not found"),
                          ("dc1/services/http%3A%2F%2Fframe", "127.0.9.9"),
                          ("nowhere/services", "No path to datacenter")]:
        page.open(address)
        page.see(text)
    page.api("DELETE", "kv/frame/app.js")


@with_services
def keyboard(page):
    page.open("dc1/services")
    page.see("consul", within="main")
    page.press(*"/frame-")
    page.gone("consul", within="main")
    page.press(DOWN, DOWN)
    contains(page.text(":focus"), "frame-b")
    page.press(UP, ENTER)
    page.see("127.0.9.9")
    same(page.address(), "dc1/services/frame-a")
    page.press(DOWN, ENTER)
    page.click("Deregister")
    page.see("curl", within="dialog")
    page.press(ESCAPE)
    page.gone("curl", within="dialog")
    contains(page.text(":focus"), "Deregister")
    page.run("history.go(-2)")
    page.see(*SERVICES)
    same(page.value("Search"), "frame-")


def switches(page):
    def is_dark():
        return page.run("return getComputedStyle(document.body).color.match(/\\d+/)[0] > 127")

    page.language("zh-CN")
    page.theme("dark")
    page.width(360)
    page.open("dc1/nodes")
    page.see("节点", "s1")
    assert is_dark()
    page.accessible()
    page.click("浅色")
    assert not is_dark()
    page.click("English")
    page.see("Nodes", "s1")
    assert not is_dark()
    same(page.run("return document.documentElement.lang"), "en")


def unfilled_name(page):
    """With -ui-dir, httpd serves index.html as it is in the source."""
    page.open("dc1/nowhere")
    name = page.run("""document.querySelector("meta[name=program]").content = "{{program}}";
                       return import("/ui/text.js?again").then(m => m.PROGRAM)""")
    assert name == "proconsul", name


def translations(_):
    """Each text has a Chinese one with the same placeholders."""
    literal = r"""(?:"(?:[^"\\\n]|\\.)*"|`(?:[^`\\]|\\.)*`)"""
    text = rf"{literal}(?:\s*\+\s*{literal})*"
    source = "".join(path.read_text() for path in Path(ROOT, "httpd/ui").glob("*.js"))
    pairs = re.findall(rf"(?<![\w.])t\(\s*({text})(?:,\s*({text}))?\)", source)

    def placeholders(words):
        found = re.findall(r"\$\d|\$\{[^{}]*\}", words)
        return {re.match(r"\$\{?(?:\w+\()?([\w.]*)", one)[1] for one in found if not re.search(OF_ONE_LANGUAGE, one)}

    assert len(pairs) > 900, len(pairs)
    same([english for english, chinese in pairs if re.search("[a-z]{4}", re.sub(r"\$\{.*?\}", "", english))
          and not re.search("[\u4e00-\u9fff]", chinese)], [])
    same([pair for pair in pairs if pair[0] != '""' and placeholders(pair[0]) != placeholders(pair[1])], [])


def policy(page):
    page.open("dc1/nothing")
    same(page.run("try { document.body.innerHTML = '<b>' } catch (error) { return error.name }"), "TypeError")
    page.run("return fetch(arguments[0], {mode: 'no-cors'}).catch(() => {})",
             f"http://{page.servers[1].address}:8500/v1/status/leader")
    page.until("the browser refuses", lambda: "connect-src" in "".join(page.complaints()))


def other_site(page):
    """Both sites are servers of the test. The answers of the API have no policy that would stop the request."""
    def post(site):
        page.browser.open(f"http://{site.address}:8500/v1/status/leader")
        page.run("return fetch(arguments[0], {method: 'POST', mode: 'no-cors', body: arguments[1]}).then(() => {})",
                 acls.with_token(page.origin() + "/v1/query", acls.MASTER),
                 '{"Name": "frame", "Service": {"Service": "frame"}}')
        return [query["ID"] for query in page.api("GET", "query") if query["Name"] == "frame"]

    same(post(page.servers[1]), [])
    [made] = post(page.agent)
    page.api("DELETE", "query/" + made)


def refusals(page):
    def words(path, body):
        return page.run("""const [path, body] = arguments;
            return import("/ui/api.js").then(m => m.ask(path, {method: "PUT", body})).catch(e => e.message)""", path, body)

    page.open("dc1/nothing")
    contains(words("acl/policy", {"Name": "frame", "Rules": 'key_prefix "shop/" { policy = "wrte" }'}),
             '"wrte" is not a valid value of policy in the rule key_prefix "shop/".')
    contains(words("acl/policy", {"Name": "frame", "Rules": 'service "a" { policy = "read" intentions = "x" }'}),
             '"x" is not a valid value of intentions in the rule service "a".')
    page.run("""fetch = async () => new Response("<h1>Sorry</h1>",
        {status: 502, statusText: "Bad Gateway", headers: {"Content-Type": "text/html"}})""")
    same(words("kv/frame", ""), "HTTP 502 Bad Gateway")


def revive(page):
    for server in page.servers:
        if not server.running():
            server.start()
    for server in page.servers:
        acls.expect("ok", server, acls.MASTER, "acl/tokens")


@with_services
def deaths(page):
    leader = page.api("GET", "status/leader").split(":")[0]
    first, own, last = sorted(page.servers, key=lambda server: server.address != leader)
    page.agent = own
    page.login(acls.MASTER)
    page.open("dc1/services?search=frame-")
    page.see(*SERVICES)
    try:
        first.kill()
        page.until("a new leader", lambda: not register(page, "frame-c"))
        page.see("frame-c")
        own.kill()
        page.see(SILENT, "frame-c")
        first.start()
        page.agent = last
        page.until("a quorum", lambda: not register(page, "frame-d"), 60)
    finally:
        revive(page)
    page.see("frame-d")
    page.until("no fault is shown", lambda: not page.text("#faults"))


@with_services
def no_quorum(page):
    page.open("dc1/services?search=frame-")
    page.see(*SERVICES)
    register(page, "frame-d")
    page.see("frame-d")
    try:
        for server in page.servers[1:]:
            server.kill()
        soon(lambda: page.agent.get("/v1/status/leader"), "")
        page.until("the open view warns", lambda: "not receiving updates" in page.text("#faults"), 60)
        page.open("dc1/services?search=frame-")
        page.see("No cluster leader", *SERVICES)
        page.go("dc1/load")
        page.see("on 1 of", "s2: ", "s3: ", "Active rate limits", "Tokens", within="main")
        page.go("dc1/services?search=frame-")
    finally:
        revive(page)
    register(page, "frame-c")
    page.see("frame-c")
    page.gone("No cluster leader")


CASES = {
    "Consul's paths and fragments lead to their views": addresses,
    "/ searches, arrows walk, Escape closes, Back restores": keyboard,
    "language and colours follow the browser, then the switches": switches,
    "each text has its translation, with the same placeholders": translations,
    "commands name the program also if httpd has not filled it in": unfilled_name,
    "the browser refuses markup and other hosts": policy,
    "another site cannot write through the browser": other_site,
    "refusals are in plain words": refusals,
    "a view outlives the leader and its own agent": deaths,
    "without a quorum the last state is shown, and said to be old": no_quorum,
}
