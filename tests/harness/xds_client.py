"""Speaks to an agent's gRPC port as Envoy does."""

from envoy import DOMAIN, ENDPOINTS, Envoy, call, connect, decode_value, peers, put, uri

__all__ = ["DOMAIN", "ENDPOINTS", "Envoy", "call", "connect", "decode_value", "peers", "put", "uri"]
