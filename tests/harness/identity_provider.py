"""Signs the JSON Web Tokens with which tests log in."""

from provider import Key, Provider

__all__ = ["Key", "Provider"]
