"""The part of harness/disks.py that chaos.py, whose text is fixed, imports by this name."""

from harness.disks import Sync, fill

__all__ = ["Sync", "fill"]
