"""The rows of scale.py for a server with --store-mib of random values, in keys of 4 KiB.

backup    the time of `GET /v1/snapshot`
rewrites  the bytes that the server writes to its disk for each byte of a PUT of 1 KB, from one
          snapshot of Raft to the end of the next. Eight callers write.
deleted   the server's private memory, --wait-seconds after all keys were deleted. Meanwhile one
          caller writes a key 100 times a second.

The writes come much faster than at a real site, where the server would notice at once that a
snapshot is due, and finish it long before the next. So it looks more often, and the callers wait
for a snapshot in progress.
"""

import argparse
import asyncio
import base64
import itertools
import os
import re
import time
from pathlib import Path

from acl import MASTER
from shapes import Figure, Gauge
from site_load import ticks
from site_stage import FILLERS, PHASE_SECONDS, LargeCluster, Write, private_mib, together

STORE_FLAGS = ('-hcl=raft_snapshot_interval = "100ms"',)
VALUE_BYTES, BATCH = 4096, 64
PUT_BYTES, PUT_KEYS, PUTS_AT_ONCE = 1000, 1000, 400
THRESHOLD = 16384  # Consul's raft_snapshot_threshold
WRITES_PER_SECOND = 100


class Store:
    def __init__(self, site: LargeCluster, options: argparse.Namespace) -> None:
        self.site, self.agent, self.options = site, site.stage.head, options
        self.server, self.writer = Gauge(self.agent), site.connect(MASTER, self.agent)
        self.is_filled = False

    async def fill(self) -> None:
        def transaction(first: int) -> Write:
            values = (base64.b64encode(os.urandom(VALUE_BYTES)).decode() for _ in range(BATCH))
            return "/v1/txn", [
                {"KV": {"Verb": "set", "Key": f"store/{first}/{number}", "Value": value}}
                for number, value in enumerate(values)
            ]

        if not self.is_filled:
            count = (self.options.store_mib << 20) // VALUE_BYTES // BATCH
            await self.site.fill("filling the store", map(transaction, range(count)))
            await self.server.rest()
        self.is_filled = True

    def snapshots(self) -> set[str]:
        return {path.name for path in Path(self.agent.data).glob("raft/**/snapshots/*")}

    async def finished_snapshots(self) -> set[str]:
        async for _ in ticks(0.1):
            if not any(name.endswith(".tmp") for name in self.snapshots()):
                break
        return self.snapshots()

    def bytes_written(self) -> int:
        texts = (Path(f"/proc/{pid}/io").read_text() for pid in self.agent.pids())
        return sum(int(re.search(r"(?m)^write_bytes: (\d+)", text)[1]) for text in texts)

    async def backup(self) -> Figure:
        await self.fill()
        begun = time.monotonic()
        answer = await self.writer.ask("GET", "/v1/snapshot", None, PHASE_SECONDS)
        assert answer.size > self.options.store_mib << 20, "the backup is too small"
        return time.monotonic() - begun, answer.size / (1 << 20)

    async def rewrites(self) -> Figure:
        """A backup makes the first snapshot."""
        callers = [self.site.connect(MASTER, self.agent) for _ in range(FILLERS)]
        serial, count = itertools.count(), 0

        async def put_some(caller: int) -> None:
            for _ in range(PUTS_AT_ONCE // FILLERS):
                path = f"/v1/kv/store/busy/{next(serial) % PUT_KEYS}"
                await callers[caller].ask("PUT", path, os.urandom(PUT_BYTES))

        await self.fill()
        if not self.snapshots():
            await self.backup()
        await self.server.rest()
        first, before = await self.finished_snapshots(), self.bytes_written()
        while await self.finished_snapshots() <= first:
            most = 2 * THRESHOLD + (self.options.store_mib << 20) // PUT_BYTES
            assert count < most, f"there is no snapshot after {count:,} writes"
            await together(map(put_some, range(FILLERS)))
            count += PUTS_AT_ONCE
        await self.server.rest()
        written = self.bytes_written() - before
        assert written > 0, "the kernel counts no writes: TMPDIR must be on a disk"
        return written / (count * PUT_BYTES), count

    async def deleted(self) -> Figure:
        await self.fill()
        before = private_mib(self.agent)
        await self.writer.ask("DELETE", "/v1/kv/store/?recurse")
        until = time.monotonic() + self.options.wait_seconds
        async for number in ticks(1 / WRITES_PER_SECOND):
            await self.writer.ask("PUT", "/v1/kv/small", number)
            if time.monotonic() > until:
                break
        return await asyncio.to_thread(private_mib, self.agent), before
