#!/usr/bin/env bats
# Follows docs/operate/by-hand.md with a server and a client, from plain connections to a
# renewed certificate, and asks `tls check` at each step. The cases run in order.

load helpers

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return 1
	mkdir s1.d c1.d
	echo "encrypt = \"$("$PROCONSUL" keygen)\"" | tee s1.d/key.hcl >c1.d/key.hcl
	"$PROCONSUL" tls init -config-dir="$PWD/s1.d" -server="s1@$(address)"
	"$PROCONSUL" tls init -config-dir="$PWD/c1.d" -client="c1@$(address 2)"
	both_start
}

teardown_file() {
	agents_stop
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return 1
	# shellcheck disable=SC1091 # written by `tls init`
	. tls/cli.env
	CONSUL_HTTP_ADDR=https://$(address):8501
	export CONSUL_HTTP_ADDR
}

both_start() {
	agent_start s1 -server -bootstrap-expect=1 -config-dir="$PWD/s1.d"
	agent_launch c1 -node=c1 -data-dir="$PWD/c1" -config-dir="$PWD/c1.d" \
		-bind="$(address 2)" -client="$(address 2)" -retry-join="$(address)"
	wait_until "$PROCONSUL" kv put -http-addr="$(address 2):8500" k v
}

run_dir() {
	tr '\0' '\n' <"/proc/$(daemon_pid "$1" gossipd)/cmdline" | sed -n 3p
}

round() {
	cp tls/dc1/s1/tls-"$1"-*.hcl s1.d
	cp tls/dc1/c1/tls-"$1"-*.hcl c1.d
	"$PROCONSUL" reload
	"$PROCONSUL" reload -http-addr="https://$(address 2):8501"
}

# check STATUS [ARGUMENTS]: leaves the text, with single blanks, in $report.
check() {
	local code=0
	report=$("$PROCONSUL" tls check -timeout=20s "${@:2}" 2>&1) || code=$?
	report=$(tr -s ' ' <<<"$report")
	echo "$report"
	[ "$code" -eq "$1" ]
}

says() {
	[[ $report == *"$1"* ]]
}

@test "a plain agent" {
	check 2
	says "! encrypted no (cert_file"
	says "! its RPCs are not encrypted"
	says "2 problems"
}

@test "three rounds lead to no problems" {
	local name
	cp -r tls/dc1/s1/{certs,tls-1-*} s1.d
	cp -r tls/dc1/c1/{certs,tls-1-*} c1.d
	for name in 1:s1 2:c1; do
		"$PROCONSUL" reload -http-addr="$(address "${name%:*}"):8500"
		"$PROCONSUL" restart -timeout=60s -run-dir="$(run_dir "${name#*:}")" httpd
	done
	wait_until "$PROCONSUL" kv put -http-addr="https://$(address 2):8501" k v
	not grep -q EventMemberLeave s1.log
	check 2
	says "! plain unencrypted connections are accepted too"
	says "! callers can connect without a client certificate"
	says "3 problems"
	round 2
	check 2
	says "2 problems"
	round 3
	check 0
	says "verified yes, as server.dc1.consul"
	says "signed by CN=Consul Agent CA"
	says "yours is accepted"
	check 0 "$(address 2)"
	says "client.dc1.consul"
	# The client has to dial again.
	agent_stop s1
	agent_start s1 -server -bootstrap-expect=1 -config-dir="$PWD/s1.d"
	wait_until "$PROCONSUL" kv put -http-addr="https://$(address 2):8501" k v
}

@test "the wrong CA, name or certificate" {
	"$PROCONSUL" tls init -dir=other -server=s1
	check 2 -ca-file=other/consul-agent-ca.pem
	says "! verified no: x509: certificate signed by unknown authority"
	check 2 -tls-server-name=wrong
	says "not wrong"
	check 2 -client-cert=other/cli.pem -client-key=other/cli-key.pem
	says "yours is refused"
	CONSUL_CLIENT_CERT='' CONSUL_CLIENT_KEY='' check 0
	says "you gave none"
	# On an agent's machine the command line may have no files at all.
	CONSUL_CACERT='' CONSUL_CLIENT_CERT='' CONSUL_CLIENT_KEY='' check 0 -http-addr="$(address):8500"
	says "verified not checked, because no CA certificate was given"
	says "Certificates were not verified: name the cluster's CA"
}

@test "a renewed certificate, and a CA that ends before it" {
	check 2 -warn-days=400
	says "! until"
	mv tls/dc1/s1 tls/dc1/s1.old
	"$PROCONSUL" tls init -server="s1@$(address)" -days=3000
	cp -r tls/dc1/s1/certs s1.d
	wait_until check 0 -warn-days=400
	check 2 -warn-days=2000
	says "! CA until"
}

@test "a silent port, no agent, bad arguments" {
	check 2 -timeout=300ms -https-port=8600
	says "! unknown the port is open, but"
	check 1 "$(address 3)"
	says "No port of $(address 3) could be reached"
	check 1 "$(address):8501"
	says "is not a valid host"
	check 1 -server-port=70000
	says "Invalid port"
}
