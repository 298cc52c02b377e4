#!/usr/bin/env bats
# TLS between agents: a plain cluster of three servers and a client gets it by
# reloads, then new certificates. The tests build on each other. Under the name
# mixed_tls.bats, which is a link to this file, server 3 is the real Consul.

load helpers

TMP=$BATS_FILE_TMPDIR
PEM=$TMP/closed
FILES="ca_file=\"$PEM/ca.pem\" cert_file=\"$PEM/own.pem\" key_file=\"$PEM/own-key.pem\""

is_mixed() {
	[[ $BATS_TEST_FILENAME == */mixed_tls.bats ]]
}

is_consul() { # is_consul NUMBER
	[ "$1" = 3 ] && is_mixed
}

start() { # start NUMBER
	local program=$PROCONSUL role=(-server -bootstrap-expect=3)
	! is_consul "$1" || program=$CONSUL_REAL
	[ "$1" != 4 ] || role=()
	PROCONSUL=$program agent_launch "n$1" -node="n$1" -data-dir="$TMP/n$1" "${role[@]}" \
		-bind="$(address "$1")" -client="$(address "$1")" -config-file="$TMP/tls.hcl" \
		-retry-join="$(address 1)" -retry-join="$(address 2)" -retry-interval=200ms \
		-hcl='limits{rpc_handshake_timeout="2s"}' \
		-hcl='disable_update_check=true leave_on_terminate=false'
}

at() { # at NUMBER METHOD PATH [curl arguments]
	curl -sS --fail-with-body -m 30 -X "$2" "${@:4}" "http://$(address "$1"):8500$3"
}

all_write() {
	local n
	for n in 1 2 3 4; do
		at "$n" PUT /v1/kv/a -d "$n" || return 1
	done
}

use() { # use NAME: makes it the certificate of all agents
	cp "$PEM/$1.pem" "$PEM/own.pem"
	cp "$PEM/$1-key.pem" "$PEM/own-key.pem"
}

has_days() { # has_days NUMBER DAYS
	at "$1" GET /v1/agent/self | jq -e ".Stats.tls.cert_days_left == \"$2\""
}

load_start() {
	rm -f "$TMP/enough"
	(until all_write >>"$TMP/load" 2>&1 || exit 1 && [ -e "$TMP/enough" ]; do :; done) 3>&- &
	load=$!
}

load_stop() {
	touch "$TMP/enough"
	wait "$load"
}

setup_file() {
	! is_mixed || [ -n "$CONSUL_REAL" ] || return 0
	"$BATS_TEST_DIRNAME/../lib/certificates" "$PEM"
	use server
	chmod -R go= "$PEM"
	echo 'log_level="info"' >"$TMP/tls.hcl"
	for n in 1 2 3 4; do
		start "$n"
	done
	settle 1 2 3 4
	wait_until all_write
}

setup() {
	! is_mixed || need_real
}

teardown() {
	touch "$TMP/enough"
	[ -n "${BATS_TEST_COMPLETED:-}${BATS_TEST_SKIPPED:-}" ] || tail -n 12 "$TMP"/*.log "$TMP/load"
}

teardown_file() { agents_stop; }

@test "a caller that half-closes and reads slowly gets the whole snapshot" {
	for n in $(seq 12); do
		head -c 500000 /dev/urandom >"$TMP/value"
		at 4 PUT "/v1/kv/large/$n" --data-binary @"$TMP/value"
	done
	wait_until at 1 GET '/v1/kv/large/12?stale'
	python3 "$BATS_TEST_DIRNAME/tls_peer.py" "$(address)" late_reader
}

@test "a plain agent has no libssl, and a broken first file restarts nothing" {
	raftd=$(daemon_pid n1 raftd)
	not grep -s libssl "/proc/$raftd/maps"
	echo "ca_file=\"$PEM/ca-key.pem\"" >"$TMP/tls.hcl"
	run cli reload
	[[ "$output" == *"Couldn't parse PEM in: $PEM/ca-key.pem)"$'\n'*"tls.hcl:1: ca_file is set here." ]]
	[ "$(daemon_pid n1 raftd)" = "$raftd" ]
}

@test "certificates come by SIGHUP, and what stays plain is named" {
	echo "$FILES" >"$TMP/tls.hcl"
	for n in 1 2 3 4; do
		kill -HUP "$(agent_pid "n$n")"
		is_consul "$n" || wait_until has_days "$n" 365
		wait_until all_write
	done
	[ "$(grep -c 'is not encrypted.*verify_outgoing' "$TMP/n1.log")" -eq 1 ]
	[ "$(grep -c 'is not encrypted.*verify_incoming_rpc' "$TMP/n1.log")" -eq 1 ]
}

@test "verification is switched on without a failed write" {
	load_start
	for key in verify_server_hostname verify_incoming; do
		echo "$key=true" >>"$TMP/tls.hcl"
		for n in 1 2 3 4; do
			at "$n" PUT /v1/agent/reload
		done
	done
	load_stop
}

@test "after a restart of all, Raft, calls and large snapshots go by TLS" {
	agents_stop
	for n in 1 2 3 4; do
		start "$n"
	done
	wait_until all_write
	for n in 2 3 4; do
		at "$n" GET /v1/snapshot -o "$TMP/snapshot"
		at "$n" DELETE /v1/kv/large/12
		at "$n" PUT /v1/snapshot --data-binary @"$TMP/snapshot"
		wait_until all_write
		at "$n" GET /v1/kv/large/12?raw | cmp - "$TMP/value"
	done
}

@test "half and malformed handshakes are closed, and disturb nobody" {
	raftd=$(daemon_pid n1 raftd)
	load_start
	python3 "$BATS_TEST_DIRNAME/tls_peer.py" "$(address)" half_handshakes
	load_stop
	[ "$(daemon_pid n1 raftd)" = "$raftd" ]
}

@test "a server of another datacenter needs the name of that one" {
	cat "$PEM"/server{,-key}.pem >"$PEM/far.pem"
	agent_launch far -dev -node=far -datacenter=dc2 -bind="$(address 5)" -client="$(address 5)" \
		-retry-join-wan="$(address)" -config-file="$TMP/tls.hcl" \
		-hcl="cert_file=\"$PEM/far.pem\" key_file=\"$PEM/far.pem\""
	wait_until eval "not at 1 PUT /v1/kv/b?dc=dc2 &&
		grep 'localhost, not server.dc2.consul' '$TMP/n1.log'"
	cat "$PEM"/server-dc2{,-key}.pem >"$PEM/far.pem"
	at 5 PUT /v1/agent/reload
	for n in 1 3 4; do
		wait_until at "$n" PUT /v1/kv/b?dc=dc2
	done
	at 5 PUT /v1/kv/b?dc=dc1
	at 1 GET /v1/snapshot?dc=dc2 | gzip -t
}

@test "changed files are used without a signal, broken ones never, and no write fails" {
	load_start
	echo broken >"$PEM/own-key.pem"
	wait_until grep 'keeping the previous certificates and keys.*any PEM data in key input' "$TMP/n1.log"
	has_days 1 365
	use soon
	wait_until has_days 1 10
	wait_until has_days 4 10
	load_stop
	openssl s_client -connect "$(address):8300" </dev/null | openssl x509 | cmp - "$PEM/soon.pem"
}

@test "the days left are in the log, the metrics and info" {
	[ "$(grep -c 'TLS certificate expires soon.*days_left=10' "$TMP/n1.log")" -eq 1 ]
	cli info | grep -x '.ca_days_left = 1000'
	wait_until eval "http GET /v1/agent/metrics |
		jq -e '.Gauges[] | select(.Name | endswith(\"tls.cert.days_left\")).Value == 10'"
}

@test "only raftd has libssl and the key, and the audit says so" {
	need_root
	raftd=$(daemon_pid n1 raftd)
	grep -q libssl "/proc/$raftd/maps"
	for pid in $(agent_pid n1) $(pgrep -P "$(agent_pid n1)"); do
		[ "$pid" = "$raftd" ] || not grep libssl "/proc/$pid/maps"
	done
	"$PROCONSUL" audit -run-dir="$(tr '\0' '\n' <"/proc/$raftd/cmdline" | sed -n 3p)" >"$TMP/audit"
	grep 'given to.* raftd' "$TMP/audit" | grep -v 'raftd,'
}
