"""Keys as a team's settings: mistakes in YAML, the search in values, writers, readers, imports."""

import base64
import contextlib
import http.client
import json
from pathlib import Path

from page import ESCAPE, MARKUP
from page_keys import FLAGS, ask, confirm, entries, hold, put, refused, release, stored

from harness import acls, sharing
from harness.comparisons import same

ODD_SPACES = ["\u00a0\u00a0", "\u3000"]


def yaml_mistakes(page):
    put(page, {"yaml/data": b"server:\n  port:8080\n  address: 0.0.0.0\n", "yaml/empty": b""})
    page.width(1280, 500)
    page.open("dc1/kv/yaml/data/edit")
    page.see("Line 2, column 7", "a space after its colon", within=".editor-problem")
    page.in_sight(".editor-problem")
    page.screenshot()
    page.fill("Value", "server:\n\u00a0\u00a0port: 8080\n\u3000address: a b\n")
    page.until("all odd spaces are marked", lambda: page.texts(".syntax-space") == ODD_SPACES)
    ask(page, "Save…")
    page.see("probably a mistake in line 2", "non-breaking space", within="dialog")
    page.screenshot()
    confirm(page, "Save anyway")
    page.gone("Discard")
    page.language("zh-CN")
    page.open("dc1/kv/yaml/empty/edit")
    page.fill("值", "服务:\n\u3000端口: 8080\n")
    page.see("第 2 行", "全角空格", within=".editor-problem")
    page.accessible()
    page.click("放弃修改")


def lists(page, *names):
    page.until(f"the keys {names}", lambda: page.texts(".key-name a") == list(names))


def search(page):
    shop = f"name: 商店\nurl: DB.old:5432 {MARKUP}\n".encode()
    put(page, {"find/shop/data": shop, "find/mail": b"db.old", "find/other": b"db-old"})
    put(page, {"find/secret": b"db.old", "finder": b"db.old"})
    put(page, {"find/ansi": b"\x1b[1mmq.old", "find/latin": b"caf\xe9=mq.old"})
    rules = 'key_prefix "find" { policy = "read" }\nkey "find/secret" { policy = "deny" }'
    page.login(page.token(rules))
    page.open("dc1/kv/find/?search=db.old")
    page.see("No name contains")
    page.click("Also search values")
    lists(page, "mail", "shop/data")
    page.see("line 2", MARKUP)
    same(page.texts(".key-hit mark"), ["db.old", "DB.old"])
    put(page, {"find/mail": b"db.new", "find/came": b"db.old", "find/secret": b"db.old!"})
    lists(page, "came", "shop/data")
    page.accessible()
    page.api("DELETE", "kv/find/came")
    lists(page, "shop/data")
    page.fill("Search", "mq.old")
    lists(page, "ansi", "latin")
    page.fill("Search", "[(\\")
    page.see("No key that you may read contains", "searched only as Latin-1: 1 value")
    page.language("zh-CN")
    page.width(390)
    page.open(page.address())
    page.fill("搜索名称和值", "shop 商店")
    page.see("第 1 行")
    lists(page, "shop/data")
    page.fill("搜索名称和值", "onerror")
    page.see("第 2 行")
    page.in_sight(".key-hit mark")
    page.accessible()


def writers(page):
    rules = acls.policy(page.agent, "writers", 'key "who" { policy = "write" }')
    made = page.api("PUT", "acl/token", {"Description": MARKUP, "Policies": acls.links(rules)})
    acls.expect("ok", page.agent, made["SecretID"], "kv/who", "PUT", 1)
    [version] = page.api("GET", "kv/who?history")["Versions"]
    page.open("dc1/kv/who/edit")
    page.see(MARKUP, made["AccessorID"], version["Address"], within=".facts")
    page.accessible()
    page.click(MARKUP)
    page.see("What it allows")
    stranger = page.token('key "who" { policy = "read" }')
    for secret in (made["SecretID"], stranger):
        page.login(secret)
        page.open("dc1/kv/who/edit?history")
        page.see(made["AccessorID"], within=".key-version")
        same(MARKUP in page.text(), secret != stranger)
        assert "denied" not in page.text()
    page.api("DELETE", "acl/token/" + made["AccessorID"])
    page.login(acls.MASTER)
    page.language("zh-CN")
    page.open("dc1/kv/who/edit?history")
    page.see("已删除或已过期", made["AccessorID"], within=".key-version")
    page.accessible()


def folder_writers(page):
    sharing.put(page.agent, "kv/dated/sub/a", "1", caller="192.0.2.9")
    page.api("PUT", "kv/dated/b", "1")
    page.open("dc1/kv/dated/")
    page.click("Show time and writer")
    page.until("both have a time", lambda: len(page.texts(".list time")) == 2)
    same(["(claims 192.0.2.9)" in row for row in page.texts(".list tbody tr")], [True, False])
    sharing.put(page.agent, "kv/dated/b", "2", caller="192.0.2.8")
    page.see("(claims 192.0.2.8)", within=".list")
    page.accessible()
    page.click("b", selector=".list a")
    page.see("(claims 192.0.2.8)", within=".facts")
    same(len(page.texts(".facts time")), 2)
    assert "index" not in page.text(".facts")


def file_compare(page, file, words):
    ask(page, words[0])
    page.fill(words[1], str(file))
    page.click(words[2])


def compare(page, values, words=("Import…", "File", "Compare…")):
    file = Path(page.cluster.folder, "import.json")
    rows = [{"key": k, "value": base64.b64encode(v).decode()} for k, v in values.items()]
    file.write_text(json.dumps(rows))
    file_compare(page, file, words)


def imports(page):
    put(page, {"imp/a": b"port: 80\n", "imp/a/same": b"1", "imp/a/kept": b"1", "imp/empty": b""})
    put(page, {"imp/flags": b"1"}, Flags=7)
    values = {"imp/a": b"port: 443\n", "imp/a/same": b"1", "imp/empty": b"", "imp/flags": b"1"}
    values |= {f"imp/new/{i:02}": MARKUP.encode() for i in range(70)}
    page.login(page.token('key_prefix "imp/" { policy = "write" }'))
    page.open("dc1/kv/imp/")
    compare(page, values)
    page.see("2 changed, 70 new, 2 unchanged", "port: 80", "7 → 0", MARKUP, within="dialog")
    assert "imp/a/same" not in page.text("dialog")
    page.accessible()
    page.click("Show more")
    page.see("imp/new/69", within=".affected")
    put(page, {"imp/a": b"theirs", "imp/new/69": b"theirs"})
    before = entries(page, "imp/")
    refused(page, "Import", "Nothing was written")
    same(page.texts("[role=alert] summary code"), ["imp/a", "imp/new/69"])
    same(entries(page, "imp/"), before)
    page.click("Compare again")
    page.see("3 changed, 69 new", "theirs", within="dialog")
    confirm(page, "Import")
    same(stored(page, "imp/"), {"a/kept": b"1", **{k[4:]: v for k, v in values.items()}})
    compare(page, values)
    page.see("Nothing to import", "74 unchanged", within="dialog")
    page.press(ESCAPE)


def late_write(page):
    put(page, {"late/k": "端口: 80".encode()})
    page.language("zh-CN")
    page.theme("dark")
    page.width(390)
    page.open("dc1/kv/late/")
    compare(page, {"late/k": "端口: 443".encode()}, ("导入…", "文件", "比较…"))
    page.see("1 个修改，0 个新增", within="dialog")
    hold(page, "cas=")
    page.click("导入", selector="dialog .primary")
    release(page, lambda: put(page, {"late/k": b"theirs"}))
    page.see("该键已被他人修改", within="dialog")
    page.accessible()
    same(stored(page, "late/"), {"k": b"theirs"})


def copy_compare(page, to, words=("Copy to…", "New name", "Compare…")):
    ask(page, words[0])
    page.fill(words[1], to)
    page.click(words[2])


def copies(page):
    values = {"port": b"\xef\xbb\xbfport: 443\r\n", "bytes": b"\0\xff", "empty": b""}
    put(page, {"env/test/" + key: value for key, value in values.items()}, Flags=FLAGS)
    put(page, {"env/test/same": b"1", "env/live/same": b"1", "env/live/port": b"port: 80\n"})
    page.open("dc1/kv/env/")
    page.click("Select env/test/")
    copy_compare(page, "env/live")
    page.see("1 changed, 2 new, 1 unchanged", "port: 80", "port: 443", within="dialog")
    same(page.texts("dialog button").count("Copy"), 1)
    put(page, {"env/live/port": b"hotfix"})
    before = entries(page, "env/live/")
    refused(page, "Copy", "env/live/port")
    same(entries(page, "env/live/"), before)
    page.click("Compare again")
    page.see("hotfix", within="dialog")
    confirm(page, "Copy")
    same(stored(page, "env/live/"), {**values, "same": b"1"})
    same([entry["Flags"] for entry in entries(page, "env/live/")], [FLAGS, FLAGS, FLAGS, 0])
    page.language("zh-CN")
    page.open("dc1/kv/env/test/port/edit")
    copy_compare(page, "env/live/", ("复制到…", "新名称", "比较…"))
    page.see("无需复制", "1 个未变", within="dialog")


def left_out(page):
    put(
        page, {"omit/test/port": b"1", "omit/test/password": b"test", "omit/live/password": b"live"}
    )
    page.open("dc1/kv/omit/")
    page.click("Select omit/test/")
    copy_compare(page, "omit/live")
    for key in "password", "port":
        page.click("Include omit/live/" + key)
    refused(page, "Copy", "everything is left out")
    page.click("Include omit/live/port")
    page.see("Copy 1 key", "Left out: 1 of 2", within="dialog")
    assert "password" not in page.text("dialog .copyable")
    page.accessible()
    put(page, {"omit/live/password": b"newer"})
    page.click("Compare again")
    page.see("newer", "Left out: 1 of 2", within="dialog")
    put(page, {"omit/live/password": b"newest"})
    confirm(page, "Copy")
    page.see("Copied 1 key")
    same(stored(page, "omit/live/"), {"port": b"1", "password": b"newest"})


def wrong_file(page):
    file = Path(page.cluster.folder, "application.yaml")
    file.write_text("server:\n  port: 8080\n")
    for language, words, said in (
        ("en", ("Import…", "File", "Compare…"), "This file is not JSON"),
        ("zh-CN", ("导入…", "文件", "比较…"), "此文件不是 JSON"),
    ):
        page.language(language)
        page.open("dc1/kv/")
        file_compare(page, file, words)
        page.see(said, "proconsul kv import -dir", within="dialog .notice")
        page.screenshot()


@contextlib.contextmanager
def reading(agent, path, program):
    """Send a read as that program, and keep its connection open."""
    with contextlib.closing(http.client.HTTPConnection(agent.address, 8500)) as connection:
        headers = {"X-Consul-Token": acls.MASTER, "X-Forwarded-For": "192.0.2.7"}
        connection.request("GET", "/v1/" + path, headers={**headers, "User-Agent": program})
        yield connection


def readers_are(page, column, wanted, again="Ask again"):
    """On a busy machine an agent may miss a question, so it is repeated."""
    cells = f".readers td:nth-child({column})"

    def test():
        page.find(".readers ul, .readers [data-state=critical]")
        found = page.text(".readers ul") and sorted(page.texts(cells))
        if found != wanted:
            page.click(again)
        same(found, wanted)
        return True

    page.until("the readers", test, limit=90)


def has_asked(page):
    return "operator/readers" in page.run("return JSON.stringify(performance.getEntries())")


def port_set(page, value):
    """Returns the index of the write. Reading it back would make this test a reader."""
    write = {"Verb": "set", "Key": "read/port", "Value": base64.b64encode(value).decode()}
    return page.api("PUT", "txn", [{"KV": write}])["Results"][0]["KV"]["ModifyIndex"]


def readers(page):
    old = port_set(page, b"80")
    with reading(page.servers[1], "kv/read/port", "once") as connection:
        same(connection.getresponse().status, 200)
    new = port_set(page, b"443")
    with reading(page.servers[2], f"kv/read/?recurse&wait=9m&index={new}", MARKUP):
        page.open("dc1/kv/read/port/edit")
        page.see("By token")
        assert not has_asked(page)
        page.click("Readers")
        readers_are(page, 5, [f"index {old}, which is outdated", "the newest"])
        page.until("the request is listed", lambda: has_asked(page))
        page.see(MARKUP, "192.0.2.7 via", "at s3", "watching", within=".readers tbody")
        page.see("1 of 1 has received the newest", "of 3 servers", "Not covered:", "DNS")
        page.accessible()
        assert "has changed" not in page.text()
        port_set(page, b"8443")
        page.see("has changed since this list was loaded")
        page.language("zh-CN")
        page.width(390)
        page.open("dc1/kv/read/")
        page.click("读取方")
        readers_are(page, 2, [MARKUP, "once"], "重新查询")
        page.see("未覆盖")
        page.accessible()


def no_readers(page):
    page.open("dc1/services/unread")
    page.click("Readers")
    readers_are(page, 2, [])
    page.see("no record of a client that reads", "Not covered:", within=".readers")
    page.login(page.token('service "unread" { policy = "read" }'))
    page.open("dc1/services/unread")
    page.click("Readers")
    page.see("requires a token with service:write", within=".readers")
    # An agent of an older release has no such route.
    page.run(
        "const send = fetch; window.fetch = async (request) => "
        "request.url.includes('/readers') ? new Response('', {status: 404}) : send(request)"
    )
    page.click("Ask again")
    page.see("an older release", within=".readers")


@contextlib.contextmanager
def tab(page, handle):
    """Work in another tab, and close it afterwards."""
    call = page.browser.call
    first = call("GET", "/window")
    call("POST", "/window", {"handle": handle})
    try:
        yield
    finally:
        call("DELETE", "/window")
        call("POST", "/window", {"handle": first})


@contextlib.contextmanager
def new_tab(page, path):
    """Like the tab of a link, this one begins with an empty sessionStorage."""
    with tab(page, page.browser.call("POST", "/window/new", {"type": "tab"})["handle"]):
        page.open(path)
        yield


def log_in(page, secret):
    page.fill("Secret", secret)
    page.click("Log in", selector="button")


def tabs(page):
    first, second = (page.token(f'key "tab-{n}" {{ policy = "read" }}') for n in (1, 2))
    page.login("")
    page.open("dc1/acls")
    log_in(page, first)
    page.see("tab-1")
    with new_tab(page, "dc1/kv/tab-1/edit"):
        page.see("does not exist")
        assert first not in page.run("return JSON.stringify(localStorage) + document.cookie")
        page.click("Logged in")
        log_in(page, second)
        page.see("tab-2")
        with new_tab(page, "dc1/acls"):
            page.see("tab-2")
            page.click("Log out")
            page.see("What anybody may do")
        page.see("What anybody may do")
    same(page.run("return sessionStorage.token"), first)


def clicked_link(page):
    put(page, {"link/设置": b"1"})
    page.login("")
    page.run("localStorage.language = 'zh'")
    page.open("dc1/kv/link/")
    page.fill("密钥", acls.MASTER)
    page.click("登录", selector="button")
    call = page.browser.call
    first = call("GET", "/window")
    point = {"type": "pointerMove", "origin": page.find("a", "设置"), "x": 0, "y": 0}
    middle = [point, {"type": "pointerDown", "button": 1}, {"type": "pointerUp", "button": 1}]
    call("POST", "/actions", {"actions": [{"type": "pointer", "id": "mouse", "actions": middle}]})
    [second] = page.until("a tab opens", lambda: set(call("GET", "/window/handles")) - {first})
    with tab(page, second):
        page.see("已登录", "写入令牌")
        page.screenshot()


CASES = {
    "YAML is checked despite a mistake in its first lines": yaml_mistakes,
    "the search in values is live, and finds only what the token may read": search,
    "a writer's token is described to those who may read it": writers,
    "a folder shows the time and the writer of its keys": folder_writers,
    "an import shows its differences, and writes only these": imports,
    "an import overwrites no key that changes after its last check": late_write,
    "a copy shows its differences, keeps bytes and flags, and spares a newer value": copies,
    "a copy leaves out the keys whose checkboxes are cleared": left_out,
    "an import says what to do with a file that is not an export": wrong_file,
    "the readers of a key and a folder are shown at a click, and the page is none": readers,
    "no readers, a missing right and an older agent are explained": no_readers,
    "a new tab gets the login that was used last, and logging out ends it in all": tabs,
    "a link that the middle button opens is logged in": clicked_link,
}
