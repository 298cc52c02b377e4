#!/usr/bin/env bats
# A client agent of ours with a real Consul server, as in a migration.

load helpers

setup_file() {
	[ -n "$CONSUL_REAL" ] || return 0
	real_launch real -server -bootstrap-expect=1 -node=real -bind="$(address 1)" \
		-client="$(address 1)" -data-dir="$BATS_FILE_TMPDIR/real"
	agent_launch ours -node=ours -bind="$(address 2)" \
		-client="$(address 2)" -retry-interval=1s \
		-retry-join="$(address 1)" -data-dir="$BATS_FILE_TMPDIR/ours" \
		-hcl='limits { http_max_conns_per_client = 2000 }'
	wait_until can_write
}

setup() {
	need_real
}

teardown_file() {
	agents_stop
}

can_write() {
	[ "$(curl -sS -m 5 -X PUT -d x "http://$(address 2):8500/v1/kv/x")" = true ]
}

# The server resets streams above 256 that it has not accepted yet.
@test "800 writes at once all succeed" {
	run python3 - "$(address 2)" <<-'END'
		import collections, socket, sys
		count = 800
		conns = [socket.create_connection((sys.argv[1], 8500)) for _ in range(count)]
		for i, conn in enumerate(conns):
		    conn.settimeout(60)
		    conn.sendall(b"PUT /v1/kv/many/%d HTTP/1.1\r\nHost: x\r\n"
		                 b"Content-Length: 1\r\n\r\nx" % i)
		print(dict(collections.Counter(
		    conn.recv(4096).split(b"\r\n")[0].decode() for conn in conns)))
	END
	echo "$output"
	[ "$output" = "{'HTTP/1.1 200 OK': 800}" ]
}
