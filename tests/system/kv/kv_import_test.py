#!/usr/bin/env python3
"""`kv import` of JSON uses transactions, and has the effects of one PUT for each key."""

import base64
import json
import os
from pathlib import Path

from harness import acls
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.kv_folders import VALUE_MAX, Place, relayed, server_start
from harness.programs import need_real
from harness.waits import wait_for

FAILED = "Error! Failed writing data for key "


def numbered(count, first=0, value=b"1"):
    """Returns entries, which are a name, a value and flags. Their names descend."""
    return [(str(999 - number), value, number) for number in range(first, first + count)]


def load(p, entries, *flags, status=0):
    rows = [
        {"key": name, "value": base64.b64encode(value).decode(), "flags": number}
        for name, value, number in entries
    ]
    (p.home / "keys.json").write_text(json.dumps(rows))
    return p.run("kv", "import", f"-prefix={p.prefix}", *flags, "@keys.json", status=status)


def lines(p, entries):
    return "".join(f"Imported: {p.prefix}/{name}\n" for name, _, _ in entries)


def values(entries):
    return {name: value for name, value, _ in entries}


def stops_at(p, entry, words, *flags):
    """Imports an entry among others, of which just those before it must be written."""
    before = numbered(70)
    manage(p.server, "DELETE", f"kv/{p.prefix}/?recurse")
    said = load(p, [*before, entry, *numbered(70, 70)], *flags, status=1)
    name = entry[0].replace("\0", "\\x00")
    head = f"{lines(p, before)}{FAILED}{p.prefix}/{name}: Unexpected response code: "
    same(said[: len(head)], head)
    contains(said[len(head) :], words)
    same(p.values(), values(before))


def many(p):
    entries = [*numbered(190), ('设置/é <&>%2F?#+"\\', b"\0\xff", 2**64 - 1), ("a/", b"", 0)]
    methods = []
    with relayed(p, methods.append) as address:
        same(load(p, entries, address), lines(p, entries))
    same(len(methods), 4)
    same(p.values(), values(entries))
    same(p.keys("Flags"), {name: flags for name, _, flags in entries})
    indexes = p.keys("ModifyIndex")
    same(len(set(indexes.values())), 4)
    load(p, entries)
    same(p.keys("ModifyIndex"), indexes)


def like_puts(p):
    def rows():
        return [p.keys(field) for field in ("Value", "Flags", "LockIndex")]

    manage(p.server, "PUT", "catalog/register", {"Node": "holder", "Address": "127.0.0.1"})
    session = {"Node": "holder", "Checks": [], "NodeChecks": []}
    session = manage(p.server, "PUT", "session/create", session)["ID"]
    entries = [*numbered(2), ("locked", b"new", 0), ("empty", b"", 0), ("flagged", b"1", 0)]
    results = []
    for is_import in False, True:
        manage(p.server, "DELETE", f"kv/{p.prefix}/?recurse")
        p.put("locked", b"old", Verb="lock", Session=session)
        p.put("flagged", b"1", Flags=7)
        for name, value, flags in [] if is_import else entries:
            path = f"/v1/kv/{p.prefix}/{name}?flags={flags}"
            assert p.server.put(acls.with_token(path, MASTER), value)
        if is_import:
            load(p, entries)
        results.append(rows())
        same(manage(p.server, "GET", f"kv/{p.prefix}/locked")[0]["Session"], session)
    same(*results)


def sizes(p):
    entries = numbered(70, value=b"x" * 8000)
    for size in VALUE_MAX, VALUE_MAX * 3 // 4, 1, 170000:
        entries += numbered(2, len(entries), b"y" * size)
    same(load(p, entries), lines(p, entries))
    assert p.values() == values(entries)
    stops_at(p, ("large", b"x" * (VALUE_MAX + 1), 0), "413 (Request body(524289 bytes) too large")


def odd_keys(p):
    for name in "../out", "a/./b", "a/..":
        stops_at(p, (name, b"1", 0), "which is not the path that was requested")
    for name in "a\0b", "a\tb", "a\u00a0b", "a\u200bb":
        stops_at(p, (name, b"1", 0), "400 ()")
    said = p.run(
        "kv", "import", '[{"key": "a"}, {"key": "b"}, {"key": ""}, {"key": "c"}]', status=1
    )
    contains(said, f"Imported: b\n{FAILED}: Unexpected response code: 400 (Missing key name)")
    load(p, numbered(3), os.fsdecode(b"-prefix=caf\xe9"))
    same(manage(p.server, "GET", "kv/caf%E9/997?raw"), b"1")


def rights(p):
    rules = 'key_prefix "rights/" { policy = "write" } key "rights/fixed" { policy = "read" }'
    token = "-token=" + acls.token_with_rules(p.server, "team", rules)["SecretID"]
    stops_at(p, ("fixed", b"1", 0), "403 (Permission denied", token)


def lost_answer(p):
    entries, arrives = numbered(200), iter([True, True, False])
    with relayed(p, lambda _: next(arrives)) as address:
        said = load(p, entries, address, status=1)
    contains(said, f"{lines(p, entries[:65])}{FAILED}{p.prefix}/{entries[65][0]}: ")
    contains(said, "\nThis key and the next 63 were sent in one transaction, and may have been")
    same(p.values(), values(entries[:129]))


def no_datacenter(p):
    said = load(p, numbered(3), "-datacenter=none", status=1)
    same(said, f"{FAILED}{p.prefix}/999: Unexpected response code: 500 (No path to datacenter)\n")


def all_steps(f, kind):
    server = server_start(f, kind)
    for step in many, like_puts, sizes, odd_keys, rights, lost_answer, no_datacenter:
        step(Place(f, server, step.__name__))


def ours(f):
    """keys are written in order, up to the first that a PUT would not write"""
    all_steps(f, "ours")


def real(f):
    """the same holds at the real Consul"""
    need_real()
    all_steps(f, "real")


def history(f):
    """each value of a repeated key is in the history, and an import can be undone"""
    p = Place(f, server_start(f, "ours"), "app")
    load(p, numbered(5))
    before = str(max(p.keys("ModifyIndex").values()))
    load(p, [*numbered(5, value=b"2"), ("998", b"3", 0), ("998", b"4", 0), ("new", b"1", 0)])
    same(p.values(), {**values(numbered(5, value=b"2")), "998": b"4", "new": b"1"})
    versions = manage(p.server, "GET", "kv/app/998?history")["Versions"]
    same([base64.b64decode(version["Value"]) for version in versions], [b"4", b"3", b"2", b"1"])
    p.run("kv", "rollback", "app/", before)
    same(p.values(), values(numbered(5)))

    manage(p.server, "DELETE", "kv/app/?recurse")
    p.run("kv", "import", f"-index={before}", "app/")
    same(p.values(), values(numbered(5)))


def not_utf8(f):
    """-index restores a key that is not UTF-8 under its own name, or says that it cannot"""
    p = Place(f, server_start(f, "ours"), "app")
    old = {"a": b"1", "caf%E9/menu": b"2", "caf%EF%BF%BD/menu": b"3", "na%EFve": b"4", "z": b"5"}

    def holds(*names):
        same(len(manage(p.server, "GET", "kv/app/?keys")), len(names))
        for name in names:
            same(manage(p.server, "GET", f"kv/app/{name}?raw"), old[name])

    for name, value in old.items():
        assert p.server.put(acls.with_token(f"/v1/kv/app/{name}", MASTER), value)
    before = max(p.keys("ModifyIndex").values())
    manage(p.server, "DELETE", "kv/app/?recurse")

    said = p.run("kv", "import", f"-index={before}", "app/", status=1)
    holds("a", "caf%EF%BF%BD/menu", "z")
    contains(said, "Error! The key app/na\ufffdve is left out, because its name is not UTF-8")
    same(said.count("Error!"), 2)

    for prefix in b"app/caf\xe9/", b"app/na\xefve":
        p.run("kv", "import", f"-index={before}", os.fsdecode(prefix))
    holds(*old)


def export_not_utf8(f):
    """an export names a key that is not UTF-8, and has no key under another name"""
    p = Place(f, server_start(f, "ours"), "app")
    for name in "a", "caf%E9", "caf%EF%BF%BD", "na%EFve", "ok/%EF%BF%BD":
        assert p.server.put(acls.with_token(f"/v1/kv/app/{name}", MASTER), name.encode())
    snapshot = Path(f.folder, "all.snap")
    p.run("snapshot", "save", str(snapshot))
    index = max(p.keys("ModifyIndex").values())

    for source in [], ["-stale"], [f"-index={index}"], [f"-snapshot={snapshot}"]:
        lines = p.run("kv", "export", *source, "app/", status=1).splitlines()
        errors = [line for line in lines if line.startswith("Error!")]
        same([line.count("is left out, because its name is not UTF-8") for line in errors], [1, 1])
        pairs = json.loads("".join(line for line in lines if line not in errors))
        found = [(pair["key"], base64.b64decode(pair["value"])) for pair in pairs]
        same(found[:2], [("app/a", b"a"), ("app/caf\ufffd", b"caf%EF%BF%BD")])
        same(found[2:], [("app/ok/\ufffd", b"ok/%EF%BF%BD")])
        contains(p.run("kv", "export", *source, "app/ok/"), '"app/ok/\ufffd"')


def lower_limits(f):
    """an agent's lower limits make smaller transactions, or refuse a single key"""
    limits = {"txn_max_ops": 20, "kv_max_value_size": 100}
    p = Place(f, server_start(f, "ours", limits=limits), "app")
    load(p, numbered(65))
    same(len(set(p.keys("ModifyIndex").values())), 5)
    stops_at(p, ("large", b"x" * 101, 0), "413 (Request body(101 bytes) too large")
    stops_at(p, ("k" * 70000, b"1", 0), "400 (Key is too long")


def blocked(f):
    """keys are written singly if /v1/txn is blocked, and not at all if their prefix is"""
    http_config = {"block_endpoints": ["/v1/txn", "/v1/kv/closed/"]}
    server = server_start(f, "ours", http_config=http_config)
    p = Place(f, server, "open")
    same(load(p, numbered(70)), lines(p, numbered(70)))
    same(p.values(), values(numbered(70)))

    client = f.client(
        "ours", "c1", "dc1", **acls.settings(), http_config={"block_endpoints": ["/v1/kv/closed/"]}
    )
    wait_for("the client", lambda: client.put(acls.with_token("/v1/kv/ready", MASTER), b"1"))
    contains(load(Place(f, client, "closed"), numbered(3), status=1), "403 (Endpoint is blocked")
    assert not any(key.startswith("closed") for key in manage(server, "GET", "kv/?keys"))


def quota(f):
    """at the quota, the keys that were written are those that were printed"""
    p = Place(f, server_start(f, "ours", limits={"state_max_bytes": 1 << 20}), "app")
    entries = numbered(400, value=b"x" * 4000)
    said = load(p, entries, status=1)
    count = len(p.values())
    contains(said, f"{lines(p, entries[:count])}{FAILED}app/{entries[count][0]}: ")
    contains(said.splitlines()[-1], "507 (State quota exceeded")


def rate_limit(f):
    """at a rate limit too"""
    p = Place(f, server_start(f, "ours"), "app")
    token = acls.token_with_rules(p.server, "team", 'key_prefix "app/" { policy = "write" }')
    p.run("limit", "-accessor=" + token["AccessorID"], "-write=1", "-for=10m")
    entries = numbered(999)
    said = load(p, entries, "-token=" + token["SecretID"], status=1)
    count = len(p.values())
    contains(said, f"{lines(p, entries[:count])}{FAILED}app/{entries[count][0]}: ")
    contains(said.splitlines()[-1], "429 (RPC rate limit exceeded")


def other_datacenter(f):
    """-datacenter holds for every key"""
    first = f.server("ours", "s1", "dc1")
    second = f.server("ours", "s2", "dc2", wan=first)
    first.wait_for_path("dc2")
    load(Place(f, first, "app"), numbered(70), "-datacenter=dc2")
    same(len(second.get("/v1/kv/app/?keys")), 70)
    wait_for("no keys in dc1", lambda: first.get("/v1/kv/app/?keys") is None)


if __name__ == "__main__":
    run_cases(
        ours,
        real,
        history,
        not_utf8,
        export_not_utf8,
        lower_limits,
        blocked,
        quota,
        rate_limit,
        other_datacenter,
    )
