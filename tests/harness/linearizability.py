"""Records operations on keys, and checks that their history is linearizable."""

from history import Op, check, check_key
from load import Worker

__all__ = ["Op", "Worker", "check", "check_key"]
