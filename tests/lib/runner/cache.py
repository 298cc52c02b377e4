"""Names the folder in which the tests keep what outlives a checkout."""

import os
from pathlib import Path

# Tests that root runs start some programs as other users, who cannot enter root's home.
USER_CACHE = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
CACHES = "/var/cache" if os.geteuid() == 0 else USER_CACHE
CACHE = Path(os.environ.get("TESTS_CACHE") or f"{CACHES}/proconsul-tests").absolute()
