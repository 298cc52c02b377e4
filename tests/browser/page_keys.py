"""The tree of keys, the editor of one, and their history."""
import base64
import json
import os
import pathlib
import subprocess
import tempfile

from page import CONTROL, DOWN, END, ESCAPE, MARKUP, RIGHT

from harness import acls
from harness.programs import OURS

FLAGS = 2**64 - 1
# Holds back the next request whose address or body has a text, until release() is called. Its answer may then be lost.
HOLD = """
const [text] = arguments, send = fetch;
window.release = null;
window.fetch = async (request, ...rest) => {
    if (!(request.url + await request.clone().text()).includes(text))
        return send(request, ...rest);
    window.fetch = send;
    const isLost = await new Promise((done) => { window.release = done; });
    const response = await send(request, ...rest);
    return isLost ? Promise.reject(new TypeError("lost")) : response;
};
"""


def put(page, values, verb="set", **fields):
    writes = [{"KV": {"Verb": verb, "Key": key, "Value": base64.b64encode(value).decode(), **fields}}
              for key, value in values.items()]
    for first in range(0, len(writes), 64):
        page.api("PUT", "txn", writes[first:first + 64])


def entries(page, prefix):
    answer = page.api("PUT", "txn", [{"KV": {"Verb": "get-tree", "Key": prefix}}])
    return [result["KV"] for result in answer["Results"] or []]


def stored(page, prefix):
    """Values by the rest of their names."""
    return {entry["Key"][len(prefix):]: base64.b64decode(entry["Value"] or "") for entry in entries(page, prefix)}


def ask(page, text):
    page.click(text)
    page.find("dialog h2")


def confirm(page, verb):
    page.click(verb, selector="dialog .primary")
    page.until("the dialog closes", lambda: not page.texts("dialog"))


def refused(page, verb, why):
    page.click(verb, selector="dialog .primary")
    page.see(why, within="dialog [role=alert]")


def hold(page, text):
    page.run(HOLD, text)


def release(page, meanwhile=lambda: None, is_lost=False):
    """Wait until the request is held, and let it go after meanwhile()."""
    page.until("the request is held", lambda: page.run("return Boolean(release)"))
    meanwhile()
    page.run("release(arguments[0])", is_lost)


def compare(page):
    page.click("Compare…")
    page.see("unchanged", within="dialog")


def save(page):
    ask(page, "Save…")
    confirm(page, "Save")
    page.gone("Discard")


def shows(page, text):
    page.until(f"the editor has {text!r}", lambda: page.value("Value") == text)


def paste(page, which):
    """Run the curl (0) or the command line (1) of the dialog instead of confirming it."""
    command = page.texts(".copyable pre")[which]
    page.press(ESCAPE)
    done = subprocess.run(["sh", "-ec", command], check=False, capture_output=True, env={
        "PATH": os.path.dirname(OURS) + ":" + os.environ["PATH"],
        "CONSUL_HTTP_ADDR": page.origin(), "CONSUL_HTTP_TOKEN": acls.MASTER})
    assert done.returncode == 0, (command, done.stderr)


def tree(page):
    put(page, {"tree/top": MARKUP.encode(), **{f"tree/many/k{i:03}": b"v" for i in range(500)}})
    page.open("dc1/kv/tree/")
    page.click("Show values")
    page.see(MARKUP)
    put(page, {"tree/top": b"newer", "tree/came": b"\0"})
    page.see("newer", "came", "binary, 1 byte")
    page.accessible()
    page.press(DOWN, RIGHT)
    page.see("502 keys")
    page.open(page.address())
    page.see("k001")
    assert len(page.texts("tbody tr")) < 100
    page.click("Select tree/many/")
    page.see("501 selected")
    page.click("Select tree/many/k001")
    page.see("499 selected")  # nor its folder, which would take it along
    page.fill("Search", "K49 many")
    page.see("many/k499", "10 selected")
    page.click("Select all")
    page.gone("selected")
    page.click("Select all")
    ask(page, "Delete…")
    confirm(page, "Delete")
    page.see("No name contains")
    assert len(stored(page, "tree/many/")) == 490


def creation(page):
    put(page, {"made/taken.json": b"1"})
    page.open("dc1/kv/made/")
    page.click("New key")
    page.fill("Name", "made/taken.json")
    page.fill("Value", '{\n"a": }')
    page.fill("Flags", str(FLAGS + 1))
    page.click("Save…")
    page.see("Flags must be")
    page.fill("Flags", str(FLAGS))
    page.press(CONTROL + "s")
    page.see("Not valid JSON in line 2")
    refused(page, "Save anyway", "exists")
    page.accessible()
    page.press(ESCAPE)
    page.fill("Name", "made/" + MARKUP)
    page.fill("Value", MARKUP)
    save(page)
    page.see(MARKUP, within="h1")
    assert page.value("Flags") == str(FLAGS)
    assert stored(page, "made/") == {MARKUP: MARKUP.encode(), "taken.json": b"1"}


def odd_names(page):
    names = ["../up", "a//b", "50% ?#+", "tab\there", "dir/", "edit"]
    put(page, {"odd/" + name: b"old" for name in names})
    page.open("dc1/kv/odd/")
    for name in names:
        page.fill("Search", name)
        page.see("1 key")
        page.click(name)
        page.fill("Value", name)
        save(page)
        page.click("odd")
    assert stored(page, "odd/") == {name: name.encode() for name in names}


def exact_bytes(page):
    put(page, {"exact/dos": b"\xef\xbb\xbfa\r\nb\r\n", "exact/bin": b"\0\xff"}, Flags=FLAGS)
    page.open("dc1/kv/exact/dos/edit")
    page.click(selector="textarea")
    page.press(CONTROL + END, "c")
    save(page)
    page.open("dc1/kv/exact/bin/edit")
    shows(page, "00 ff")
    page.fill("Format", "Text")
    page.see("not text")
    page.fill("Value", "00 f")
    page.click("Save…")
    page.see("pairs of hex digits")
    page.fill("Value", "00 FE80")
    save(page)
    assert stored(page, "exact/") == {"dos": b"\xef\xbb\xbfa\r\nb\r\nc", "bin": b"\0\xfe\x80"}
    assert {entry["Flags"] for entry in entries(page, "exact/")} == {FLAGS}


def conflict(page):
    page.open("dc1/kv/contested/edit")
    page.see("does not exist")
    put(page, {"contested": b"first"})
    shows(page, "first")
    page.fill("Value", "mine")
    page.click("History")
    page.click("Value")
    shows(page, "mine")
    ask(page, "Save…")
    put(page, {"contested": b"second"})
    confirm(page, "Save")
    page.see("Not saved", "Somebody has changed")
    page.see("first", "second", within=".diff")
    page.accessible()
    assert stored(page, "contested") == {"": b"second"}
    page.click("Keep mine")
    save(page)
    assert stored(page, "contested") == {"": b"mine"}
    page.fill("Value", "again")
    page.api("DELETE", "kv/contested")
    page.see("Somebody has deleted")
    page.click("Take theirs")
    shows(page, "")


def bad_connection(page):
    put(page, {"slow": b"old"})
    page.open("dc1/kv/slow/edit")
    page.fill("Value", "saved")
    ask(page, "Save…")
    hold(page, "cas=")
    page.click("Save", selector="dialog .primary")
    release(page, is_lost=True)
    page.find("dialog [role=alert] .notice")
    page.gone("Discard")
    confirm(page, "Save")
    page.see("Saved", within="#news")
    assert "omebody" not in page.text()

    page.fill("Value", "sent")
    ask(page, "Save…")
    hold(page, "cas=")
    page.click("Save", selector="dialog .primary")
    page.click("Cancel")
    release(page, lambda: page.fill("Value", "typed since"))
    page.see("4 bytes")
    page.click("Move…")
    page.see("First save or discard your edits", within="dialog")
    page.press(ESCAPE)
    save(page)
    assert stored(page, "slow") == {"": b"typed since"}


def new_names(page):
    page.open("dc1/kv/named/create")
    page.fill("Name", "/named/x ")
    page.fill("Value", "1")
    page.go("dc1/kv/named/")
    page.click("New key")
    assert page.value("Name") == "/named/x "
    ask(page, "Save…")
    page.see("begin with a slash", "have a space", "“/named/x ”", within="dialog")
    page.press(ESCAPE)
    page.click("Discard")
    error = page.run("""return import('/ui/kv.js').then(kv => kv.perform({method: 'PUT', path: 'kv/large', body: 'x'.repeat(6e5)}))
        .catch(error => error.message)""")
    assert "kv_max_value_size allows 524288 bytes" in error, error


def transfer(page):
    values = {f"k{i}": b"%d" % i for i in range(70)}
    put(page, {"bulk/a/" + key: value for key, value in values.items()}, Flags=FLAGS)
    page.api("PUT", "kv/bulk/a/large", [1] * 150_000)  # too large for a transaction
    put(page, {"bulk/b/k9": b"in the way"})
    put(page, {"bulk/b/k8": b"8"}, Flags=FLAGS)
    values = stored(page, "bulk/a/")
    page.open("dc1/kv/bulk/")
    page.click("Select bulk/a/")
    ask(page, "Move…")
    refused(page, "Compare…", "both the source and the destination")
    page.fill("New name", "bulk/b")
    compare(page)
    page.see("Move 71 keys", "1 changed, 69 new, 1 unchanged", "in the way", within="dialog")
    confirm(page, "Move")
    assert (stored(page, "bulk/a/"), stored(page, "bulk/b/")) == ({}, values)
    page.click("b/")
    page.click("Select bulk/b/k1")
    page.click("Select bulk/b/k10")
    ask(page, "Copy to…")
    page.fill("Into the folder", "bulk/c/")
    page.accessible()
    compare(page)
    confirm(page, "Copy")
    assert [(entry["Key"], entry["Flags"]) for entry in entries(page, "bulk/c")] == [
        ("bulk/c/k1", FLAGS), ("bulk/c/k10", FLAGS)]
    assert stored(page, "bulk/b/") == values


def halfway(page):
    put(page, {f"half/a/{i:02}": b"old" for i in range(33)})
    page.open("dc1/kv/half/a/")
    page.see("33 keys")
    page.click("Select all")
    ask(page, "Move…")
    page.fill("Into the folder", "half/b/")
    compare(page)
    hold(page, '"delete-cas","Key":"half/a/32"')
    page.click("Move", selector="dialog .primary")
    release(page, lambda: put(page, {"half/a/32": b"newer"}))
    page.see("half/a/32", "Stopped after 32 of 33. These were done:", "half/b/31", within="dialog [role=alert]")
    assert (stored(page, "half/a/"), len(stored(page, "half/b/"))) == ({"32": b"newer"}, 32)


def commands(page):
    values = {"at": b"@it's $HOME", "bin": b"\0\xff", "empty": b"", "dash": b"-x\n"}
    put(page, {"-sh/0/" + key: value for key, value in values.items()})
    page.open("dc1/kv/-sh/")
    for which in (0, 1):
        page.click(f"Select -sh/{which}/")
        ask(page, "Move…")
        page.fill("New name", f"-sh/{which + 1}/")
        compare(page)
        paste(page, which)
    assert stored(page, "-sh/") == {"2/" + key: value for key, value in values.items()}


def files(page):
    put(page, {"out/a": b"\xff", "out/b/c": b""}, Flags=FLAGS)
    with tempfile.TemporaryDirectory() as folder:
        export, bad = pathlib.Path(folder, "dc1-keys.json"), pathlib.Path(folder, "bad")
        page.browser.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=folder)
        page.open("dc1/kv/out/")
        ask(page, "Export all…")
        confirm(page, "Download")
        assert json.loads(page.until("the export", lambda: export.exists() and export.read_text())) == [
            {"key": "out/a", "flags": FLAGS, "value": "/w=="}, {"key": "out/b/c", "flags": FLAGS, "value": ""}]
        bad.write_text('[{"key": "k", "value": "?"}]')
        ask(page, "Import…")
        page.fill("File", str(bad))
        page.click("Compare…")
        page.see("The value of k is not base64")
        page.fill("File", str(export))
        page.fill("Prefix", "in/")
        page.accessible()
        page.click("Compare…")
        page.see("in/out/b/c", within="dialog")
        confirm(page, "Import")
        assert stored(page, "in/out/") == stored(page, "out/")
        assert entries(page, "in/out/")[0]["Flags"] == FLAGS
        page.click("a")
        shows(page, "ff")
        page.see("By token")  # moves the buttons below it
        page.browser.command(page.find("[type=file]"), "value", text=str(bad))
        shows(page, bad.read_text())
        page.click("Discard")
        page.click("Download")
        value = pathlib.Path(folder, "a")
        page.until("the value", lambda: value.exists() and value.read_bytes() == b"\xff")


def history(page):
    put(page, {"past/a": b"one", "past/b": b"kept"})
    put(page, {"past/a": MARKUP.encode()})
    page.open("dc1/kv/past/a/edit?history")
    page.see("one", MARKUP, within=".diff")
    page.accessible()
    ask(page, "Roll back to before this change…")
    put(page, {"past/a": b"unseen"})
    refused(page, "Roll back", "past/a")
    page.press(ESCAPE)
    page.click(str(entries(page, "past/a")[0]["CreateIndex"]))
    page.gone(MARKUP)
    ask(page, "Compare with the present")
    page.see("one", "unseen", within="dialog .diff")
    page.press(ESCAPE)
    ask(page, "Roll back to this version…")
    confirm(page, "Roll back")
    page.open("dc1/kv")
    page.click("Select past/")
    ask(page, "Delete…")
    confirm(page, "Delete")
    assert stored(page, "past/") == {}
    page.open("dc1/kv/past/?history")
    ask(page, "Roll back to before this change…")
    page.accessible()
    confirm(page, "Roll back")
    assert stored(page, "past/") == {"a": b"one", "b": b"kept"}


def details(page):
    page.open("dc1/kv/dated.toml/edit")
    for value in b"a = 1", b"a = b":
        put(page, {"dated.toml": value})
        shows(page, value.decode())
    times = [version["Time"] for version in page.api("GET", "kv/dated.toml?history")["Versions"]]
    page.until("the creation and the change have their times", lambda: page.run(
        "return [...document.querySelectorAll('.facts time')].map((e, i) => Date.parse(e.dateTime) - Date.parse(arguments[0][i]))",
        times[::-1]) == [0, 0])
    assert page.value("Format") == "toml"
    page.api("DELETE", "kv/dated.toml")


def erased_history(page):
    for value in (b"retired", b"present"):
        put(page, {"vault/seal": value, "leak/k": value})
    page.api("PUT", "forget/leak/k")
    for key in ("vault/seal", "leak/k"):
        page.open(f"dc1/kv/{key}/edit?history")
        page.see("is not available", "present", within=".key-version")
        page.gone("retired")
        page.gone("Roll back to before this change…")
        page.api("DELETE", "kv/" + key)


def withheld_history(page):
    for value in (b"leaked", b"present"):
        put(page, {"private/k": value})
    first = entries(page, "private/k")[0]["CreateIndex"]
    page.login(page.token('key_prefix "private/" { policy = "read" }'))
    for path in ("private/?history", "private/k/edit?history"):
        page.open("dc1/kv/" + path)
        page.see("The previous value of this key is withheld", "present", within=".key-version")
        page.see('history { readers = "all" }')
        page.accessible()
        page.click(str(first))
        page.see("The value of this version is withheld", within=".key-version")
        assert not page.texts(".diff")
        for text in ("leaked", "Roll back", "0 bytes"):
            page.gone(text)
    page.login(page.token('key_prefix "private/" { policy = "write" }'))
    page.open("dc1/kv/private/k/edit?history")
    page.see("leaked", "Roll back to before this change…", within=".key-version")
    page.gone("withheld")
    page.api("DELETE", "kv/private/k")


def lock(page):
    session = page.api("PUT", "session/create", {"Name": MARKUP})["ID"]
    put(page, {"held": b"old"}, "lock", Session=session)
    page.open("dc1/kv/held/edit")
    page.see("Locked by", MARKUP, session)
    page.fill("Value", "new")
    save(page)
    assert entries(page, "held")[0]["Session"] == session
    page.fill("Value", "newer")
    page.api("PUT", "session/destroy/" + session)
    page.gone("Locked by")
    save(page)  # the end of a lock is no conflict


def few_rights(page):
    put(page, {"rights/seen": b"old", "rights/secret": b"x"})
    page.login(page.token('key "rights/seen" { policy = "read" }'))
    page.open("dc1/kv/rights/")
    page.see("1 key")
    page.click("seen")
    page.see("Editing: requires a token with key:write")
    page.click(selector="textarea")
    page.press("x", CONTROL + "s")
    assert page.value("Value") == "old"
    offered = page.run("return [...document.querySelectorAll('main button, dialog')]"
                       ".filter(e => e.checkVisibility()).map(e => e.innerText)")
    assert offered == ["Readers", "Copy to…", "Download"], offered
    page.accessible()
    ask(page, "Copy to…")
    page.fill("New name", "rights/mine")
    compare(page)
    page.see("no access", "may neither read nor write", within="dialog")
    refused(page, "Copy", "everything is left out")
    page.open("dc1/kv/rights/secret/edit")
    page.see("Permission denied")


CASES = {
    "the tree is live, unfolds, searches, and deletes only what is listed": tree,
    "a new key is checked, and replaces none": creation,
    "odd names lead to their own keys": odd_names,
    "BOM, CRLF, binary values and flags survive an edit": exact_bytes,
    "a conflict loses neither version": conflict,
    "a lost answer is no conflict, and a slow save spares what is typed meanwhile": bad_connection,
    "a new key's draft keeps its name, and odd names and large values are explained": new_names,
    "move and copy": transfer,
    "a move stops at a key that has changed, and says so": halfway,
    "the commands that are shown do the same": commands,
    "export, import, and values as files": files,
    "history and rollback": history,
    "the details tell when a key was created and changed": details,
    "the history of excluded and forgotten keys": erased_history,
    "the history withholds past values from a reader, and says why": withheld_history,
    "the holder of a lock": lock,
    "a token that may do little": few_rights,
}
