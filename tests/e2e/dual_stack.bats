#!/usr/bin/env bats
# An address of `::` serves IPv4 as well: HTTP, DNS, gossip and port 8300. In a
# network namespace of our own, because `::` would take the ports of all files.

load helpers

inside() {
	nsenter -t "$(cat "$BATS_FILE_TMPDIR/holder")" -n -- "$@"
}

# start NAME flags: an agent in the namespace.
start() {
	local name=$1
	shift
	# No function, or what is killed at the end would be a shell's.
	nsenter -t "$(cat "$BATS_FILE_TMPDIR/holder")" -n -- \
		"$PROCONSUL" agent -node="$name" \
		-data-dir="$BATS_FILE_TMPDIR/$name" "$@" \
		>>"$BATS_FILE_TMPDIR/$name.log" 2>&1 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/$name.pid"
}

leads() {
	[[ "$(inside curl -s http://10.99.0.1:8500/v1/status/leader)" == \"*:*\" ]]
}

has_members() {
	[ "$(inside curl -s http://10.99.0.1:8500/v1/catalog/nodes |
		grep -o '"Node":' | wc -l)" = "$1" ]
}

setup_file() {
	has_namespaces -n || return 0
	unshare -n sh -c '
		ip link set lo up && ip address add 10.99.0.1/32 dev lo &&
		ip address add 10.99.0.2/32 dev lo && touch "$1/ready"
		exec sleep 600' sh "$BATS_FILE_TMPDIR" 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/holder"
	wait_until 10 test -e "$BATS_FILE_TMPDIR/ready"
	start one -server -bootstrap-expect=1 -bind=:: -client=:: \
		-advertise=10.99.0.1 -hcl \
		'http_config { allow_write_http_from = ["127.0.0.0/8"] }'
	wait_until 20 leads
}

setup() {
	need_namespaces -n
}

teardown_file() {
	agents_stop
	[ ! -e "$BATS_FILE_TMPDIR/holder" ] || kill "$(cat "$BATS_FILE_TMPDIR/holder")"
}

@test "HTTP answers over both families" {
	inside curl -sf http://127.0.0.1:8500/v1/status/leader
	inside curl -sf 'http://[::1]:8500/v1/status/leader'
}

@test "allow_write_http_from knows an IPv4 client" {
	inside curl -sf -X PUT -d 1 http://127.0.0.1:8500/v1/kv/a
	[ "$(inside curl -s -X PUT -d 1 'http://[::1]:8500/v1/kv/a')" = \
		"Access is restricted" ]
}

@test "DNS answers over both families, from the address that was asked" {
	local server
	for server in 127.0.0.1 10.99.0.2 ::1; do
		[ "$(inside dig +short +tries=1 @$server -p 8600 one.node.consul)" = 10.99.0.1 ]
		[ "$(inside dig +tcp +short @$server -p 8600 one.node.consul)" = 10.99.0.1 ]
	done
}

@test "an agent with an IPv4 address joins, and reads through the server" {
	start two -bind=10.99.0.2 -retry-join=10.99.0.1:8301 -hcl \
		'ports { http = 7500 dns = 7600 serf_lan = 7301 }'
	wait_until 20 has_members 2
	[[ "$(inside curl -s http://127.0.0.1:7500/v1/status/leader)" == *:8300* ]]
}

@test "beside IPv4 addresses, :: takes IPv6 only" {
	start three -bind=10.99.0.1 -client=':: 127.0.0.1' -hcl \
		'ports { http = 9500 dns = 9600 serf_lan = 9301 server = 9300 }'
	wait_until 20 inside curl -sf http://127.0.0.1:9500/v1/agent/self
	inside curl -sf 'http://[::1]:9500/v1/agent/self'
	not inside curl -sf http://10.99.0.1:9500/v1/agent/self
}
