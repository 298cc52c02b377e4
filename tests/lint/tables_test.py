#!/usr/bin/env python3
"""The compiler checks the tables of methods and types.

Each case changes one line in a copy of a source file. A mistake must not compile, and the nearest
harmless change must.
"""

import subprocess
import tempfile
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from harness.programs import BUILD, compiler
from harness.tap import Tap
from runner.sources import TOP

METHODS = "common/ipc/rpc_methods.h"
TYPES = "common/model/rpc_types.h"
TABLES = "catalogd/methods.c"
COMPILER = [*compiler(), *(TOP / "compile_flags.txt").read_text().split()]


@dataclass(frozen=True)
class Mistake:
    name: str
    file: str  # for a header, TABLES is compiled
    old: str
    wrong: str
    harmless: str
    words: tuple[str, ...]  # of the compiler's message


MISTAKES = (
    Mistake(
        "a handler of another request",
        TABLES,
        old="on_kvs_apply",
        wrong="on_session_apply",
        harmless="on_routed",
        words=("on_session_apply", "struct session_request", "struct kvs_request"),
    ),
    Mistake(
        "a view of another request",
        TABLES,
        old="view_kv_get",
        wrong="view_kv_keys",
        harmless="view_kv_list",
        words=("view_kv_keys", "struct key_list_request", "struct key_request"),
    ),
    Mistake(
        "a rule of another request",
        METHODS,
        old="KEY_READ,",
        wrong="KEY_WRITE,",
        harmless="KEY_LIST,",
        words=("the rule KEY_WRITE does not take the request of KVS.Get",),
    ),
    Mistake(
        "a reply with the descriptor of another struct",
        "catalogd/acl/explain.c",
        old="call_answer(call, &acl_authorize_response_type, &reply)",
        wrong="call_answer(call, &acl_rights_type, &reply)",
        harmless="call_answer(call, &acl_rights_type, &(struct acl_rights){})",
        words=("pointer type mismatch", "struct acl_authorize_response", "struct acl_rights"),
    ),
    Mistake(
        "a request for another method",
        "httpd/api/api_ui.c",
        old="METHOD_Internal_NodeInfo",
        wrong="METHOD_Internal_NodeDump",
        harmless="METHOD_Health_NodeChecks",
        words=("pointer type mismatch", "struct node_specific_request", "dc_specific_request"),
    ),
)

SERVICE_ROWS = "#define SERVICE_NEWER_ROWS(F, prefix) \\\n"
NEW_FIELD = 'F(STR, _, colour, prefix "Colour", 0, JSON_OMITEMPTY | WIRE_NEWER) \\\n'
# Stores a service with the new field, and prints it as both endpoints do.
CONVERSION = """
#include <stdio.h>

#include "catalogd/core/catalog/service.c"
#include "common/codec/json.h"
#include "common/model/rpc_types.c"

int
main(void)
{
    static struct state state;
    struct node_service service = { .newer.colour = SLICE("green") };
    struct service_node in_catalog;
    struct service_row row;
    struct buf out = {};

    arena_init(&state.arena);
    service_from_node_service(&state, SLICE("node"), &service, &row);
    service_to_node_service(&row, &state.arena, &service);
    service_to_service_node(&row, &(struct node){}, &state.arena, &in_catalog);
    json_from_type(&node_service_type, &service, &out);
    json_from_type(&service_node_type, &in_catalog, &out);
    fwrite(out.data, 1, out.size, stdout);
}
"""


def changed_copy(file, old, new, folder):
    """Returns the arguments with which the compiler reads a changed copy instead of the file."""
    text, copy = (TOP / file).read_text(), Path(folder, Path(file).name)
    assert text.count(old) == 1, f"{file} has {text.count(old)} of {old}"
    copy.write_text(text.replace(old, new))
    # The guard of a header's copy keeps the original out.
    return ["-iquote", Path(file).parent, *(["-include"] if file.endswith(".h") else []), copy]


def compiled(mistake, new):
    with tempfile.TemporaryDirectory() as folder:
        command = [
            *COMPILER,
            "-fsyntax-only",
            *changed_copy(mistake.file, mistake.old, new, folder),
        ]
        if mistake.file.endswith(".h"):
            command.append(TABLES)
        return subprocess.run(command, cwd=TOP, capture_output=True, text=True)


def is_refused(mistake):
    harmless = compiled(mistake, mistake.harmless)
    assert (harmless.returncode, harmless.stderr) == (0, ""), harmless.stderr
    wrong = compiled(mistake, mistake.wrong)
    assert wrong.returncode != 0, "the mistake compiles"
    assert all(word in wrong.stderr for word in mistake.words), wrong.stderr


def new_field_arrives():
    with tempfile.TemporaryDirectory() as folder:
        program = Path(folder, "conversion")
        command = [*COMPILER, *changed_copy(TYPES, SERVICE_ROWS, SERVICE_ROWS + NEW_FIELD, folder)]
        command += ["-ffunction-sections", "-fdata-sections", "-Wl,--gc-sections", "-o", program]
        command += ["-", "-xnone", BUILD / "libcommon.a", "-lm"]
        subprocess.run(command, input=CONVERSION, cwd=TOP, text=True, check=True)
        shown = subprocess.check_output([program], text=True)
    assert '"Colour":"green"' in shown, shown
    assert '"ServiceColour":"green"' in shown, shown


with Tap() as tap:
    for one in MISTAKES:
        tap.test(f"{one.name} does not compile", partial(is_refused, one))
    tap.test("a new field of a service reaches the catalog's replies", new_field_arrives)
