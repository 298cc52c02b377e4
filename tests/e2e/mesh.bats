#!/usr/bin/env bats
# Services of the mesh: sidecars, proxies and native ones.
# Source: docs/consul/connect.md 9

load helpers

setup_file() {
	cat >"$BATS_FILE_TMPDIR/c.hcl" <<-'END'
		services { name = "web" port = 80 connect { sidecar_service {} } }
		services { name = "own" port = 81 connect { native = true } }
	END
	agent_start one -server -bootstrap-expect=1 \
		-config-file="$BATS_FILE_TMPDIR/c.hcl"
}

teardown_file() {
	agents_stop
}

port_of() {
	http GET "/v1/agent/service/$1" | jq .Port
}

in_catalog() {
	[ "$(http GET "/v1/catalog/service/$1" | jq length)" = "${2:-1}" ]
}

@test "a service of a file gets its sidecar" {
	[ "$(port_of web-sidecar-proxy)" = 21000 ]
	wait_until in_catalog web-sidecar-proxy
	http GET /v1/catalog/service/web-sidecar-proxy | jq -e '.[0] |
		.ServiceKind == "connect-proxy" and
		.ServiceProxy.DestinationServiceID == "web"'
	http GET /v1/agent/service/own | jq -e .Connect.Native
	http GET /v1/agent/checks |
		jq -e '."service:web-sidecar-proxy:1".Type == "tcp"'
}

@test "a sidecar comes with services register, and goes with its service" {
	echo 'service { name = "api" port = 82 connect { sidecar_service {} } }' \
		>"$BATS_TEST_TMPDIR/api.hcl"
	"$PROCONSUL" services register -http-addr="$(address):8500" \
		"$BATS_TEST_TMPDIR/api.hcl"
	[ "$(port_of api-sidecar-proxy)" = 21001 ]
	wait_until in_catalog api-sidecar-proxy
	"$PROCONSUL" services deregister -http-addr="$(address):8500" -id=api
	wait_until in_catalog api-sidecar-proxy 0
}

@test "a reload keeps the ports of sidecars" {
	http PUT /v1/agent/service/register \
		-d '{"Name":"db","Port":83,"Connect":{"SidecarService":{}}}'
	[ "$(port_of db-sidecar-proxy)" = 21001 ]
	echo 'services { name = "a" port = 84 connect { sidecar_service {} } }' \
		>>"$BATS_FILE_TMPDIR/c.hcl"
	"$PROCONSUL" reload -http-addr="$(address):8500"
	[ "$(port_of web-sidecar-proxy)" = 21000 ]
	[ "$(port_of a-sidecar-proxy)" = 21002 ]
}
