"""Sets of certificates, good and bad, for tests/compat/certificates.py."""

import base64
import functools
import itertools
import ssl
import subprocess
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

TEMPORARY = tempfile.TemporaryDirectory(prefix="compat-sets.")
FOLDER = Path(TEMPORARY.name)
NUMBERS = itertools.count(1)
DAY = 86400
HOST = "server.dc_1.consul"
NAMES = f"DNS:{HOST},IP:127.0.0.1"
CA = "basicConstraints=critical,CA:true"
NO_IDS = "authorityKeyIdentifier=none\nsubjectKeyIdentifier=none"
KINDS = {"rsa": ["rsa:2048"], "rsa1024": ["rsa:1024"], "rsa768": ["rsa:768"], "ed25519": ["ed25519"],
         "p384": ["ec", "-pkeyopt", "ec_paramgen_curve:P-384"]}
SETTINGS = """[ca]
default_ca=own
[own]
database=index
new_certs_dir=.
rand_serial=yes
policy=policy
[policy]
CN=supplied
[elsewhere]
O=elsewhere
[extensions]
"""

# Who accepts a set: agents from a caller, and clients that expect HOST or 127.0.0.1.
CALLER, BY_NAME, BY_ADDRESS = {"caller"}, {"name"}, {"address"}
SERVER = BY_NAME | BY_ADDRESS
GOOD, BAD = CALLER | SERVER, set()
LEGACY = {"check"}  # only checks without the agent's TLS


def openssl(*words):
    return subprocess.run(["openssl", *words], cwd=FOLDER, check=True, capture_output=True,
                          text=True).stdout


def saved(text):
    path = FOLDER / f"file{next(NUMBERS)}"
    path.write_text(text, encoding="utf-8")
    path.chmod(0o644)
    return str(path)


@functools.cache
def key_file(name):
    """Make a key with a signing request; P-256 unless KINDS has the name."""
    openssl("req", "-newkey", *KINDS.get(name, ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"]),
            "-nodes", "-subj", "/CN=x", "-keyout", name, "-out", name + ".csr")
    return str(FOLDER / name)


@dataclass
class Certificate:
    subject: str
    key: str
    pem: str


def joined(certificates):
    return "".join(one.pem for one in certificates)


def issue(issuer, *extensions, key, subject=None, start=-2 * DAY, end=DAY, digest="sha256"):
    subject = subject or f"n{next(NUMBERS)}"
    (FOLDER / "index").write_text("")
    dates = [time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + at)) for at in (start, end)]
    return Certificate(subject, key, openssl(
        "ca", "-batch", "-notext", "-config", saved(SETTINGS + "\n".join(extensions)),
        "-in", key_file(key) + ".csr", "-subj", "/CN=" + subject, "-md", digest,
        "-startdate", dates[0], "-enddate", dates[1],
        "-keyfile", key_file(issuer.key if issuer else key),
        *(["-cert", saved(issuer.pem)] if issuer else ["-selfsign"]),
        *(["-extensions", "extensions"] if extensions else [])))


def root(*extensions, key="root", **options):
    return issue(None, CA, *extensions, key=key, **options)


def middle(issuer, *extensions, key="middle", **options):
    return issue(issuer, CA, *extensions, key=key, **options)


def leaf(issuer, *extensions, key="leaf", names=NAMES, **options):
    return issue(issuer, "subjectAltName=" + names if names else "", *extensions, key=key, **options)


def forged(one):
    der = bytearray(base64.b64decode(one.pem.split("-----")[2]))
    der[-1] ^= 1
    return Certificate(one.subject, one.key, ssl.DER_cert_to_PEM_cert(der))


def under(top, *extensions, **options):
    """Returns the trusted and the shown certificates for a leaf of this CA."""
    return [top], [leaf(top, *extensions, **options)]


def through(top, *extensions, **options):
    """Likewise, with an intermediate that has the extensions."""
    one = issue(top, *extensions, key="middle", **options)
    return [top], [leaf(one), one]


def purposes(top):
    yield "ordinary", GOOD, under(top)
    for usage, verdict in (("anyExtendedKeyUsage", GOOD), ("serverAuth", SERVER), ("msSGC", SERVER),
                           ("clientAuth", CALLER), ("codeSigning", BAD), ("1.2.3.4", BAD)):
        extension = "extendedKeyUsage=" + usage
        yield "leaf for " + usage, verdict, under(top, extension)
        yield "intermediate for " + usage, verdict, through(top, CA, extension)
    yield "root for any", GOOD, under(root("extendedKeyUsage=anyExtendedKeyUsage"))
    yield "any under a root for mail", BAD, under(root("extendedKeyUsage=emailProtection"),
                                                  "extendedKeyUsage=anyExtendedKeyUsage")
    yield "encipherment only", GOOD, under(top, "keyUsage=critical,keyEncipherment", key="rsa")
    yield "nonRepudiation only", GOOD, under(top, "keyUsage=nonRepudiation")
    yield "Netscape type", GOOD, under(top, "nsCertType=server")
    yield "leaf is a CA", GOOD, under(top, CA, "keyUsage=keyCertSign")


def flaws(top):
    for name, verdict, extension, options in (
            ("expired", BAD, "", {"end": -DAY}), ("future", BAD, "", {"start": DAY // 2}),
            ("unknown extension", GOOD, "1.2.3.4=DER:0500", {}),
            ("unknown critical extension", BAD, "1.2.3.4=critical,DER:0500", {})):
        yield name + ", leaf", verdict, under(top, extension, **options)
        one = middle(top)
        yield name + ", intermediate", verdict, (
            [top], [leaf(one), middle(top, extension, subject=one.subject, **options)])
        one = root()
        yield name + ", root", verdict, (
            [top, root(extension, subject=one.subject, **options)], [leaf(one)])
    for name in ("extendedKeyUsage", "nameConstraints", "keyUsage"):
        one = root()
        yield "malformed " + name, BAD, ([top, root(name + "=DER:0500", subject=one.subject)], [leaf(one)])
    yield "issuer is no CA", BAD, through(top, "basicConstraints=CA:false")
    yield "issuer without constraints", BAD, through(top, "keyUsage=keyCertSign")
    yield "issuer of version 1", BAD, through(top)
    yield "issuer may not sign", BAD, through(top, CA, "keyUsage=digitalSignature")
    yield "root of version 1", GOOD, under(issue(None, key="root"), NO_IDS)
    yield "root may not sign", BAD, under(root("keyUsage=digitalSignature"))
    yield "trusted leaf signs", BAD, under(leaf(top, key="other"))
    yield "trusted self-signed leaf signs", BAD, under(leaf(None, key="other"))
    one = middle(top)
    yield "forged leaf", BAD, ([top], [forged(leaf(top))])
    yield "forged intermediate", BAD, ([top], [leaf(one), forged(one)])
    yield "missing intermediate", BAD, ([top], [leaf(one)])
    one = root(subject=top.subject, key="other")
    yield "false root sent along", BAD, ([top], [leaf(one, NO_IDS), one])
    yield "self-signed", BAD, ([top], [leaf(None)])
    yield "self-signed with the root's name", BAD, ([top], [leaf(None, subject=top.subject)])
    one = leaf(None, key="other")
    yield "imitates a trusted leaf", BAD, ([one], [leaf(None, subject=one.subject)])


def strength(top):
    for key in ("rsa1024", "p384", "ed25519"):
        yield "keys of " + key, GOOD, under(root(key=key), key=key)
    yield "root signs itself by SHA-1", GOOD, under(root(digest="sha1"))
    yield "leaf by MD5", BAD, under(root(key="rsa"), digest="md5")
    yield "intermediate by MD5", BAD, through(root(key="rsa"), CA, digest="md5")
    yield "weak: leaf by SHA-1", LEGACY, under(top, digest="sha1")
    yield "weak: intermediate by SHA-1", LEGACY, through(top, CA, digest="sha1")
    yield "weak: root of 768 bits", LEGACY, under(root(key="rsa768"))
    yield "weak: leaf of 768 bits", LEGACY, under(top, key="rsa768")


def constraints(top):
    for length, verdict in ((0, BAD), (1, GOOD)):
        yield f"pathlen {length}", verdict, through(issue(None, f"{CA},pathlen:{length}", key="root"), CA)
    for rule, verdict in (("permitted;DNS:consul", GOOD), ("permitted;DNS:.consul", GOOD),
                          ("permitted;DNS:other", BAD), ("excluded;DNS:consul", BAD),
                          ("permitted;IP:127.9.0.0/255.255.0.0", BAD)):
        yield "root with " + rule, verdict, under(root("nameConstraints=critical," + rule))
        yield "intermediate with " + rule, verdict, through(top, CA, "nameConstraints=" + rule)
    narrow = root("nameConstraints=permitted;DNS:other")
    yield "common name outside", CALLER, under(narrow, names="", subject="a.example")
    yield "name outside, with the root's subject", BAD, under(narrow, NO_IDS, subject=narrow.subject)
    yield "constrained: subject", BAD, under(root("nameConstraints=permitted;dirName:elsewhere"))
    yield "constrained: URI", BAD, under(root("nameConstraints=permitted;URI:example"),
                                         names=NAMES + ",URI:spiffe://a.example/b")
    yield "constrained: intermediate", BAD, through(root("nameConstraints=permitted;DNS:consul"),
                                                    CA, "subjectAltName=DNS:other")


def issuers(top):
    old = middle(top, end=-DAY)
    new = middle(top, subject=old.subject)
    yield "expired copy trusted", GOOD, ([top, old], [leaf(new), new])
    yield "expired copy sent", GOOD, ([top], [leaf(new), old, new])
    yield "trusted intermediate", GOOD, under(middle(root()))
    for name, one in (("trusted leaf", leaf(root())), ("trusted self-signed leaf", leaf(None))):
        yield name, GOOD, ([one], [one])
    one = leaf(None, end=-DAY)
    yield "trusted expired leaf", BAD, ([one], [one])
    twins = [root(subject="twin", key=key) for key in ("root", "other")]
    for one in twins:
        yield "two roots of one name, " + one.key, GOOD, (twins, [leaf(one, NO_IDS)])
    yield "leaf with the root's subject", GOOD, under(top, NO_IDS, subject=top.subject)
    one = middle(top, NO_IDS, subject=top.subject)
    yield "cross-signed root of one name", GOOD, ([top], [leaf(one, NO_IDS), one])
    old = root()
    yield "root renewed, serial named", GOOD, (
        [root(subject=old.subject)], [leaf(old, "authorityKeyIdentifier=keyid,issuer:always")])
    old = root("subjectKeyIdentifier=0102")
    yield "root renewed, new key ID", GOOD, ([root(subject=old.subject)], [leaf(old)])
    one = middle(top)
    yield "dead end first", GOOD, ([top], [leaf(one), middle(root(), subject=one.subject), one])
    yield "forged copy first", GOOD, ([top], [leaf(one), forged(one), one])
    chain = [top]
    for number in range(8):
        chain.append(middle(chain[-1], key=f"step{number}"))
    yield "long and reversed", GOOD, ([top], [leaf(chain[-1]), *chain])
    # Each of these has signed all others, so there are over 10^18 paths.
    maze = [root(NO_IDS, subject=top.subject, key="other") for _ in range(20)]
    yield "maze", BAD, ([top], [leaf(maze[0], NO_IDS), *maze])


def host_names(top):
    for pattern, verdict in ((HOST.upper(), BY_NAME), ("*.dc_1.consul", BY_NAME), ("*.consul", BAD),
                             ("s*.dc_1.consul", BAD), ("server.*.consul", BAD), ("*." + HOST, BAD),
                             (".dc_1.consul", BAD), (HOST + ".", BAD), ("127.0.0.1", BAD)):
        yield "named " + pattern, CALLER | verdict, under(top, names="DNS:" + pattern)
    yield "common name only", CALLER, under(top, names="", subject=HOST)
    yield "common name beside an address", CALLER | BY_ADDRESS, under(top, names="IP:127.0.0.1", subject=HOST)
    yield "another address", CALLER, under(top, names="IP:127.0.0.2", subject="127.0.0.1")
    yield "address as common name", CALLER | LEGACY, under(top, names="", subject="127.0.0.1")


def all_sets(top):
    """Yields name, verdict, and (trusted, shown). No verdict changes if all CAs are trusted."""
    for part in (purposes, flaws, strength, constraints, issuers, host_names):
        yield from part(top)
