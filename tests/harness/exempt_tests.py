"""Helpers that are defined inside the tests of tests/lint/exempt.txt, whose text is fixed.

No other module may import a test.
"""

from history_test import BAD, GOOD, NEVER, any_history, get, put
from intentions_test import ALL, AUTHORIZE, CONNECT, WEB_TO_DB, intend
from intentions_test import QUICK as QUICK_REPLICATION
from log_id_test import QUICK, alone, empty, hello, log_ids, own_id, peers_write, restart, voters
from stream_outage_test import after
from stream_test import Stream
from ui_test import run_all as run_browser_cases
from upgrade import refused_check

__all__ = [
    "ALL",
    "AUTHORIZE",
    "BAD",
    "CONNECT",
    "GOOD",
    "NEVER",
    "QUICK",
    "QUICK_REPLICATION",
    "Stream",
    "WEB_TO_DB",
    "after",
    "alone",
    "any_history",
    "empty",
    "get",
    "hello",
    "holders",
    "intend",
    "log_ids",
    "memory",
    "own_id",
    "peers_write",
    "put",
    "refused_check",
    "restart",
    "run_browser_cases",
    "voters",
]


# ca_key_test is imported late, since its import generates keys, which most callers do not need.
def memory(pid: int) -> bytes:
    """Returns the pages that a process may write, except the empty ones."""
    import ca_key_test

    return ca_key_test.memory(pid)


def holders(memories: dict[str, bytes], pem: bytes) -> set[str]:
    """Returns the names of the memories that contain a P-256 key."""
    import ca_key_test

    return ca_key_test.holders(memories, pem)
