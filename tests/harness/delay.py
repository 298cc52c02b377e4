"""Delays the packets between agents."""

from delay import is_possible, start

__all__ = ["is_possible", "start"]
