"""Compiles the application of tests/today/spring, and makes its key stores."""

import functools
import subprocess
from pathlib import Path

from harness.programs import ROOT

QUICK = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
PORT, PASSWORD = 8080, "secret"
RULES = """
key_prefix "config/" { policy = "read" }
node_prefix "" { policy = "read" }
service_prefix "" { policy = "read" }
service "shop" { policy = "write" }
"""


@functools.cache
def classpath(jars, classes):
    flags = [*(f"-J{flag}" for flag in QUICK), "-proc:none", "-cp", f"{jars}/*", "-d", classes]
    subprocess.run(["javac", *flags, Path(ROOT, "tests/today/spring/Shop.java")], check=True)
    return f"{classes}:{jars}/*"


def stores(setup):
    """Returns the settings of TLS, for which Java wants its own kinds of files."""
    own, trusted = setup.folder / "client.p12", setup.folder / "ca.p12"
    export = ["openssl", "pkcs12", "-export", "-in", setup.cert, "-inkey", setup.key, "-out", own]
    subprocess.run([*export, "-passout", f"pass:{PASSWORD}"], check=True)
    trusted.unlink(missing_ok=True)
    add = ["keytool", "-importcert", "-noprompt", "-file", setup.ca, "-keystore", trusted]
    subprocess.run([*add, "-storepass", PASSWORD], check=True, capture_output=True)
    return {
        "key-store-instance-type": "PKCS12",
        "certificate-path": str(own),
        "certificate-password": PASSWORD,
        "key-store-path": str(trusted),
        "key-store-password": PASSWORD,
    }
