#!/usr/bin/env bats
# Hosts that differ from ours: programs with setcap, the memory of LXC, and the
# seccomp filter of an old Docker.

# shellcheck disable=SC2016 # the inner shells expand their own variables

load helpers
bats_require_minimum_version 1.5.0

setup() {
	chmod 755 "$BATS_FILE_TMPDIR" "$BATS_TEST_TMPDIR"
	export PROCONSUL_RUN_DIR=$BATS_TEST_TMPDIR
}

teardown() {
	agents_stop
}

passes() { # CHECK
	http GET /v1/agent/checks | jq -e --arg id "$1" '.[$id].Status == "passing"'
}

# The single file is all programs at once, so each gets the capabilities here.
# The launcher has no use for the second one.
@test "with setcap on the programs, checks pass and gain nothing" {
	need_root
	local bin=$BATS_TEST_TMPDIR/bin name check
	mkdir "$bin"
	for name in proconsul{,-parent} gossipd raftd catalogd healthd healthd-prober httpd dnsd; do
		cp "$BUILD/$name" "$bin"
		setcap cap_net_bind_service,cap_net_raw+ep "$bin/$name"
	done
	PROCONSUL=$bin/proconsul agent_start capable -server -bootstrap-expect=1 \
		-enable-script-checks
	for check in '"Name": "http", "HTTP": "http://'"$(address)"':8500/v1/status/leader"' \
		'"Name": "command", "Args": ["'"$bin"'/proconsul", "version"]'; do
		http PUT /v1/agent/check/register -d "{$check, \"Interval\": \"1s\"}"
	done
	wait_until passes http
	wait_until passes command

	local runner prober
	runner=$(pgrep -P "$(daemon_pid capable healthd)" -x healthd-runner)
	prober=$(pgrep -P "$runner" -x healthd-prober)
	grep -q '^CapPrm:.0000000000000000$' "/proc/$prober/status"
	grep -qx "$(grep ^CapBnd /proc/self/status)" "/proc/$prober/status"
	grep -q '^CapBnd:.0000000000000000$' "/proc/$(daemon_pid capable dnsd)/status"
	run cli audit -long -run-dir="$(echo "$PROCONSUL_RUN_DIR"/proconsul-*)"
	[[ $output == *"helper prober"*"bounding set "*" as when it started "* ]]
}

@test "the quota follows the memory that LXC shows in /proc/meminfo" {
	need_namespaces -m
	local info=$BATS_TEST_TMPDIR/meminfo log=$BATS_FILE_TMPDIR/lxc.log
	sed 's/^MemTotal:.*/MemTotal:         524288 kB/' /proc/meminfo >"$info"
	unshare -m sh -ec 'mount --bind "$0" /proc/meminfo; exec "$@"' "$info" \
		"$PROCONSUL" agent -dev -bind="$(address)" -client="$(address)" \
		>"$log" 2>&1 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/lxc.pid"
	wait_until grep -q memory_of= "$log"
	grep "bytes=$((104 << 20)) memory=$((512 << 20)) memory_of=MemTotal" "$log"
}

@test "under a filter that refuses clone3, the start names that cause" {
	need_root
	run -1 timeout 30 "$BATS_TEST_DIRNAME/../container/seccomp.py" --before-clone3 \
		"$PROCONSUL" agent -dev -bind="$(address)" -client="$(address)"
	[[ $output == *"==> cannot start a thread: "*clone3*"Docker before 20.10.10"* ]]
}

# With this file, OpenSSL has no cipher, digest or random numbers.
@test "no process obeys the host's openssl.cnf" {
	cd "$BATS_TEST_TMPDIR"
	printf '%s\n' openssl_conf=a [a] alg_section=b [b] default_properties=fips=yes >openssl.cnf
	export OPENSSL_CONF=$PWD/openssl.cnf
	"$PROCONSUL" tls ca create
	"$PROCONSUL" tls cert create -server -additional-ipaddress="$(address)"
	agent_start fips -server -bootstrap-expect=1 -encrypt="$("$PROCONSUL" keygen)" \
		-disable-host-node-id=false -hcl "ports { https = 8501 }
		cert_file = \"$PWD/dc1-server-consul-0.pem\"
		key_file = \"$PWD/dc1-server-consul-0-key.pem\""
	http PUT /v1/agent/check/register -d '{"Name": "https", "Interval": "1s",
		"HTTP": "https://'"$(address)"':8501/v1/status/leader", "TLSSkipVerify": true}'
	wait_until passes https
	wait_until "$PROCONSUL" snapshot save -http-addr="https://$(address):8501" \
		-ca-file=consul-agent-ca.pem saved
	"$PROCONSUL" snapshot inspect saved
}
