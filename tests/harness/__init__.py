"""The package for agents, clusters, simulated users, waits and comparisons. See README.md.

Each folder with tests has a link `harness.py` to this file, so a test finds the package beside
itself, wherever it is started. This file imports none of the package's modules, and is the only
one outside tests/lint/exempt.txt that changes sys.path.
"""

import os
import sys

# A module with a __path__ is a package, also if Python has found it through one of the links.
__path__ = [os.path.dirname(os.path.realpath(__file__))]

# The package builds on `runner`.
sys.path.append(os.path.join(os.path.dirname(__path__[0]), "lib"))


def use_library(folder: os.PathLike[str]) -> None:
    """Make a library from tests/lib/tool importable, in preference to an installed version."""
    sys.path.insert(0, os.fspath(folder))
