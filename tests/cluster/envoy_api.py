#!/usr/bin/python3
"""The published definitions of Envoy's API, as the real Consul has them compiled in.

As a program, this prints the rows of httpd/xds/core/schema.def.
"""
import functools
import re
import zlib

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from agents import REAL

GZIP = b"\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\xff"
Field = descriptor_pb2.FieldDescriptorProto
# The resources, and what a user may put into a typed_config.
ROOTS = ["envoy." + name for name in (
    "api.v2.Cluster", "api.v2.ClusterLoadAssignment", "api.v2.Listener", "api.v2.RouteConfiguration",
    "config.filter.network.ext_authz.v2.ExtAuthz", "config.filter.network.tcp_proxy.v2.TcpProxy",
    "config.filter.network.http_connection_manager.v2.HttpConnectionManager")]


@functools.cache
def files():
    found = {}
    with open(REAL, "rb") as program:
        data = program.read()
    for match in re.finditer(GZIP, data):
        plain = zlib.decompressobj(31).decompress(data[match.start():match.start() + 65536])
        if re.match(rb"\n.[\w/]+\.proto", plain, re.S):
            file = descriptor_pb2.FileDescriptorProto.FromString(plain)
            found[file.name] = file
    return found


@functools.cache
def pool():
    made = descriptor_pool.DescriptorPool()

    @functools.cache
    def add(name):
        for other in files()[name].dependency:
            add(other)
        made.Add(files()[name])

    for name in files():
        if name.startswith("envoy/"):
            add(name)
    return made


@functools.cache
def message(name):
    """Returns the class of a message, by its full name."""
    return message_factory.MessageFactory(pool()).GetPrototype(pool().FindMessageTypeByName(name))


def identifier(of):
    return re.sub(r"^envoy\.(api\.v2\.|config\.(filter\.(network\.\w+\.)?)?)?|v2\.", "", of.full_name).replace(".", "_")


def field_row(field, wanted):
    value, form = field, "LIST" if field.label == Field.LABEL_REPEATED else "ONE"
    if field.containing_oneof:
        form = f"ONEOF + {field.containing_oneof.index}"
    if field.message_type and field.message_type.GetOptions().map_entry:
        value, form = field.message_type.fields_by_name["value"], "MAP"
    kind, inner = Field.Type.Name(value.type)[5:], value.message_type or value.enum_type
    if inner and re.fullmatch(r"google\.protobuf\.(Any|Duration|Struct)", inner.full_name):
        kind, inner = inner.name.upper(), None
    elif inner and inner.file.name == "google/protobuf/wrappers.proto":
        kind = "WRAPPER"
    if inner:
        wanted.append(inner)
    return f"FIELD({field.number}, {field.name}, {form}, {kind}, {identifier(inner) if inner else '_'})"


def rows():
    wanted, blocks = [pool().FindMessageTypeByName(name) for name in ROOTS], {}
    while wanted:
        of = wanted.pop()
        if of.full_name in blocks:
            continue
        if hasattr(of, "values"):
            lines = [f"ENUM({identifier(of)})", *(f"VALUE({v.number}, {v.name})" for v in of.values)]
        else:
            fields = sorted(of.fields, key=lambda f: (-f.containing_oneof.index if f.containing_oneof else -99, f.number))
            lines = [f'MESSAGE({identifier(of)}, "{of.full_name}")', *(field_row(f, wanted) for f in fields)]
        blocks[of.full_name] = "\n".join(lines) + "\n"
    return "\n".join(blocks[name] for name in sorted(blocks))


if __name__ == "__main__":
    print(rows(), end="")
