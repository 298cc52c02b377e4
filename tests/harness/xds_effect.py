"""Reduces the resources of a proxy to what Envoy does with them, so that two agents compare.

References are replaced by what they name, certificates by their names, and RBAC rules by their
verdicts. Only names that reach no peer are dropped. A field that this file does not know stays.
"""

import functools
import json
import re
import subprocess

from harness.newer_mesh import CALLERS, REQUESTS
from harness.xds_client import DOMAIN, uri
from harness.xds_delta import CLUSTERS, ENDPOINTS, FILTERS, LISTENERS, ROUTES, SECRETS

LABELS = ("@type", "stat_prefix", "alt_stat_name", "cluster_name", "google_re2")
DEFAULTS = {"invert_match": False, "timeout": "15s", "endpoints": [{}]}
WAYS = ("exact", "prefix", "suffix", "contains", "safe_regex")


# --- Intentions. ---


def text_matches(matcher, text):
    if "safe_regex" in matcher:
        # RE2's \C is any byte.
        return bool(re.fullmatch(matcher["safe_regex"]["regex"].replace(r"\C", "."), text))
    (way,) = set(matcher) - {"ignore_case"}
    wanted = matcher[way]
    if matcher.get("ignore_case"):
        wanted, text = wanted.lower(), text.lower()
    tests = {"exact": str.__eq__, "prefix": str.startswith, "suffix": str.endswith}
    return {**tests, "contains": str.__contains__}[way](text, wanted)


def header_matches(rule, headers):
    value = headers.get(rule["name"])
    if "string_match" not in rule:
        return ((value is not None) == rule["present_match"]) != rule.get("invert_match", False)
    return value is not None and (
        text_matches(rule["string_match"], value) != rule.get("invert_match", False)
    )


def holds(rule, caller, headers):
    ((kind, value),) = rule.items()
    if kind in ("and_ids", "and_rules", "or_ids", "or_rules"):
        (parts,) = value.values()
        return (all if kind[0] == "a" else any)(holds(part, caller, headers) for part in parts)
    return {
        "any": lambda: True,
        "not_id": lambda: not holds(value, caller, headers),
        "not_rule": lambda: not holds(value, caller, headers),
        "authenticated": lambda: text_matches(value["principal_name"], caller),
        "url_path": lambda: text_matches(value["path"], headers[":path"]),
        "header": lambda: header_matches(value, headers),
    }[kind]()


def verdict(rules, caller, request):
    method, path, *more = request.split()
    headers = {":method": method, ":path": path, **dict(one.split("=") for one in more)}
    is_matched = any(
        all(any(holds(rule, uri(caller), headers) for rule in side) for side in policy.values())
        for policy in rules.get("policies", {}).values()
    )
    return "allow" if is_matched != (rules.get("action") == "DENY") else "deny"


# --- Rules that rewrite one object. Its parts are rewritten before it. ---


@functools.cache
def names_in(pem):
    words = ["openssl", "x509", "-noout", "-ext", "subjectAltName"]
    names = subprocess.check_output(words, text=True, input=pem)
    return " ".join(sorted(re.findall(r"(?:URI|DNS):[^,\s]+", names)))


def references_resolve(t, find):
    if "rds" in t:
        t["route_config"] = find(ROUTES, t.pop("rds")["route_config_name"])
    if "config_discovery" in t:
        del t["config_discovery"]
        t.update(find(FILTERS, t.pop("name")))
    if "eds_cluster_config" in t:
        t.pop("eds_cluster_config")
        t["load_assignment"] = find(ENDPOINTS, t["name"])
    for one in t.pop("tls_certificate_sds_secret_configs", ()):
        t["tls_certificates"] = [find(SECRETS, one["name"]).get("tls_certificate")]
    if both := t.pop("combined_validation_context", None):
        roots = find(SECRETS, both["validation_context_sds_secret_config"]["name"])
        own = both["default_validation_context"]
        t["validation_context"] = {**own, **roots.get("validation_context", {})}


def spellings_unify(t):
    """Envoy has two spellings for each of these."""
    for way in WAYS:
        if way + "_match" in t:
            t["string_match"] = {way: t.pop(way + "_match")}
    if "header" in t and ("append" in t or "append_action" in t):
        is_set = t.pop("append", None) is False or "OVERWRITE" in t.pop("append_action", "")
        t.update({"replaces": True} if is_set else {})
    if "match_typed_subject_alt_names" in t:
        typed = t.pop("match_typed_subject_alt_names")
        t["match_subject_alt_names"] = [one["matcher"] for one in typed]
    if "total_weight" in t and t["total_weight"] == sum(c.get("weight", 0) for c in t["clusters"]):
        del t["total_weight"]
    for key, usual in DEFAULTS.items():
        if t.get(key) == usual:
            del t[key]


def orders_unify(t):
    """The order of these lists means nothing."""
    if "retry_on" in t:
        t["retry_on"] = sorted(t["retry_on"].split(","))
    if "source_prefix_ranges" in t:
        t["source_prefix_ranges"].sort(key=str)
    if "virtual_hosts" in t:
        t["virtual_hosts"] = {one["domains"][0]: one for one in t["virtual_hosts"]}


def chain_key(chain):
    match = chain.get("filter_chain_match", {})
    addresses = [one["address_prefix"] for one in match.get("prefix_ranges", [])]
    port = f":{match['destination_port']}" if "destination_port" in match else ""
    return " ".join(match.get("server_names") or addresses or ["any"]) + port


def labels_drop(t):
    if "virtual_hosts" in t or "domains" in t or "filter_chains" in t:
        t.pop("name", None)
    if "inline_string" in t:
        pem = t.pop("inline_string")
        t["names"] = "" if "PRIVATE KEY" in pem else names_in(pem)
    for key in "filters", "http_filters", "listener_filters":
        if key in t:
            t[key] = {one.pop("kind", "missing"): one for one in t[key]}
    for key in "request_headers_to_add", "response_headers_to_add":
        if key in t:
            t[key] = {one["header"]["key"]: one for one in t[key]}
    if "filter_chains" in t:
        t["filter_chains"] = {chain_key(one): one for one in t["filter_chains"]}
    if "typed_config" in t:
        t.pop("name", None)
        t.update(t.pop("typed_config"))


def enforcement_drop(manager):
    """Our filter "intentions" only enforces the shadow rules of the one before it."""
    filters = manager["http_filters"]
    names = [one["name"].rsplit(":", 1)[0] for one in filters]
    if "intentions:verdict" not in names:
        return manager
    assert names[:2] == ["intentions:verdict", "intentions"], names
    return manager | {"http_filters": [filters[0], *filters[2:]]}


def reduce(value, find):
    if isinstance(value, list):
        return [reduce(part, find) for part in value]
    if isinstance(value, str):
        return value.replace(DOMAIN, "DOMAIN") if "spiffe:" not in value else value
    if not isinstance(value, dict):
        return value
    if "http_filters" in value:
        value = enforcement_drop(value)
    t = {key: reduce(part, find) for key, part in value.items() if key not in LABELS}
    kind = re.search(r"\.filters\.\w+\.(\w+)\.", value.get("@type", ""))
    if kind:
        t["kind"] = kind[1]
    if kind and kind[1] == "rbac":
        requests = REQUESTS if ".http." in value["@type"] else REQUESTS[:1]
        rules = t.pop("rules" if "rules" in t else "shadow_rules")
        t.update({f"{c} {r}": verdict(rules, c, r) for c in CALLERS for r in requests})
    references_resolve(t, find)
    spellings_unify(t)
    orders_unify(t)
    labels_drop(t)
    return t


# --- Whole resources. ---


def aggregate_flatten(cluster, all_clusters):
    """Turns a list of clusters into one with priorities, and notes where the later ones differ."""
    first, *others = (all_clusters[name] for name in cluster["cluster_type"]["clusters"])
    for priority, other in enumerate(others, 1):
        for group in other["load_assignment"].get("endpoints", [{}]):
            first["load_assignment"].setdefault("endpoints", [{}]).append(
                {**group, "priority": priority}
            )
        peers_of(first).extend(name for name in peers_of(other) if name not in peers_of(first))
        own = {key for key in {*first, *other} if first.get(key) != other.get(key)}
        for key in own - {"load_assignment", "transport_socket", "failover"}:
            first.setdefault("failover", {})[key] = other.get(key)
    peers_of(first).sort(key=str)
    return first


def peers_of(cluster):
    context = cluster["transport_socket"]["common_tls_context"]
    return context["validation_context"]["match_subject_alt_names"]


def aliases_resolve(found, held):
    """Our cluster of a tcp upstream keeps its first hash. Its statistics have Consul's name."""
    usual = {}
    for (kind, name), one in held.items():
        both = [text.replace(DOMAIN, "DOMAIN") for text in (name, one.get("alt_stat_name", name))]
        if kind == CLUSTERS and len({re.sub("^[0-9a-f]{8}~", "", text) for text in both}) == 1:
            usual[both[0]] = both[1]
    text = re.sub(
        '(?<="cluster": ")[^"]+', lambda m: usual.get(m[0], m[0]), json.dumps(found["listeners"])
    )
    clusters = {usual.get(name, name): one for name, one in found["clusters"].items()}
    return {"listeners": json.loads(text), "clusters": clusters}


def effect(held):
    """Returns the listeners by their address, and the clusters by their name."""

    def find(kind, name):
        return reduce(held.get((kind, name.replace("DOMAIN", DOMAIN)), {}), find)

    listeners, clusters = {}, {}
    for kind, name in held:
        if kind == LISTENERS:
            one = find(kind, name)
            at = one.pop("address")["socket_address"]
            listeners[f"{at['address']}:{at['port_value']}"] = one
        elif kind == CLUSTERS:
            one = find(kind, name)
            clusters[one.pop("name")] = one
    found = {
        "listeners": listeners,
        "clusters": {
            name: aggregate_flatten(one, clusters) if "cluster_type" in one else one
            for name, one in clusters.items()
            if not name.startswith("failover-target~")
        },
    }
    return aliases_resolve(found, held)
