"""A service that answers gRPC health checks."""

from probe_services import Grpc

__all__ = ["Grpc"]
