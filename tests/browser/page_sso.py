"""Single sign-on on the page, through a load balancer and against a real provider."""

import contextlib

from page_overview import own_agents
from page_settings import log_in, tab
from page_shared import relay

from harness import acls
from harness.comparisons import same
from harness.oidc_provider import REDIRECT as COMMAND_REDIRECT
from harness.oidc_provider import OidcProvider, oidc_login, oidc_method, query_of, sign_in
from harness.programs import tool

tool("oidc-provider")  # the private network could not install it

ALICE, BOB = "Alice@example.com", "bob@example.com"
BUTTON = "Log in with Company"
EXPIRED = "Your login has expired"
KEY = "dc1/kv/pay/limit/edit"


@contextlib.contextmanager
def company(page, **fields):
    """Yields a function that opens a view. The provider's group `payments` may write pay/."""
    with (
        relay(page) as origin,
        OidcProvider([origin + "/ui/oidc/callback", COMMAND_REDIRECT]) as provider,
    ):
        policy = acls.policy(page.agent, "sso-pay", 'key_prefix "pay/" { policy = "write" }')
        named = {"DisplayName": "Company", "TokenNameFormat": "${value.email}"}
        oidc_method(page.agent, provider.config(), policy="sso-pay", **named, **fields)
        page.api("PUT", "kv/pay/limit", "10")
        page.browser.open(origin + "/robots.txt")
        page.run("sessionStorage.clear(); localStorage.clear()")
        try:
            yield lambda path: page.browser.open(f"{origin}/ui/{path}")
        finally:
            page.api("DELETE", "acl/auth-method/sso")
            page.api("DELETE", "acl/policy/" + policy["ID"])
            page.api("DELETE", "kv/pay/?recurse")


def leave(page, button=BUTTON):
    """Go to the provider, which has forgotten earlier users."""
    page.browser.devtools("Network.clearBrowserCookies")
    page.click(button)
    page.find("input[name=login]")


def provider_answer(page, user):
    page.fill("Enter any login", user)
    page.fill("and password", "any")
    page.click("Sign-in")
    page.click("Continue")


def secret(page):
    return page.run("return sessionStorage.token")


def save(page):
    page.click("Save…")
    page.click("Save")
    page.see("Saved")


def renew(page):
    """Log in again from the banner. The provider still knows the user, so its tab just closes."""
    gone = secret(page)
    page.click(BUTTON)
    page.until("the token is new", lambda: secret(page) != gone)
    page.until("the tab closes", lambda: len(page.browser.call("GET", "/window/handles")) == 1)
    page.gone(EXPIRED)


def session(page):
    with company(page) as show:
        show(KEY)
        page.find("button", BUTTON)
        page.accessible()
        leave(page)
        provider_answer(page, "alice")
        page.see(ALICE, within="#bar")
        same(page.address(), KEY)
        page.fill("Value", "unsaved")

        [own] = tokens(page)
        page.api("DELETE", "acl/token/" + own["AccessorID"])
        page.see(EXPIRED)
        page.find("button", BUTTON)
        page.accessible()
        renew(page)
        same(page.value("Value"), "unsaved")
        # The draft also outlasts its view, although the token has changed.
        page.go("dc1/kv/pay/")
        page.go(KEY)
        page.until("the draft is back", lambda: page.value("Value") == "unsaved")
        save(page)
        page.see(ALICE, within="main")
        page.go("dc1/kv/pay/")
        page.click("Show time and writer")
        page.see(ALICE, within="main tbody")
        page.go("dc1/overview")
        page.see(ALICE, within=".latest")
        page.accessible()

        with tab(page, page.browser.call("POST", "/window/new", {"type": "tab"})["handle"]):
            show("dc1/acls")
            page.see(ALICE, within="#bar")
            page.click("Log out")
            page.until("the token is deleted", lambda: not tokens(page))
        page.see("dc1 needs a token")

        pasted = oidc_login(page.agent, user="bob")["SecretID"]
        log_in(page, pasted)
        page.click(BOB)
        page.click("Log out")
        page.see("What anybody may do")
        log_in(page, acls.MASTER)
        page.click("Load")
        page.until("a read by name", lambda: reads_as(page, pasted) and BOB in page.text("main"))


def tokens(page):
    return page.api("GET", "acl/tokens?authmethod=sso")


def reads_as(page, token):
    acls.expect("ok", page.agent, token, "kv/pay/limit")
    return True


def failures(page):
    with company(page) as show:
        show(KEY)
        leave(page)
        page.click("[ Cancel ]")
        page.see("The login has failed", "The provider has refused the login: access_denied")
        same(page.address(), KEY)
        leave(page)
        provider_answer(page, "eve")
        page.see("no binding rule gives you any rights")

        # A link cannot log its victim in as somebody else, not even during a login.
        leave(page)
        redirect = page.api("GET", "acl/auth-method/sso")["Config"]["AllowedRedirectURIs"][0]
        body = {"AuthMethod": "sso", "RedirectURI": redirect}
        foreign = sign_in(page.agent.call("POST", "acl/oidc/auth-url", body)["AuthURL"], "bob")
        page.browser.open(foreign)
        page.see("This tab has not begun that login")
        assert query_of(foreign)["code"] not in page.run("return location.href")
        same(tokens(page), [])
        page.run("localStorage.language = 'zh'")
        show("oidc/callback?error=call+us&state=x")
        page.see("此标签页未发起该登录", "使用 Company 登录")
        assert "call us" not in page.text()

        page.run("localStorage.clear()")
        show("dc1/acls")
        leave(page)
        provider_answer(page, "alice")
        page.see("You are logged in")
        page.run("""const real = fetch;
            fetch = (sent) => sent.url.includes("logout") ? Promise.reject() : real(sent)""")
        page.click("Log out")
        page.see("your token could not be deleted", "What anybody may do")
        same((secret(page), len(tokens(page))), ("", 1))


def secondary(page):
    """A secondary datacenter offers the primary's global method, but not its local one."""
    with own_agents(page) as cluster:
        settings = acls.settings({"agent": acls.MASTER, "replication": acls.MASTER})
        settings |= {"primary_datacenter": "sso-a", "ui": True}
        settings["acl"]["enable_token_replication"] = True
        page.agent = first = cluster.server("ours", "sso-1", "sso-a", **settings)
        second = cluster.server("ours", "sso-2", "sso-b", wan=first, **settings)
        for agent in first, second:
            acls.expect("ok", agent, acls.MASTER, "acl/token/self")
        redirects = [f"http://{one.address}:8500/ui/oidc/callback" for one in (first, second)]
        with OidcProvider(redirects) as provider:
            named = {"DisplayName": "Company", "TokenNameFormat": "${value.email}"}
            oidc_method(first, provider.config(), TokenLocality="global", **named)
            oidc_method(first, provider.config(), "nearby")
            page.login("")
            page.open("sso-a/acls")
            leave(page, "Log in with nearby")
            provider_answer(page, "alice")
            page.see("You are logged in")
            page.go("sso-b/services")
            page.see("Your token is local to sso-a")
            assert EXPIRED not in page.text()

            page.agent = second
            page.login("")
            page.open("sso-b/acls")
            page.find("button", BUTTON)
            assert "nearby" not in page.text()
            leave(page)
            provider_answer(page, "bob")
            page.see(BOB, within="#bar")
            page.click("Log out")
            page.agent = first
            page.until("the token is deleted", lambda: not tokens(page))


def author(page):
    with company(page, MaxTokenTTL="1m") as show:
        show(KEY)
        leave(page)
        leader = page.api("GET", "status/leader")
        page.api("POST", "operator/raft/transfer-leader")
        page.until("another leads", lambda: page.api("GET", "status/leader") not in ("", leader))
        provider_answer(page, "alice")
        page.see(ALICE, within="#bar")
        [own] = tokens(page)
        page.fill("Value", "20")
        save(page)
        page.fill("Value", "unsaved")
        page.see(EXPIRED, limit=90)
        same(page.value("Value"), "unsaved")
        page.click("Discard")

        page.go("dc1/acls")
        page.click("Log out")
        page.go(KEY + "?history")
        leave(page)
        provider_answer(page, "bob")
        page.see(BOB, within="#bar")
        page.see(ALICE, own["AccessorID"], within=".key-version")
        page.accessible()

        page.click(BOB)
        log_in(page, page.token('key_prefix "pay/" { policy = "read" }'))
        page.see("Logged in", within="#bar")
        page.go(KEY + "?history")
        page.see(own["AccessorID"], within=".key-version")
        assert ALICE not in page.run("return document.body.innerHTML")


CASES = {
    "a login has a name, is renewed without losing edits, and ends by logging out": session,
    "a refusal, a user without rights, a foreign link and a failed logout are explained": failures,
    "a secondary datacenter offers global logins, and a local one is explained": secondary,
}
SLOW_CASES = {
    "a login outlasts a leader, and its name outlasts it, but not for mere readers": author,
}
