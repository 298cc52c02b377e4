#!/usr/bin/env bats
# Secrets in the configuration are neither shown to clients nor logged.

load helpers

setup_file() {
	cat >"$BATS_FILE_TMPDIR/one.json" <<-END
	{
		"acl": {"tokens": {"agent": "not-for-all"}},
		"encrypt": "bm90LWZvci1hbGwtLi4uLg==",
		"enable_local_script_checks": true,
		"node_meta": {"api_key": "not-for-all"},
		"raft_protocol": 3, "ports": {"serf_wan": -1},
		"watches": [
			{"type": "key", "key": "a", "token": "not-for-all",
			 "args": ["/bin/false", "--password", "not-for-all"]},
			{"type": "key", "key": "a", "handler_type": "http",
			 "http_handler_config": {
				"path": "http://u:not-for-all@$(address):1/?token=not-for-all",
				"header": {"Authorization": ["not-for-all"]}}}
		],
		"checks": [
			{"id": "script", "name": "script", "interval": "1s",
			 "args": ["/bin/false", "not-for-all"]},
			{"id": "http", "name": "http", "interval": "1s",
			 "http": "http://u:not-for-all@$(address):1/?api_key=not-for-all",
			 "header": {"Authorization": ["not-for-all"], "A": ["b"]},
			 "body": "not-for-all"}
		],
		"service": {"name": "shop", "port": 8081, "tags": ["blue"],
			"token": "not-for-all", "check": {"ttl": "30s"}}
	}
	END
	agent_start one -server -bootstrap-expect=1 \
		-config-file="$BATS_FILE_TMPDIR/one.json"
}

teardown_file() {
	agents_stop
}

shown() {
	http GET /v1/agent/self | jq -ec "$1"
}

is_clean() {
	! grep -e not-for-all -e bm90LWZvci1hbGw "$1"
}

@test "DebugConfig shows services and checks in full, without secrets" {
	# A node's metadata is public.
	http GET /v1/agent/self | jq 'del(.Meta)' >"$BATS_TEST_TMPDIR/self"
	is_clean "$BATS_TEST_TMPDIR/self"
	shown '.DebugConfig.Services[0] | .Name == "shop" and .Port == 8081 and
		.Tags == ["blue"] and .Token == "hidden" and
		.Checks[0].TTL == "30s" and .Weights == {"Passing": 1, "Warning": 1}'
	shown '.DebugConfig.Checks | .[0].ScriptArgs == ["/bin/false", "hidden"] and
		.[1].Header == {"A": ["b"], "Authorization": ["hidden"]}'
	shown '.DebugConfig.Watches == [{}, {}]'
}

@test "DebugConfig shows defaults that were set, and no pool that is off" {
	shown '.DebugConfig | .RaftProtocol == 3 and .RaftTrailingLogs == 0 and
		.SerfBindAddrWAN == "" and .SerfAdvertiseAddrWAN == ""'
}

@test "outputs of failed checks and watches show no secret" {
	http PUT /v1/kv/a -d 1
	failed() { [ "$(grep -c 'watch handler:' "$BATS_FILE_TMPDIR/one.log")" -ge 2 ]; }
	wait_until failed
	refused() { http GET /v1/agent/checks | jq -e '.http.Output | test("refused")'; }
	wait_until refused
	http GET /v1/agent/checks >"$BATS_TEST_TMPDIR/checks"
	is_clean "$BATS_TEST_TMPDIR/checks"
	is_clean "$BATS_FILE_TMPDIR/one.log"
}

@test "a cloud join is refused without showing its secrets" {
	timeout 20 "$PROCONSUL" agent -data-dir="$BATS_TEST_TMPDIR/data" \
		-bind="$(address 2)" -client="$(address 2)" -retry-join \
		'provider=example api_key=not-for-all secret="x not-for-all"' \
		>"$BATS_TEST_TMPDIR/log" 2>&1 3>&- 4>&- || status=$?
	[ "$status" = 1 ]
	grep 'retry_join is not supported by proconsul yet' \
		"$BATS_TEST_TMPDIR/log"
	is_clean "$BATS_TEST_TMPDIR/log"
}
