"""The part of harness/damage.py that chaos.py, whose text is fixed, imports by this name."""

from harness.damage import empty, forget, garble, shorten, wait_until_whole

__all__ = ["empty", "forget", "garble", "shorten", "wait_until_whole"]
