"""Calls a server on port 8300, as another agent does."""

from wire import call, pack, unpack

__all__ = ["call", "pack", "unpack"]
