# proconsul as a container image that takes the place of Consul's. From the top
# folder of the source:
#
#	docker build -t proconsul -t proconsul:20.0.0 -f conf/docker/Dockerfile .
#
# conf/docker/README.md says what the image reads, and what of this was tried.
FROM debian:bookworm-slim AS build
WORKDIR /source
# Debian 12 has no GCC 16, so this installs clang 22, which compiles in its place.
COPY conf/packages conf/packages
RUN conf/packages build dist
# The libraries of the single file take minutes, so they have their own layer.
COPY conf/dist conf/dist
RUN arch=$(dpkg --print-architecture) && conf/dist/libraries "$arch" "build/dist/$arch/root"
COPY . .
RUN arch=$(dpkg --print-architecture) && \
    make -j "$(nproc)" dist ARCHES="$arch" && \
    conf/docker/install "build/dist/$arch" /out

FROM debian:bookworm-slim
LABEL org.opencontainers.image.title="proconsul" \
      org.opencontainers.image.description="Service discovery, health checks and key/value configuration: the job of Consul 1.8.7" \
      org.opencontainers.image.licenses="ISC"

# A user for each daemon, with the numbers that daemons take on systems without
# these names (common/daemon/privsep/privsep.h), so volumes fit both.
# `consul` has the numbers of Consul's image; commands other than the agent run
# as that user. The folders' group is root, which is the group of arbitrary
# users with `--user 1000` and in OpenShift. This comes before all packages,
# because one in EXTRA that makes a user could take number 100.
RUN number=61400 && \
    for name in gossipd raftd catalogd healthd httpd dnsd proconsul runner; do \
        groupadd -g "$number" "_$name" && \
        if [ "$name" != proconsul ]; then \
            useradd -M -d /nonexistent -s /usr/sbin/nologin \
                -u "$number" -g "_$name" "_$name"; \
        fi && \
        number=$((number + 1)) || exit 1; \
    done && \
    groupadd -g 61410 _finder && \
    useradd -M -d /nonexistent -s /usr/sbin/nologin -u 61410 -g _finder _finder && \
    groupadd -g 1000 consul && \
    useradd -M -d /consul -s /usr/sbin/nologin -u 100 -g consul consul && \
    mkdir -p /consul/data /consul/config && \
    chown consul:root /consul/data /consul/config && \
    chmod 0775 /consul/data /consul/config

# Further packages for the scripts of checks: --build-arg EXTRA="python3 dnsutils".
ARG EXTRA=""

# dumb-init is process 1 for commands other than the agent. The other tools are
# those that probes, checks and handlers find in Consul's image. Debian's busybox
# stands in for the rarer ones; its nc and wget lack options that health checks
# use. GNU wget moves aside for conf/docker/wget.
# hadolint ignore=DL3008
RUN apt-get update -q && \
    apt-get install -y -q --no-install-recommends \
        busybox ca-certificates curl dumb-init iputils-ping jq netcat-openbsd \
        procps wget $EXTRA && \
    rm -rf /var/lib/apt/lists/* && \
    mkdir -p /usr/libexec && \
    dpkg-divert --local --rename --divert /usr/libexec/wget /usr/bin/wget && \
    for name in ifconfig ip killall less netstat nslookup route telnet \
        traceroute unzip vi; do \
        command -v "$name" >/dev/null || ln -s busybox "/usr/bin/$name" || exit 1; \
    done

COPY --from=build /out/usr/ /usr/
COPY conf/docker/wget /usr/bin/wget
COPY conf/docker/entrypoint /usr/local/bin/docker-entrypoint.sh

VOLUME /consul/data

# Calls between servers and from clients; gossip in the datacenter and between
# datacenters; HTTP and DNS.
EXPOSE 8300 8301 8301/udp 8302 8302/udp 8500 8600 8600/udp

# No USER: the entrypoint starts as root so that each daemon gets a user of its
# own; with `--user` all are that one. No HEALTHCHECK: the port and the scheme
# of HTTP are the configuration's; README.md has the line for `docker run`.
ENTRYPOINT ["docker-entrypoint.sh"]

# As in Consul's image: one server for trying out, that keeps nothing.
CMD ["agent", "-dev", "-client", "0.0.0.0"]
