"""The registrations and entries of a mesh that uses every setting which reaches Envoy."""

from xds_mesh import PHASES, SUBSETS, entry, gateway, instance, native, route, sidecar, upstream

__all__ = [
    "PHASES",
    "SUBSETS",
    "entry",
    "gateway",
    "instance",
    "native",
    "route",
    "sidecar",
    "upstream",
]
