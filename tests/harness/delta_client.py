"""A cheap client of version 3 of xDS, which leaves the resources encoded."""

import queue
import threading

import grpc

from harness.xds_client import fields, put

DELTA = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources"
URL = "type.googleapis.com/envoy."
CLUSTERS, LISTENERS = "config.cluster.v3.Cluster", "config.listener.v3.Listener"
ENDPOINTS, ROUTES = "config.endpoint.v3.ClusterLoadAssignment", "config.route.v3.RouteConfiguration"
FILTERS = "config.core.v3.TypedExtensionConfig"
SECRETS = "extensions.transport_sockets.tls.v3.Secret"


def node(proxy, node_name=""):
    """Returns the field by which a first request names its proxy."""
    metadata = put(3, put(1, put(1, "node_name"), put(2, put(3, node_name)))) if node_name else b""
    version = put(8, put(1, put(1, 1), put(2, 36), put(3, 2)))
    return put(1, put(1, proxy), metadata, put(6, "envoy"), version)


class DeltaStream:
    """Asks for all clusters, their endpoints and all listeners, and acknowledges each response.

    `held` has the present resources by type and name. `log` has type, name and bytes of all that
    ever came. `end` has the status and its reason, once the stream has ended.
    """

    def __init__(self, channel, proxy, token="", node_name=""):
        self.requests, self.held, self.log, self.end = queue.Queue(), {}, [], None
        self.send(CLUSTERS, node(proxy, node_name))
        self.send(LISTENERS)
        self.call = channel.stream_stream(DELTA)(
            iter(self.requests.get, None), metadata=[("x-consul-token", token)], wait_for_ready=True
        )
        threading.Thread(target=self.read, daemon=True).start()

    def send(self, kind, *more):
        self.requests.put(put(2, URL + kind) + b"".join(more))

    def subscribe(self, kind, *names):
        self.send(kind, *(put(3, name) for name in names))

    def resources(self, kind):
        return {name: data for (of, name), data in self.held.items() if of == kind}

    def close(self):
        self.call.cancel()

    def take(self, response):
        kind, held = dict(response)[4].decode().removeprefix(URL), dict(self.held)
        for number, value in response:
            if number == 2:
                resource = dict(fields(value))
                name, data = resource[3].decode(), resource.get(2, b"")
                held[kind, name] = data
                self.log.append((kind, name, data))
            elif number == 6:
                held.pop((kind, value.decode()), None)
        added = [name for _, name in held.keys() - self.held.keys()]
        if kind == CLUSTERS and added:
            self.subscribe(ENDPOINTS, *added)
        self.held = held
        self.send(kind, put(6, dict(response)[5]))

    def read(self):
        try:
            for data in self.call:
                self.take(list(fields(data)))
            self.end = "OK"
        except grpc.RpcError as error:
            self.end = f"{error.code().name}: {error.details()}"
        self.requests.put(None)
