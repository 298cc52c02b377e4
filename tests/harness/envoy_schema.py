"""The definitions of Envoy's messages."""

from envoy_schema import package, serialized

__all__ = ["package", "serialized"]
