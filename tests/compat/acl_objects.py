#!/usr/bin/env python3
"""Compares the ACL objects of the HTTP API with those of the real Consul.

Both agents get the same requests, valid and not: bootstrap and its reset, policies,
roles, tokens, auth methods, binding rules and legacy tokens. `@name` in a request
stands for the id that the agent gave the object with that name or description. At the
end each agent restores a snapshot of the other, and must list the same bytes.
"""

import gzip
import http.client
import json
import os
import re
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)),
                                "lib"))
from alike import PATIENCE, Alike                # noqa: E402
from pair import PORT, UUID, Agent, Pair, until  # noqa: E402
from record import IS_NEWER                      # noqa: E402

NONE, ACCESSOR, SECRET, READER = ("%d1111111-2222-3333-4444-55555555555a" % i
                                  for i in range(4))
MANAGEMENT, ANONYMOUS, RESERVED = ("00000000-0000-0000-0000-00000000000%d" % i
                                   for i in (1, 2, 3))
KINDS = ("token", "policy", "role", "binding-rule", "auth-method")
LISTS = ("tokens", "policies", "roles", "binding-rules", "auth-methods", "list")
ADDED_TO_LISTS = re.compile(r'"(SecretID|MaxTokenTTL|TokenLocality)": "[^"]*", ')
SOON = time.strftime("%FT%TZ", time.gmtime(time.time() + 3600))
RULES = 'key "a" { policy = "read" }'
CONFIG = {"ClaimMappings": {"a": "a"}, "JWTValidationPubKeys": ["""\
-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEFW5mSaUPKNY1g7T2/ChL8MBFrOL9
4TZIfoQkaEg0f6PBa0I2R8rnSZAaAVHDiUTSziiAoF2JtIjkQZVdt1EZgw==
-----END PUBLIC KEY-----
"""]}


class WithACLs(Agent):
    token = "root"

    def config(self):
        self.ids = {}
        return {"primary_datacenter": "dc1",
                "performance": {"raft_multiplier": 1},
                "acl": {"enabled": True, "tokens": {"master": "root"}}}

    def is_ready(self):
        return self.send("GET", "acl/token/" + ANONYMOUS)[0] == 200

    def send(self, method, path, body=None, token=None):
        link = http.client.HTTPConnection(self.address, PORT, timeout=PATIENCE)
        link.request(method, "/v1/" + path, body, {
            # Without gzip, the real one loses the index headers of a 404.
            "Accept-Encoding": "gzip" if method == "GET" and path != "snapshot" else "identity",
            "X-Consul-Token": self.token if token is None else token})
        answer = link.getresponse()
        text = answer.read()
        if answer.headers["Content-Encoding"]:
            text = gzip.decompress(text)
        return answer.status, text, sorted(
            name for name in map(str.lower, answer.headers) if name not in (
                "x-consul-acl-reason", "content-length", "transfer-encoding"))

    def fill(self, text):
        return re.sub(r"@(\w+)", lambda m: self.ids.get(m[1], m[0]), text)

    def plain(self, text):
        """Without random ids, the hashes over them, times and indexes."""
        for name, given in self.ids.items():
            text = text.replace(given, "@" + name)
        if re.search(r'"(Policies|Roles)": ?\[[^]]*@', text):
            text = re.sub(r'"Hash": ?"[^"]+"', "<hash>", text)
        text = UUID.sub(lambda m: m[0] if m[0][1:8] in ("0" * 7, "1" * 7)
                        else "<uuid>", text)
        text = re.sub(r"2\d{3}-\d\d-\d\dT[^\"]+", "<time>", text)
        return re.sub(r'([Ii]ndex"?: ?)[1-9]\d*', r"\1<index>", text)

    def step(self, method, path, body=None, token=None):
        if body is not None:
            body = self.fill(body if isinstance(body, str) else json.dumps(body))
        status, text, headers = self.send(method, "acl/" + self.fill(path), body,
                                          token)
        text = text.decode()
        if text.startswith("["):
            return status, headers, sorted((self.plain(json.dumps(row)) for row in json.loads(text)),
                                           key=lambda row: ADDED_TO_LISTS.sub("", row))
        if text.startswith("{") and method == "PUT":
            made = json.loads(text)
            name = made.get("Name") or made.get("Description")
            if name and ("ID" in made or "AccessorID" in made):
                self.ids.setdefault(name, made.get("AccessorID") or made["ID"])
        return status, headers, self.plain(text)


def puts(path, *bodies):
    return [("PUT", path, body) for body in bodies]


def gets(*paths):
    return [("GET", path) for path in paths]


def any_kind():
    yield from gets(*LISTS)
    for kind in KINDS:
        yield from puts(kind, "", "{", "null", {"Foo": 1}, {"Description": 1},
                        {"Namespace": "n"}, {"ID": NONE}, {"Hash": "?"})
        for end in ("/", "/abc", "/" + NONE, "/" + NONE + "?ns=n"):
            yield from [("GET", kind + end), ("DELETE", kind + end)]
            named = [{"Name": "other"}] * (kind != "token")  # the real one's tokens have no names
            yield from puts(kind + end, {}, *named, {"ID": ACCESSOR}, {"AccessorID": ACCESSOR})


def names():
    for kind, a, b in (("policy", "p1", "p2"), ("role", "r1", "r2")):
        yield from puts(kind, *({"Name": name} for name in (
            a, b, a.upper(), "a b", "é", "n" * 128, "n" * 129, "n" * 257)))
        yield from puts(f"{kind}/@{a}", {"Name": b}, {"Name": a, "ID": "@" + a,
                        "Description": "<d>", "CreateIndex": 1, "Hash": "!"})
        yield from gets(*(f"{kind}/{end}" for end in (
            "@" + a, "name/" + a.upper(), "name/none", "name/", f"@{a}?dc=none")))


def policies():
    yield from puts("policy", {"Name": "bad", "Rules": "zzz"},
                    {"Name": "bad", "Rules": 'acl = "zz"'},
                    {"Name": "p3", "Rules": RULES * 9, "Datacenters": ["b", "a"]},
                    {"Name": "reader", "Rules": 'acl = "read"', "Datacenters": []})
    yield from puts("policy/" + MANAGEMENT, {"Name": "all"},
                    {"Name": "all", "Datacenters": ["dc1"]})
    yield from [("DELETE", "policy/" + MANAGEMENT), ("GET", "policy/" + MANAGEMENT)]


def grants():
    def services(*rows):
        return {"ServiceIdentities": [{"ServiceName": name, "Datacenters": where}
                                      for name, *where in rows]}

    def nodes(*rows):
        return {"NodeIdentities": [{"NodeName": name, "Datacenter": where}
                                   for name, where in rows]}

    bodies = [{key: [link]} for key in ("Policies", "Roles") for link in (
        {}, {"ID": "abc"}, {"ID": NONE}, {"Name": 'no"ne'})]
    bodies += [services([name]) for name in ("", "A B", "-a", "a_", "a" * 257)]
    bodies += [nodes(row) for row in (("", "d"), ("n", ""), ("N", "d"))]
    bodies += [services("w21", "d21", "w31", "x1", "x"), nodes("n2", "m1", "n2"),
               {**services("w1"), "Local": True},
               {"Policies": [{"Name": "P2"}, {"ID": "@p1", "Name": "none"},
                             {"ID": "@p2"}]}]
    for body in bodies:
        yield "PUT", "token", body
        yield "PUT", "role/@r1", {"Name": "r1", **body}


def tokens():
    yield from puts(
        "token",
        {"AccessorID": ACCESSOR, "SecretID": SECRET, "Description": "t1",
         "Roles": [{"Name": "r1"}, {"Name": "r2"}], "Policies": [{"Name": "p1"}]},
        {"SecretID": READER, "Policies": [{"Name": "reader"}]},
        {"Description": "t2", "Local": True, "ExpirationTime": SOON},
        *({key: value} for key in ("AccessorID", "SecretID")
          for value in (ACCESSOR, SECRET, RESERVED, "abc")),
        *({"ExpirationTTL": ttl} for ttl in (
            "1s", "1m", "24h", "48h", "-1h", "0s", "x", 3600e9, True, None)),
        *({"ExpirationTime": year + "-01-01T00:00:00Z"}
          for year in ("0001", "2001", "9999")),
        {"ExpirationTTL": "1h", "ExpirationTime": SOON}, {"Rules": RULES},
        {"AuthMethod": "m"}, {"Type": "management"}, {"Legacy": True})
    yield from puts("token/@t2", {}, *({"Local": True, **more} for more in (
        {"SecretID": SECRET}, {"SecretID": "allow"}, {"AuthMethod": "m"}, {},
        {"ExpirationTTL": "1h"}, {"ExpirationTime": "2001-01-01T00:00:00Z"},
        {"ExpirationTime": SOON})))
    yield "PUT", "token/" + ANONYMOUS, {"Policies": [{"Name": "p3"}]}
    for name in ("@t1", "@t2", NONE, "abc"):
        yield from puts(f"token/{name}/clone", "", {}, {"Description": "copy"})
    for token in ("root", SECRET, SECRET.upper(), ACCESSOR, READER, "anonymous", ""):
        for path in ("token/self", "token/" + ACCESSOR.upper(), "token/" + SECRET):
            yield "GET", path, None, token
    yield from gets("tokens?policy=@p1", "tokens?role=@r1", "tokens?policy=abc",
                    "tokens?authmethod=x", "tokens?policy=@p1&role=@r1",
                    "roles?policy=@p2", "roles?policy=abc", "policies?filter=(")
    yield "PUT", "policy/@p1", {"Name": "renamed"}
    yield from [("DELETE", "policy/@p2"), ("DELETE", "role/@r2")]
    yield from gets("token/@t1", "role/@r1")
    yield "PUT", "token/@t1", {"Policies": [{"ID": MANAGEMENT}]}
    yield from [("DELETE", "token/@t1", None, SECRET), ("DELETE", "token/@t1"),
                ("GET", "token/self", None, SECRET), ("DELETE", "token/" + ANONYMOUS)]


def methods():
    good = {"Name": "m1", "Type": "jwt", "Config": CONFIG}
    rule = {"AuthMethod": "m1", "BindType": "service", "BindName": "web"}
    yield from puts("auth-method", *({**good, **more} for more in (
        {"Type": ""}, {}, {"Type": ""}, {"Type": "kubernetes"}, {"Name": "a b"},
        {"MaxTokenTTL": "1s"}, {"MaxTokenTTL": "25h"}, {"TokenLocality": "x"},
        {"Name": "m2", "MaxTokenTTL": "5m", "TokenLocality": "global",
         "DisplayName": "M", "Description": "d"})))
    yield from puts("binding-rule", {**rule, "Description": "b1"},
                    {**rule, "AuthMethod": "m2"}, {**rule, "AuthMethod": "m3"})
    yield from puts("binding-rule/@b1", {**rule, "AuthMethod": "m2"},
                    {**rule, "AuthMethod": ""})
    yield from gets("auth-method/M2", "binding-rules?authmethod=M1", "auth-methods")
    yield from [("DELETE", "auth-method/m1"), ("GET", "binding-rule/@b1")]


def legacy():
    for path in ("create", "update"):
        yield from puts(path, "", "{", {"Foo": 1}, {"ID": "x", "Type": "zz"},
                        {"ID": "x", "Rules": "zzz"}, {"ID": "deny"}, {"ID": READER},
                        {"ID": "old", "Name": path, "Rules": RULES})
    yield "PUT", "create", {"ID": "boss", "Type": "management"}
    for name in ("old", "root", READER, "none", ""):
        yield from [("GET", "info/" + name), ("PUT", "clone/" + name)]
    yield "PUT", "clone/old", None, READER
    yield from (("POST", "rules/translate", text) for text in (RULES, "zzz", ""))


def upgraded():
    yield from gets("token/@old", "token/@boss", *("rules/translate/" + name
                    for name in ("@old", "@boss", NONE, "abc", "")))
    yield from [("PUT", "token/@old/clone", {}), ("PUT", "update", {"ID": "boss"}),
                ("PUT", "token/@old", {"Rules": RULES}), ("PUT", "token/@old", {})]
    yield from (("PUT", "destroy/" + name) for name in ("boss", "anonymous", "x", ""))
    yield from gets("info/old", *LISTS)


def upgrade_wait(agent):
    until("accessors", lambda: b'"AccessorID":""' not in agent.send("GET", "acl/tokens")[1])
    for name in ("old", "boss"):
        text = agent.send("GET", "acl/token/self", None, name)[1]
        agent.ids[name] = json.loads(text)["AccessorID"]


def reset(agent, content):
    path = os.path.join(agent.folder, "data", "acl-bootstrap-reset")
    index = re.search(rb"(\d+)\)", agent.send("PUT", "acl/bootstrap")[1])[1]
    with open(path, "wb") as file:
        file.write(content.replace(b"N", index))
    return agent.step("PUT", "bootstrap"), os.path.exists(path)


def snapshots(alike, pair):
    saved = [(agent.send("GET", "snapshot")[1],
              [agent.send("GET", "acl/" + path) for path in LISTS])
             for agent in pair]
    for agent, (snapshot, lists) in zip(pair, reversed(saved)):
        agent.send("PUT", "snapshot", snapshot)
        for path, before in zip(LISTS, lists):
            after = agent.send("GET", "acl/" + path)
            alike.same(f"acl objects: {path} restored by {agent.name}",
                       [after, before] if agent.name == "real" else [before, after], "snapshots")


def main():
    alike = Alike("http")
    with Pair("acl-objects", agent=WithACLs) as pair:
        for part in (any_kind, names, policies, grants, tokens, methods,
                     *(() if IS_NEWER else (legacy, upgraded))):
            if part is upgraded:
                for agent in pair:
                    upgrade_wait(agent)
            for step in part():
                name = " ".join(map(str, step)).replace(SOON, "<soon>")
                answers = [agent.step(*step) for agent in pair]
                alike.same("acl objects: " + name, [one[::2] for one in answers],
                           part.__name__)
                alike.same("acl objects: headers of " + name, [one[1] for one in answers],
                           part.__name__)
        for content in (b"", b"x", b"0", b"-N", b"99999", b" Nx", b"N\n"):
            alike.same(f"acl objects: reset by {content}",
                       [reset(agent, content) for agent in pair], "reset")
        if not IS_NEWER:
            alike.only_live("snapshots of each other", snapshots, alike, pair)
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
