#!/usr/bin/env bats
# 0.0.0.0 and `::` each serve both families: HTTP, DNS, gossip and port 8300. In
# a network namespace of our own, because they would take the ports of all files.
# tests/system/agent/addresses.py compares more set-ups with the real Consul.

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

run_dir() { # NAME
	ps -o args= -p "$(daemon_pid "$1" catalogd)" | sed 's/.* -run-dir \([^ ]*\).*/\1/'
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
		ip address add 10.99.0.2/32 dev lo &&
		ip address add fd99::1/128 dev lo nodad &&
		ip address add fd99::2/128 dev lo nodad && touch "$1/ready"
		exec sleep 600' sh "$BATS_FILE_TMPDIR" 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/holder"
	wait_until test -e "$BATS_FILE_TMPDIR/ready"
	start one -server -bootstrap-expect=1 -bind=:: -client=:: \
		-advertise=10.99.0.1 -hcl \
		'http_config { allow_write_http_from = ["127.0.0.0/8"] }'
	wait_until leads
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

@test "commands take an IPv6 address without brackets, as Consul's do" {
	inside "$PROCONSUL" members -http-addr=::1:8500
	CONSUL_HTTP_ADDR=http://fd99::1:8500 inside "$PROCONSUL" members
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
	wait_until has_members 2
	[[ "$(inside curl -s http://127.0.0.1:7500/v1/status/leader)" == *:8300* ]]
}

@test "beside IPv4 addresses, :: takes IPv6 only" {
	start three -bind=10.99.0.1 -client=':: 127.0.0.1' -hcl \
		'ports { http = 9500 dns = 9600 serf_lan = 9301 server = 9300 }'
	wait_until inside curl -sf http://127.0.0.1:9500/v1/agent/self
	inside curl -sf 'http://[::1]:9500/v1/agent/self'
	not inside curl -sf http://10.99.0.1:9500/v1/agent/self
}

@test "0.0.0.0 serves IPv6 as well, and the audit agrees" {
	local server
	start four -server -bootstrap-expect=1 -bind=0.0.0.0 -client=0.0.0.0 \
		-advertise=fd99::1 -log-level=debug -hcl \
		'ports { http = 6500 dns = 6600 serf_lan = 6301 serf_wan = 6302 server = 6300 }'
	wait_until inside curl -sf -X PUT -d 1 'http://[fd99::2]:6500/v1/kv/a'
	inside curl -sf http://127.0.0.1:6500/v1/kv/a
	wait_until grep -q 'url=/v1/kv/a from=127.0.0.1:' "$BATS_FILE_TMPDIR/four.log"
	# An agent with an IPv6 address joins, and reads through the server.
	start five -bind=fd99::2 -retry-join='[fd99::1]:6301' -hcl \
		'ports { http = 5500 dns = 5600 serf_lan = 5301 }'
	wait_until eval '[ "$(inside dig +short @127.0.0.1 -p 5600 five.node.consul AAAA)" = fd99::2 ]'
	for server in 127.0.0.1 10.99.0.2 ::1 fd99::2; do
		[ "$(inside dig +short @$server -p 6600 four.node.consul AAAA)" = fd99::1 ]
		[ "$(inside dig +tcp +short @$server -p 6600 four.node.consul AAAA)" = fd99::1 ]
	done
	[ "$(inside dig +short -b ::1 @fd99::2 -p 6600 four.node.consul AAAA)" = fd99::1 ]
	inside "$PROCONSUL" audit -quiet -run-dir="$(run_dir four)"
}

@test "a restart keeps an IPv4 socket of 0.0.0.0, and opens IPv6 beside it" {
	local file=$BATS_FILE_TMPDIR/six.hcl before
	sockets() {
		inside ss -Hlnute4 '( sport 4500 or sport 4600 )' | grep -o 'ino:[0-9]*'
	}
	echo 'addresses { http = "0.0.0.0 ::1" dns = "0.0.0.0 ::1" }' >"$file"
	start six -bind=10.99.0.1 -config-file="$file" -hcl \
		'ports { http = 4500 dns = 4600 serf_lan = 4301 }'
	wait_until inside curl -sf 'http://[::1]:4500/v1/agent/self'
	wait_until eval '[ "$(sockets | wc -l)" = 3 ]'
	before=$(sockets)
	echo 'addresses { http = "0.0.0.0" dns = "0.0.0.0" }' >"$file"
	inside "$PROCONSUL" reload -http-addr=127.0.0.1:4500
	for _ in first second; do
		inside "$PROCONSUL" restart -run-dir="$(run_dir six)" httpd dnsd
		[ "$(sockets)" = "$before" ]
		inside curl -sf 'http://[fd99::2]:4500/v1/agent/self'
		inside dig -b ::1 @fd99::2 -p 4600 consul | grep NOERROR
		inside dig +tcp @fd99::2 -p 4600 consul | grep NOERROR
		inside dig -b 127.0.0.1 @10.99.0.2 -p 4600 consul | grep NOERROR
	done
	inside "$PROCONSUL" audit -quiet -run-dir="$(run_dir six)"
}
