"""Assertions whose failures show both values."""

from federation import contains, same

__all__ = ["contains", "same"]
