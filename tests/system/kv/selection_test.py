#!/usr/bin/env python3
"""What a stream of changes tells: selectors, filters, the health of nodes, rights, and states and
writes that need many batches."""
import base64
import http.client
import json
import signal
from itertools import takewhile
from urllib.parse import quote

from harness import acls
from harness.acls import MASTER
from harness.agents import Cluster
from harness.network import Loopback
from harness.tap import Tap
from harness.waits import wait_for

NAMES = ("Action", "Kind", "Node", "ServiceID", "CheckID", "Key", "Name")


def ok(method, path, body=None):
    answer = SERVER.ask(method, "/v1/" + acls.with_token(path, MASTER),
                        json.dumps(body) if isinstance(body, (dict, list)) else body, timeout=60)
    assert answer.status == 200, f"{path}: {answer.status} {answer.body}"
    return answer.json() if answer.body else None


def register(node, **parts):
    ok("PUT", "catalog/register", {"Node": node, "Address": "127.0.9.9", **parts})


def put_all(keys, value=b""):
    ok("PUT", "txn", [{"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value).decode()}}
                      for key in keys])


def token(name, rules):
    """Returns a secret, and the path of its only policy."""
    policy = ok("PUT", "acl/policy", {"Name": name, "Rules": rules})["ID"]
    return ok("PUT", "acl/token", {"Policies": [{"ID": policy}]})["SecretID"], "acl/policy/" + policy


class Stream:
    def __init__(self, query, secret=MASTER):
        connection = http.client.HTTPConnection(SERVER.address, 8500, timeout=60)
        connection.request("GET", "/v1/changes?" + query, headers={"X-Consul-Token": secret})
        self.connection, self.answer = connection, connection.getresponse()
        self.lines = map(json.loads, filter(bytes.strip, self.answer))
        self.told = []

    def tells(self, *wanted):
        """Check the next lines by their names, and keep them in `told`."""
        self.told = []
        for words in wanted:
            self.told.append(line := next(self.lines))
            assert " ".join(line[name] for name in NAMES if name in line) == words, f"{line} is not {words}"
        return self


def selectors_add_up():
    put_all(["a", "ab", "b/1", "b/2/x", "bb", "c"])
    register("n1", Service={"Service": "Web", "ID": "w"})
    register("n2", Service={"Service": "db"})
    many = "".join(f"&key=none/{i}" for i in range(3000))
    stream = Stream("initial&service=wEB&node=N1&key=a&key=b/1&prefix=b/&prefix=b/2" + many).tells(
        "set node n1", "set service n1 w", "set kv b/1", "set kv b/2/x", "set kv a", "ready")
    put_all(["ab", "b/3", "none/2999", "c"], b"new")
    stream.tells("set kv b/3", "set kv none/2999")
    assert [line.get("More") for line in stream.told] == [True, None]
    Stream("initial&node=n2&kind=service&kind=config").tells("set service n2 db", "ready")
    Stream("initial&key=c&kind=node&filter=" + quote("Node == n2")).tells("set node n2", "ready")


def things_look_as_at_their_endpoints():
    stream = Stream("node=n3&key=shown&kind=node&kind=service&kind=check&kind=session&kind=kv&kind=query")
    register("n3", Service={"Service": "s"}, Check={"Name": "c", "ServiceID": "s"})
    session = ok("PUT", "session/create", {"Node": "n3", "Checks": [], "NodeChecks": []})["ID"]
    ok("PUT", "kv/shown?acquire=" + session, "v")
    ok("POST", "query", {"Name": "q", "Session": session, "Service": {"Service": "s"}})
    stream.tells("ready", "set node n3", "set service n3 s", "set check n3 s c", "set session n3",
                 "set kv shown", "set query q")
    node = ok("GET", "catalog/node/n3")
    assert [line["New"] for line in stream.told[1:]] == [node["Node"], node["Services"]["s"]] + [
        ok("GET", path)[0] for path in ("health/node/n3", "session/node/n3", "kv/shown", "query")]


def node_checks_count_for_services():
    register("n4", Check={"Name": "disk", "Status": "passing"})
    stream, loud = (Stream("service=api&kind=check" + more).tells("ready") for more in ("", "&output"))
    for instance in ("a1", "a2"):
        register("n4", Service={"Service": "api", "ID": instance})
    both = ("set check n4 a1 disk", "set check n4 a2 disk")
    stream.tells(*both)
    Stream("service=api&kind=check&initial").tells(*both, "ready")
    register("n4", Check={"Name": "disk", "Status": "passing", "Output": "90%"})
    assert loud.tells(*both, *both).told[-1]["New"]["Output"] == "90%"
    register("n4", Check={"Name": "disk", "Status": "critical"})
    assert stream.tells(*both).told[0]["New"]["Status"] == "critical"
    register("n4", Service={"Service": "other", "ID": "a1"}, Check={"Name": "disk", "Status": "warning"})
    stream.tells("set check n4 a2 disk", "delete check n4 a1 disk")
    assert stream.told[1]["Old"]["Status"] == "critical"
    for owner in ("a2", ""):
        register("n4", Check={"Name": "disk", "ServiceID": owner})
        stream.tells("delete check n4 a2 disk", "set check n4 a2 disk")
    ok("PUT", "catalog/deregister", {"Node": "n4"})
    stream.tells("delete check n4 a2 disk")


def filters_keep_a_view():
    stream = Stream("node=n5&filter=" + quote("Port == 80")).tells("ready")
    for port in (79, 80, 81, 82, 80):
        register("n5", Service={"Service": "f", "Port": port})
    stream.tells("set service n5 f", "delete service n5 f", "set service n5 f")
    assert [line["Old"]["Port"] for line in stream.told] == [79, 80, 82]


def mistakes_are_named():
    for query, words in (("kind=keys", 'unknown kind "keys"'), ("filter=Nope==1", '"Nope" is not valid'),
                         ("service=", "empty")):
        answer = Stream(query).answer
        assert answer.status == 400 and words in answer.read().decode(), query


def events_have_an_index():
    stream = Stream("kind=event").tells("ready")
    index = stream.told[0]["Index"]
    for name in ("one", "two"):
        ok("PUT", "event/fire/" + name, "payload")
    told = stream.tells("set event one", "set event two").told
    assert [line["New"] for line in told] == ok("GET", "event/list")
    assert Stream(f"kind=event&index={index}").tells("set event one", "set event two").told == told


def snapshots_keep_events_and_health():
    def past():
        lines = Stream("service=api&kind=check&kind=event&index=1").lines
        return list(takewhile(lambda line: line["Kind"] != "ready", lines))

    before = past()
    assert {line["Kind"] for line in before} == {"check", "event"}
    assert SERVER.ask("GET", "/v1/snapshot?token=" + MASTER).status == 200
    SERVER.send_signal(signal.SIGKILL, [SERVER.daemon("catalogd")])
    wait_for("catalogd", lambda: SERVER.put("/v1/kv/back?token=" + MASTER))
    assert past() == before


def only_the_readable_is_told():
    secret, _ = token("few", 'node "n6" { policy = "read" } service "open" { policy = "read" }'
                             'key_prefix "r/" { policy = "read" } key_prefix "l/" { policy = "list" }'
                             'query "open" { policy = "read" }')
    assert Stream("prefix=r/", secret).answer.status == 403
    everything, named = (Stream(query, secret).tells("ready")
                         for query in ("initial", "service=closed&key=r/1&key=x"))
    register("n7", Service={"Service": "open"})
    register("n6", Service={"Service": "closed", "ID": "i"}, Check={"Name": "c"})
    register("n6", Service={"Service": "open", "ID": "i"})
    session = ok("PUT", "session/create", {"Node": "n6", "Checks": [], "NodeChecks": []})["ID"]
    ok("PUT", "event/fire/closed")
    for name in ("", "closed", "open"):
        ok("POST", "query", {"Name": name, "Token": MASTER, "Session": session, "Service": {"Service": "s"}})
    put_all(["x", "r/1", "l/1"])
    everything.tells("set node n6", "set check n6 c", "set service n6 i", "set query open", "set kv l/1")
    assert not any(word in str(everything.told) for word in ("closed", MASTER))
    named.tells("set kv r/1")


def intentions_are_told_to_their_ends():
    secret, _ = token("caller", 'service "caller" { policy = "read" }')
    stream = Stream("kind=intention", secret).tells("ready")
    for source in ("stranger", "caller"):
        path = "connect/intentions/" + ok("POST", "connect/intentions", {
            "SourceName": source, "DestinationName": "callee", "Action": "allow"})["ID"]
    assert stream.tells("set intention").told[0]["New"] == ok("GET", path)
    Stream("initial&kind=intention", secret).tells("set intention", "ready")
    ok("DELETE", path)
    stream.tells("delete intention")


def other_rights_reset():
    put_all(["t/1", "t/2"])
    secret, policy = token("changing", 'key "t/1" { policy = "read" }')
    query = "key=t/1&key=t/2"
    stream = Stream(query, secret).tells("ready")
    token("unrelated", "")
    ok("PUT", "kv/t/1", "new")
    index = stream.tells("set kv t/1").told[0]["Index"]
    ok("PUT", policy, {"Name": "changing", "Rules": 'key "t/2" { policy = "read" }'})
    for reader in (stream, Stream(f"{query}&index={index}", secret)):
        reader.tells("reset", "set kv t/2", "ready")
    ok("DELETE", policy)
    for reader in (stream, Stream(f"{query}&index={stream.told[-1]['Index']}", secret)):
        reader.tells("reset", "ready")


def long_writes_end_once():
    keys = [f"m/{i:04}" for i in range(9000)]
    put_all(keys)
    every, first, ends = (Stream(query).tells("ready")
                          for query in ("prefix=m/", "key=m/0000", "key=m/0000&key=m/8999"))
    ok("DELETE", "kv/m/?recurse")
    for stream, wanted in ((every, keys), (first, keys[:1]), (ends, keys[::8999])):
        told = stream.tells(*("delete kv " + key for key in wanted)).told
        assert [line for line in told if "More" not in line] == told[-1:]


def large_states_show_one_moment():
    """The state is more than sockets hold, so it is changed while it is told."""
    keys = [f"s/{i:03}" for i in range(120)]
    for key in keys:
        ok("PUT", "kv/" + key, bytes(100000))
    streams = []
    for key in keys[-20:]:  # more readers than a server keeps copies of its state
        streams.append(Stream("prefix=s/&initial"))
        ok("DELETE", "kv/" + key)
    ok("PUT", "kv/s/end")
    for stream in (streams[0], streams[-1]):
        lines = list(takewhile(lambda line: line.get("Key") != "s/end", stream.lines))
        deleted = [line["Key"] for line in lines if line.get("Action") == "delete"]
        state = [line for line in lines if "Initial" in line]
        assert deleted and [line["Key"] for line in state] == keys[:100] + deleted
        assert len({line["Index"] for line in state}) == 1


def quiet_streams_outlast_the_log():
    stream = Stream("key=quiet").tells("ready")
    index = stream.told[0]["Index"]
    for i in range(30):
        ok("PUT", "kv/loud", bytes([i]) * 500000)
    ok("PUT", "kv/quiet", "v")
    stream.tells("set kv quiet")
    for lost in (index, 2 ** 63):
        Stream(f"key=quiet&index={lost}").tells("reset", "set kv quiet", "ready")


with Tap() as TAP:
    CLUSTER = Cluster("ours", Loopback(), servers=1, settings={
        **acls.settings(enable_key_list_policy=True),
        "limits": {"txn_max_ops": 9000, "txn_max_req_len": 1 << 20}})
    SERVER, = CLUSTER.agents
    try:
        CLUSTER.start()
        wait_for("ACLs", lambda: SERVER.get("/v1/acl/policies?token=" + MASTER))
        for test in (selectors_add_up, things_look_as_at_their_endpoints, node_checks_count_for_services,
                     filters_keep_a_view, mistakes_are_named, events_have_an_index, snapshots_keep_events_and_health,
                     only_the_readable_is_told, intentions_are_told_to_their_ends,
                     other_rights_reset, long_writes_end_once,
                     large_states_show_one_moment, quiet_streams_outlast_the_log):
            TAP.test(test.__name__.replace("_", " "), test)
        if TAP.bad:
            TAP.note("\n".join(CLUSTER.tails()))
    finally:
        CLUSTER.end()
