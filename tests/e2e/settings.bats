#!/usr/bin/env bats
# Keys of the configuration and their effects: addresses, identity, sockets,
# coordinates, the limit on requests; and reloads of wrong files.

load helpers

ID=b8f4098c-81df-648e-c630-945fbbdd3944

setup_file() {
	cat >"$BATS_FILE_TMPDIR/one.hcl" <<END
disable_coordinates = true
disable_keyring_file = true
encrypt = "$("$PROCONSUL" keygen)"
node_id = "$ID"
primary_datacenter = "dc1"
tagged_addresses { rack = "10.9.9.9", lan = "10.0.0.1" }
addresses { http = "$(address) unix://$BATS_FILE_TMPDIR/http.sock" }
END
	[ "$(id -u)" -ne 0 ] ||
		echo 'unix_sockets { user = "nobody", group = "nogroup", mode = "0640" }' \
			>>"$BATS_FILE_TMPDIR/one.hcl"
	cat >"$BATS_FILE_TMPDIR/two.hcl" <<END
$(grep encrypt "$BATS_FILE_TMPDIR/one.hcl")
limits { rpc_rate = 0.01, rpc_max_burst = 1 }
END
	agent_start one -server -bootstrap-expect=1 \
		-config-file="$BATS_FILE_TMPDIR/one.hcl"
	agent_launch two -data-dir="$BATS_FILE_TMPDIR/two" -node=two \
		-bind="$(address 2)" -client="$(address 2)" -retry-interval=1s \
		-retry-join="$(address)" -config-file="$BATS_FILE_TMPDIR/two.hcl"
}

teardown_file() {
	agents_stop
}

# said PATH [curl arguments]: prints the body, then the status.
said() {
	local path=$1
	shift
	curl -sS -m 10 -w ' %{http_code}' "$@" "http://$(address):8500$path"
}

@test "disabled coordinates are refused in Consul's words" {
	local path
	for path in datacenters nodes node/one; do
		[ "$(said "/v1/coordinate/$path")" = "Coordinate support disabled 401" ]
	done
	[ "$(said /v1/coordinate/update -X PUT -d '{"Node":"one","Coord":{}}')" = \
		"Coordinate support disabled 401" ]
}

@test "configured tagged addresses stand beside the agent's own" {
	tagged() {
		http GET /v1/catalog/node/one | jq -e --arg own "$(address)" \
			'.Node.TaggedAddresses | .rack == "10.9.9.9" and .lan == $own'
	}
	wait_until tagged
}

@test "the node's ID and the primary datacenter are those of the configuration" {
	http GET /v1/agent/self | jq -e --arg id "$ID" \
		'.Config.NodeID == $id and .DebugConfig.PrimaryDatacenter == "dc1"'
	[ "$(cat "$BATS_FILE_TMPDIR/one/node-id")" = "$ID" ]
}

@test "disable_keyring_file leaves no key file" {
	cli keyring -list | grep -q '\[[12]/[12]\]'
	[ ! -e "$BATS_FILE_TMPDIR/one/serf/local.keyring" ]
}

@test "a Unix socket has the configured owner and mode" {
	need_root
	[ "$(stat -c '%U %G %a' "$BATS_FILE_TMPDIR/http.sock")" = "nobody nogroup 640" ]
	curl -sSf --unix-socket "$BATS_FILE_TMPDIR/http.sock" \
		http://x/v1/status/leader | grep -q 8300
}

@test "a blocking read of prepared queries returns when one is created" {
	local index
	index=$(curl -sSi "http://$(address):8500/v1/query" | tr -d '\r' |
		sed -n 's/^X-Consul-Index: //p')
	http GET "/v1/query?index=$index&wait=60s" \
		>"$BATS_TEST_TMPDIR/waited" 3>&- 4>&- &
	http POST /v1/query -d '{"Name":"q","Service":{"Service":"one"}}'
	wait $!
	jq -e '.[0].Name == "q"' "$BATS_TEST_TMPDIR/waited"
}

@test "limits.rpc_rate limits requests to servers, and a reload can raise it" {
	limited() {
		[ "$(curl -sS -o /dev/null -w '%{http_code}' \
			"http://$(address 2):8500/v1/session/list")" = "$1" ]
	}
	wait_until limited 429
	sed -i 's/rpc_rate = 0.01/rpc_rate = 1000/' "$BATS_FILE_TMPDIR/two.hcl"
	"$PROCONSUL" reload -http-addr="$(address 2):8500" |
		grep -x 'Reloaded: key=limits.rpc_rate status=applied'
	wait_until limited 200
}

@test "a reload of a broken file changes nothing, and reports the reason" {
	cp "$BATS_FILE_TMPDIR/one.hcl" "$BATS_TEST_TMPDIR/kept"
	echo 'log_level = "DEBUG" node_id = }' >>"$BATS_FILE_TMPDIR/one.hcl"
	run cli reload
	cp "$BATS_TEST_TMPDIR/kept" "$BATS_FILE_TMPDIR/one.hcl"
	echo "$output"
	[ "$status" -eq 1 ]
	[[ $output == "Error reloading: Unexpected response code: 500 (failed to parse $BATS_FILE_TMPDIR/one.hcl: "* ]]
	[ "$(http GET /v1/agent/self | jq -r .DebugConfig.Logging.LogLevel)" = INFO ]
}

@test "retry_join goes on after a reload" {
	local log=$BATS_FILE_TMPDIR/lonely.log
	agent_launch lonely -data-dir="$BATS_FILE_TMPDIR/lonely" -node=lonely \
		-bind="$(address 21)" -client="$(address 21)" \
		-retry-join="$(address 22)" -retry-interval=1s
	wait_until "$PROCONSUL" reload -http-addr="$(address 21):8500"
	"$PROCONSUL" reload -http-addr="$(address 21):8500"
	agent_launch late -dev -node=late -bind="$(address 22)" -client="$(address 22)"
	wait_until grep -q 'EventMemberJoin: late' "$log"
	not grep 'Daemon died' "$log"
	agent_stop late
	agent_stop lonely
}
