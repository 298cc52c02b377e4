#!/usr/bin/env python3
"""Intentions as entries and by their ends, and what else entries have gained since 1.8.7."""

import json
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

from intention_calls import ALL, AUTHORIZE, CONNECT, WEB_TO_DB, intend
from intention_calls import QUICK as QUICK_REPLICATION

from harness.acls import DENIED, MASTER, expect, manage, outcome, policy, settings, token
from harness.cases import REAL, run_named_cases
from harness.comparisons import same
from harness.newer_entries import allow
from harness.programs import binary
from harness.waits import soon

KIND = "service-intentions"
DB = f"config/{KIND}/db"
EXACT = ALL + "/exact?destination=db&source="
PERMISSIONS = [{"Action": "allow", "HTTP": {"PathPrefix": "/v1", "Methods": ["GET"]}}]
NO_HTTP = "Permissions denies all connections unless"
IN_HCL = """kind = "service-intentions"
name = "db"
sources {
  name = "web"
  permissions {
    action = "allow"
    http {
      path_prefix = "/v1"
      methods = ["get"]
    }
  }
}
"""


def entry(*sources, **fields):
    return {"Kind": KIND, "Name": "db", "Sources": list(sources), **fields}


def sources(agent):
    return [one["Name"] for one in manage(agent, "GET", DB)["Sources"]]


def is_allowed(agent, source):
    return manage(agent, "GET", f"{ALL}/check?destination=db&source={source}")["Allowed"]


def refused(agent, words, body, path="config", method="PUT"):
    got = outcome(agent, MASTER, path, method, body)
    assert words in got, (words, got)


def cli(agent, *words, text=""):
    done = subprocess.run(
        [binary("ours"), *words[:2], f"-http-addr={agent.host}:8500", *words[2:]],
        input=text,
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    return done.returncode, done.stdout + done.stderr


def two_views(server):
    same(manage(server, "DELETE", DB), {})
    web = intend(server, "web", "deny", Meta={"a": "b"})
    intend(server, "gone")
    same(sources(server), ["gone", "web"])
    same(manage(server, "PUT", "config?cas=0", entry(allow("x"))), False)
    written = entry(allow("*"), allow("web"), allow("api"), Meta={"k": "v"})
    same(manage(server, "PUT", "config", written), True)
    same(sources(server), ["web", "api", "*"])
    stored = manage(server, "GET", EXACT + "web")
    same((stored["ID"], stored["Action"], stored["Meta"]), (web, "allow", {"a": "b"}))

    before = manage(server, "GET", DB)
    same(manage(server, "DELETE", EXACT + "api"), True)
    same(manage(server, "DELETE", EXACT + "api"), True)
    same(server.ask("GET", "/v1/" + EXACT + "api").status, 404)
    same(manage(server, "PUT", f"config?cas={before['ModifyIndex']}", before), False)
    same(manage(server, "PUT", EXACT + "web", {"Action": "deny"}), True)
    same(manage(server, "GET", f"{ALL}/{web}")["Action"], "deny")
    now = manage(server, "GET", DB)
    same(now["Meta"], {"k": "v"})
    same(manage(server, "PUT", f"config?cas={now['ModifyIndex']}", now), True)

    index = manage(server, "GET", DB)["ModifyIndex"]
    with ThreadPoolExecutor(8) as pool:
        waiting = pool.submit(manage, server, "GET", f"{DB}?index={index}")
        writes = [
            pool.submit(manage, server, "PUT", EXACT + "new", {"Action": "allow"}) for _ in range(6)
        ]
        same({one.result() for one in writes}, {True})
        same(len(waiting.result()["Sources"]), 3)
    same(manage(server, "DELETE", f"{DB}?cas={index}"), False)
    index = manage(server, "GET", DB)["ModifyIndex"]
    same(manage(server, "DELETE", f"{DB}?cas={index}"), True)
    same(manage(server, "GET", ALL), [])


def mistakes(server):
    def http(**match):
        return entry({"Name": "web", "Permissions": [{"Action": "deny", "HTTP": match}]})

    for words, body in (
        ("At least one source", entry()),
        ('Sources[1] defines "WEB" more than once', entry(allow("web"), allow("WEB"))),
        ("Sources[0].Action must be set", entry({"Name": "web"})),
        ("partial values", entry(allow("w*"))),
        ("Action must be omitted", entry({**allow("web"), "Permissions": PERMISSIONS})),
        ("wildcarded destinations", {**http(PathExact="/"), "Name": "*"}),
        ("HTTP should not be empty", http()),
        ("doesn't start with '/'", http(PathPrefix="v1")),
        ("can never match a request path", http(PathPrefix="/a/%2e./admin")),
        ("can never match a request path", http(PathExact="/admin/.")),
        ("can never match a request path", http(PathExact="/a?debug")),
        ("invalid method", http(Methods=["FETCH"])),
        ("should only contain one of", http(Header=[{"Name": "a"}])),
        ("Peer (Consul 1.13)", entry({**allow("web"), "Peer": "far"})),
        ("JWT (Consul 1.16)", entry(allow("web"), JWT={"Providers": [{"Name": "p"}]})),
        ("jwt-provider (Consul 1.16)", {"Kind": "jwt-provider", "Name": "okta"}),
    ):
        refused(server, words, body)
    refused(
        server, "Permissions[0].HTTP should", {"Permissions": [{"Action": "deny"}]}, EXACT + "a"
    )
    same(manage(server, "GET", ALL), [])
    same(manage(server, "GET", "config/jwt-provider"), [])


def namespaces(server):
    def refuses(method, path, body=None, **fields):
        got = server.ask(method, "/v1/" + path, json.dumps({**(body or {}), **fields}))
        same((path, fields, got.status), (path, fields, 400))

    ends = {"SourceName": "web", "DestinationName": "db", "Action": "deny"}
    own = ALL + "/" + manage(server, "POST", ALL, {**ends, "SourceNS": "Default"})["ID"]
    before = manage(server, "GET", ALL)
    same(before[0]["SourceNS"], "default")
    for method, path in ("POST", ALL), ("PUT", own):
        refuses(method, path + "?ns=team", ends)
    refuses("PUT", EXACT + "web&ns=team", Action="allow")
    manage(server, "DELETE", EXACT + "web&ns=team")
    for field in "SourcePeer", "SourcePartition", "SourceSamenessGroup", "DestinationPartition":
        text = json.dumps({**ends, "SourceName": "api", field: "far"})
        status, said = cli(server, "intention", "create", "-file", "/dev/stdin", text=text)
        same((status, field in said), (1, True))
    same(manage(server, "GET", ALL), before)
    manage(server, "DELETE", own)


def protocols(server):
    def defaults(name, protocol):
        return {"Kind": "service-defaults", "Name": name, "Protocol": protocol}

    def by_request(name):
        return entry({"Name": "web", "Permissions": PERMISSIONS}, Name=name)

    def write(*bodies):
        for body in bodies:
            manage(server, "PUT", "config", body)

    everywhere = {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}
    write(everywhere, by_request("all"), {**everywhere, "Config": {}})
    write(by_request("plain"), defaults("plain", "tcp"))
    for name in "kept", "changed", "deleted":
        write(defaults(name, "http"), by_request(name))
    write(defaults("kept", "grpc"), defaults("changed", "tcp"))
    manage(server, "DELETE", "config/service-defaults/deleted")
    manage(server, "PUT", f"{ALL}/exact?source=a&destination=last", {"Permissions": PERMISSIONS})
    server.wait_for_log("service=last")
    warned = re.findall(NO_HTTP + r".*service=(\w+)", server.logged())
    same(warned, ["all", "plain", "changed", "deleted", "last"])
    for name in *warned, "kept":
        manage(server, "DELETE", f"config/{KIND}/{name}")


def other_kinds(server):
    service = {"Name": "site", "TLS": {}, "RequestHeaders": {}, "Partition": "default"}
    door = {"Kind": "ingress-gateway", "Name": "door", "TLS": {"SDS": {}}}
    same(manage(server, "PUT", "config", {**door, "Listeners": [{"Services": [service]}]}), True)
    service["TLS"] = {"SDS": {"ClusterName": "a"}}
    refused(server, "TLS (Consul", {**door, "Listeners": [{"Services": [service]}]})
    mesh = {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}, "Meta": {"a": "b"}}
    manage(server, "PUT", "config", mesh)
    stored = manage(server, "GET", "config/mesh/mesh")
    same(stored, {**stored, **mesh})
    for value, wanted in (("b", [stored]), ("c", [])):
        same(manage(server, "GET", "config/mesh?filter=" + quote("Meta.a == " + value)), wanted)
    refused(server, "is not valid", None, "config/mesh?filter=Protocol==tcp", "GET")
    same(manage(server, "DELETE", "config/mesh/mesh?cas=1"), False)
    same(manage(server, "DELETE", f"config/mesh/mesh?cas={stored['ModifyIndex']}"), True)


def commands(server):
    same(cli(server, "intention", "list"), (2, "There are no intentions.\n"))
    status, printed = cli(server, "intention", "list", "-format=json")
    same((status, sorted(printed.splitlines())), (2, ["There are no intentions.", "[]"]))
    same(cli(server, "config", "write", "-", text=IN_HCL)[0], 0)
    same(manage(server, "GET", EXACT + "web")["Permissions"], PERMISSIONS)
    same(cli(server, "intention", "list")[1].split()[6:], ["web", "1", "permission", "db", "9"])
    printed = cli(server, "intention", "list", "-format=json")[1]
    same(json.loads(printed), manage(server, "GET", ALL))
    for name, wanted in (("db", "db\n"), ("web", "")):
        same(cli(server, "config", "list", "-kind", KIND, "-filter", "Name==" + name), (0, wanted))
    delete = ("config", "delete", "-filename=-")
    same(cli(server, *delete, "-cas", "-modify-index=1", text=IN_HCL)[0], 1)
    same(cli(server, *delete, text=IN_HCL), (0, f"Config entry deleted: {KIND}/db\n"))
    same(manage(server, "GET", ALL), [])


def alone(f):
    server = f.server("ours", "a1", "dc1", default_intention_policy="deny", **QUICK_REPLICATION)
    server.settle()
    same(is_allowed(server, "web"), False)
    same(server.call("POST", AUTHORIZE, WEB_TO_DB)["Reason"], "Default intention policy")
    for part in (two_views, mistakes, namespaces, protocols, other_kinds, commands):
        part(server)


def rights(f):
    def secret(name, rules):
        return token(server, policy(server, name, rules))["SecretID"]

    server = f.server("ours", "a1", "dc1", **settings(), **QUICK_REPLICATION)
    expect("ok", server, MASTER, "acl/tokens")
    owner = secret("owner", 'service "db" { policy = "write" }')
    keeper = secret("keeper", 'service "db" { policy = "read" intentions = "write" }')
    other = secret("other", 'service "DB" { policy = "write" intentions = "write" }')
    writes = (
        ("config", "PUT", entry(allow("web"), allow("api"))),
        (EXACT + "web", "PUT", {"Action": "deny"}),
        (EXACT + "web", "DELETE"),
        (DB, "DELETE"),
    )
    for write in writes:
        same([outcome(server, one, *write) for one in (owner, keeper)], [DENIED, "ok"])
    intend(server, "web")
    for path in (DB, EXACT + "web"):
        same([outcome(server, one, path) for one in (other, owner)], [DENIED, "ok"])
    for path in (DB, EXACT + "web"):
        same(outcome(server, other, path.replace("db", "DB"), "DELETE"), DENIED)
    same(server.call("GET", f"config/{KIND}?token={other}"), [])
    same(outcome(server, keeper, "config", "PUT", {"Kind": "mesh"}), DENIED)
    manage(server, "PUT", "config", {"Kind": "mesh"})
    same(outcome(server, "anonymous", "config/mesh/mesh"), "ok")


def replicated(f):
    def content(agent):
        found = manage(agent, "GET", "config/" + KIND) + manage(agent, "GET", "config/mesh")
        found += manage(agent, "GET", ALL)
        return [{**one, "CreateIndex": 0, "ModifyIndex": 0} for one in found]

    first = entry({"Name": "web", "Permissions": PERMISSIONS}, allow("*"), Meta={"a": "b"})
    bootstrap = {"bootstrap": [first, {"Kind": "mesh"}]}
    primary = f.server(
        "ours", "a1", "dc1", config_entries=bootstrap, **CONNECT, **QUICK_REPLICATION
    )
    secondary = f.server("ours", "b1", "dc2", wan=primary, **CONNECT, **QUICK_REPLICATION)
    secondary.wait_for_path("dc1")
    secondary.wait_for_path("dc2")
    soon(lambda: len(content(primary)), 4)
    before, saved = content(primary), manage(primary, "GET", "snapshot")
    soon(lambda: content(secondary), before)
    same([is_allowed(secondary, name) for name in ("web", "api")], [False, True])
    same(secondary.call("POST", AUTHORIZE, WEB_TO_DB)["Authorized"], False)
    manage(secondary, "PUT", "config", entry(allow("api")))
    same(sources(primary), ["api"])
    soon(lambda: content(secondary), content(primary))
    manage(primary, "PUT", "snapshot", saved)
    same(content(primary), before)


def beside_consul(f, kind):
    server = f.server("ours", "a1", "dc1", **CONNECT, **QUICK_REPLICATION)
    client = f.client(kind, "c1", "dc1", **CONNECT)
    client.settle()
    manage(server, "PUT", "config", entry({"Name": "web", "Permissions": PERMISSIONS}))
    same(client.call("POST", AUTHORIZE, WEB_TO_DB)["Authorized"], False)
    f.server(kind, "b1", "dc2", wan=server, **CONNECT, **QUICK_REPLICATION)
    soon(lambda: "upgrade b1.dc2" in outcome(server, MASTER, DB + "?cas=1", "DELETE"), True)
    for body in (entry(allow("web")), {"Kind": "mesh"}):
        refused(server, "upgrade b1.dc2", body)
    refused(server, "upgrade b1.dc2", {"Action": "allow"}, EXACT + "web")
    same(sources(server), ["web"])


def late_datacenter(f, kind):
    primary = f.server("ours", "a1", "dc1", **CONNECT, **QUICK_REPLICATION)
    leader = f.server("ours", "b1", "dc2", **CONNECT, **QUICK_REPLICATION)
    primary.settle()
    leader.settle()
    for body in ({"Kind": "mesh"}, {"Kind": "service-defaults", "Name": "db"}):
        manage(primary, "PUT", "config", body)
    old = f.server(kind, "b2", "dc2", expect=0, **CONNECT, **QUICK_REPLICATION)
    old.wait_for_path("dc2")
    manage(leader, "PUT", f"agent/join/{primary.address}?wan=1")
    leader.wait_for_log("will not be replicated until the listed servers are upgraded")
    expect("ok", old, MASTER, "config/service-defaults/db?stale")


STORIES = {
    "entries and intentions are one store; newer fields and kinds; the commands": (alone,),
    "entries of intentions need the rights of intentions": (rights,),
    "they are bootstrapped, replicated and restored with their Permissions": (replicated,),
    "a real client denies for Permissions, and a real server stops writes": (beside_consul, REAL),
    "a datacenter with a real server does not copy the mesh entry": (late_datacenter, REAL),
}

if __name__ == "__main__":
    run_named_cases(STORIES)
