"""Speaks to an agent's gRPC port as Envoy does."""

from envoy import DOMAIN, ENDPOINTS, Envoy, call, connect, peers, put, uri

__all__ = ["DOMAIN", "ENDPOINTS", "Envoy", "call", "connect", "peers", "put", "uri"]
