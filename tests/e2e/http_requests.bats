# Requests to a running agent: good, odd and hostile ones.

load helpers

setup_file() {
	agent_start web -server -bootstrap-expect=1 -ui
}

teardown_file() {
	agents_stop
}

raw() {
	python3 "$BATS_TEST_DIRNAME/http_raw.py" "$(address)" "$1"
}

# After each test the same httpd must still be running.
setup() {
	pid=$(daemon_pid web httpd)
}

teardown() {
	[ "$(daemon_pid web httpd)" = "$pid" ]
	[ "$(http_status GET /v1/status/leader)" = 200 ]
}

@test "pipelined requests are answered in order" {
	raw pipelined
}

@test "a request may come byte by byte" {
	raw bytewise
}

@test "a chunked body may be cut anywhere" {
	raw chunked
}

@test "a lone LF does not end the size line of a chunk" {
	raw lone_lf
}

@test "100 Continue" {
	raw continue
}

@test "the body of a refused request is skipped" {
	raw refused_body
}

@test "a head may have 1 MiB and any number of headers" {
	raw large_head
}

@test "Connection: close in a second header, and HTTP/1.0 with chunks, close" {
	raw closing
}

@test "a body over the limit is refused" {
	raw large_body
}

@test "a client may take its time" {
	raw slow_head
}

@test "a client that stopped sending gets its answer" {
	raw half_closed
}

@test "the 201st connection of a client gets a 429, and a line in the log" {
	raw connections
	grep -q "Client has too many connections: from=127\." \
		"$BATS_FILE_TMPDIR/web.log"
}

@test "idle connections make room if descriptors run short" {
	local client
	client=$(address 2)
	(
		ulimit -n 100
		agent_launch few -dev -bind="$client" -client="$client" \
			-hcl 'limits { http_max_conns_per_client = 0 }'
	)
	wait_until curl -sf "http://$client:8500/v1/agent/self"
	python3 "$BATS_TEST_DIRNAME/http_raw.py" "$client" descriptors
	grep -q "Out of file descriptors" "$BATS_FILE_TMPDIR/few.log"
}

@test "a client that does not read does not slow others" {
	raw deaf
}

@test "random bytes of all kinds are refused" {
	local size
	for size in 1 10 1000 100000; do
		head -c "$size" /dev/urandom |
			timeout 5 curl -sS -m 4 -T - telnet://"$(address)":8500 >/dev/null || true
	done
}

@test "a value of 512 KiB is read back unchanged" {
	head -c 524288 /dev/urandom >"$BATS_TEST_TMPDIR/value"
	[ "$(http PUT /v1/kv/large -H Expect: --data-binary @"$BATS_TEST_TMPDIR/value")" = true ]
	http GET '/v1/kv/large?raw' | cmp - "$BATS_TEST_TMPDIR/value"
	printf x >>"$BATS_TEST_TMPDIR/value"
	run http_status PUT /v1/kv/large -H Expect: --data-binary @"$BATS_TEST_TMPDIR/value"
	[ "$output" = 413 ]
}

@test "answers are compressed if the client accepts gzip" {
	[ "$(http PUT /v1/kv/zip -d hello)" = true ]
	curl -sS -i -H 'Accept-Encoding: gzip' "http://$(address):8500/v1/kv/zip?raw" |
		grep -a 'Content-Encoding: gzip'
	[ "$(http GET '/v1/kv/zip?raw' --compressed)" = hello ]
}

# A path is split at its slashes before escapes are decoded.
@test "an escaped slash belongs to the name" {
	local id=http:%2F%2F10.0.0.1:80%2Fapi path
	http PUT /v1/agent/service/register -d '{"ID": "http://10.0.0.1:80/api",
		"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}}'
	[[ "$(http GET /v1/agent/service/$id)" == *'"ID":"http://10.0.0.1:80/api"'* ]]
	[ "$(http GET "/v1/agent/health/service/id/$id?format=text")" = passing ]
	http PUT /v1/agent/check/fail/service:$id
	[ "$(http_status GET /v1/agent/health/service/id/$id)" = 503 ]
	http PUT /v1/agent/check/pass/service:$id
	http PUT "/v1/agent/service/maintenance/$id?enable=true"
	http PUT "/v1/agent/service/maintenance/$id?enable=false"
	http PUT /v1/agent/check/deregister/service:$id
	http PUT /v1/agent/service/deregister/$id
	[ "$(http_status GET /v1/agent/service/$id)" = 404 ]

	for path in a a%2F%2Fb %2Fa a%2F..%2Fb a%252Fb; do
		[ "$(http PUT "/v1/kv/$path" -d "$path")" = true ]
	done
	for path in a a%2F%2Fb %2Fa a%2F..%2Fb a%252Fb; do
		[ "$(http GET "/v1/kv/$path?raw")" = "$path" ]
	done
	[ "$(http DELETE '/v1/kv/%2F?recurse')" = true ]
	[ "$(http GET '/v1/kv/a?raw')" = a ]
	[ "$(http DELETE '/v1/kv/a?recurse')" = true ]
}

@test "paths with dots or double slashes are redirected, and lead to no file outside" {
	local base
	base=http://$(address):8500
	redirect() {
		[ "$(curl -sS --path-as-is -o /dev/null -w '%{http_code} %{redirect_url}' "$base$1")" = "$2" ]
	}
	redirect /v1/kv//a "301 $base/v1/kv/a"
	redirect '/v1/kv/.?recurse' "301 $base/v1/kv/?recurse"
	redirect /v1/kv/x/%2E%2e/a "301 $base/v1/kv/a"
	redirect '/v1/kv/./a%2F%2Fb%25?raw' "301 $base/v1/kv/a%2F%2Fb%25?raw"
	redirect /ui/dc1/services/http:%2F%2Fx "200 "
}
