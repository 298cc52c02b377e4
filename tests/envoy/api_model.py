"""Says what a request to an API gateway must get, according to the Gateway API.

It follows the comments of the specification's types Listener, HTTPRouteSpec, HTTPRouteRule,
HTTPHeaderFilter and HTTPPathModifier, and takes entries in Consul's form. It judges one request at
a time and builds no table of routes, so it shares no method with the product. Comments mark where
docs/reference/api-gateway-rules.md fills a gap in the specification or departs from it.
"""

import re
from typing import NamedTuple

WHOLE_SITE = {"Match": "prefix", "Value": "/"}
COMPARISONS = {
    "exact": str.__eq__,
    "prefix": str.startswith,
    "suffix": str.endswith,
    "present": lambda *_: True,
    "regex": lambda text, pattern: re.fullmatch(pattern, text),
}


class Request(NamedTuple):
    port: int
    host: str
    method: str
    path: str
    query: dict[str, str]
    headers: dict[str, str]  # with names in lower case

    def target(self, path=None):
        query = "&".join(f"{name}={value}" for name, value in self.query.items())
        return (path or self.path) + ("?" + query if query else "")


class Outcome(NamedTuple):
    """All but the status is known only for a request that has reached a service."""

    status: int
    service: str = ""
    target: str = ""
    request_headers: tuple[tuple[str, str], ...] = ()
    response_headers: tuple[tuple[str, str], ...] = ()


def host_rank(pattern, host):
    """Returns how closely a hostname fits a host, or None if it does not."""
    if not pattern:
        return 0, 0
    if pattern.startswith("*."):
        return (0, len(pattern)) if host.endswith(pattern[1:]) else None
    return (len(pattern), len(pattern)) if pattern == host else None


def listener_of(listeners, port, host):
    """Only the most specific listener of a port sees a request."""
    fitting = [one for one in listeners if one["Port"] == port and host_rank(one["Hostname"], host)]
    return max(fitting, key=lambda one: host_rank(one["Hostname"], host), default=None)


def elements(path):
    return path.rstrip("/").split("/")


def path_fits(wanted, path):
    if wanted["Match"] != "prefix":
        return COMPARISONS[wanted["Match"]](path, wanted["Value"])
    prefix = elements(wanted["Value"])
    return path.split("/")[: len(prefix)] == prefix


def value_fits(wanted, value):
    return value is not None and COMPARISONS[wanted["Match"]](value, wanted.get("Value"))


def match_rank(match, request):
    """Returns the precedence of a match, or None if the request does not satisfy it."""
    path, method = match.get("Path", WHOLE_SITE), match.get("Method")
    headers, query = match.get("Headers", []), match.get("Query", [])
    if not (
        path_fits(path, request.path)
        and method in (None, request.method)
        and all(value_fits(one, request.headers.get(one["Name"].lower())) for one in headers)
        and all(value_fits(one, request.query.get(one["Name"])) for one in query)
    ):
        return None
    # The specification leaves the place of regular expressions open. They count as prefixes.
    size = len(path["Value"].rstrip("/") if path["Match"] == "prefix" else path["Value"])
    return path["Match"] == "exact", size, bool(method), len(headers), len(query)


def candidates(listeners, routes, request):
    """Yields precedence, rule and match of all that fit, from the oldest route's first rule on."""
    host = request.host.lower().partition(":")[0]
    listener = listener_of(listeners, request.port, host)
    for route in routes if listener else ():
        if not any(one["SectionName"] in ("", listener["Name"]) for one in route["Parents"]):
            continue
        ranks = [host_rank(name, host) for name in route["Hostnames"] or [""]]
        if not any(ranks):
            continue
        # A departure: a route's hostname is narrowed to the listener's before routes are ranked.
        closeness = max(host_rank(listener["Hostname"], host), *filter(None, ranks))
        for rule in route["Rules"]:
            for match in rule["Matches"] or [{}]:
                if rank := match_rank(match, request):
                    yield (closeness, rank), rule, match


def rewritten(rule, match, path):
    replacement = rule["Filters"].get("URLRewrite", {}).get("Path")
    matched = match.get("Path", WHOLE_SITE)
    if not replacement:
        return path
    if matched["Match"] != "prefix":
        return replacement
    rest = path.split("/")[len(elements(matched["Value"])) :]
    return "/".join(elements(replacement) + rest) or "/"


def filtered(headers, key, *owners):
    """Returns the headers after the filters that a rule and its service have under a key."""
    headers = dict(headers)
    for change in (change for owner in owners for change in owner[key]["Headers"]):
        for name in change.get("Remove", []):
            headers.pop(name.lower(), None)
        for name, value in change.get("Set", {}).items():
            headers[name.lower()] = value
        for name, value in change.get("Add", {}).items():
            headers[name.lower()] = ",".join(filter(None, (headers.get(name.lower()), value)))
    return tuple(sorted(headers.items()))


def outcomes(listeners, routes, answers, request):
    """Returns the set of all that a request may get.

    `routes` begin with the oldest. `answers` has the headers with which each valid service answers.
    """
    found = max(candidates(listeners, routes, request), key=lambda one: one[0], default=None)
    if found is None:
        return {Outcome(404)}
    _, rule, match = found

    def outcome(service):
        if service["Name"] not in answers:
            return Outcome(500)
        return Outcome(
            200,
            service["Name"],
            request.target(rewritten(rule, match, request.path)),
            filtered(request.headers, "Filters", rule, service),
            filtered(answers[service["Name"]], "ResponseFilters", rule, service),
        )

    # Consul cannot tell a weight of zero from none, so all zeros mean equal shares.
    services = [one for one in rule["Services"] if one["Weight"]] or rule["Services"]
    return set(map(outcome, services)) or {Outcome(500)}
