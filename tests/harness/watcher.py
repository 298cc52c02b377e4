"""A program that watches a key, and keeps the value that it holds in a file.

usage: watcher.py HOST PORT PROGRAM STYLE KEY FILE

    kept     blocks on the key, and keeps its connection
    fresh    blocks on the key's folder, with a new connection each time
    in-turn  blocks on that folder and another in turn. Like Spring, it ignores a 404's index
"""

import base64
import http.client
import itertools
import json
import sys
from pathlib import Path

STYLES = ("kept", "fresh", "in-turn")


def main() -> None:
    host, port, program, style, key, file = sys.argv[1:]
    folder = key.rpartition("/")[0] + "/?recurse"
    paths = {
        "kept": [key + "?wait=5m"],
        "fresh": [folder + "&wait=5m"],
        "in-turn": [folder + "&wait=1s", "common/?recurse&wait=1s"],
    }[style]
    indexes = dict.fromkeys(paths, "0")
    link = http.client.HTTPConnection(host, int(port))
    for path in itertools.cycle(paths):
        link.request("GET", f"/v1/kv/{path}&index={indexes[path]}", None, {"User-Agent": program})
        answer = link.getresponse()
        body = answer.read()
        if answer.status not in (200, 404):
            continue
        if path == paths[0]:
            values = {one["Key"]: one["Value"] for one in json.loads(body or "[]")}
            Path(file + ".new").write_bytes(base64.b64decode(values.get(key, "")))
            Path(file + ".new").replace(file)
        if answer.status == 200 or style != "in-turn":
            indexes[path] = answer.headers["X-Consul-Index"]
        if style == "fresh":
            link.close()


if __name__ == "__main__":
    main()
