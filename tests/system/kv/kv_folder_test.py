#!/usr/bin/env python3
"""`kv import -dir` and `kv export -dir`, against our server and against Consul's."""

import os

from harness import acls
from harness.acls import manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.kv_folders import VALUE_MAX, Place, relayed, server_start
from harness.programs import need_real


def round_trip(p):
    files = {
        "a/b/c.yaml": b"\xef\xbb\xbfa: 1\r\n",
        "a.b": b"",
        '设置 %2F?#+"\\': bytes(range(256)),
        "large %41?#": b"x" * VALUE_MAX,
        "n" * 255: b"long",
        **{f"third{n}": bytes([n]) * 170000 for n in range(3)},
    }
    p.write(files)
    p.push()
    assert p.values() == files
    methods = []
    with relayed(p, methods.append) as address:
        same(p.push(address, "-delete"), "Success! 0 created, 0 changed, 0 deleted, 8 unchanged\n")
    same(methods, ["GET"])
    p.folder /= "new/folder"
    p.pull("-dry-run")
    assert not p.folder.parent.exists()
    p.pull()
    assert p.files() == files

    p.write({"a.b": b"new", "a.c": b"new", "z": b"x" * (VALUE_MAX + 1)})
    contains(p.push(status=1), "round_trip/z would have 524289 bytes")
    assert p.values() == files


def changes(p):
    for name in "same", "edited", "gone":
        p.put(name, b"a\nb\n", Flags=2**64 - 1)
    manage(p.server, "PUT", "kv/changes-beside", "stays")
    contains(p.pull(), "are not saved in the exported files")
    (p.folder / "gone").unlink()
    p.write({"edited": b"a\nc\n", "new": b"\0"})
    before = p.keys("ModifyIndex")
    diff = p.push("-dry-run", "-delete")
    for part in " a\n-b\n+c\n", "+++ changes/gone\tabsent", "+++ changes/new\tfile\nBinary":
        contains(diff, part)
    contains(diff, "1 to create, 1 to change, 1 to delete, 1 unchanged")
    same(p.keys("ModifyIndex"), before)

    contains(p.push(), "Changed: changes/edited\nCreated: changes/new\nSuccess!")
    after = p.keys("ModifyIndex")
    same(after, {**before, "edited": after["new"], "new": after["new"]})
    contains(p.push("-delete"), "Deleted: changes/gone\n")
    p.write({"same": b"alone"})
    p.push()
    same(p.values(), p.files())
    same(p.keys("Flags"), {"same": 2**64 - 1, "edited": 2**64 - 1, "new": 0})
    same(manage(p.server, "GET", "kv/changes-beside?raw"), b"stays")


def races(p):
    def loses(name, value):
        wanted = {**p.values(), name: value}
        with relayed(p, lambda method: method != "GET" or p.put(name, value)) as address:
            said = p.push(address, "-delete", status=1)
        contains(said, f"races/{name}: the key was modified by another client during the import")
        same(p.values(), wanted)

    p.put("a", b"old")
    p.write({"a": b"ours"})
    loses("a", b"1")
    p.push()
    p.put("gone", b"old")
    loses("gone", b"2")
    p.write({"a": b"again", "new": b"ours"})
    for name in "a", "new", "gone":
        loses(name, b"3")


def many(p):
    files = {f"{n % 7}/{n}": b"%d" % n for n in range(1000)}
    p.write(files)
    p.put("0-renamed", b"old")
    arrives = iter([True, True, False])
    with relayed(p, lambda _: next(arrives)) as address:
        said = p.push(address, "-delete", status=1)
    contains(said, "has made 64 of 1001 changes, and perhaps 64 more")
    contains(p.push("-delete"), "872 created, 0 changed, 1 deleted, 128 unchanged")
    same(p.values(), files)


def left_out(p):
    files = dict.fromkeys([".git/config", ".env", "a/README.md", "a/own", "own/x"], b"file")
    keys = dict.fromkeys([".git/hooks/x", "a/.GIT/x", ".lock", "own/y"], b"key")
    flags = "-delete", "-exclude=*.md", "-exclude=./own/"
    p.write(files)
    for name, value in keys.items():
        p.put(name, value)
    contains(p.push(*flags), ".env: names that begin with a dot are included only with -hidden")
    same(p.values(), {**keys, "a/own": b"file"})
    p.pull(*flags)
    same(p.files(), files)
    p.push("-hidden", *flags[1:])
    same(p.values(), {**keys, "a/own": b"file", ".env": b"file"})
    p.pull("-hidden", *flags)
    same(p.files(), {**files, ".lock": b"key"})
    p.push(*flags[:2], f"-exclude={p.prefix}/own")
    same(p.values(), {**keys, "a/own": b"file", ".env": b"file"})
    p.put("a/own/below", b"1")
    contains(p.pull(*flags, status=1), "a/own, although its key still exists")
    same(p.files()["a/own"], b"file")


def odd_names(p):
    odd = ["../out", "x/../../out", "./x", "/x", "x//y", "x/", "", "a", "n" * 256, "\0", "\x1b"]
    odd.append("d/" * 64 + "d")
    for name in *odd, "a/b", "a..b":
        p.put(name, b"1")
    p.put("marker/", b"")
    manage(p.server, "PUT", "kv/odd_names/caf%E9", "1")
    said = p.pull("-hidden", status=1)
    contains(said, f"{len(odd) + 1} of the keys cannot be written as files")
    contains(said, "odd_names/a: other keys exist below this key, and a file and a folder")
    same(p.files(), {"a/b": b"1", "a..b": b"1"})
    same(list(p.folder.parent.iterdir()), [p.folder])
    contains(p.push("-hidden", "-delete"), "0 created, 0 changed, 0 deleted")
    p.write({os.fsdecode(b"caf\xe9"): b"1"})
    contains(p.push(status=1), "caf?: its name has a control character, or is not UTF-8")


def links(p):
    outside = p.folder.parent / "outside"
    p.write({"a": b"1", "../outside/x": b"outside"})
    p.put("folder/x", b"key")
    p.put("file", b"key")
    for name, target in ("folder", outside), ("file", outside / "x"):
        (p.folder / name).symlink_to(target)
        for said in p.push(status=1), p.pull(status=1), p.pull("-delete", status=1):
            contains(said, "a symbolic link")
        p.push("-exclude=" + name)
        (p.folder / name).unlink()
    same((outside / "x").read_bytes(), b"outside")
    os.mkfifo(p.folder / "pipe")
    contains(p.push(status=1), "pipe: it is not a regular file")
    p.folder = p.folder.with_name("current")
    p.folder.symlink_to("settings")
    p.pull()
    same(p.files(), {"a": b"1", "file": b"key", "folder/x": b"key"})


def exported_again(p):
    files = dict.fromkeys(["same", "secret", "was-file", "was-folder/a/b"], b"1")
    p.write(files)
    (p.folder / "secret").chmod(0o640)
    inode = (p.folder / "same").stat().st_ino
    p.put("same", b"1")
    for name in "secret", "was-file/a", "was-folder":
        p.put(name, b"2")
    contains(p.pull(status=1), "where a folder is needed")
    contains(p.pull("-delete", "-dry-run"), "-1\n+2\n")
    same(p.files(), files)
    p.pull("-delete")
    same(p.files(), p.values())
    same((p.folder / "secret").stat().st_mode & 0o777, 0o640)
    same((p.folder / "same").stat().st_ino, inode)


def locks(p):
    manage(p.server, "PUT", "catalog/register", {"Node": "holder", "Address": "127.0.0.1"})
    session = {"Node": "holder", "Checks": [], "NodeChecks": []}
    session = manage(p.server, "PUT", "session/create", session)["ID"]
    p.put("leader", b"me", Verb="lock", Session=session)
    p.write({"a": b"1"})
    contains(p.push("-delete"), "Kept locks/leader: the key is locked")
    p.write({"a": b"2", "leader": b"you"})
    contains(p.push(status=1), f"locks/leader is locked by the session {session}")
    same(p.values(), {"a": b"1", "leader": b"me"})
    p.write({"leader": b"me"})
    contains(p.push(), "Changed: locks/a")


def rights(p):
    rules = """key_prefix "rights/" { policy = "write" }
               key "rights/fixed" { policy = "read" }
               key "rights/secret" { policy = "deny" }"""
    token = "-token=" + acls.token(p.server, acls.policy(p.server, "team", rules))["SecretID"]
    p.put("fixed", b"1")
    p.put("secret", b"1")
    p.write({"a": b"1", "fixed": b"1"})
    p.push(token, "-delete")
    p.write({"a": b"2", "fixed": b"2"})
    contains(p.push(token, status=1), "Cannot write rights/fixed: Permission denied")
    same(p.values(), dict.fromkeys(["a", "fixed", "secret"], b"1"))
    contains(p.pull("-token=anonymous", "-partial", status=1), "not allowed to read any")
    if p.server.kind == "ours":
        now = f"-index={p.keys('ModifyIndex')['a']}"
        contains(p.pull(token, "-delete", status=1), "ACLs hide some")
        contains(p.pull(token, "-delete", "-partial", now, status=1), "ACLs hide some")
        incomplete_exports(p, token)


def incomplete_exports(p, token):
    empty = p.home / "empty.token"
    empty.touch()
    for flags in [token], [token, "-dir=copy"], ["-token=anonymous"], [f"-token-file={empty}"]:
        said = p.run("kv", "export", *flags, "rights/", status=1)
        contains(said, "-partial to export")
        assert "[" not in said, said
    assert not (p.home / "copy").exists()
    same(p.run("kv", "export", token, "-partial", "rights/").count('"key"'), 2)
    same(p.run("kv", "export", token, "rights/f").count('"key"'), 1)
    same(p.run("kv", "export", "-token=anonymous", "-partial", "rights/"), "[]\n")
    manage(p.server, "PUT", "agent/token/default", {"Token": acls.MASTER})
    same(p.run("kv", "export", f"-token-file={empty}", "rights/").count('"key"'), 3)
    manage(p.server, "PUT", "agent/token/default", {"Token": ""})


def all_steps(f, kind):
    server = server_start(f, kind)
    for step in (
        round_trip,
        changes,
        races,
        many,
        left_out,
        odd_names,
        links,
        exported_again,
        locks,
        rights,
    ):
        step(Place(f, server, step.__name__))


def ours(f):
    """files and keys are copied both ways, and nothing else is touched"""
    all_steps(f, "ours")


def real(f):
    """the same holds at the real Consul"""
    need_real()
    all_steps(f, "real")


def other_ways(f):
    """lower limits, earlier values and all keys work, and mistakes change nothing"""
    p = Place(f, server_start(f, "ours", limits={"txn_max_ops": 3}), "app")
    files = {str(n): b"old" for n in range(10)}
    contains(p.push(status=1), "settings: no such file or directory")
    p.write(files)
    p.push()
    for flags, text in (
        (["-delete", "-prefix="], "-delete needs -prefix"),
        (["-delete", "-exclude=*"], "has no file to import"),
        (["-dir="], "no such file"),
        (["app"], "cannot be combined with DATA or -index"),
    ):
        contains(p.push(*flags, status=1), text)
    contains(p.pull("-dir=", status=1), "no such file")
    for flag in "-dry-run", "-delete", "-hidden", "-exclude=x":
        contains(p.run("kv", "import", flag, '[{"key": "app/0"}]', status=1), "need -dir")
        contains(p.run("kv", "export", flag, status=1), "need -dir")
    same(p.values(), files)

    snapshot, index = p.folder.with_name("a.snap"), max(p.keys("ModifyIndex").values())
    p.run("snapshot", "save", snapshot)
    p.put("0", b"new")
    for flag in f"-snapshot={snapshot}", f"-index={index}":
        contains(p.pull(), "1 changed")
        p.pull(flag)
        same(p.files(), files)
    p.push("-prefix=/", "-delete")
    same(manage(p.server, "GET", "kv/?keys"), sorted(files))


def habits(f):
    """patterns of git work, and CRLF, a missing -dir and an unexpanded ~ are named"""
    p = Place(f, server_start(f, "ours"), "app")
    p.write({"README.md": b"1", "a/README.md": b"1", "a/unix": b"1\n", "dos": b"1\r\n"})
    assert "Warning" not in p.push("-exclude=**/README.md")
    same(sorted(p.values()), ["a/unix", "dos"])
    p.write({"dos": b"2\r\n"})
    assert "Warning" not in p.push()
    p.write({"a/unix": b"1\r\n", "dos": b"2\n"})
    said = p.push("-dry-run")
    contains(said, "app/a/unix has LF line endings in the KV store, but the local file has CRLF")
    contains(said, "app/dos has CRLF line endings in the KV store, but the local file has LF")

    contains(p.run("kv", "import", "settings/", status=1), "use -dir=settings/")
    contains(p.pull("-dir=~/settings", status=1), "Write $HOME instead")
    same(list(p.home.iterdir()), [p.folder])


if __name__ == "__main__":
    run_cases(ours, real, other_ways, habits)
