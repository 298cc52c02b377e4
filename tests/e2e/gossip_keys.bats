#!/usr/bin/env bats
# The key in the configuration and the keys in the key file: after the pool's
# keys have changed, members get in again, whichever of the two is out of date.

load helpers

OLD=cg8StVXbQJ0gPvMd9o7yrg==
NEW=nNkVcCNBnWQhzNW7lZ9aHrlqtRrsXmUoLDrHSWTXAhM=

client_start() { # client_start KEY
	agent_launch client -node=client -data-dir="$BATS_FILE_TMPDIR/client" \
		-bind="$(address 2)" -client="$(address 2)" -encrypt="$1" \
		-retry-join="$(address)" -retry-interval=1s
}

client_is() { # client_is STATUS: the client's status on the server
	[ "$(http GET /v1/agent/members |
		jq '.[] | select(.Name == "client") | .Status')" = "$1" ]
}

setup_file() {
	agent_start server -server -bootstrap-expect=1 -encrypt=$OLD
	client_start $OLD
	wait_until client_is 1
}

teardown_file() {
	agents_stop
}

file_is() { # file_is KEY...: the client's key file, primary key first
	[ "$(jq -r '.[]' "$BATS_FILE_TMPDIR/client/serf/local.keyring" | paste -sd' ')" = "$*" ]
}

@test "a member that was down while the key changed gets in with the new one" {
	agent_stop client KILL
	wait_until client_is 4
	cli keyring -install=$NEW
	cli keyring -use=$NEW
	cli keyring -remove=$OLD 2>"$BATS_TEST_TMPDIR/said"
	[ "$(cut -d. -f1 "$BATS_TEST_TMPDIR/said")" = 'Warning: member "client" has failed' ]
	# Empty the server's gossip queue, or the client would still get these three.
	agent_stop server
	agent_start server -server -bootstrap-expect=1 -encrypt=$NEW
	client_start $NEW
	wait_until client_is 1
	grep "agent: keyring doesn't include key provided with -encrypt, using keyring: keyring=LAN file=$BATS_FILE_TMPDIR/client/serf/local.keyring" \
		"$BATS_FILE_TMPDIR/client.log"
	wait_until file_is $NEW
}

@test "an old key in the configuration does not keep a member out" {
	agent_stop client KILL
	client_start $OLD
	wait_until client_is 1
	sleep 2
	client_is 1
	file_is $NEW
	agent_stop server
	agent_start server -server -bootstrap-expect=1 -encrypt=$OLD
	wait_until client_is 1
	[ "$(grep -c "using keyring: keyring=WAN" "$BATS_FILE_TMPDIR/server.log")" -eq 1 ]
}

# Such a member may still answer. If it were not counted, its answer could stand
# in for that of a live member that has missed the query.
@test "a member that is leaving must answer too" {
	agent_stop server
	agent_start server -server -bootstrap-expect=1 -encrypt=$NEW \
		-hcl='gossip_lan { probe_interval = "1h" }'
	wait_until client_is 1
	agent_stop client KILL
	cli force-leave client
	wait_until client_is 2
	run cli keyring -install=$OLD
	[ "$status" -eq 1 ]
	[[ "$output" == *"1/2 nodes reported success"* ]]
}
