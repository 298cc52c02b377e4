#!/usr/bin/env bats
# The package's proconsul.hcl beside the operator's files. It must not win in
# silence, and an agent that has run with it must still start.
bats_require_minimum_version 1.5.0
load helpers

SAID="proconsul.hcl is the package's sample configuration for a single server"
CLIENT='data_dir = "/opt/consul"
retry_join = ["192.0.2.1"]'

setup() {
	etc=$BATS_TEST_TMPDIR/etc data=$BATS_TEST_TMPDIR/data
	mkdir "$etc"
	cp "$BATS_TEST_DIRNAME/../../conf/proconsul.hcl" "$etc"
}

# data_own: keeps this machine's /var/lib/proconsul out of the test.
data_own() {
	echo "data_dir = \"$data\"" >"$etc/z-data.hcl"
}

is_silent() {
	run -0 "$PROCONSUL" validate "$etc"
	[[ $output != *"$SAID"* ]]
}

# says STATUS SETTINGS: validate ends with STATUS, and names just these settings.
says() {
	run "-$1" "$PROCONSUL" validate "$etc"
	[[ $output == *"$etc/$SAID"*": $2. Delete the server,"* ]]
}

@test "a Consul client's file is refused by validate, the agent and setup" {
	data_own
	echo "$CLIENT" >"$etc/consul.hcl"
	says 1 'server = true, bootstrap_expect = 1, bind_addr = 127.0.0.1'
	[[ $output == *"$etc/consul.hcl:2: This setting makes the agent join"* ]]
	run -1 timeout 20 "$PROCONSUL" agent -config-dir="$etc"
	[[ $output == *"$SAID"* ]]
	run -1 "$PROCONSUL" setup -run-dir="$BATS_TEST_TMPDIR/run" -config-dir="$etc"
	[[ $output == *"$SAID"* ]]
	[ ! -e "$data" ]

	echo 'data_dir = "/var/lib/proconsul"' >"$etc/proconsul.hcl"
	is_silent
}

@test "an overridden role or address is refused, with its line" {
	data_own
	echo '{"server": false}' >"$etc/client.json"
	says 1 'server = true'
	[[ $output == *"$etc/client.json:1: The sample configuration overrides the key server that is set here."* ]]
	echo '{"server": true, "bootstrap_expect": 3, "bind_addr": "192.0.2.2",
		"start_join": ["s1"]}' >"$etc/client.json"
	says 1 'bootstrap_expect = 1, bind_addr = 127.0.0.1'
}

@test "a server that has run is only warned, unless the log is Consul's" {
	data_own
	echo "$CLIENT" >"$etc/consul.hcl"
	mkdir -p "$data/raft"
	touch "$data/raft/raft.db"
	says 0 'server = true, bootstrap_expect = 1, bind_addr = 127.0.0.1'
	printf '%16s\355\332\014\355' '' >"$data/raft/raft.db" # bbolt's magic number
	says 1 'server = true, bootstrap_expect = 1, bind_addr = 127.0.0.1'
	mkdir "$data/raft/proconsul"
	says 0 'server = true, bootstrap_expect = 1, bind_addr = 127.0.0.1'
}

@test "conflicts with which an agent can work are warnings" {
	echo 'data_dir = "/opt/consul", bind_addr = "0.0.0.0"' >"$etc/consul.hcl"
	says 0 'bind_addr = 127.0.0.1, data_dir = /var/lib/proconsul'
	data_own
	echo 'retry_join = ["127.0.0.2", "localhost:8311"]' >"$etc/consul.hcl"
	says 0 'server = true, bootstrap_expect = 1, bind_addr = 127.0.0.1'
	rm "$etc/consul.hcl"
	echo 'retry_join = ["192.0.2.1"], bind_addr = "192.0.2.2"' >"$etc/site.hcl"
	says 0 'server = true, bootstrap_expect = 1'
}

@test "services, further keys, equal values and later files are no conflict" {
	is_silent
	echo 'service { name = "web" }, ui = true, server = true' >"$etc/a.hcl"
	echo 'bind_addr = "192.0.2.2"' >"$etc/site.hcl"
	is_silent
}

@test "the folders of init are no conflict" {
	cd "$BATS_TEST_TMPDIR"
	"$PROCONSUL" init -server=s1@192.0.2.1 -client=c1@192.0.2.2
	for name in s1 c1; do
		cp -r "cluster/$name/"* "$etc"
		is_silent
	done
}

@test "the file is the operator's own once its role, address or peers are edited" {
	data_own
	echo "$CLIENT" >"$etc/consul.hcl"
	echo 'ui = true' >>"$etc/proconsul.hcl"
	says 1 'server = true, bootstrap_expect = 1, bind_addr = 127.0.0.1'
	sed -i.old 's/^#retry_join/retry_join/' "$etc/proconsul.hcl"
	is_silent
	sed 's/^bootstrap_expect = 1/bootstrap_expect = 3/' "$etc/proconsul.hcl.old" >"$etc/proconsul.hcl"
	is_silent
}
