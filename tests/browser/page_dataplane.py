"""Proxies without an agent on the page."""

from harness.comparisons import same

NODE = {"Node": "pods-virtual", "Address": "127.0.9.2"}
SIDECAR = {
    "Kind": "connect-proxy",
    "Service": "cart-sidecar-proxy",
    "Port": 20000,
    "Proxy": {"DestinationServiceName": "cart"},
}
# These servers have no gRPC port. system/mesh/dataplane_why_test.py tests the real answer.
PRETEND_CONNECTED = """
const real = window.fetch;
window.fetch = async (request) => {
    const response = await real(request);
    if (!response.url.includes("why/proxies"))
        return response;
    const told = await response.json();
    const Troubles = [{ Kind: "proxy-rejects", Text: "the port is taken" }];
    told.Proxies = told.Proxies.map((row) => ({ ...row, Server: "s2", Connected: true, Troubles }));
    return Response.json(told);
};
"""


def served(page):
    for service in {"Service": "cart"}, SIDECAR:
        page.api("PUT", "catalog/register", {**NODE, "Service": service})
    try:
        page.open("dc1/services/cart")
        page.see(
            "not connected to any server: cart-sidecar-proxy on pods-virtual", within=".served"
        )
        page.accessible()
        page.run(PRETEND_CONNECTED)
        page.click("cart", selector=".list a")
        page.see("configured by s2 (1)", "proxy-rejects: the port is taken", within=".served")
        same("not connected to any server" in page.text(".served"), False)
    finally:
        page.api("PUT", "catalog/deregister", {"Node": NODE["Node"]})


CASES = {"a service says which server configures its proxy, or that none does": served}
