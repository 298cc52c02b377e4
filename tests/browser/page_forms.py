"""Forms keep what they do not show, and what was typed outlasts the login."""

import contextlib
import json
from pathlib import Path

from page import ESCAPE
from page_access import run_command, submit
from page_health import entries, instance, nodes, shows, write

from harness import acls
from harness.comparisons import same
from harness.programs import ROOT

SCHEMAS = json.loads(Path(ROOT, "docs/reference/openapi.json").read_text())["components"]["schemas"]
# A field of one line cannot hold this text, and one that trims would change it.
ODD = " two\nlines, and blanks "
META = {"owner": ODD}
GRANTS = {
    "ServiceIdentities": [{"ServiceName": "f-web", "Datacenters": ["dc2", "dc1"]}],
    "NodeIdentities": [{"NodeName": "f-node", "Datacenter": "dc2"}],
    "TemplatedPolicies": [
        {
            "TemplateName": "builtin/service",
            "TemplateVariables": {"Name": "f-db"},
            "Datacenters": ["dc1"],
        }
    ],
}
PERMISSIONS = [{"Action": "deny", "HTTP": {"PathPrefix": "/a", "Methods": ["PUT"]}}]
PARENTS, BACKENDS = [{"Name": "f-edge"}], [{"Name": "f-web"}]
ENTRIES = {
    "proxy-defaults/global": {"Config": {"protocol": "http", "a": {"b": [1, 2.5]}}},
    "mesh/mesh": {"TLS": {"Incoming": {"TLSMinVersion": "TLSv1_3"}}},
    "service-defaults/f-db": {"Protocol": "tcp", "MaxInboundConnections": 7},
    "service-resolver/f-web": {"ConnectTimeout": "1m3s", "Subsets": {"a": {"OnlyPassing": True}}},
    "service-splitter/f-web": {"Splits": [{"Weight": 33.33}, {"Weight": 66.67, "Service": "f-b"}]},
    "service-router/f-web": {"Routes": [{"Destination": {"RequestTimeout": "1.5s"}}]},
    "service-intentions/f-web": {"Sources": [{"Name": "f-a", "Permissions": PERMISSIONS}]},
    "ingress-gateway/f-in": {"Listeners": [{"Port": 81, "Protocol": "http", "Services": BACKENDS}]},
    "terminating-gateway/f-out": {"Services": [{"Name": "f-far", "SNI": "a.test", "CAFile": "/a"}]},
    "file-system-certificate/f-site": {"Certificate": "/a.crt", "PrivateKey": "/a.key"},
    "api-gateway/f-edge": {"Listeners": [{"Name": "a", "Port": 82, "Protocol": "http"}]},
    "http-route/f-route": {"Parents": PARENTS, "Rules": [{"Services": BACKENDS}]},
    "tcp-route/f-route": {"Parents": PARENTS, "Services": [{"Name": "f-db"}]},
}
EXPIRED = "Your login has expired"


def stored(page, path):
    """Returns an object without the members that any write changes."""
    found = page.api("GET", path)
    one = found[0] if isinstance(found, list) else found
    return {key: one[key] for key in one.keys() - {"ModifyIndex", "UpdatedAt", "Status"}}


def check_full(schema, one, *excused):
    """Fail if the API has a member that the test's object leaves empty."""
    empty = {name for name in SCHEMAS[schema]["properties"] if not one.get(name)}
    same((schema, sorted(empty)), (schema, sorted(excused)))


def check_kept(page, view, path, near=""):
    """Open the form of an object, and save it as it is."""
    before = stored(page, path)
    page.go("dc1/" + view)
    page.click("Edit", near=near)
    submit(page, "Save")
    same(stored(page, path), before)


@contextlib.contextmanager
def made(page, method, path, body):
    """Yields a new object as it is stored, and its path."""
    answer = page.api(method, path, body)
    own = f"{path}/{answer.get('AccessorID') or answer['ID']}"
    try:
        found = page.api("GET", own)
        yield found[0] if isinstance(found, list) else found, own
    finally:
        page.api("DELETE", own)


def acl_forms(page):
    about = {"Name": "f-all", "Description": ODD}
    rules = {"Rules": '\r\nkey "a" {\r\n policy = "read" }\n', "Datacenters": ["dc2", "dc1"]}
    page.open("dc1/acls")
    with contextlib.ExitStack() as held:
        policy, path = held.enter_context(made(page, "PUT", "acl/policy", about | rules))
        check_full("ACLPolicy", policy)
        check_kept(page, "acls/policies/" + policy["ID"], path)

        about |= GRANTS | {"Policies": [{"Name": "global-management"}, {"Name": "f-all"}]}
        role, path = held.enter_context(made(page, "PUT", "acl/role", about))
        check_full("ACLRole", role)
        check_kept(page, "acls/roles/" + role["ID"], path)

        about |= {"Roles": acls.links(role), "Local": True, "ExpirationTTL": "2h"}
        # A local token's grants cannot name datacenters.
        about["ServiceIdentities"] = [{"ServiceName": "f-web"}]
        about["TemplatedPolicies"] = [{"TemplateName": "builtin/dns"}]
        token, path = held.enter_context(made(page, "PUT", "acl/token", about))
        check_full("ACLToken", token, "AuthMethod", "ExpirationTTL", "Rules")
        check_kept(page, "acls/tokens/" + token["AccessorID"], path)
        page.see("in 2 hours")

        before = stored(page, path)
        page.click("Edit")
        same(page.value("Name"), "f-all")
        page.fill("Name", "ci-bot")
        assert token["SecretID"] not in page.run("return document.body.innerHTML")
        assert "acl token update" not in page.text("dialog"), "it would drop the templated policy"
        submit(page, "Save")
        after = stored(page, path)
        same(after, before | {"Name": "ci-bot", "Hash": after["Hash"]})


def token_name(page):
    token = page.api(
        "PUT", "acl/token", {"Name": "f-bot", "Policies": [{"Name": "global-management"}]}
    )
    path = "acl/token/" + token["AccessorID"]
    page.open("dc1/acls/tokens/" + token["AccessorID"])
    page.click("Edit")
    page.fill("Name", "")
    run_command(page)
    assert "Name" not in stored(page, path)
    page.api("DELETE", path)
    page.click("Save")
    page.see("Somebody has deleted this token")

    page.go("dc1/acls/tokens/" + page.api("GET", "acl/token/self")["AccessorID"])
    shows(page, ".heading button", "Edit", "Clone")


def query_form(page):
    session = page.api("PUT", "session/create", {})["ID"]
    service = {
        "Service": "${match(1)}",
        "OnlyPassing": True,
        "IgnoreCheckIDs": [ODD],
        "Near": "_agent",
        "Tags": [ODD],
        "NodeMeta": META,
        "ServiceMeta": META,
        "Connect": True,
    }
    query = {
        "Name": "f-query",
        "Session": session,
        "Token": acls.MASTER,
        "Template": {"Type": "name_prefix_match", "Regexp": "^f-(.*) ", "RemoveEmptyTags": True},
        "DNS": {"TTL": "5s"},
    }
    nearest = {"NearestN": 2, "Datacenters": ["dc3"]}
    targets = {"Targets": [{"Datacenter": "dc3"}, {"Datacenter": "dc2"}]}
    check_full("QueryDatacenterOptions", nearest | targets)
    page.open("dc1/queries/nope")
    page.see("There is no such query")
    for failover, words in (nearest, "nearest 2, dc3"), (targets, "dc3, dc2"):
        query["Service"] = service | {"Failover": failover}
        with made(page, "POST", "query", query) as (one, path):
            check_full("PreparedQuery", one)
            check_full("ServiceQuery", one["Service"])
            page.go("dc1/queries")
            page.see(words)
            check_kept(page, "queries/" + one["ID"], path)
            if failover is targets:
                edit_targets(page, path)
    page.api("PUT", "session/destroy/" + session)


def edit_targets(page, path):
    page.see("Failover targets")
    page.click("Edit")
    page.fill("Failover targets", "dc4")
    page.click("Match every query name")
    page.click("Save")
    page.see("Only a template uses a regular expression")
    page.click("Match every query name")
    submit(page, "Save")
    same(stored(page, path)["Service"]["Failover"]["Targets"], [{"Datacenter": "dc4"}])


def mesh_forms(page):
    bodies = [
        dict(zip(("Kind", "Name"), name.split("/"), strict=True), Meta=META, **fields)
        for name, fields in ENTRIES.items()
    ]
    intention = {"SourceName": "f-z", "DestinationName": "f-db", "Action": "deny", "Meta": META}
    intention |= {"Description": ODD, "DefaultAddr": "192.0.2.1", "DefaultPort": 80}
    page.open("dc1/intentions")
    with entries(page, *bodies), made(page, "POST", "connect/intentions", intention) as (one, path):
        check_full("Intention", one, "Permissions", "SourcePeer")
        check_kept(page, "intentions", path, near="f-z")
        check_kept(page, "intentions", "config/service-intentions/f-web", near="f-a")
        for name in ENTRIES:
            check_kept(
                page, "intentions/entries?search=" + name.replace("/", "+"), "config/" + name
            )


def key_form(page):
    """A key cannot be saved unchanged, so its value differs. Any plain write resets LockIndex."""
    session = page.api("PUT", "session/create", {"Behavior": "delete"})["ID"]
    page.api("PUT", f"kv/f-key?flags={2**64 - 1}&acquire={session}", "old")
    before = stored(page, "kv/f-key")
    check_full("DirEntry", before, "ModifyIndex")
    page.open("dc1/kv/f-key/edit")
    page.until("the value is read", lambda: page.value("Value") == "old")
    page.fill("Value", "new")
    page.click("Save…")
    submit(page, "Save")
    same(stored(page, "kv/f-key"), before | {"Value": "bmV3", "LockIndex": 0})
    page.api("PUT", "session/destroy/" + session)


def floor_form(page):
    with nodes(page, "f-node"):
        write(page, instance("f-node", "f-floor"))
        page.api("PUT", "catalog/floors/f-floor?percent=37")
        page.open("dc1/services/f-floor")
        page.click("Change protection")
        submit(page, "Set")
        floors = page.api("GET", "catalog/floors")
        page.api("DELETE", "catalog/floors/f-floor")
        same([one["Percent"] for one in floors if one["Name"] == "f-floor"], [37])


def existing_intention(page):
    deny = {"SourceName": "f-web", "DestinationName": "f-db", "Action": "deny"}
    with made(page, "POST", "connect/intentions", deny) as (_, path):
        page.open("dc1/intentions")
        page.click("New intention")
        page.fill("Source", "f-web ")
        page.fill("Destination", "f-db")
        page.click("Use HTTP permissions…")
        page.see("f-web → f-db exists already")
        page.click("Save")
        page.see("duplicate intention")
        page.press(ESCAPE)
        same(stored(page, path)["Action"], "deny")

        with entries(page, {"Kind": "service-defaults", "Name": "f-db", "Protocol": "http"}):
            page.click("Edit", near="f-web")
            page.click("Use HTTP permissions…")
            page.see("Saving replaces the action “deny” of f-web")
            submit(page, "Save")
            page.see("by request", within="main tbody")
            page.click("Edit", near="f-web")
            page.fill("Action", "deny")
            submit(page, "Save")
            same([stored(page, path).get(key) for key in ("Action", "Permissions")], ["deny", None])


def existing_entry(page):
    entry = {"Kind": "service-defaults", "Name": "f-taken", "Protocol": "http"}
    with entries(page, entry):
        page.open("dc1/intentions/entries")
        page.click("New entry")
        page.fill("Entry", json.dumps(entry))
        page.click("Save")
        page.see("an entry of this kind and name exists already")
        page.press(ESCAPE)
        page.click("Edit", near="f-taken")
        page.fill("Entry", json.dumps(entry | {"Name": "f-other"}))
        page.click("Save")
        page.see("name of an entry cannot be changed")


def revoke(page):
    """Delete the token of the page, and wait until its agent knows."""
    secret = page.run("return sessionStorage.token")
    own = page.agent.call("GET", acls.with_token("acl/token/self", secret))
    page.api("DELETE", "acl/token/" + own["AccessorID"])
    acls.expect(acls.NOT_FOUND, page.agent, secret, "internal/acl/rights")


def renew(page, rights):
    page.fill("Secret of a token", page.token(rights))
    page.click("Log in", selector="button")
    page.gone(EXPIRED)


def expired_login(page):
    rights, rules = 'acl = "write" key_prefix "f/" { policy = "write" }', 'operator = "read"'
    page.login(page.token(rights))
    page.width(360)
    page.open("dc1/acls/policies/create")
    page.fill("Name", "f-typed")
    page.fill("Rules", rules)
    revoke(page)
    page.click("Create")
    page.see(EXPIRED, "Refused because the login had ended", within="dialog")
    page.in_sight("dialog .expired input")
    page.accessible()
    renew(page, rights)
    submit(page, "Create")
    policy = page.api("GET", "acl/policy/name/f-typed")
    same(policy["Rules"], rules)
    page.api("DELETE", "acl/policy/" + policy["ID"])
    page.in_sight("#bar a.tag")

    # Without a dialog, the banner takes the token, and the view stays.
    page.go("dc1/kv/f/create")
    page.fill("Name", "f/typed")
    page.fill("Value", "kept")
    revoke(page)
    page.click("Save…")
    page.click("Save")
    page.see(EXPIRED, within="dialog")
    page.press(ESCAPE)
    page.accessible()
    renew(page, rights)
    page.click("Save…")
    submit(page, "Save")
    same(stored(page, "kv/f/typed")["Value"], "a2VwdA==")
    page.api("DELETE", "kv/f/typed")


CASES = {
    "saving a policy, a role or a token keeps all its members": acl_forms,
    "saving a query keeps all its members, and its failover targets are shown": query_form,
    "saving an intention or an entry of any kind keeps all its members": mesh_forms,
    "saving a key keeps its flags and its lock": key_form,
    "saving a floor keeps its percentage": floor_form,
    "a token's name can be removed, and the deletion of an open token is explained": token_name,
    "a new intention replaces none, and permissions can become an action again": existing_intention,
    "an entry that exists or is renamed is refused in plain words": existing_entry,
    "an expired login is renewed in the dialog or the banner, and no text is lost": expired_login,
}
