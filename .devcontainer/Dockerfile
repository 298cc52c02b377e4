# Debian 12 with all that .ci/run needs. The context of the build is the folder conf/.
FROM debian:bookworm

# Debian 12 has no micromamba, and its Go is too old for today's client libraries.
COPY --from=golang:1.26-bookworm /usr/local/go /usr/local/go
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/

COPY packages /tmp/packages
RUN apt-get update && \
    apt-get install -y --no-install-recommends ca-certificates ccache fuse3 git man-db && \
    /tmp/packages build check check-all dist && \
    rm /tmp/packages

# The mounted checkout belongs to a user of the host.
RUN git config --system safe.directory '*' && /usr/local/go/bin/go telemetry off

ENV PATH=/usr/lib/ccache:/usr/local/go/bin:$PATH \
    CCACHE_DIR=/var/cache/proconsul-tests/ccache \
    LANG=C.UTF-8
