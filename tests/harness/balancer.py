"""The settings in docs/use/load-balancer.md for nginx and HAProxy, and both programs."""

import functools
import re
from pathlib import Path

from harness import network
from harness.programs import ROOT, tool


def blocks_of(title):
    section = Path(ROOT, "docs/use/load-balancer.md").read_text().split(f"\n## {title}\n")[1]
    return re.findall(r"(?s)```\w+\n(.*?)```", section.split("\n## ")[0])


SERVERS, NGINX, SPRING, NGINX_TLS = blocks_of("Spring Cloud behind nginx")
(HAPROXY,) = blocks_of("Servers behind HAProxy")
FRAME = """daemon off; user root; pid nginx.pid; events {}
http {
    log_format short '$request_method $uri $status $upstream_addr';
    access_log requests.log short;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp;
    uwsgi_temp_path temp; scgi_temp_path temp;
    %s
}
"""


def with_addresses(text, servers, port=8500):
    """Returns a recipe with the addresses of these three servers."""
    places = [f"{network.host(one.address)}:{port}" for one in servers]
    return re.sub(r"10\.0\.0\.(\d):8500", lambda found: places[int(found[1]) - 1], text)


def configure(folder, servers, listen="listen 8500;", is_secured=False):
    """Write nginx.conf for these three servers. `listen` replaces that line of the recipe."""
    text = with_addresses(NGINX, servers, 8501 if is_secured else 8500)
    text = text.replace("listen 8500;", listen)
    if is_secured:
        text = text.replace("http://", "https://")
    Path(folder, "nginx.conf").write_text(FRAME % text)


@functools.cache
def program():
    """Returns the path of nginx. The first call may fetch it, which needs the machine's network."""
    folder = str(tool("nginx"))
    return folder + "/usr/sbin/nginx"


def command(folder):
    """Returns the command that runs nginx with the configuration in this folder."""
    return [program(), "-e", "stderr", "-p", folder, "-c", "nginx.conf"]


@functools.cache
def haproxy_program():
    """Like program(), but returns the words that run HAProxy with its libraries."""
    folder = Path(tool("haproxy"))
    libraries = ":".join(map(str, folder.glob("usr/lib/*-linux-*")))
    return ["env", "LD_LIBRARY_PATH=" + libraries, f"{folder}/usr/sbin/haproxy"]


def haproxy_prepare(folder, servers, listen):
    """Write haproxy.cfg for these three servers, and return the command that runs HAProxy."""
    file = Path(folder, "haproxy.cfg")
    file.write_text(with_addresses(HAPROXY, servers).replace("bind :8500", "bind " + listen))
    return [*haproxy_program(), "-db", "-n", "500", "-f", str(file)]
