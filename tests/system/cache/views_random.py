"""The random writes of views_random_test.py, and models of the keys and of the tokens' rights.

A write is a method that returns the arguments of a request. The models follow
docs/reference/acl-language.md.
"""

import base64
import itertools
import time
import uuid

from harness.acls import ANONYMOUS, MASTER

ROWS = 1100  # of each large list
TOKENS, POLICIES, ROLES = 8, 5, 2
SMALL = ("web", "db", "api")
STATES = ("passing", "passing", "warning", "critical")
GRANTS = (
    ("key_prefix", ""),
    ("key_prefix", "big/"),
    ("key_prefix", "small/"),
    ("node_prefix", ""),
    ("node_prefix", "n"),
    ("service_prefix", ""),
    ("service", "big"),
    ("service", "web"),
)
DENIALS = (
    ("key_prefix", "big/3/"),
    ("key_prefix", "big/new/"),  # This folder is often empty, so the rule hides nothing.
    ("key", "big/1/11"),
    ("key_prefix", "small/b/"),
    ("node_prefix", "n1"),
    ("node", "n2"),
    ("service", "db"),
    ("service", "big"),
    ("service", "big-proxy"),
    ("service_prefix", "proxy-1"),
)


def closest(rules, resource, name):
    """Returns the policy of the rule that applies to a name, or None."""
    found = [
        (kind == resource, len(named), policy == "deny", policy)
        for (kind, named), policy in rules
        if (kind, named) == (resource, name)
        or (kind == resource + "_prefix" and name.startswith(named))
    ]
    return max(found)[-1] if found else None


def may_read(rules, resource, name):
    """The denial of a service also applies to the other spellings of its name."""
    is_denied = resource == "service" and closest(rules, resource, name.lower()) == "deny"
    return closest(rules, resource, name) == "read" and not is_denied


class Rights:
    """Tokens, policies and roles. The anonymous token has the secret ""."""

    def __init__(self, rng):
        self.rng, self.serial = rng, itertools.count()
        self.policies, self.roles, self.tokens, self.deleted = {}, {}, {}, []
        self.ids = {}  # of policies and roles by name, and of tokens by secret
        self.begun, self.hour = time.time(), 0  # The test steps the agents' clocks by hours.
        self.ends = {}  # the first hour in which a token has expired, by its secret

    def secrets(self):
        return [MASTER, *self.tokens]

    def rules_of(self, secret):
        if secret == MASTER:
            return [(rule, "read") for rule in GRANTS]
        policies, roles, node = self.tokens[secret]
        names = [*policies, *(name for role in roles for name in self.roles.get(role, ()))]
        rules = [rule for name in names for rule in self.policies.get(name, ())]
        return rules + [(("service_prefix", ""), "read")] * bool(node)

    def uuid(self):
        return str(uuid.UUID(int=self.rng.getrandbits(128)))

    def some(self, names, least, most):
        return self.rng.sample(list(names), min(len(names), self.rng.randint(least, most)))

    def put(self, kind, name, body):
        return "PUT", f"acl/{kind}" + (f"/{self.ids[name]}" if name in self.ids else ""), body

    def learn(self, made):
        """Takes the answer to a write."""
        if isinstance(made, dict) and made.get("AccessorID") != ANONYMOUS:
            self.ids[made.get("SecretID") or made["Name"]] = made.get("AccessorID") or made["ID"]

    def policy_put(self, name):
        rules = [(rule, "read") for rule in GRANTS if self.rng.random() < 0.7]
        rules += [(rule, "deny") for rule in DENIALS if self.rng.random() < 0.1]
        self.policies[name] = rules
        text = "".join(f'{kind} "{of}" {{ policy = "{does}" }}\n' for (kind, of), does in rules)
        return self.put("policy", name, {"Name": name, "Rules": text})

    def role_put(self, name):
        self.roles[name] = self.some(self.policies, 1, 2)
        links = [{"Name": policy} for policy in self.roles[name]]
        return self.put("role", name, {"Name": name, "Policies": links})

    def token_put(self, secret, policies, roles, node):
        self.tokens[secret] = policies, roles, node
        body = {
            "Policies": [{"Name": name} for name in policies if name in self.policies],
            "Roles": [{"Name": name} for name in roles if name in self.roles],
            "NodeIdentities": [{"NodeName": node, "Datacenter": "dc1"}] if node else [],
        }
        if not secret:
            return "PUT", "acl/token/" + ANONYMOUS, body
        if secret in self.ends:
            end = time.gmtime(self.begun + self.ends[secret] * 3600 - 1)
            body["ExpirationTime"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", end)
        return self.put("token", secret, {"SecretID": secret, **body})

    def new_secret(self):
        """Half of the tokens expire."""
        secret = self.uuid()
        if self.rng.random() < 0.5:
            self.ends[secret] = self.hour + self.rng.randint(1, 3)
        return secret

    def expiring(self):
        """Returns the secrets that end with this hour."""
        return [secret for secret in self.tokens if self.ends.get(secret) == self.hour + 1]

    def hour_pass(self):
        for secret in self.expiring():
            del self.tokens[secret]
            self.deleted.append(secret)
        self.hour += 1

    def any_links(self):
        node = self.rng.choice((None, None, f"n{self.rng.randrange(20)}"))
        return self.some(self.policies, 1, 2), self.some(self.roles, 0, 1), node

    def any_token(self):
        return self.rng.choice([secret for secret in self.tokens if secret])

    def policy_create(self):
        return self.policy_put(f"p{next(self.serial)}")

    def policy_change(self):
        return self.policy_put(self.rng.choice(list(self.policies)))

    def policy_delete(self):
        del self.policies[name := self.rng.choice(list(self.policies))]
        return "DELETE", "acl/policy/" + self.ids[name], None

    def role_create(self):
        return self.role_put(f"r{next(self.serial)}")

    def role_change(self):
        return self.role_put(self.rng.choice(list(self.roles)))

    def role_delete(self):
        del self.roles[name := self.rng.choice(list(self.roles))]
        return "DELETE", "acl/role/" + self.ids[name], None

    def token_create(self):
        return self.token_put(self.new_secret(), *self.any_links())

    def token_copy(self):
        """The copy has equal rights, or a node identity of its own besides."""
        policies, roles, node = self.tokens[self.rng.choice(list(self.tokens))]
        own = f"task{next(self.serial)}"
        return self.token_put(self.new_secret(), policies, roles, self.rng.choice((node, own)))

    def token_change(self):
        return self.token_put(self.any_token(), *self.any_links())

    def token_delete(self):
        del self.tokens[secret := self.any_token()]
        self.deleted.append(secret)
        return "DELETE", "acl/token/" + self.ids[secret], None

    def anonymous_change(self):
        return self.token_put("", *self.any_links())

    def first(self):
        makers = [self.policy_create] * POLICIES + [self.role_create] * ROLES
        tokens = [self.token_create, self.token_copy] * (TOKENS // 2)
        return [*makers, self.anonymous_change, *tokens]

    def steps(self):
        """Returns the kinds of changes. What is deleted is replaced, so the numbers stay."""
        return [
            [self.policy_change],
            [self.role_change],
            [self.token_change],
            [self.anonymous_change],
            [self.policy_delete, self.policy_create, self.token_change],
            [self.role_delete, self.role_create],
            [self.token_delete, self.token_create],
            [self.token_copy, self.token_delete],
        ]


class Keys:
    def __init__(self, rng):
        self.rng, self.values = rng, {}

    def any(self):
        number = self.rng.choice((11, self.rng.randrange(ROWS + 50)))
        small = "small/{}/{}".format(self.rng.choice("abB"), number % 3)
        return self.rng.choice((f"big/{number % 10}/{number}",) * 3 + (small, small, "big/new/1"))

    def any_value(self):
        return self.rng.randbytes(self.rng.randrange(60, 120)).hex()

    def set(self, key):
        self.values[key] = base64.b64encode(self.any_value().encode()).decode()
        return {"KV": {"Verb": "set", "Key": key, "Value": self.values[key]}}

    def first(self):
        return [self.set(f"big/{number % 10}/{number}") for number in range(ROWS)]

    def key_put(self):
        self.set(key := self.any())
        return "PUT", "kv/" + key, base64.b64decode(self.values[key])

    def key_delete(self):
        self.values.pop(key := self.any(), None)
        return "DELETE", "kv/" + key, None

    def tree_delete(self):
        number = self.rng.randrange(10)
        prefix = self.rng.choice(("big/new/", "small/a/", "small/", f"big/{number}/{number}"))
        self.values = {key: one for key, one in self.values.items() if not key.startswith(prefix)}
        return "DELETE", f"kv/{prefix}?recurse", None

    def keys_put(self):
        return "PUT", "txn", [self.set(self.any()) for _ in range(self.rng.randint(2, 20))]

    def run_put(self):
        """Neighbouring keys make the server divide a part of the list."""
        stem = self.any()
        return "PUT", "txn", [self.set(f"{stem}-{number}") for number in range(60)]

    def keys_refused(self):
        lost = {"KV": {"Verb": "set", "Key": self.any(), "Value": "bG9zdA=="}}
        return "PUT", "txn", [lost, {"KV": {"Verb": "get", "Key": "none"}}]

    def writes(self):
        others = self.key_delete, self.tree_delete, self.keys_put, self.run_put, self.keys_refused
        return [self.key_put, self.key_put, *others]


class Catalog:
    """Each first node has an instance of `big`, its check, and its sidecar.

    Only the methods of moves() take an instance or a check from one service to another."""

    def __init__(self, rng):
        self.rng, self.serial = rng, itertools.count()
        self.names = {}  # what an instance is, by its node in lower case and its ID

    def node(self, name):
        number = self.rng.randrange(1, 4)
        return {"Node": name, "Address": f"192.0.2.{number}", "Meta": {"rack": f"r{number}"}}

    def instance(self, node, name):
        service = self.names.get((node.lower(), name), name)
        tags = self.rng.sample(("blue", "green", "Blue"), self.rng.randrange(3))
        return {"ID": name, "Service": service, "Tags": tags, "Port": self.rng.randrange(80, 84)}

    def sidecar(self, node, name):
        """Most sidecars of `big` have names of their own, which makes the list of names large."""
        is_own = name == "big" and not node.endswith("00")
        service = f"proxy-{node[1:]}" if is_own else name + "-proxy"
        target = self.names.get((node.lower(), name + "-proxy"), name)
        return self.instance(node, name + "-proxy") | {
            "Service": service,
            "Kind": "connect-proxy",
            "Tags": [self.rng.randbytes(60).hex()],
            "Proxy": {"DestinationServiceName": target, "DestinationServiceID": name},
        }

    def check(self, node, instance, name=None):
        check = {"Node": node, "CheckID": name or f"of-{instance}", "Name": "up"}
        output = f"try {next(self.serial)}"
        return check | {"ServiceID": instance, "Status": self.rng.choice(STATES), "Output": output}

    def operations(self, node, name):
        services = self.instance(node, name), self.sidecar(node, name)
        return [
            {"Node": {"Verb": "set", "Node": self.node(node)}},
            *({"Service": {"Verb": "set", "Node": node, "Service": one}} for one in services),
            {"Check": {"Verb": "set", "Check": self.check(node, name)}},
        ]

    def first(self):
        places = [(f"n{number}", "big") for number in range(ROWS)]
        places += itertools.product(("n1", "n2", "n3"), SMALL)
        return [operation for place in places for operation in self.operations(*place)]

    def any_place(self):
        if self.rng.random() < 0.5:
            return f"n{self.rng.randrange(ROWS + 20)}", "big"
        return f"n{self.rng.randint(1, 3)}", self.rng.choice((*SMALL, "big"))

    def register(self, node, **parts):
        body = {"Node": node, "Address": "192.0.2.1", "SkipNodeUpdate": True}
        return "PUT", "catalog/register", body | parts

    def node_put(self):
        node = self.node(self.any_place()[0])
        return "PUT", "catalog/register", node | {"NodeMeta": node.pop("Meta")}

    def node_delete(self):
        return "PUT", "catalog/deregister", {"Node": self.any_place()[0]}

    def node_check_put(self):
        node = self.any_place()[0]
        return self.register(node, Check=self.check(node, ""))

    def instance_put(self):
        node, name = self.any_place()
        return self.register(node, Service=self.instance(node, name), Check=self.check(node, name))

    def instance_delete(self):
        node, name = self.any_place()
        name += self.rng.choice(("", "-proxy"))
        return "PUT", "catalog/deregister", {"Node": node, "ServiceID": name}

    def check_put(self):
        node = f"n{self.rng.randrange(ROWS)}"
        return self.register(node, Check=self.check(node, "big"))

    def check_delete(self):
        node, name = self.any_place()
        return "PUT", "catalog/deregister", {"Node": node, "CheckID": f"of-{name}"}

    def sidecar_put(self):
        node, name = self.any_place()
        return self.register(node, Service=self.sidecar(node, name))

    def gateway_put(self):
        node = f"n{self.rng.randint(1, 3)}"
        gateway = self.instance(node, "gate") | {"Kind": "terminating-gateway"}
        return self.register(node, Service=gateway, Check=self.check(node, "gate"))

    def instances_put(self):
        places = [self.any_place() for _ in range(self.rng.randint(2, 12))]
        return "PUT", "txn", [one for place in places for one in self.operations(*place)]

    def floor_put(self):
        name, percent = self.rng.choice(("big", "web")), self.rng.choice((30, 80, 100))
        return "PUT", f"catalog/floors/{name}?percent={percent}", None

    def floor_delete(self):
        return "DELETE", "catalog/floors/" + self.rng.choice(("big", "web")), None

    def withdrawal_put(self):
        node, name = f"n{self.rng.randint(1, 3)}", self.rng.choice(("big", "web"))
        enable = self.rng.choice(("true", "true", "false"))
        return "PUT", f"catalog/maintenance/{node}/{name}?enable={enable}", None

    def writes(self):
        return [
            *(self.node_put, self.node_delete, self.node_check_put),
            *(self.instance_put, self.instances_put, self.instance_delete),
            *(self.check_put, self.check_delete, self.sidecar_put, self.gateway_put),
            *(self.floor_put, self.floor_delete, self.withdrawal_put),
        ]

    def instance_rename(self):
        node, name = self.any_place()
        self.names[node, name] = self.rng.choice((*SMALL, "big", name.upper(), name.title()))
        return self.register(node, Service=self.instance(node, name))

    def sidecar_move(self):
        node, name = self.any_place()
        self.names[node, name + "-proxy"] = self.rng.choice(("web", "big", "BIG"))
        return self.register(node, Service=self.sidecar(node, name))

    def check_move(self):
        return self.register("n1", Check=self.check("n1", self.rng.choice(("", *SMALL)), "moving"))

    def node_respell(self):
        node, name = self.any_place()
        return "PUT", "txn", self.operations(node.upper(), name)

    def node_rename(self):
        node = f"named{self.rng.randrange(3)}"
        identity = {"ID": "00000000-3333-4000-8000-000000000001", "SkipNodeUpdate": False}
        return self.register(node, Service=self.instance(node, "web"), **identity)

    def gateway_link(self):
        names = self.rng.sample(("big", "web", "db", "*"), self.rng.randrange(3))
        services = [{"Name": name} for name in names]
        return (
            "PUT",
            "config",
            {"Kind": "terminating-gateway", "Name": "gate", "Services": services},
        )

    def moves(self):
        """Returns the writes that may leave the index of a list as it is, as in Consul."""
        renames = self.instance_rename, self.node_respell, self.node_rename
        return [
            *renames,
            self.instance_rename,
            self.sidecar_move,
            self.check_move,
            self.gateway_link,
        ]
