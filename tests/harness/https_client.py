"""An agent with HTTPS, its certificates, and a client for HTTP/2."""

from https_client import GOAWAY, PING, PREFACE, Http2, Server, certificates, frame

__all__ = ["GOAWAY", "Http2", "PING", "PREFACE", "Server", "certificates", "frame"]
