#!/usr/bin/env bats
# Prepared queries that find nothing in their datacenter fail over to another
# one through the WAN: between ours, and between ours and the real Consul.
load helpers

setup_file() {
	agent_start one -server -bootstrap-expect=1
	agent_launch two -server -bootstrap-expect=1 -node=two -datacenter=dc2 \
		-data-dir="$BATS_FILE_TMPDIR/two" -bind="$(address 2)" \
		-client="$(address 2)"
	agent_launch three -server -bootstrap-expect=1 -node=three -datacenter=dc3 \
		-data-dir="$BATS_FILE_TMPDIR/three" -bind="$(address 3)" \
		-client="$(address 3)"
}

teardown_file() {
	agents_stop
}

# at N METHOD PATH [curl arguments]
at() {
	local n=$1 method=$2 path=$3
	shift 3
	curl -sS --fail -m 20 -X "$method" "$@" "http://$(address "$n"):8500$path"
}

# offered N NAME: registers a service that only datacenter N has.
offered() {
	at "$1" PUT /v1/catalog/register -d "{\"Node\":\"x$1\",
		\"Address\":\"10.0.0.$1\",\"Service\":{\"Service\":\"$2\"}}"
}

asked() { # N BODY
	at "$1" POST /v1/query -d "$2" >/dev/null
}

# found N NAME: prints datacenter, number of failovers and nodes.
found() {
	at "$1" GET "/v1/query/$2/execute" |
		jq -r '[.Datacenter, .Failovers, .Nodes[].Node.Node] | join(" ")'
}

finds() {
	[ "$(found "$1" "$2")" = "$3" ]
}

sees() { # N COUNT: it sees so many servers in the WAN
	[ "$(at "$1" GET '/v1/agent/members?wan=1' |
		jq '[.[] | select(.Status == 1)] | length')" = "$2" ]
}

joined() { # N, over the WAN
	at 1 PUT "/v1/agent/join/$(address "$1")?wan=1"
}

@test "a service that is missing here is found in another datacenter" {
	wait_until offered 2 far
	wait_until joined 2
	asked 1 '{"Name":"near","Service":{"Service":"far","Failover":{"NearestN":3}}}'
	asked 1 '{"Name":"named","Service":{"Service":"far",
		"Failover":{"Datacenters":["dc9","dc2"]}}}'
	asked 1 '{"Name":"nowhere","Service":{"Service":"nope",
		"Failover":{"Datacenters":["dc2","dc2"]}}}'
	asked 1 '{"Name":"here","Service":{"Service":"far"}}'
	wait_until finds 1 named "dc2 1 x2"
	[[ "$(found 1 near)" =~ ^dc2\ [12]\ x2$ ]]
	finds 1 nowhere "dc2 2"
	finds 1 here "dc1 0"
	run dig +short -p 8600 "@$(address)" named.query.consul SRV
	[ "$output" = "1 1 0 x2.node.dc2.consul." ]
}

@test "queries fail over to a real datacenter, and from it" {
	need_real
	real_launch four -server -bootstrap-expect=1 -node=four -datacenter=dc4 \
		-data-dir="$BATS_FILE_TMPDIR/four" -bind="$(address 4)" \
		-client="$(address 4)"
	wait_until offered 4 theirs
	wait_until joined 4
	asked 1 '{"Name":"fourth","Service":{"Service":"theirs",
		"Failover":{"Datacenters":["dc2","dc4"]}}}'
	wait_until finds 1 fourth "dc4 2 x4"
	wait_until sees 4 3
	asked 4 '{"Name":"second","Service":{"Service":"far",
		"Failover":{"Datacenters":["dc1","dc2"]}}}'
	wait_until finds 4 second "dc2 2 x2"
}

@test "a datacenter that does not answer is skipped" {
	wait_until offered 3 farther
	wait_until joined 3
	asked 1 '{"Name":"third","Service":{"Service":"farther",
		"Failover":{"Datacenters":["dc2","dc3"]}}}'
	wait_until finds 1 third "dc3 2 x3"
	agent_kill two
	# It stays in the WAN pool, as failed.
	wait_until finds 1 third "dc3 2 x3"
	wait_until grep -q "Failed querying for service in datacenter" \
		"$BATS_FILE_TMPDIR/one.log"
}
