"""Access: the login, and tokens, policies and roles from their making to their end."""
import os
import subprocess

from page import ESCAPE, MARKUP, UI
from page_dialogs import again, stopped

from harness import acls
from harness.programs import OURS
from harness.waits import soon

RULE = 'key_prefix "till/" { policy = "write" }'
# Each view of an agent that holds next to nothing, and what it says once it has read that.
VIEWS = {
    "overview": "elected", "services": "web", "services/web": "127.0.9.1", "services/none": "no instances",
    "services/web/instances/far/web": "no health checks", "nodes": "far", "nodes/open": "Serf Health",
    "nodes/none": "not in the catalog", "kv": "No keys", "kv/none/edit": "does not exist", "intentions": "No intentions",
    "intentions/entries": "No configuration entries", "queries": "No queries", "queries/00000000-0000-0000-0000-000000000001": "no such query",
    "events": "No events", "acls/tokens": "is off", "load": "proconsul limit", "daemons": "MiB",
}


def shown_id(page):
    return page.address().split("?")[0].split("/")[-1]


def submit(page, verb):
    page.click(verb)
    page.until("the dialog closes", lambda: not page.texts("dialog form"))


def delete(page, *warnings):
    page.click("Delete")
    page.see("cannot be undone", *warnings, within="dialog")
    page.accessible()
    submit(page, "Delete")


def run_command(page):
    """Run the command line of the dialog in place of submitting it."""
    subprocess.run(["sh", "-c", page.texts("dialog .copyable pre")[-1]], check=True, stdout=subprocess.DEVNULL, env={
        **os.environ, "PATH": f"{os.path.dirname(OURS)}:{os.environ['PATH']}",
        "CONSUL_HTTP_ADDR": page.origin(), "CONSUL_HTTP_TOKEN": acls.MASTER})


def login(page):
    secret = page.token(RULE)
    page.login("")
    page.open("dc1/services")
    page.see("dc1 needs a token")
    page.fill("Secret", "wrong")
    page.click("Log in", selector="button")
    page.see("The token is unknown or has expired. Enter")
    page.fill("Secret", secret)
    page.click("Log in", selector="button")
    page.see("No services to show")
    page.click("Logged in")
    page.see("You are logged in", '"till/"')
    page.fill("May it", "write")
    page.see("Denied")
    page.fill("named", "till/1")
    page.see("Allowed by " + RULE)
    page.open(page.address())
    page.see("Allowed by " + RULE)
    page.accessible()
    assert secret not in page.run("return document.body.innerHTML + location")
    page.click("Tokens")
    page.see("To see tokens, log in")
    page.click("Your token")
    page.click("Log out")
    page.see("What anybody may do")
    page.login("revoked")
    page.open("dc1/acls/tokens")
    page.see("The token is refused", "Log out")
    page.click("Overview")
    page.see("Your token is unknown", "Secret")


def anonymous(page):
    path = "acl/token/00000000-0000-0000-0000-000000000002"
    rules = acls.policy(page.agent, "for-anybody", 'node_prefix "" { policy = "read" }')
    page.api("PUT", path, {"Policies": acls.links(rules)})
    try:
        soon(lambda: len(page.agent.get("/v1/internal/acl/rights")["Sources"]), 1)
        page.login("")
        page.open("dc1/nodes")
        page.see("s3", within=".list")
        page.click("Log in to see more")
        page.see("What anybody may do")
    finally:
        page.api("PUT", path, {})
        page.api("DELETE", "acl/policy/" + rules["ID"])


def policies(page):
    page.open("dc1/acls/policies")
    page.click("New policy")
    page.fill("Name", MARKUP)
    page.fill("Description", MARKUP)
    for rules, complaint in ((RULE + "\n?", "illegal char"), (RULE.replace("write", "rite"), '"rite" is not a valid'),
                             (RULE.replace("key", "kee"), "will be ignored")):
        page.fill("Rules", rules)
        page.see(complaint, within=".editor-problem")
    assert "illegal char" not in page.agent.logged()
    rules = RULE + '\nservice "<img class=injected>\\n\\"" { policy = "read", intentions = "deny" }\noperator = "read"'
    page.fill("Rules", rules)
    page.click("What would these settings allow?")
    page.fill("named", "till/1")
    page.see("Allowed by " + RULE, "intentions: deny")
    page.accessible()
    page.click("Create")
    page.see("invalid Name")
    page.fill("Name", "till")
    page.fill("Rules", 'key_prefix "till/*" { policy = "deny" }')
    page.click("Create")
    page.see("Ineffective denial: line 1", 'write key_prefix "till/"')
    page.fill("Rules", rules)
    submit(page, "Create")
    page.see(MARKUP, "What it allows")
    path = "acl/policy/" + shown_id(page)
    page.click("Edit")
    page.fill("Valid in", "dc1, dc2")
    run_command(page)
    theirs = page.api("GET", path)
    assert (theirs["Rules"], theirs["Description"], theirs["Datacenters"]) == (rules, MARKUP, ["dc1", "dc2"])
    page.fill("Rules", RULE)
    page.click("Save")
    page.see("Somebody else changed this")
    assert page.api("GET", path) == theirs
    submit(page, "Save")
    assert page.api("GET", path)["Rules"] == RULE
    delete(page)
    page.open("dc1/acls/policies/" + theirs["ID"])
    page.see("There is no such policy")


def roles_and_tokens(page):
    acls.policy(page.agent, "cashier", RULE)
    page.open("dc1/acls/roles/create")
    page.fill("Name", "staff")
    page.click("cashier")
    submit(page, "Create")
    page.click("Edit")
    page.fill("Node identities", "till-1")
    submit(page, "Save")
    page.see("till-1:dc1", '"till/"')
    role = page.address()

    page.open("dc1/acls/tokens")
    page.click("New token")
    page.fill("Description", MARKUP)
    page.click("staff")
    page.fill("Service identities", MARKUP)
    page.see("has an invalid name")
    page.fill("Service identities", "till")
    page.fill("Valid in", "dc1")
    page.fill("Lifetime", "1h")
    page.click("What would these settings allow?")
    page.see('"cashier" of role "staff"', 'identity "till"')
    page.accessible()
    submit(page, "Create")
    made = page.api("GET", "acl/token/" + shown_id(page))
    page.see(made["SecretID"])
    page.accessible()
    page.click("Done")
    page.click("Edit")
    page.click("cashier")
    assert made["SecretID"] not in page.run("return document.body.innerHTML")
    run_command(page)
    by_command = page.api("GET", "acl/token/" + made["AccessorID"])
    page.click("Save")
    page.see("Somebody else changed this")
    submit(page, "Save")
    changed = page.api("GET", "acl/token/" + made["AccessorID"])
    assert changed["Hash"] == by_command["Hash"] and changed["Policies"][0]["Name"] == "cashier" and changed["Local"]
    assert all(changed[key] == made[key] for key in ("SecretID", "Roles", "ServiceIdentities", "ExpirationTime"))

    page.click("Clone")
    page.fill("Description", "twin")
    submit(page, "Clone")
    page.see("Copy the secret now")
    page.press(ESCAPE)
    page.see("twin", within="h1")
    delete(page)
    assert "twin" not in [token["Description"] for token in page.api("GET", "acl/tokens")]
    page.open(role)
    delete(page, MARKUP)
    assert "staff" not in [role["Name"] for role in page.api("GET", "acl/roles")]


def changed_meanwhile(page):
    policy = acls.policy(page.agent, "shared", RULE)
    page.api("PUT", "acl/auth-method", {"Name": "ci", "Type": "kubernetes", "Config": kubernetes(page)})
    page.open("dc1/acls/policies/" + policy["ID"])
    page.click("Delete")
    page.api("PUT", "acl/binding-rule", {"AuthMethod": "ci", "BindType": "policy", "BindName": "shared"})
    token = acls.token(page.agent, policy, Name="newcomer")
    stopped(page, "Delete", "binding rule of ci", "token newcomer")
    again(page, "Delete")
    page.api("DELETE", "acl/auth-method/ci")

    page.go("dc1/acls/tokens/" + token["AccessorID"])
    page.click("Delete")
    page.api("PUT", "acl/token/" + token["AccessorID"], {"Name": "in-use"})
    stopped(page, "Delete", "in-use")
    assert token["SecretID"] not in page.run("return document.body.innerHTML")
    again(page, "Delete")
    acls.expect(acls.NOT_FOUND, page.agent, token["SecretID"], "acl/token/self")


def kubernetes(page):
    """Returns the configuration of an auth method, whose secrets are all "hush"."""
    ca = subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=k", "-keyout",
                         page.cluster.folder + "/k.key"], check=True, capture_output=True, text=True).stdout
    return {"host": "https://me:hush@127.0.9.1:6443/?key=hush", "CACert": ca,
            "ServiceAccountJWT": "eyJhbGciOiJSUzI1NiJ9.e30.hush"}


def auth_methods(page):
    page.open("dc1/acls/auth-methods")
    page.see("There are none yet")
    page.api("PUT", "acl/auth-method", {"Name": "pods", "Type": "kubernetes", "Description": MARKUP, "Config": kubernetes(page)})
    page.click("pods")
    page.see("every login is refused", "127.0.9.1:6443", "ServiceAccountJWT")
    assert "hush" not in page.run("return document.body.outerHTML")
    page.api("PUT", "acl/binding-rule", {"AuthMethod": "pods", "BindType": "service", "Description": MARKUP,
                                         "BindName": "${serviceaccount.name}", "Selector": "serviceaccount.namespace==shop"})
    page.click("Auth methods")
    page.until("the rule is counted", lambda: page.texts(".list td") == ["pods", "kubernetes", MARKUP, "1"])
    page.click("pods")
    page.see("serviceaccount.namespace==shop", "service ${serviceaccount.name}", within="table")
    page.width(360)
    page.accessible()
    role = page.api("PUT", "acl/role", {"Name": "bound"})
    page.api("PUT", "acl/binding-rule", {"AuthMethod": "pods", "BindType": "role", "BindName": "Bound"})
    page.go("dc1/acls/roles/" + role["ID"])
    page.see("binding rule of pods")
    page.click("Edit")
    page.fill("Name", "team-a")
    page.see("Binding rules of pods find this role by its name")
    submit(page, "Save")
    page.see("team-a", within="h1")
    page.gone("binding rule of pods")
    page.api("PUT", "acl/binding-rule", {"AuthMethod": "pods", "BindType": "role", "BindName": "team-${serviceaccount.name}"})
    page.go(page.address())
    page.click("binding rule of pods")
    page.see("role Bound does not exist", within="table")
    assert page.text("table").count("does not exist") == 1
    page.api("DELETE", "acl/auth-method/pods")
    page.api("DELETE", "acl/role/" + role["ID"])
    page.go("dc1/acls/auth-methods/pods")
    page.see("no such auth method")


def reader(page):
    page.login(page.token('acl = "read"'))
    page.width(360)
    page.open("dc1/acls/tokens?search=latecomer")
    page.see("Nothing matches")
    page.api("PUT", "acl/token", {"Description": "latecomer" + MARKUP, "Policies": [{"Name": "global-management"}]})
    page.see("latecomer")
    page.accessible()
    assert not page.texts("main button")
    page.click("latecomer")
    page.fill("the resource", "keyring")
    page.see('Allowed by keyring = "write"')
    page.accessible()
    assert not page.texts("main button")


def without_acls(page):
    page.agent = page.cluster.server("ours", "open", "open", **UI)
    page.until("the agent leads", lambda: page.agent.get("/v1/status/leader"))
    page.until("it has judged itself", lambda: page.agent.call("GET", "internal/ui/servers")["Healthy"])
    page.agent.call("PUT", "catalog/register", {"Node": "far", "Address": "127.0.9.1", "Service": {"Service": "web"}})
    page.open("open/acls")
    page.see("Access control is off", "proconsul acl setup")
    assert not page.errors()
    page.accessible()
    for path, text in VIEWS.items():
        page.go("open/" + path)
        page.see(text, within="main")
        assert not (errors := page.errors()), f"{path}: {errors}"
    page.agent.call("PUT", "kv/who", b"1")
    for language, words in ("en", "From"), ("zh-CN", "来源"):
        page.language(language)
        page.open("open/kv/who/edit?history")
        page.see(words, page.agent.address, within=".key-version .facts")
        page.screenshot()
    page.agent.stop()


CASES = {
    "a token that may do little logs in, learns its rights and logs out": login,
    "the anonymous token keeps the page if it has a right": anonymous,
    "a policy is checked while it is typed, made, changed and deleted": policies,
    "roles and tokens are made, changed and deleted; a secret is shown once": roles_and_tokens,
    "a deletion stops if the object or its users have changed": changed_meanwhile,
    "auth methods show their rules and no secret": auth_methods,
    "a reader gets live lists and no actions": reader,
    "without ACLs the page says how to turn them on, and no view logs an error": without_acls,
}
