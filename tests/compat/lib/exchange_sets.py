"""Makes the exchanges that faulty_server.py plays.

A good answer is a list of named stages. It is broken off before and inside each stage, and
garbled at bytes that a seeded generator picks. Tables add faults that chance would not find.
"""

import gzip
import re
from dataclasses import replace

from faulty_server import (
    ACK,
    ANSWER,
    CONTINUATION,
    CUT,
    DATA,
    ECHO,
    END_STREAM,
    GOAWAY,
    HANDSHAKE,
    HEADERS,
    PING,
    PRIORITY,
    PUSH,
    RESET,
    RST_STREAM,
    SETTINGS,
    STALL,
    WINDOW,
    Exchange,
)

ENDS = (CUT, RESET, STALL)
END_HEADERS, PADDED = 4, 8
H2, NO_ALPN = ("h2",), ()


def named(base, name, **fields):
    return replace(base, name=f"{base.name}: {name}", **fields)


def broken_off(base, stages, chance):
    """Yields the answer with each end, before and inside each of its stages."""
    sent = b""
    for stage, data in stages.items():
        places = {f"before {stage}": 0, f"in {stage}": chance.randrange(1, len(data))}
        for place, size in places.items():
            for end in ENDS:
                yield named(base, f"{end} {place}", answer=sent + data[:size], end=end)
        sent += data
    for end in (CUT, STALL):
        yield named(base, f"{end} at the end", answer=sent, end=end)


def garbled(base, stages, chance, count):
    """Yields the answer with one wrong byte, `count` times for each stage."""
    for stage, data in stages.items():
        for at in sorted(chance.sample(range(len(data)), min(count, len(data)))):
            byte = data[at] ^ chance.choice((1, 2, 4, 8, 16, 32, 64, 128, chance.randrange(1, 256)))
            wrong = stages | {stage: data[:at] + bytes([byte]) + data[at + 1 :]}
            yield named(base, f"{byte:#04x} at {at} of {stage}", answer=b"".join(wrong.values()))


def hurt_below(base, stages):
    """Yields the good answer with faults in the records of TLS."""
    base = replace(base, answer=b"".join(stages.values()))
    for stage, places in ((HANDSHAKE, (0, 3, 60, -20)), (ANSWER, (3, -1))):
        for at in places:
            for end in ENDS:
                name = f"{end} at {at} of the {stage}'s records"
                yield named(base, name, below=(stage, at, False), end=end)
            yield named(base, f"garbled at {at} of the {stage}'s records", below=(stage, at, True))


def listed(base, rows):
    """Yields an exchange for each row: an answer, or an answer and words of the output."""
    for name, row in rows.items():
        answer, words = row if isinstance(row, tuple) else (row, "")
        yield named(base, name, answer=answer, words=words)


# --- HTTP/1. ---

OK = b"HTTP/1.1 200 OK\r\n"
FOUND = b"HTTP/1.1 302 Found\r\nLocation: /good\r\n"
SIZED = {
    "the status": OK,
    "a header": b"Server: test\r\n",
    "the length": b"Content-Length: 5\r\n",
    "the empty line": b"\r\n",
    "the body": b"hello",
}
CHUNKED = {
    "the head": OK + b"Transfer-Encoding: chunked\r\n\r\n",
    "a chunk": b"5\r\nhello\r\n",
    "the last chunk": b"0\r\nLocation: /\r\n\r\n",
}
BUSY = {"the head": b"HTTP/1.1 429 Busy\r\nContent-Length: 5\r\n\r\n", "the body": b"later"}
INTERIM = {"the hints": b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n", "the head": OK + b"\r\n"}
REDIRECT = {"the head": FOUND + b"Content-Length: 5\r\n\r\n", "the body": b"moved"}
CHUNKED_REDIRECT = CHUNKED | {"the head": FOUND + b"Transfer-Encoding: chunked\r\n\r\n"}
STATUS_LINES = [
    *("HTTP/1.1 200", "HTTP/1.1 200 ", "HTTP/1.1  200 OK", "HTTP/1.1  503 No", "HTTP/1.0 200 OK"),
    *("HTTP/1.1 200OK", "HTTP/1.1 2000 OK", "HTTP/1.1 20 OK", "HTTP/1.1 OK", "HTTP/1.1", "HTTP/"),
    *("HTTP/1.1\t200 OK", "HTTP/1.1 200\tOK", " HTTP/1.1 200 OK", "\r\nHTTP/1.1 200 OK"),
    *("http/1.1 200 OK", "HTTP 200 OK", "HTTP/2 200", "HTTP/2.0 200 OK", "HTTP/1.2 200 OK"),
    *("HTTP/1.1 000 None", "HTTP/1.1 099 Low", "HTTP/1.1 101 Switching", "HTTP/1.1 299 High"),
    *("HTTP/1.1 999 Higher", "HTTP/1.1 -20 OK", "ICY 200 OK", "SSH-2.0-test", "200 OK"),
]
HEADER_LINES = [
    *("no colon", ": no name", "A b: c", "A : b", " A: b", "A: b\r\n c", "A: b\r\n\tc", "A: \0"),
    *("A: \x01", "A: \xff", "\xff: a", "A: b\rc", "A: b\nC: d", "HTTP/1.1 500 No", "HTTP/1.1: 500"),
    *(f"Content-Length: {size}" for size in ("", "x", "-1", "+2", "2x", "2, 2", "02", "9" * 20)),
    *(f"Content-Length: 2\r\nContent-Length: {size}" for size in ("2", "3")),
    *(f"Transfer-Encoding: {how}" for how in ("", "identity", "gzip", "gzip, chunked", "CHUNKED")),
    *(f"Transfer-Encoding: chunked\r\n{line}" for line in ("Transfer-Encoding: chunked",)),
    *(f"Transfer-Encoding: chunked\r\nContent-Length: {size}" for size in ("2", "x")),
    *(f"Content-Encoding: {how}" for how in ("gzip", "br", "unknown", "a, b, c, d, e, f")),
]
PACKED = gzip.compress(b"hello", mtime=0)
ANSWERS = {
    "bare line feeds": b"HTTP/1.1 200 OK\nContent-Length: 0\n\n",
    "a header of 60 kB": OK + b"A: " + b"a" * 60_000 + b"\r\n\r\n",
    "a header of 200 kB": OK + b"A: " + b"a" * 200_000 + b"\r\n\r\n",
    "five interim answers": b"HTTP/1.1 100 Continue\r\n\r\n" * 5 + OK + b"\r\n",
    "six interim answers": b"HTTP/1.1 100 Continue\r\n\r\n" * 6 + OK + b"\r\n",
    "an interim Location": b"HTTP/1.1 103 Hints\r\nLocation: /good\r\n\r\nHTTP/1.1 302 X\r\n\r\n",
    "two answers": b"HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n" + OK + b"\r\n",
    "a status in the trailer": CHUNKED["the head"] + b"0\r\nHTTP/1.1 500 No\r\n\r\n",
    "204 with a length": b"HTTP/1.1 204 No Content\r\nContent-Length: 5\r\n\r\n",
    "204 with a bad length": b"HTTP/1.1 204 No Content\r\nContent-Length: x\r\n\r\n",
    "HTTP/1.0 with an encoding": b"HTTP/1.0 200 OK\r\nTransfer-Encoding: identity\r\n\r\n",
    "gzip": (OK + b"Content-Encoding: gzip\r\n\r\n" + PACKED, "Output: hello"),
    "half of gzip": OK + b"Content-Encoding: gzip\r\n\r\n" + PACKED[:14],
    "a redirect with bad gzip": FOUND + b"Content-Encoding: gzip\r\n\r\nnot gzip at all",
    "a redirect with a bad chunk": CHUNKED_REDIRECT["the head"] + b"xyz\r\n",
    "a redirect with a bad header": FOUND + b"no colon\r\n\r\n",
}


def http(chance):
    """Yields all exchanges. We wait for no body of a redirect, so a timeout is no answer there."""
    for one in http_exchanges(chance):
        stalls = re.search(r"redirect: stall (.* the body|.* chunk|after the head)$", one.name)
        yield replace(one, ours="passing") if stalls else one


def http_exchanges(chance):
    plain = Exchange("http", b"", CUT)
    secure = Exchange("https", b"", CUT, tls=NO_ALPN)
    for base in (plain, secure):
        yield from broken_off(base, SIZED, chance)
        yield from broken_off(named(base, "redirect"), REDIRECT, chance)
    shapes = {"chunked": CHUNKED, "429": BUSY, "103": INTERIM, "chunked redirect": CHUNKED_REDIRECT}
    for name, stages in shapes.items():
        yield from broken_off(named(plain, name), stages, chance)
        yield from garbled(named(plain, name), stages, chance, 6)
    yield from broken_off(named(plain, "HEAD", method="HEAD"), BUSY, chance)
    yield from garbled(plain, SIZED, chance, 17)
    yield from hurt_below(secure, SIZED)
    yield from listed(plain, ANSWERS)
    for line in STATUS_LINES:
        yield named(plain, f"status {line!a}", answer=line.encode() + b"\r\n\r\n")
    for line in HEADER_LINES:
        yield named(plain, f"header {line!a}", answer=OK + line.encode("latin-1") + b"\r\n\r\nok")
    words = "Client.Timeout exceeded while awaiting headers"
    yield named(plain, "a hang in the headers", answer=OK + b"A: b\r\n", end=STALL, words=words)
    large = FOUND + b"Content-Length: 9000\r\n\r\n"
    yield named(plain, "a redirect whose large body never comes", answer=large, end=STALL)
    yield named(plain, "redirect: stall after the head", answer=REDIRECT["the head"], end=STALL)
    yield from offered_h2()


def offered_h2():
    """Yields answers in both versions of HTTP from servers that prefer HTTP/2."""
    for protocols in (H2, ("h2", "http/1.1")):
        base = Exchange("https with " + " and ".join(protocols), b"", CUT, tls=protocols)
        yield named(base, "HTTP/1.1", answer=OK + b"\r\n", ours="passing")
        yield named(base, "HTTP/2", greeting=frame(SETTINGS), answer=headers({":status": "200"}, 1))


# --- HTTP/2. ---


def frame(kind, flags=0, stream=0, payload=b""):
    size = len(payload).to_bytes(3, "big")
    return size + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def block(fields):
    """Returns the fields in HPACK, each as a literal of less than 127 bytes."""
    return b"".join(
        bytes([0, len(name), *name.encode(), len(value), *value.encode()])
        for name, value in fields.items()
    )


def headers(fields, flags=0):
    return frame(HEADERS, END_HEADERS | flags, 1, block(fields))


def goaway(last, error=0):
    return frame(GOAWAY, payload=last.to_bytes(4, "big") + error.to_bytes(4, "big"))


# Frames that come between the greeting and a good answer.
FRAMES = {
    "an unknown frame": frame(0x42, payload=b"abc"),
    "a PING": frame(PING, payload=bytes(8)),
    "a short PING": frame(PING, payload=bytes(7)),
    "a PING on a stream": frame(PING, 0, 1, bytes(8)),
    "more SETTINGS": frame(SETTINGS, payload=b"\0\3\0\0\0\x64"),
    "short SETTINGS": frame(SETTINGS, payload=bytes(5)),
    "SETTINGS on a stream": frame(SETTINGS, 0, 1),
    "an ACK with SETTINGS": frame(SETTINGS, ACK, 0, bytes(6)),
    "a WINDOW_UPDATE": frame(WINDOW, payload=b"\0\0\1\0"),
    "a short WINDOW_UPDATE": frame(WINDOW, payload=b"\1"),
    "a PRIORITY": frame(PRIORITY, 0, 1, bytes(5)),
    "a short PRIORITY": frame(PRIORITY, 0, 1, bytes(4)),
    "a RST_STREAM": frame(RST_STREAM, 0, 1, b"\0\0\0\2"),
    "a RST_STREAM without a stream": frame(RST_STREAM, payload=bytes(4)),
    "DATA without a stream": frame(DATA, payload=b"a"),
    "HEADERS without a stream": frame(HEADERS, END_HEADERS, 0, b"\x88"),
    "a CONTINUATION": frame(CONTINUATION, END_HEADERS, 1),
    "a PUSH_PROMISE": frame(PUSH, END_HEADERS, 1, b"\0\0\0\2"),
    "a graceful GOAWAY": goaway(2**31 - 1),
    "a GOAWAY with an error": goaway(0, 2),
    "a short GOAWAY": frame(GOAWAY, payload=bytes(7)),
}
GREETINGS = {
    "no greeting": b"",
    "half a greeting": frame(SETTINGS)[:5],
    "a PING as greeting": frame(PING, payload=bytes(8)),
    "a greeting of HTTP/1": b"HTTP/1.1 400 Bad Request\r\n\r\n",
}


def over_http2(kind, stages, chance, count):
    """Yields the exchanges that gRPC and pings have in common."""
    good = b"".join(stages.values())
    plain = Exchange(kind.lower(), good, greeting=frame(SETTINGS), kind=kind)
    secure = replace(plain, name=plain.name + " with TLS", tls=H2)
    for base in (plain, secure):
        yield from broken_off(base, stages, chance)
    yield from garbled(plain, stages, chance, count)
    yield from hurt_below(secure, stages)
    yield from listed(plain, {f"first {name}": data + good for name, data in FRAMES.items()})
    for name, greeting in GREETINGS.items():
        yield named(plain, name, greeting=greeting)
    yield named(secure, "no ALPN", tls=NO_ALPN)
    yield named(secure, "ALPN for HTTP/1.1 alone", tls=("http/1.1",))
    yield named(secure, "ALPN that prefers HTTP/1.1", tls=("http/1.1", "h2"))


def pings(chance):
    stages = {"the ACK": frame(SETTINGS, ACK), "the pong": frame(PING, ACK, 0, ECHO)}
    yield from over_http2("H2PING", stages, chance, 17)


# --- gRPC. ---

HEAD = {":status": "200", "content-type": "application/grpc"}
SERVING = b"\x08\x01"


def message(content, flag=0):
    return bytes([flag]) + len(content).to_bytes(4, "big") + content


def reply(head=None, body=message(SERVING), trailers=None):  # noqa: B008
    """Returns a good answer, except for the given parts. A field that is None is left out."""
    head = {name: value for name, value in (HEAD | (head or {})).items() if value is not None}
    trailers = {"grpc-status": "0"} if trailers is None else trailers
    return headers(head) + frame(DATA, 0, 1, body) + headers(trailers, END_STREAM)


def replies():
    start, data = headers(HEAD), frame(DATA, 0, 1, message(SERVING))
    end = headers({"grpc-status": "0"}, END_STREAM)
    packed = message(gzip.compress(SERVING, mtime=0), 1)
    contents = ["", "0800", "0802", "0803", "088100", "08020801", "08010802", "10050801"]
    contents += ["08011005", "08011205", "0801ff", "08", "0a0101", "08010000", "088180808010"]
    types = ["application/grpc+proto", "application/grpc;a=b", "application/grpc-web", "text/html"]
    return {
        **{f"message {text!a}": reply(body=message(bytes.fromhex(text))) for text in contents},
        **{f"type {text!a}": reply({"content-type": text}) for text in (*types, None)},
        **{f"status {text!a}": reply({":status": text}) for text in ("201", "503", None)},
        **{
            f"grpc-status {text!a}": reply(trailers={"grpc-status": text})
            for text in ("", "00", "+0", "0x", "OK", "-1", "14", "99", "4294967296")
        },
        "gzip": (
            reply({"grpc-encoding": "gzip"}, packed),
            'Unimplemented desc = grpc: Decompressor is not installed for grpc-encoding "gzip"',
        ),
        "gzip without its name": (
            reply(body=packed),
            "Internal desc = grpc: compressed flag set with identity or empty encoding",
        ),
        "gzip that is only named": reply({"grpc-encoding": "gzip"}),
        "an unknown flag": (reply(body=message(SERVING, 2)), "unexpected payload format 2"),
        "a message of 9 kB": reply(body=message(SERVING + b"\x12\xa8\x46" + bytes(9000))),
        "no message": start + end,
        "two messages": reply(body=message(SERVING) * 2),
        "a byte after the message": reply(body=message(SERVING) + b"\0"),
        "half a message": reply(body=message(SERVING + b"\x10\x05")[:-2]),
        "a message in two frames": start
        + b"".join(frame(DATA, 0, 1, part) for part in (b"\0\0\0", b"\0\2" + SERVING))
        + end,
        "padding": start + frame(DATA, PADDED, 1, b"\2" + message(SERVING) + bytes(2)) + end,
        "no trailers": start + frame(DATA, END_STREAM, 1, message(SERVING)),
        "trailers without a status": reply(trailers={"a": "b"}),
        "trailers that do not end": start + data + headers({"grpc-status": "0"}),
        "only trailers": headers(HEAD | {"grpc-status": "0"}, END_STREAM),
        "only trailers with an error": (
            headers(HEAD | {"grpc-status": "5", "grpc-message": "who"}, END_STREAM),
            "NotFound desc = who",
        ),
        "success in the head, and a hang": headers(HEAD | {"grpc-status": "0"}) + data,
        "success in the head alone": reply({"grpc-status": "0"}, trailers={"a": "b"}),
        "an error in the head alone": reply({"grpc-status": "14"}),
        "the type in the trailers": reply(
            {"content-type": None},
            trailers={"content-type": "application/grpc", "grpc-status": "0"},
        ),
        "a RST_STREAM for trailers": start + data + frame(RST_STREAM, 0, 1, bytes(4)),
        "a RST_STREAM after the end": reply() + frame(RST_STREAM, 0, 1, bytes(4)),
        "a GOAWAY before the trailers": start + data + goaway(1) + end,
        "a GOAWAY after the end": reply() + goaway(1),
        "a capital in a name": reply({"Server": "a"}),
        "a blank after a value": reply({"server": "a "}),
        "a Connection header": reply({"connection": "close"}),
        "a right Content-Length": reply({"content-length": "7"}),
        "a wrong Content-Length": reply({"content-length": "0"}),
    }


def grpc(chance):
    stages = {
        "the head": headers(HEAD),
        "the message": frame(DATA, 0, 1, message(SERVING)),
        "the trailers": headers({"grpc-status": "0"}, END_STREAM),
    }
    yield from over_http2("GRPC", stages, chance, 20)
    yield from listed(Exchange("grpc", b"", greeting=frame(SETTINGS), kind="GRPC"), replies())
