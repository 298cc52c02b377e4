"""The settings in docs/recipes.md for servers behind nginx, and an nginx that runs with them."""

import functools
import re
from pathlib import Path

from harness import network
from harness.programs import ROOT, tool

SECTION = Path(ROOT, "docs/recipes.md").read_text().split("## Spring Cloud behind nginx")[1]
SERVERS, NGINX, SPRING, NGINX_TLS = re.findall(r"(?s)```\w+\n(.*?)```", SECTION.split("\n## ")[0])
FRAME = """daemon off; user root; pid nginx.pid; events {}
http {
    log_format short '$request_method $uri $status $upstream_addr';
    access_log requests.log short;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp;
    uwsgi_temp_path temp; scgi_temp_path temp;
    %s
}
"""


def configure(folder, servers, listen="listen 8500;", is_secured=False):
    """Write nginx.conf for these three servers. `listen` replaces that line of the recipe."""
    addresses = (f"{network.host(one.address)}:{8501 if is_secured else 8500}" for one in servers)
    text = re.sub(r"10\.0\.0\.\d:8500", lambda _: next(addresses), NGINX)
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
