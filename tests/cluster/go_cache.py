"""Names the cache of the Go compiler, which all tests, builds and checkouts share."""

import sys

from agents import ROOT

sys.path.append(ROOT + "/tests/lib")

from runner.cache import CACHE

GO_CACHE = CACHE / "go-compiled"
