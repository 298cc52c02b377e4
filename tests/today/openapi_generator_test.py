#!/usr/bin/env python3
"""The clients that OpenAPI Generator makes for TypeScript, Python and Go read keys.

Each is made from the part of docs/reference/openapi.json that the route of keys needs, since the
whole file takes minutes to compile. Each prints the same list, so that one comparison serves all.
"""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

from harness.cases import run_named_cases
from harness.comparisons import same
from harness.programs import ROOT, go_environment, tool
from harness.settling import settle
from harness.tap import Skip

ROUTE = "/v1/kv/{key}"
# A key, its value, an empty value, the status of an absent key, and the answers to raw and keys.
WANTED = ["shop/a/color", "Ymx1ZQ==", None, 404, "blue", ["shop/a/color", "shop/empty"]]

TYPESCRIPT = """
const { Configuration, KeysApi } = require("./out");
(async () => {
  const api = new KeysApi(new Configuration({ basePath: process.argv[2] }));
  const [entry] = await api.getKvByKey({ key: "shop/a/color" });
  const [empty] = await api.getKvByKey({ key: "shop/empty" });
  const absent = await api.getKvByKey({ key: "shop/absent" }).catch((e) => e.response.status);
  const raw = await (await api.getKvByKeyRaw({ key: "shop/a/color", raw: "true" })).raw.text();
  const keys = await (await api.getKvByKeyRaw({ key: "shop/", keys: "true" })).raw.json();
  console.log(JSON.stringify([entry.key, entry.value, empty.value ?? null, absent, raw, keys]));
})();
"""
PYTHON = """
import json, sys
from openapi_client import ApiClient, ApiException, Configuration, Flag, KeysApi
api = KeysApi(ApiClient(Configuration(host=sys.argv[1])))
(entry,), (empty,) = api.get_kv_by_key("shop/a/color"), api.get_kv_by_key("shop/empty")
try:
    absent = api.get_kv_by_key("shop/absent")
except ApiException as error:
    absent = error.status
raw = api.get_kv_by_key_without_preload_content("shop/a/color", raw=Flag.TRUE).data.decode()
keys = api.get_kv_by_key_without_preload_content("shop/", keys=Flag.TRUE).json()
print(json.dumps([entry.key, entry.value, empty.value, absent, raw, keys]))
"""
GO = """
package main

import ("context"; "encoding/json"; "io"; "os"; openapi "client")

func main() {
	settings := openapi.NewConfiguration()
	settings.Servers[0].URL = os.Args[1]
	api, all := openapi.NewAPIClient(settings).KeysAPI, context.Background()
	entries, _, _ := api.GetKvByKey(all, "shop/a/color").Execute()
	empty, _, _ := api.GetKvByKey(all, "shop/empty").Execute()
	_, absent, _ := api.GetKvByKey(all, "shop/absent").Execute()
	_, raw, _ := api.GetKvByKey(all, "shop/a/color").Raw(openapi.TRUE).Execute()
	_, keys, _ := api.GetKvByKey(all, "shop/").Keys(openapi.TRUE).Execute()
	value, _ := io.ReadAll(raw.Body)
	names, _ := io.ReadAll(keys.Body)
	json.NewEncoder(os.Stdout).Encode([]any{entries[0].Key, entries[0].Value, empty[0].Value,
		absent.StatusCode, string(value), json.RawMessage(names)})
}
"""


def part_for_keys():
    file = json.loads(Path(ROOT, "docs/reference/openapi.json").read_text())
    schemas, kept = file["components"]["schemas"], {}
    file["paths"], file["components"]["schemas"] = {ROUTE: file["paths"][ROUTE]}, kept
    while missing := set(re.findall(r"#/components/schemas/(\w+)", json.dumps(file))) - set(kept):
        kept.update({name: schemas[name] for name in missing})
    return file


def run(folder, *words, **variables):
    env = {**os.environ, "no_proxy": "*", **variables}
    done = subprocess.run(words, cwd=folder, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]
    return done.stdout


def typescript(folder, url):
    flags = "--strict", "--target", "es2020", "--module", "commonjs", "--outDir", "out"
    run(folder, "node", COMPILER / "bin/tsc", *flags, "index.ts")
    (folder / "main.js").write_text(TYPESCRIPT)
    return run(folder, "node", "main.js", url)


def python(folder, url):
    return run(folder, sys.executable, "-c", PYTHON, url, PYTHONPATH=str(GENERATOR))


def go(folder, url):
    # The client needs no module. This one tells whether the PATH has today's Go.
    if str(GO_MODULES).startswith("needs "):
        raise Skip(str(GO_MODULES))
    (folder / "go.mod").write_text("module client\ngo 1.27\n")
    (folder / "main").mkdir()
    (folder / "main/main.go").write_text(GO)
    variables = [f"{name}={value}" for name, value in go_environment(GO_MODULES).items()]
    return run(folder, "env", "-i", *variables, "go", "run", "./main", url)


def reads_keys(f, generator, program):
    server, folder = f.server("ours", "s1", "dc1"), Path(f.folder, "client")
    settle(server)
    server.call("PUT", "kv/shop/a/color", b"blue")
    server.call("PUT", "kv/shop/empty", b"")
    folder.mkdir()
    (folder / "keys.json").write_text(json.dumps(part_for_keys()))
    jar = GENERATOR / "openapi_generator_cli/openapi-generator.jar"
    run(
        folder,
        "java",
        "-XX:TieredStopAtLevel=1",
        "-jar",
        jar,
        "generate",
        "-g",
        generator,
        "-i",
        "keys.json",
    )
    same(json.loads(program(folder, f"http://{server.host}:8500")), WANTED)


if __name__ == "__main__":
    GENERATOR, COMPILER = tool("openapi-generator-cli"), tool("npm:typescript")
    GO_MODULES = tool("porcupine")
    programs = {"typescript-fetch": typescript, "python": python, "go": go}
    run_named_cases(
        {f"{name} reads keys": [reads_keys, name, one] for name, one in programs.items()}
    )
