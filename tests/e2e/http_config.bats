# HTTP settings of the configuration, the web page and the monitor endpoint.

load helpers

setup_file() {
	cat >"$BATS_FILE_TMPDIR/http.json" <<-END
	{
		"http_config": {
			"response_headers": {"x-one": "1", "Access-Control-Allow-Origin": "*"},
			"block_endpoints": ["/v1/agent/self"],
			"allow_write_http_from": ["127.0.0.0/8"]
		},
		"limits": {"kv_max_value_size": 1000, "txn_max_ops": 2, "http_max_conns_per_client": 20},
		"addresses": {"http": "$(address) unix://$BATS_FILE_TMPDIR/http.sock"},
		"unix_sockets": {"mode": "0666"}
	}
	END
	chmod 755 "$BATS_FILE_TMPDIR"
	agent_start conf -server -bootstrap-expect=1 -ui \
		-config-file="$BATS_FILE_TMPDIR/http.json"
	agent_launch plain -server -bootstrap-expect=1 \
		-data-dir="$BATS_FILE_TMPDIR/plain" -bind="$(address 2)" \
		-client="$(address 2)" -node=plain
	wait_until plain_has_leader
}

plain_has_leader() {
	curl -sS "http://$(address 2):8500/v1/status/leader" | grep -q :8300
}

teardown_file() {
	agents_stop
}

headers() {
	curl -sS -D - -o /dev/null "http://$(address):8500$1" | tr -d '\r'
}

@test "response headers are on answers and pages, not on redirects" {
	headers /v1/status/leader | grep -x 'X-One: 1'
	headers /v1/kv/none | grep -x 'Access-Control-Allow-Origin: \*'
	headers /ui/ | grep -x 'X-One: 1'
	run headers /ui
	[[ "$output" != *X-One* ]]
}

@test "every site may write if every origin is allowed" {
	[ "$(http_status PUT /v1/kv/site -H 'Origin: http://other.test')" = 200 ]
}

@test "a blocked endpoint answers 403" {
	run curl -sS "http://$(address):8500/v1/agent/self"
	[ "$output" = "Endpoint is blocked by agent configuration" ]
	[ "$(http_status GET /v1/agent/members)" = 200 ]
}

@test "writes are refused for addresses that may only read" {
	[ "$(http PUT /v1/kv/a -d x)" = true ]
	run curl -sS --unix-socket "$BATS_FILE_TMPDIR/http.sock" -X PUT -d x http://x/v1/kv/a
	[ "$output" = "Access is restricted" ]
}

@test "reads work over a Unix socket" {
	[ "$(stat -c %a "$BATS_FILE_TMPDIR/http.sock")" = 666 ]
	[ "$(curl -sS --unix-socket "$BATS_FILE_TMPDIR/http.sock" 'http://x/v1/status/leader')" != '""' ]
}

@test "the limit of a value is the configured one" {
	head -c 1001 /dev/zero >"$BATS_TEST_TMPDIR/value"
	run curl -sS -X PUT --data-binary @"$BATS_TEST_TMPDIR/value" "http://$(address):8500/v1/kv/a"
	[[ "$output" == "Request body(1001 bytes) too large, max size: 1000 bytes."* ]]
}

# connections_left OF: opens so many connections, prints how many stay open.
connections_left() {
	python3 - "$(address)" "$1" <<-'END'
	import socket, sys
	count = int(sys.argv[2])
	socks = [socket.create_connection((sys.argv[1], 8500)) for _ in range(count)]
	for sock in socks:
	    sock.settimeout(5)
	    sock.sendall(b"GET /v1/agent/checks HTTP/1.1\r\nHost: x\r\n\r\n")
	    count -= sock.recv(12) == b"HTTP/1.1 429"
	print(count)
	END
}

@test "the configured limit of operations holds, and too high limits are refused" {
	local op='{"KV":{"Verb":"set","Key":"op"}}'
	[ "$(http_status PUT /v1/txn -d "[$op,$op]")" = 200 ]
	run curl -sS -X PUT -d "[$op,$op,$op]" "http://$(address):8500/v1/txn"
	[ "$output" = "Transaction contains too many operations (3 > 2)" ]
	local name
	for name in kv_max_value_size txn_max_req_len txn_max_ops; do
		echo "{\"limits\": {\"$name\": 99999999}, \"data_dir\": \"/x\"}" \
			>"$BATS_FILE_TMPDIR/many.json"
		run "$PROCONSUL" validate "$BATS_FILE_TMPDIR/many.json"
		[ "$status" = 1 ]
		[[ "$output" == *"limits.$name: 99999999 is more than"* ]]
	done
}

@test "the limit of connections follows a reload" {
	[ "$(connections_left 25)" = 20 ]
	sed 's/"http_max_conns_per_client": 20/"http_max_conns_per_client": 10/' \
		"$BATS_FILE_TMPDIR/http.json" >"$BATS_TEST_TMPDIR/http.json"
	cat "$BATS_TEST_TMPDIR/http.json" >"$BATS_FILE_TMPDIR/http.json"
	cli reload
	wait_until ten_are_left
}

ten_are_left() {
	[ "$(connections_left 25)" = 10 ]
}

@test "forty client addresses serve HTTP and DNS, also after a reload" {
	local number all=
	for number in {100..139}; do
		all+=" $(address "$number")"
	done
	agent_launch forty -dev -grpc-port=-1 -bind="$(address 100)" -client="$all"
	wait_until curl -fsS "http://$(address 139):8500/v1/catalog/nodes"
	curl -fsS -X PUT "http://$(address 139):8500/v1/agent/reload"
	curl -fsS "http://$(address 139):8500/v1/agent/self" |
		jq -e ".DebugConfig.ClientAddrs[39] == \"$(address 139)\""
	dig -p 8600 "@$(address 139)" consul SOA | grep -q hostmaster
	dig +tcp -p 8600 "@$(address 139)" consul SOA | grep -q hostmaster
}

@test "twenty addresses each serve HTTP and DNS" {
	local number http= dns=
	for number in {140..159}; do
		http+=" $(address "$number")" dns+=" $(address $((number + 20)))"
	done
	agent_launch twenty -dev -grpc-port=-1 -bind="$(address 140)" \
		-hcl="addresses { http = \"$http\", dns = \"$dns\" }"
	wait_until curl -fsS "http://$(address 159):8500/v1/catalog/nodes"
	wait_until dig -p 8600 "@$(address 179)" consul SOA
	dig +tcp -p 8600 "@$(address 179)" consul SOA | grep -q hostmaster
}

@test "the page and its parts" {
	[ "$(curl -sS -o /dev/null -w '%{redirect_url}' "http://$(address):8500/")" = "http://$(address):8500/ui/" ]
	curl -sS "http://$(address):8500/ui/" | grep '<title>proconsul</title>'
	curl -sS "http://$(address):8500/ui/any/name" | grep '<title>proconsul</title>'
	headers /ui/app.js | grep -x 'Content-Type: application/javascript'
	headers /ui/ | grep -x 'Accept-Ranges: bytes'
	date=$(headers /ui/ | sed -n 's/^Last-Modified: //p')
	[ "$(http_status GET /ui/ -H "If-Modified-Since: $date")" = 304 ]
	[ "$(http_status GET /robots.txt)" = 200 ]
}

@test "without -ui there is no page" {
	[ "$(curl -sS "http://$(address 2):8500/")" = "Consul Agent" ]
	[ "$(curl -sS -o /dev/null -w '%{http_code}' "http://$(address 2):8500/ui/")" = 404 ]
}

is_monitored() { # FILE
	curl -sS "http://$(address 2):8500/v1/status/leader"
	grep -q 'Request finished' "$1"
}

# monitor_start QUERY FILE: returns when debug lines arrive in the file.
monitor_start() {
	curl -sN -m 60 "http://$(address 2):8500/v1/agent/monitor?$1" >"$2" 3>&- &
	wait_until is_monitored "$2"
}

@test "monitor shows new log lines of all daemons" {
	monitor_start 'loglevel=debug' "$BATS_TEST_TMPDIR/lines"
	curl -sS -X PUT "http://$(address 2):8500/v1/agent/service/register" -d '{"Name":"seen"}'
	wait_until grep -q 'agent: Synced service: service=seen' "$BATS_TEST_TMPDIR/lines"
	kill $! || true
}

@test "monitor shows lines as JSON and from its own level on" {
	monitor_start 'loglevel=trace&logjson' "$BATS_TEST_TMPDIR/json"
	curl -sS -X PUT "http://$(address 2):8500/v1/agent/service/register" -d '{"Name":"seen2"}'
	wait_until grep -q '^{"@level":"info","@message":"Synced service","@module":"agent","@timestamp":"[^"]*Z","@process":"healthd","service":"seen2"}$' \
		"$BATS_TEST_TMPDIR/json"
	wait_until grep -q '"@level":"debug"' "$BATS_TEST_TMPDIR/json"
	kill $! || true
	not grep -q '\[DEBUG\]' "$BATS_FILE_TMPDIR/plain.log"
}

@test "the log shows requests without their tokens" {
	local path log=$BATS_FILE_TMPDIR/plain.log
	monitor_start 'loglevel=debug' "$BATS_TEST_TMPDIR/lines"
	curl -sS "http://$(address 2):8500/v1/kv/a?dc=none&token=se%20cret"
	curl -sS "http://$(address 2):8500/v1/acl/info/secret"
	for path in 'kv/a?dc=none&%74oken=secret' 'kv/a?x;t%6F%6be%6E=secret' \
		'kv/a?x=1?token=secret' acl/%69nfo/secret acl//info/secret; do
		curl -sS "http://$(address 2):8500/v1/$path"
	done
	curl -sS -H 'X-Consul-Token: secret' "http://$(address 2):8500/v1/kv/b"
	wait_until grep -q 'Request finished: method=GET url=/v1/kv/b from=127' \
		"$BATS_TEST_TMPDIR/lines"
	grep -q 'Request error: method=GET url=/v1/kv/a?dc=none&token=<hidden> from=.* error="No path to datacenter"' "$log"
	run grep -c 'se.*cret' "$log" "$BATS_TEST_TMPDIR/lines"
	[[ "$output" == *log:0*lines:0* ]]
	kill $! || true
}
