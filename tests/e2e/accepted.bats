#!/usr/bin/env bats
# A daemon that restarts gets the configuration and certificates that were
# accepted last, whatever is in the files. Two agents are tried one after the
# other: under the launcher, and with a reader for each daemon, as under systemd.
# The cases run in order.

bats_require_minimum_version 1.5.0
load helpers

DAEMONS=(gossipd raftd catalogd healthd httpd dnsd)

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return 1
	"$PROCONSUL" tls init -config-dir="$PWD/conf" -server="s1@$(address)"
	files_restore
	agent_start s1 -server -bootstrap-expect=1 -config-dir="$PWD/conf"
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return 1
	flags=(-server -bootstrap-expect=1 -config-dir="$PWD/conf" -data-dir="$PWD/alone"
		-bind="$(address)" -client="$(address)" -node=s1)
}

teardown_file() { agents_stop; }

files_restore() {
	rm -rf conf
	mkdir conf
	cp -r tls/dc1/s1/certs tls/dc1/s1/tls-1-certificates.hcl conf
	echo 'service { name = "web" port = 1 }' >conf/web.hcl
}

is_launched() { [ -e s1.pid ]; }

run_dir() {
	if is_launched; then
		tr '\0' '\n' <"/proc/$(daemon_pid s1 gossipd)/cmdline" | sed -n 3p
	else
		echo "$PWD/run"
	fi
}

alone_start() { # DAEMON
	"$BUILD/$1" -run-dir "$PWD/run" "${flags[@]}" >>alone.log 2>&1 3>&- 4>&- &
	echo $! >"$1.pid"
}

is_replaced() { # DAEMON PID
	local pid
	pid=$(daemon_pid s1 "$1") && [ "$pid" != "$2" ]
}

works() {
	has_leader && http GET /v1/agent/members && http GET /v1/agent/services &&
		dig +short +time=1 +tries=1 @"$(address)" -p "${DNS_PORT:-8600}" consul.service.consul |
		grep -qx "$(address)"
}

crash() { # DAEMON...: kills one after the other, and waits until all work again
	local name pid
	for name; do
		if is_launched; then
			pid=$(daemon_pid s1 "$name")
			kill -KILL "$pid"
			wait_until is_replaced "$name" "$pid"
		else
			agent_stop "$name" KILL
			alone_start "$name"
		fi
	done
	wait_until works
}

has_services() { # NAMES
	[ "$(http GET /v1/agent/services | jq -r 'keys | join(" ")')" = "$1" ]
}

serves() { # CERTIFICATE
	openssl s_client -connect "$(address):8501" </dev/null 2>/dev/null |
		openssl x509 | cmp - <(openssl x509 <"$1")
}

shown_by() { # COUNT TEXT: so many daemons have it in their metrics pages
	[ "$(grep -la -- "$2" "$(run_dir)"/metrics/*d | wc -l)" -eq "$1" ]
}

refusal_stays() { # RELOAD...
	echo 'acl { tokens { agent = bare-secret } }' >conf/typo.hcl
	"$@" || :
	wait_until shown_by 6 'failed to parse .*typo.hcl: At 1:24'
	rm conf/typo.hcl
	crash dnsd
	wait_until shown_by 6 'failed to parse'
	shown_by 0 bare-secret
	"$@"
	wait_until shown_by 0 'failed to parse'
}

@test "a refusal is logged once, and shown without secrets until a reload succeeds" {
	refusal_stays kill -HUP "$(agent_pid s1)"
	[ "$(grep -c 'Failed to reload configs' s1.log)" -eq 1 ]
	refusal_stays cli reload
}

@test "a typing error keeps no daemon from coming back" {
	echo 'service { name = "x" prot = 1 }' >conf/typo.hcl
	run -1 cli reload
	[[ "$output" == *"invalid config key service.prot"* ]]
	grep -q 'Failed to reload configs.*service.prot' s1.log
	crash "${DAEMONS[@]}"
	has_services web
}

@test "a deleted folder keeps none from coming back" {
	rm -r conf
	crash raftd healthd httpd
	has_services web
	serves tls/dc1/s1/certs/agent.pem
}

@test "an edit waits for the reload" {
	files_restore
	echo 'service { name = "db" }' >conf/db.hcl
	crash healthd
	has_services web
	cli reload
	crash healthd
	has_services "db web"
}

@test "each daemon refuses a service that healthd would refuse" {
	echo 'service { name = "bad" check { http = "http://x" } }' >conf/bad.hcl
	run -1 "$PROCONSUL" daemon reload -run-dir="$(run_dir)" dnsd
	[[ "$output" == *'Failed to register service "bad"'* ]]
	echo 'check { name = "bad" service_id = "none" ttl = "1h" }' >conf/bad.hcl
	run -1 "$PROCONSUL" daemon reload -run-dir="$(run_dir)" dnsd
	[[ "$output" == *'ServiceID "none" does not exist'* ]]
	crash healthd
	has_services "db web"
}

@test "a reload refuses a key with which a daemon could not start" {
	echo 'encrypt = "c2hvcnQ="' >conf/bad.hcl
	run -1 cli reload
	[[ "$output" == *"key size must be"* ]]
	rm conf/bad.hcl
}

@test "healthd comes back with a check for a service of the API, and without the service" {
	http PUT /v1/agent/service/register -d '{"Name": "api"}'
	echo 'check { name = "late" service_id = "api" ttl = "1h" }' >conf/late.hcl
	cli reload
	crash healthd
	http GET /v1/agent/checks | jq -e '.late.ServiceID == "api"'
	http PUT /v1/agent/service/deregister/api
	crash healthd
	http GET /v1/agent/checks | jq -e '.late == null'
	rm conf/late.hcl
}

@test "a renewed certificate outlasts a half-written one" {
	mv tls/dc1/s1 old
	"$PROCONSUL" tls init -config-dir="$PWD/conf" -server="s1@$(address)"
	cp tls/dc1/s1/certs/* conf/certs
	wait_until serves tls/dc1/s1/certs/agent.pem
	head -c 200 tls/dc1/s1/certs/agent.pem >conf/certs/agent.pem
	crash raftd httpd
	serves tls/dc1/s1/certs/agent.pem
	run -1 cli reload
	cp old/certs/* conf/certs
	wait_until serves old/certs/agent.pem
}

@test "a restart brings a reloaded key of one daemon, but no key that several share" {
	echo 'ports { dns = 8601 }' >conf/keys.hcl
	cli reload
	DNS_PORT=8601 crash dnsd
	echo 'ports { dns = 8602 } acl { enabled = true default_policy = "deny" }
		service { name = "new" }' >conf/keys.hcl
	cli reload
	DNS_PORT=8601 crash dnsd catalogd healthd httpd
	has_services "db new web"
	http PUT /v1/kv/open -d 1
}

@test "readers for each daemon share what was accepted, which is their user's alone" {
	local name
	agent_stop s1
	files_restore
	rm conf/tls-1-certificates.hcl # a reader tells daemons only by their users
	"$PROCONSUL" setup -run-dir "$PWD/run" "${flags[@]}"
	python3 "$BATS_TEST_DIRNAME/readers.py" "$PWD/run/configuration" \
		"$PROCONSUL" daemon reader "${flags[@]}" >>readers.log 2>&1 3>&- 4>&- &
	echo $! >readers.pid
	wait_until test -S run/configuration
	for name in "${DAEMONS[@]}"; do alone_start "$name"; done
	wait_until works
	[ "$(stat -c %a run/accepted run/accepted/*)" = $'700\n600\n600' ]
	echo 'service { name = "db" }' >conf/db.hcl
	"$PROCONSUL" daemon reload -run-dir="$PWD/run"
	refusal_stays "$PROCONSUL" daemon reload -run-dir="$PWD/run"
	# The packages restart the daemons only if setup succeeds.
	echo 'check { name = "c", tcp = "127.0.0.1:1" }' >conf/unread.hcl
	run "$PROCONSUL" setup -run-dir "$PWD/run" "${flags[@]}"
	[[ $status == 1 && $output == *"unread.hcl:1: This check has no interval"* ]]
	echo 'service { name = "unread" }' >conf/unread.hcl
	"$PROCONSUL" setup -run-dir "$PWD/run" "${flags[@]}"
	rm -r conf
	crash healthd httpd
	has_services "db web"
}

@test "daemon leave needs no readable files" {
	mkdir conf
	echo 'leave_on_terminate = true' >conf/leave.hcl
	"$PROCONSUL" daemon reload -run-dir="$PWD/run"
	echo '{' >conf/leave.hcl
	"$PROCONSUL" daemon leave -run-dir="$PWD/run" "${flags[@]}"
	wait_until process_gone "$(agent_pid gossipd)"
	run "$PROCONSUL" daemon leave -run-dir="$PWD/run" -as-configured
	[[ $status -eq 0 && $output == "Nothing to do: gossipd has stopped already"* ]]
	not "$PROCONSUL" daemon leave -run-dir="$PWD/none" -as-configured
}

@test "a start of all daemons reads the files anew, and setup wipes the copy" {
	local name
	for name in "${DAEMONS[@]}"; do agent_stop "$name" KILL; done
	echo 'service { name = "fresh" }' >conf/leave.hcl
	for name in healthd catalogd httpd; do alone_start "$name"; done
	wait_until has_services fresh
	for name in healthd catalogd httpd; do agent_stop "$name" KILL; done
	"$PROCONSUL" setup -run-dir "$PWD/run" "${flags[@]}"
	[ -z "$(ls run/accepted)" ]
}
