"""What else goes on at the site of `large-site`: tasks, logins, local checks, and watchers that
have no agent of their own (README.md).
"""

import asyncio
import json

from acl import MASTER
from site_calls import Connection, Failed
from site_load import SERVICE, SERVICES, Load, Watch, instances_check, ticks
from site_stage import CONFIG, PROMETHEUS, WRITER, persist, task_token

AT_SERVER = "at a server"
CONFIG_KEYS, CONFIG_SECONDS = 200, 10
LOGIN_SECONDS = 1
LOCAL_CHECKS, LOCAL_SECONDS = 10, 1
SERVICES_AT_SERVER = 20


class Life:
    def __init__(self, load: Load, tokens: int) -> None:
        self.load, self.site, self.tokens = load, load.site, tokens

    async def watch(self, kind: str, connection: Connection, path: str) -> Watch:
        watch = Watch(kind, connection, path)
        self.load.spawn(self.load.follow(watch, 0))
        await watch.has_answer.wait()
        return watch

    async def prepare(self) -> None:
        await self.site.tasks_make(self.tokens, CONFIG_KEYS)
        connection = self.site.connect(WRITER)
        for number in range(LOCAL_CHECKS):
            service = {"Name": f"local{number}", "Check": {"TTL": "24h", "Status": "passing"}}
            await persist(connection, "PUT", "/v1/agent/service/register", service)

    async def subscribe(self) -> None:
        """Starts the watchers of the tasks and those at the servers."""
        site = self.site
        for number in range(self.tokens):
            for path in f"kv/{CONFIG}?recurse&stale", f"{SERVICE}/svc{number % site.machines}":
                await self.watch("task", site.connect(task_token(number)), path)
        services = [f"{SERVICE}/svc{number}" for number in range(SERVICES_AT_SERVER)]
        for server in site.stage.servers:
            names = await self.watch(AT_SERVER, site.connect(PROMETHEUS, server), SERVICES)
            self.load.lists.append(names)
            for path in "health/state/critical", *services:
                await self.watch("other", site.connect(PROMETHEUS, server), path + "?stale")

    async def settings(self) -> None:
        connection = self.site.connect(MASTER)
        async for number in ticks(CONFIG_SECONDS):
            with self.load.timed("setting"):
                await connection.ask("PUT", f"/v1/kv/{CONFIG}{number % CONFIG_KEYS}", number)

    async def logins(self) -> None:
        """A short task logs in, reads its settings and a service, and logs out."""
        task = self.site.connect("")
        async for number in ticks(LOGIN_SECONDS):
            task.token = ""
            with self.load.timed("login"):
                task.token = await self.site.login(task)
            if not task.token:
                continue
            with self.load.timed("read"):
                await task.ask("GET", f"/v1/kv/{CONFIG}?recurse")
                name = f"svc{number % self.site.machines}"
                instances_check(await task.ask("GET", f"/v1/{SERVICE}/{name}?stale"))
            await asyncio.sleep(LOGIN_SECONDS / 2)
            with self.load.timed("logout"):
                if json.loads((await task.ask("POST", "/v1/acl/logout")).body) is not True:
                    raise Failed("refused")

    async def local_checks(self) -> None:
        """The checks of the client agent fail in turn, and then recover in turn."""
        connection = self.site.connect(WRITER)
        async for number in ticks(LOCAL_SECONDS):
            turn, check = divmod(number, LOCAL_CHECKS)
            verb = "pass" if turn % 2 else "fail"
            with self.load.timed("local check"):
                await connection.ask("PUT", f"/v1/agent/check/{verb}/service:local{check}")
