"""Makes the calls of consul-dataplane over gRPC, to a server of either kind."""

import threading

import grpc

from harness.grpc_calls import DATAPLANE, FEATURES
from harness.xds_client import call, decode_value, fields, put

BOOTSTRAP = DATAPLANE + "GetEnvoyBootstrapParams"
DNS = "/hashicorp.consul.dns.DNSService/Query"
WATCH = "/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers"
TCP, UDP = 1, 2
NODE, NODE_ID = "k1-virtual", "6b310000-0000-4000-8000-000000000001"
PARAMS = {2: "service", 3: "namespace", 4: "partition", 5: "datacenter", 8: "node", 10: "identity"}


def status(answer):
    """Returns the name of the status of a call. A call that fails returns a text."""
    return answer.split(":")[0] if isinstance(answer, str) else "OK"


def sidecar(service, **proxy):
    """Returns a registration of the proxy SERVICE-1, on a node without an agent."""
    row = {"Kind": "connect-proxy", "ID": service + "-1", "Service": service + "-sidecar-proxy"}
    row |= {"Port": 20000, "Proxy": {"DestinationServiceName": service, **proxy}}
    return {"Node": NODE, "ID": NODE_ID, "Address": "192.0.2.1", "Service": row}


def features(channel, token=""):
    answer = call(channel, b"", token, FEATURES)
    if isinstance(answer, str):
        return answer
    items = (dict(fields(item)) for _, item in fields(answer))
    return [item[1] for item in items if item.get(2)]


def named(proxy, node=NODE):
    """Returns a request for bootstrap_params()."""
    return put(2, node) + put(3, proxy) + put(6, proxy)


def bootstrap_params(channel, request, token=""):
    answer = call(channel, request, token, BOOTSTRAP)
    if isinstance(answer, str):
        return answer
    found = dict(fields(answer))
    texts = {name: found.get(number, b"").decode() for number, name in PARAMS.items()}
    return texts | {"config": decode_value("STRUCT", "_", found[6])}


def dns_query(channel, message, token="", protocol=UDP):
    answer = call(channel, put(1, message) + put(2, protocol), token, DNS)
    return answer if isinstance(answer, str) else dict(fields(answer))[1]


class ServerWatch:
    """A WatchServers call. `lists` has all responses, and `end` the status once it has ended."""

    def __init__(self, channel, token="", request=b""):
        self.lists, self.end = [], None
        metadata = [("x-consul-token", token)]
        self.call = channel.unary_stream(WATCH)(request, metadata=metadata, wait_for_ready=True)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        try:
            for response in self.call:
                servers = (fields(server) for _, server in fields(response))
                self.lists.append([[text.decode() for _, text in server] for server in servers])
            self.end = "OK"
        except grpc.RpcError as error:
            self.end = f"{error.code().name}: {error.details()}"

    def addresses(self):
        """Returns the sorted addresses of the last response."""
        return sorted(address for last in self.lists[-1:] for _, address, _ in last)

    def outcome(self):
        """Returns the name of the status, "open" after a response, or else None."""
        return status(self.end) if self.end else "open" if self.lists else None
