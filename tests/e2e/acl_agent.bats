#!/usr/bin/env bats
# The agent's own tokens, and the rights for its services, checks and log.

load helpers

CONFIG=$BATS_FILE_TMPDIR/acl.hcl
DATA=$BATS_FILE_TMPDIR/n1
LOG=$BATS_FILE_TMPDIR/n1.log
# All secrets begin alike, so that one search finds any of them.
S=5ec4e700-0000-4000-8000-00000000000
MASTER=${S}0 NODE=${S}1 WEB=${S}2 DB=${S}3 READER=${S}4 RESCUE=${S}5 BRIEF=${S}6

# configure [KEYS OF ACL] [OTHER KEYS]
configure() {
	cat >"$CONFIG" <<-EOF
		acl {
			enabled = true
			tokens { master = "$MASTER", agent_master = "$RESCUE" }
			${1-}
		}
		acl_default_policy = "deny"
		disable_remote_exec = false
		${2-}
	EOF
}

start() {
	agent_start n1 -server -bootstrap -log-level=trace -config-file="$CONFIG"
	wait_until gets 200 "$MASTER" GET /v1/acl/tokens
}

# as TOKEN METHOD PATH [BODY]: prints the answer, also an error.
as() {
	curl -sS -m 20 -H "X-Consul-Token: $1" -X "$2" ${4:+-d "$4"} "http://$(address):8500$3"
}

# gets STATUS TOKEN METHOD PATH [BODY]
gets() {
	[ "$(http_status "$3" "$4" -H "X-Consul-Token: $2" ${5:+-d "$5"})" = "$1" ]
}

# shows PATH EXPRESSION: jq finds it true of the answer.
shows() {
	as "$MASTER" GET "$1" | jq -ne "input | $2"
}

# token_make SECRET RULES
token_make() {
	gets 200 "$MASTER" PUT /v1/acl/policy "$(jq -n --arg r "$2" "{Name: \"p${1#"$S"}\", Rules: \$r}")"
	gets 200 "$MASTER" PUT /v1/acl/token "{\"SecretID\": \"$1\", \"Policies\": [{\"Name\": \"p${1#"$S"}\"}]}"
}

token_set() {
	gets 200 "$MASTER" PUT "/v1/agent/token/$1" "{\"Token\": \"$2\"}"
}

# dns_says STATUS [NODE]
dns_says() {
	dig +time=5 +tries=1 "@$(address)" -p 8600 "${2-n1}.node.consul" | grep -q "status: $1"
}

reload() {
	cli reload -token="$MASTER"
}

crash() {
	local pid
	pid=$(daemon_pid n1 "$1")
	kill -9 "$pid"
	wait_until process_gone "$pid"
	wait_until gets 200 "$MASTER" PUT /v1/kv/alive
}

setup_file() {
	configure
	start
	token_make "$NODE" 'node "n1" { policy = "write" } service_prefix "" { policy = "read" } key_prefix "_rexec" { policy = "write" }'
	token_make "$WEB" 'service "web" { policy = "write" }'
	token_make "$DB" 'service "db" { policy = "write" }'
	token_make "$READER" 'node_prefix "" { policy = "read" } key "watched" { policy = "read" }'
}

teardown_file() {
	agents_stop
}

@test "the node is synced as soon as the agent has a token" {
	wait_until grep -q 'Node info update blocked by ACLs' "$LOG"
	token_set acl_agent_token "$NODE"
	wait_until 10 shows /v1/catalog/node/n1 '.Node.TaggedAddresses.lan'
	dns_says NXDOMAIN
}

@test "DNS tells of names below a name only if its token may read them" {
	gets 200 "$MASTER" PUT /v1/catalog/register '{"Node": "db.hidden", "Address": "10.0.0.1"}'
	dns_says NXDOMAIN hidden
	token_set default "$READER"
	wait_until dns_says NOERROR hidden
	token_set default ""
	wait_until dns_says NXDOMAIN hidden
	gets 200 "$MASTER" PUT /v1/catalog/deregister '{"Node": "db.hidden"}'
}

@test "remote execution uses the agent token" {
	cli exec -token="$MASTER" -wait=3s -wait-repl=1ms echo hello | grep 'n1: hello'
}

@test "a service is synced with the token of its request" {
	gets 200 "$WEB" PUT /v1/agent/service/register \
		'{"Name": "web", "ID": "w", "Token": "ignored", "Check": {"CheckID": "beat", "TTL": "1h"}}'
	gets 200 "$WEB" PUT /v1/agent/check/pass/beat
	wait_until shows '/v1/health/service/web?passing' 'length == 1'
	jq -e ".Token == \"$WEB\"" "$DATA"/services/*
}

@test "no ID leads to a service or check of somebody else" {
	local path body name
	while read -r path body; do
		name='<hidden>'
		[[ $body != *'"web"'* ]] || name=web
		[ "$(as "$DB" PUT "/v1/agent/$path" "$body")" = "Permission denied: Missing service:write on $name" ]
	done <<-EOF
		service/register {"Name": "db", "ID": "w"}
		service/register {"Name": "db", "Check": {"CheckID": "beat", "TTL": "1h"}}
		service/register {"Name": "db", "Port": 1, "Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "web"}}
		service/register {"Name": "db", "Port": 1, "Connect": {"SidecarService": {"Name": "web"}}}
		service/deregister/w
		service/maintenance/w?enable=true
		check/register {"Name": "c", "ServiceID": "w", "TTL": "1h"}
		check/deregister/beat
		check/fail/beat
	EOF
	gets 403 "$NODE" PUT /v1/agent/check/register '{"Name": "beat", "TTL": "1h"}'
	shows /v1/agent/services 'keys == ["w"]'
	shows /v1/agent/checks 'map(.Status) == ["passing"]'
}

@test "a blocking read is judged again when it wakes" {
	local hash accessor waiting
	token_make "$BRIEF" 'service "web" { policy = "read" }'
	hash=$(as "$BRIEF" GET /v1/agent/service/w | jq -er .ContentHash)
	gets 403 "$BRIEF" GET "/v1/agent/service/w?hash=$hash" 3>&- &
	waiting=$!
	accessor=$(as "$BRIEF" GET /v1/acl/token/self | jq -er .AccessorID)
	gets 200 "$MASTER" DELETE "/v1/acl/token/$accessor"
	gets 200 "$WEB" PUT /v1/agent/service/register '{"Name": "web", "ID": "w", "Port": 2}'
	wait "$waiting"
}

@test "an alias check reads with its own token" {
	gets 200 "$MASTER" PUT /v1/catalog/register \
		'{"Node": "far", "Address": "127.0.0.9", "Check": {"Name": "c", "Status": "warning"}}'
	gets 200 "$MASTER" PUT /v1/agent/check/register '{"Name": "alias", "AliasNode": "far"}'
	wait_until shows /v1/agent/checks '.alias.Status == "warning"'
}

@test "agent_master opens this agent, and nothing of the servers" {
	as "$RESCUE" GET /v1/agent/self | jq -e '.Member.Name == "n1" and .Stats.consul.acl == "enabled"'
	as "$RESCUE" GET /v1/agent/members | jq -e 'length == 1'
	gets 200 "$RESCUE" GET /v1/agent/metrics
	gets 403 "$RESCUE" GET /v1/agent/host
	[ "$(as "$RESCUE" GET /v1/catalog/nodes)" = "ACL not found" ]
}

@test "a token from the API outlives daemons, but not a reload" {
	token_set default "$READER"
	dns_says NOERROR
	crash raftd
	crash catalogd
	dns_says NOERROR
	[ ! -e "$DATA/raft/acl-tokens.json" ]
	reload
	dns_says NXDOMAIN
}

@test "a new catalogd judges no call by a state that it is still rebuilding" {
	head -c 500000 /dev/zero >"$BATS_TEST_TMPDIR/large"
	for _ in {1..20}; do
		http PUT "/v1/kv/large?token=$MASTER" -T "$BATS_TEST_TMPDIR/large"
	done
	token_make "${S}7" 'agent "n1" { policy = "read" }'
	kill -STOP "$(daemon_pid n1 raftd)"
	kill -9 "$(daemon_pid n1 catalogd)"
	gets 200 "${S}7" GET /v1/agent/metrics 3>&- &
	# Once this is answered, the call above waits in the new catalogd.
	wait_until http GET /v1/status/peers
	kill -CONT "$(daemon_pid n1 raftd)"
	wait $!
}

monitor_hears() {
	token_set "$1" ""
	grep -q "ACL token: token=$1" "$BATS_TEST_TMPDIR/heard"
}

@test "a monitor needs a token, and goes on with a new catalogd" {
	gets 403 "$WEB" GET /v1/agent/monitor
	curl -sN -m 40 -o "$BATS_TEST_TMPDIR/heard" "http://$(address):8500/v1/agent/monitor?token=$MASTER" 3>&- &
	wait_until monitor_hears replication
	crash catalogd
	wait_until monitor_hears default
	kill $!
}

@test "a reload applies tokens, also of services and watches" {
	local seen=$BATS_FILE_TMPDIR/seen
	install -m 666 /dev/null "$seen"
	gets 200 "$MASTER" PUT /v1/kv/watched x
	configure '' "acl_token = \"$NODE\"
		service { name = \"db\", token = \"$DB\" }
		watches = [{ type = \"key\", key = \"watched\", token = \"$READER\", args = [\"tee\", \"$seen\"] }]"
	reload
	grep 'key=acl.tokens.default status=applied' "$LOG"
	not grep 'key=acl.tokens.master' "$LOG"
	dns_says NOERROR
	wait_until shows /v1/catalog/service/db 'length == 1'
	wait_until grep watched "$seen"
}

@test "a service that ACLs block is named with token and right, by reload and in the log" {
	local accessor
	accessor=$(as "$READER" GET /v1/acl/token/self | jq -er .AccessorID)
	configure '' "service { name = \"web\", id = \"late\", token = \"$READER\" }"
	reload 2>&1 | tee "$BATS_TEST_TMPDIR/said"
	grep -F "the service \"late\" could not be synced to the catalog: token $accessor lacks service:write on \"web\"" "$BATS_TEST_TMPDIR/said"
	wait_until grep -F "registration blocked by ACLs: service=late reason=\"token $accessor lacks service:write" "$LOG"
	configure '' "service { name = \"web\", id = \"late\", token = \"$WEB\" }"
	reload 2>&1 | tee "$BATS_TEST_TMPDIR/said"
	not grep Warning "$BATS_TEST_TMPDIR/said"
	wait_until shows /v1/catalog/service/web 'any(.ServiceID == "late")'
}

@test "a reload applies default_policy, unless it is misspelt" {
	configure 'default_policy = "allow"'
	reload
	gets 200 "" GET /v1/kv/watched
	configure 'default_policy = "Deny"'
	[ "$(as "$MASTER" PUT /v1/agent/reload | head -n 1)" = "Unsupported default ACL policy: Deny" ]
	configure
	reload
	gets 403 "" GET /v1/kv/watched
}

@test "tokens that Consul has saved are taken over, and win over the files" {
	agent_stop n1
	(umask 077 && echo "{\"default\":\"$READER\"}" >"$DATA/acl-tokens.json")
	configure 'enable_token_persistence = true' "acl_token = \"$WEB\""
	start
	dns_says NOERROR
	grep '"default" token present in both' "$LOG"
	token_set agent "$NODE"
	reload
	dns_says NOERROR
	token_set default ""
	dns_says NXDOMAIN
	[ "$(cat "$DATA/acl-tokens.json")" = "{\"agent\":\"$NODE\"}" ]
	[ "$(stat -Lc %a "$DATA/acl-tokens.json")" = 600 ]
}

@test "a token that cannot be saved is not set; a broken file is reported" {
	mkdir "$DATA/raft/acl-tokens.json.tmp"
	as "$MASTER" PUT /v1/agent/token/default "{\"Token\": \"$READER\"}" |
		grep 'Failed to persist tokens.*/n1/raft/acl-tokens.json: Is a directory'
	dns_says NXDOMAIN
	rmdir "$DATA/raft/acl-tokens.json.tmp"
	echo "{\"agent\": $NODE" >"$DATA/raft/acl-tokens.json"
	reload
	wait_until grep 'unable to load persisted tokens' "$LOG"
	token_set agent "$NODE"
	jq -e .agent "$DATA/acl-tokens.json"
}

@test "a client without servers takes a token from agent_master, and saves it" {
	local url
	url=http://$(address 2):8500/v1/agent
	agent_launch n2 -data-dir="$BATS_FILE_TMPDIR/n2" -node=n2 -config-file="$CONFIG" \
		-bind="$(address 2)" -client="$(address 2)"
	wait_until curl -f "$url/self?token=$RESCUE"
	curl -f -X PUT -d "{\"Token\": \"$NODE\"}" "$url/token/agent?token=$RESCUE"
	grep "$NODE" "$BATS_FILE_TMPDIR/n2/raft/acl-tokens.json"
}

@test "no secret is in the log or in agent/self" {
	not grep "$S" "$LOG"
	as "$MASTER" GET /v1/agent/self | not grep -e "$S" -e withheld
}
