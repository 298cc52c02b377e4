"""HTTP and DNS for asyncio, cheap enough for one thread to keep 10,000 requests open."""

import asyncio
import contextlib
import itertools
import json
import re
import socket
import struct
import zlib
from collections.abc import AsyncIterator
from typing import NamedTuple

import go_client

PIECE = 1 << 20
PATIENCE = 60
DNS_PATIENCE = 5  # as long as the C library's resolver waits
A, PTR = 1, 12


class Failed(AssertionError):
    """A request got no answer, or a wrong one."""


class Answer(NamedTuple):
    index: int
    size: int  # without gzip
    body: bytes  # Of a longer body, only the first PIECE bytes or a few more are kept.


class Connection:
    """A lasting connection to an agent, which is opened again when it breaks."""

    def __init__(self, address: str, token: str) -> None:
        self.address, self.token = address, token
        self.caller = ""  # for whom it forwards requests, as a load balancer does
        self.writer: asyncio.StreamWriter | None = None

    async def pieces(self, head: bytes) -> AsyncIterator[bytes]:
        length = re.search(rb"content-length: (\d+)", head)
        while True:
            left = size = int(length[1]) if length else int(await self.reader.readline(), 16)
            while left:
                if not (piece := await self.reader.read(min(left, PIECE))):
                    raise EOFError("the answer is cut off")
                left -= len(piece)
                yield piece
            if length or not await self.reader.readline() or not size:
                return

    async def exchange(self, request: bytes) -> tuple[int, Answer]:
        if self.writer is None or self.reader.at_eof():
            self.close()
            self.reader, self.writer = await asyncio.open_connection(self.address, 8500)
        self.writer.write(request)
        head = (await self.reader.readuntil(b"\r\n\r\n")).lower()
        index, kept, size = re.search(rb"x-consul-index: (\d+)", head), [], 0
        end = b""
        async for piece in self.pieces(head):
            if size < PIECE:
                kept.append(piece)
            size, end = size + len(piece), (end + piece[-4:])[-4:]
        body = b"".join(kept)
        if size and b"content-encoding: gzip" in head:
            # Inflating all of a large list would hold up the other requests. gzip ends in the size.
            body = zlib.decompressobj(wbits=31).decompress(body, PIECE)
            size = int.from_bytes(end, "little")
        return int(head[9:12]), Answer(int(index[1]) if index else 0, size, body)

    async def ask(
        self, method: str, path: str, body: object = None, patience: float = PATIENCE
    ) -> Answer:
        """Sends the body as JSON, unless it is bytes. Raises Failed unless the status is 200."""
        data = b"" if body is None else body if type(body) is bytes else json.dumps(body).encode()
        head = f"{method} {path} HTTP/1.1\r\nHost: bench\r\nX-Consul-Token: {self.token}\r\n"
        head += "".join(line + "\r\n" for line in go_client.lines())
        head += f"X-Forwarded-For: {self.caller}\r\n" if self.caller else ""
        request = f"{head}Content-Length: {len(data)}\r\n\r\n".encode() + data
        try:
            async with asyncio.timeout(patience):
                status, answer = await self.exchange(request)
        except TimeoutError:
            self.close()
            raise Failed(f"no answer within {patience:g} s") from None
        except (OSError, EOFError, ValueError, zlib.error) as error:
            self.close()
            raise Failed(f"{type(error).__name__}: {error}") from None
        except asyncio.CancelledError:
            self.close()
            raise
        if status != 200:
            raise Failed(f"status {status}: {answer.body[:100].decode(errors='replace').strip()}")
        return answer

    def close(self) -> None:
        if self.writer is not None:
            self.writer.transport.abort()
        self.writer = None


class Resolver:
    """Asks an agent's DNS any number of questions at a time."""

    def __init__(self, address: str) -> None:
        self.numbers = itertools.cycle(range(1 << 16))
        self.open: dict[bytes, asyncio.Future[bytes]] = {}
        self.udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self.udp.connect((address, 8600))
        asyncio.get_running_loop().add_reader(self.udp, self.on_readable)

    def on_readable(self) -> None:
        """Reads all answers. A transport of asyncio reads one in each turn, and falls behind."""
        with contextlib.suppress(OSError):
            while data := self.udp.recv(4096):
                if (waiting := self.open.get(data[:2])) and not waiting.done():
                    waiting.set_result(data)

    def close(self) -> None:
        asyncio.get_running_loop().remove_reader(self.udp)
        self.udp.close()

    async def ask(self, name: str, kind: int, is_known: bool, patience: float) -> None:
        """Raises Failed unless a known name has records, and an unknown one has none."""
        number = struct.pack(">H", next(self.numbers))
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        self.open[number] = asyncio.get_running_loop().create_future()
        head = number + struct.pack(">5H", 0x100, 1, 0, 0, 0)
        try:
            self.udp.send(head + labels + struct.pack(">B2H", 0, kind, 1))
            async with asyncio.timeout(patience):
                answer = await self.open[number]
        except TimeoutError:
            raise Failed(f"no answer within {patience:g} s") from None
        except OSError as error:
            raise Failed(str(error)) from None
        finally:
            del self.open[number]
        if (records := int.from_bytes(answer[6:8], "big")) > 0 and is_known:
            return
        if records or is_known:
            raise Failed(f"code {answer[3] & 15} with {records} records")


def reverse(address: str) -> str:
    return ".".join(reversed(address.split("."))) + ".in-addr.arpa"
