"""Follows a call through the resources of a sidecar, as Envoy would.

An outcome is CLOSED, or has the listener's `filters`, the `route`, and the `targets` among which
the call is split. The keys named `statistics` have the names under which Envoy counts it.
seeded_envoys.py checks these outcomes against real Envoys.
"""

import ipaddress
import re
from urllib.parse import parse_qs

from harness.xds_client import DOMAIN
from harness.xds_delta import CLUSTERS, ENDPOINTS, FILTERS, LISTENERS, ROUTES
from harness.xds_effect import header_matches, reduce, text_matches

CLOSED, DIALED = "closed", "the dialed address"
OVERPROVISIONING = 140  # Envoy's default, in percent


def socket_of(holder):
    at = holder["address"]["socket_address"]
    return at["address"], at["port_value"]


def without(fields, *keys):
    return {key: value for key, value in fields.items() if key not in keys}


def chain_for(listener, address):
    """Returns the filter chain whose range fits the dialed address most closely."""
    best, most = listener.get("default_filter_chain", {}), -1
    everything = [{"address_prefix": "0.0.0.0"}]
    for chain in listener.get("filter_chains", ()):
        match = chain.get("filter_chain_match", {})
        assert set(match) <= {"prefix_ranges"}, match
        for one in match.get("prefix_ranges", everything):
            bits = one.get("prefix_len", 0)
            network = ipaddress.ip_network((one["address_prefix"], bits), strict=False)
            if bits > most and ipaddress.ip_address(address) in network:
                best, most = chain, bits
    return best


def request_parse(request):
    """Returns method, target and headers of a text such as "GET /x?a=1 x-role=staff"."""
    method, target, *more = request.split()
    return method, target, dict(one.split("=") for one in more)


def route_matches(match, request):
    method, target, headers = request_parse(request)
    path, _, query = target.partition("?")
    ways = {"prefix": "prefix", "path": "exact", "safe_regex": "safe_regex"}
    (way,) = set(match) - {"headers", "query_parameters"}

    def has_parameter(rule):
        values = parse_qs(query).get(rule["name"])
        return values and ("present_match" in rule or text_matches(rule["string_match"], values[0]))

    return (
        text_matches({ways[way]: match[way]}, path)
        and all(header_matches(h, headers | {":method": method}) for h in match.get("headers", ()))
        and all(map(has_parameter, match.get("query_parameters", ())))
    )


class Sidecar:
    """`held` are the resources of a Stream, and `pods` has datacenter and service by address."""

    def __init__(self, held, pods):
        self.held, self.pods, self.targets = held, pods, {}
        listeners = (one for (kind, _), one in held.items() if kind == LISTENERS)
        self.listeners = {socket_of(one)[1]: one for one in listeners}

    def get(self, kind, name):
        return self.held.get((kind, name.replace("DOMAIN", DOMAIN)), {})

    def reduced(self, value):
        return reduce(value, lambda kind, name: self.reduced(self.get(kind, name)))

    # --- Clusters. ---

    def levels(self, cluster):
        """Yields cluster, healthy instances and percentage of health for each priority."""
        if "cluster_type" in cluster:
            for name in cluster["cluster_type"]["typed_config"]["clusters"]:
                yield from self.levels(self.get(CLUSTERS, name))
            return
        if cluster.get("type") == "ORIGINAL_DST":
            yield cluster, {DIALED: 1}, 100
            return
        assignment = cluster.get("load_assignment") or self.get(ENDPOINTS, cluster.get("name", ""))
        factor = assignment.get("policy", {}).get("overprovisioning_factor", OVERPROVISIONING)
        for group in sorted(assignment.get("endpoints", ()), key=lambda g: g.get("priority", 0)):
            members = group.get("lb_endpoints", ())
            healthy = {
                "{}:{}".format(*socket_of(one["endpoint"])): one.get("load_balancing_weight", 1)
                for one in members
                if one.get("health_status") != "UNHEALTHY"
            }
            if healthy:
                yield cluster, healthy, factor * len(healthy) // len(members)

    def security(self, cluster, instances):
        """Returns how the peers are checked. Only a gateway reads the SNI."""
        if "transport_socket" not in cluster:
            return {"tls": "none"}
        socket = self.reduced(cluster["transport_socket"])
        names = socket["common_tls_context"]["validation_context"]["match_subject_alt_names"]
        trusted = {re.search("/dc/(.*)/svc/(.*)", one["exact"]).groups() for one in names}
        pods = [self.pods.get(one.split(":")[0]) for one in instances]
        if all(pods):
            return {"tls": "trusted" if trusted.issuperset(pods) else "refused"}
        return {"tls": sorted(map("/".join, trusted)), "sni": socket["sni"]}

    def target(self, name):
        """`spill` has the instances that get a part of the calls although others are healthy."""
        if name not in self.targets:
            self.targets[name] = found = {"instances": CLOSED}
            health = 0
            for cluster, instances, percentage in self.levels(self.get(CLUSTERS, name)):
                if health == 0:
                    known = "name", "transport_socket", "eds_cluster_config", "load_assignment"
                    found |= self.reduced(without(cluster, *known))
                    found |= self.security(cluster, instances) | {"instances": instances}
                    found["statistics"] = cluster.get("alt_stat_name", cluster["name"])
                elif health < 100:
                    found.setdefault("spill", []).extend(instances)
                health += percentage
        return self.targets[name]

    # --- Listeners. ---

    def config_of(self, one):
        """Returns the settings of a filter, which may be a resource of their own."""
        return (one if "typed_config" in one else self.get(FILTERS, one["name"]))["typed_config"]

    def routed(self, manager, request):
        table = manager.get("route_config") or self.get(ROUTES, manager["rds"]["route_config_name"])
        for host in table.get("virtual_hosts", ()):
            assert host["domains"] == ["*"], host
            for route in map(self.reduced, host["routes"]):
                if route_matches(route["match"], request):
                    action = route["route"]
                    splits = action.pop("weighted_clusters", {}).get("clusters")
                    splits = splits or [{"name": action.pop("cluster"), "weight": 1}]
                    total = sum(one.get("weight", 0) for one in splits)
                    targets = [
                        {**one, **self.target(one["name"]), "weight": one["weight"] / total}
                        for one in splits
                        if one.get("weight")
                    ]
                    return {"route": route, "targets": [without(one, "name") for one in targets]}
        return CLOSED

    def outcome(self, port, address, requests):
        """Returns what becomes of a connection to a listener's port that was meant for `address`.

        If the listener speaks HTTP, each request has its own route and targets."""
        listener = self.listeners.get(port, {})
        configs = [self.config_of(one) for one in chain_for(listener, address).get("filters", ())]
        if not configs:
            return CLOSED
        *guards, last = configs
        rest = without(last, "cluster", "rds", "route_config")
        filters = self.reduced({"filters": [*guards, rest]})["filters"]
        found = {"filters": filters, "statistics": self.prefixes(configs)}
        if "cluster" in last:
            return found | {"targets": [self.target(last["cluster"])]}
        return found | {request: self.routed(last, request) for request in requests}

    def prefixes(self, configs):
        """Returns the prefixes of the statistics of some filters, by the type of each."""
        inner = [self.config_of(one) for one in configs[-1].get("http_filters", ())]
        return {
            one["@type"].rsplit(".", 1)[1]: one.get("stat_prefix") or one["rules_stat_prefix"]
            for one in (*configs, *inner)
            if "stat_prefix" in one or "rules_stat_prefix" in one
        }

    def redirected_port(self):
        """Returns the port of the listener that takes redirected connections, or None."""
        for port, listener in self.listeners.items():
            if "original_dst" in str(listener.get("listener_filters")):
                return port
        return None
