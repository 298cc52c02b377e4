#!/usr/bin/env bats
# Data on volumes that grant access otherwise than by their owners. bindfs stands
# for NFS and for the shared folders of virtual machines.

load helpers
load tools

KEY=MDEyMzQ1Njc4OWFiY2RlZg==
EXPOSED='The data directory is accessible to other users'

setup() {
	need_root
	chmod 711 "$BATS_TEST_TMPDIR"
	TOP=$BATS_TEST_TMPDIR LOG=$BATS_TEST_TMPDIR/agent.log
	DATA=$TOP/data
	mkdir "$DATA"
	install -d -m 1777 "$TOP/run"
	export PROCONSUL_RUN_DIR=$TOP/run
	unset SUDO_UID
	FLAGS=(-bind="$(address)" -client="$(address)" -node=one -data-dir="$DATA" -server
		-bootstrap -encrypt="$KEY" -hcl='performance { raft_multiplier = 1 }')
	USER1=(setpriv --reuid 12345 --regid 12345 --clear-groups)
	USER2=(setpriv --reuid 12346 --regid 12346 --clear-groups)
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}${BATS_TEST_SKIPPED:-}" ] || tail -n 30 "$LOG"
	agents_stop
	! mountpoint -q "$DATA" || umount -l "$DATA"
}

# volume OPTIONS: mounts bindfs on the data directory.
volume() {
	[ -c /dev/fuse ] && (: <>/dev/fuse) 2>/dev/null && has_namespaces -m || skip "needs FUSE"
	mkdir "$TOP/below"
	(use bindfs && exec bindfs "$@" "$TOP/below" "$DATA") 3>&- 4>&-
}

# start [COMMAND...]: starts the agent, behind a command that may change the user.
start() {
	: >"$LOG" # or the wait below could see the last start
	"$@" "$PROCONSUL" agent "${FLAGS[@]}" >"$LOG" 2>&1 3>&- 4>&- &
	echo $! >"$BATS_FILE_TMPDIR/one.pid"
	wait_until has_started_or_ended
	grep -q 'Consul agent running' "$LOG"
	wait_for_leader
}

has_started_or_ended() {
	grep -q 'Consul agent running' "$LOG" || process_gone "$(agent_pid one)"
}

# store VALUE: makes each of the three daemons write to its part.
store() {
	http PUT /v1/kv/kept -d "$1"
	http GET /v1/snapshot -o /dev/null
	http PUT /v1/agent/service/register -d "{\"Name\": \"$1\", \"Check\": {\"TTL\": \"1h\"}}"
	http PUT "/v1/agent/check/pass/service:$1"
	http POST /v1/operator/keyring -d "{\"Key\": \"$(printf %16s "$1" | base64)\"}"
	not grep ERROR "$LOG"
}

has_stored() {
	[ "$(http GET /v1/kv/kept?raw)" = "$1" ]
	http GET /v1/agent/checks | jq -e ".\"service:$1\".Status == \"passing\""
	http GET /v1/operator/keyring | grep -F "$(printf %16s "$1" | base64)"
}

# keeps_data [COMMAND...]: what is stored is there after a restart.
keeps_data() {
	start "$@"
	store first
	agent_stop one
	start "$@"
	has_stored first
}

user_of() {
	awk '$1 == "Uid:" { print $3 }' "/proc/$(daemon_pid one "$1")/status"
}

# runs_as USER: only the daemons with data are that user, without capabilities.
runs_as() {
	local name
	for name in gossipd raftd healthd; do
		[ "$(user_of $name)" = "$1" ]
		grep -q '^CapPrm:\s*0*$' "/proc/$(daemon_pid one $name)/status"
		grep "does not let root change owners.* daemon=$name user=$1" "$LOG"
	done
	for name in catalogd httpd dnsd; do
		[ "$(user_of $name)" != "$1" ]
	done
	[ "$(ps -o uid= --ppid "$(daemon_pid one healthd)")" -ne "$1" ]
	not grep 'Took over' "$LOG"
}

audit() {
	run "$PROCONSUL" audit -quiet -run-dir="$(echo "$TOP"/run/*)"
	echo "$output"
}

@test "root, on a volume that refuses chown" {
	volume --chown-deny --chgrp-deny
	keeps_data
	runs_as 0
	not grep "$EXPOSED" "$LOG"
	audit
	[[ $output =~ "i  user of raftd".*"0, the owner of its data" ]]
	[[ $BUILD == *san* ]] || [ "$status" -eq 0 ]
}

@test "root, on a volume that gives root's files to another user, as root_squash does" {
	volume --chown-deny --chgrp-deny --create-for-user=65534 --create-for-group=65534
	keeps_data
	runs_as 65534
}

@test "root, on a shared folder that ignores chown and chmod" {
	volume --chown-ignore --chgrp-ignore --chmod-ignore --force-user=12345 --perms=a+rwX
	keeps_data
	runs_as 12345
	grep "$EXPOSED.*$DATA/serf has mode 0777, and its volume" "$LOG"
	audit
	[ "$status" -eq 1 ]
	[[ $output =~ "!  raftd's".*"folder 0777" ]]
}

@test "root, on a volume that ignores chown" {
	volume --chown-ignore --chgrp-ignore
	keeps_data
	runs_as 0
}

@test "root is told who can use a user's data on a volume that ignores chown" {
	volume --chown-ignore --chgrp-ignore
	install -d -m 700 -o 12345 -g 12345 "$TOP/below"/{,serf,raft,services,checks}
	run timeout 20 "$PROCONSUL" agent "${FLAGS[@]}"
	[ "$status" -eq 1 ]
	[[ $output == *"does not let root change owners: start the agent as the owner of that path, 12345" ]]
	[ -z "$(find "$TOP/below" -type f)" ]
	chmod 755 "$DATA"
	keeps_data "${USER1[@]}"
}

@test "root, on a volume that ignores only groups, keeps the daemons' users" {
	volume --chgrp-ignore
	keeps_data
	[ "$(user_of raftd)" != 0 ]
	not grep 'does not let root' "$LOG"
}

@test "the launcher's environment chooses no user" {
	start env PROCONSUL_VOLUME_USER_raftd=0
	[ "$(user_of raftd)" != 0 ]
}

@test "a user, on a volume that refuses chown and chmod" {
	volume --chown-deny --chgrp-deny --chmod-deny --force-user=12345 --perms=a+rwX
	keeps_data "${USER2[@]}"
	grep "$EXPOSED.*$DATA/serf is owned by 12345" "$LOG"
}

@test "setup names the volume, because units have fixed users" {
	volume --chown-ignore --chgrp-ignore
	run "$PROCONSUL" setup -run-dir="$TOP/units" "${FLAGS[@]}"
	[ "$status" -eq 1 ]
	[[ $output == *"$DATA/serf must belong to the user that runs gossipd, but its volume does not let root change its owner"* ]]
}

@test "a user, on writable data of another user" {
	chown 12345 "$DATA"
	start "${USER1[@]}"
	store first
	not grep "$EXPOSED" "$LOG"
	agent_stop one
	chmod -R a+rwX "$DATA"
	start "${USER2[@]}"
	has_stored first
	store second
	grep -F "$EXPOSED" "$LOG" | grep -F "run \`chown -R 12346:12346 $DATA\`"
	agent_stop one
	run "${USER2[@]}" "$PROCONSUL" setup -run-dir="$TOP/run/units" "${FLAGS[@]}"
	[ "$status" -eq 1 ]
	[[ $output == *"run \`chown -R 12346:12346 $DATA\`" ]]
}

@test "a user, after a start with sudo" {
	chown 12345 "$DATA"
	start "${USER1[@]}"
	agent_stop one
	start env SUDO_UID=1000
	[ "$(stat -c %u "$DATA/raft")" = "$(user_of raftd)" ]
	[ "$(user_of raftd)" != 12345 ]
	store first
	agent_stop one
	grep "Restored the previous owner of the data directory.* user=12345" "$LOG"
	start "${USER1[@]}"
	has_stored first
}

@test "after sudo, only the daemons' files go back, even if the directory was moved" {
	chown 12345 "$DATA"
	start "${USER1[@]}"
	agent_stop one
	start env SUDO_UID=1000
	touch "$TOP/outside" "$DATA/serf/of-root"
	chown "$(user_of gossipd)" "$TOP/outside"
	ln -s "$TOP/outside" "$DATA/serf/link"
	chown -h "$(user_of gossipd)" "$DATA/serf/link"
	cp -a "$DATA" "$TOP/other"
	mv "$DATA" "$TOP/moved"
	ln -s other "$DATA"
	agent_stop one
	[ "$(stat -c %u "$TOP/moved/serf")" = 12345 ]
	[ -z "$(find "$TOP"/{outside,moved/serf/of-root,other/serf} -uid 12345)" ]
}

@test "after sudo, nothing goes back to a user who does not own the data directory" {
	install -d -o 12345 "$DATA/serf"
	start env SUDO_UID=1000
	agent_stop one
	[ -z "$(find "$DATA" -uid 12345)" ]
}

@test "the data of a Consul server is not given back, because its log is old" {
	consul_data young "$DATA"
	chown -R 12345:12345 "$DATA"
	FLAGS=(-bind="$(address)" -client="$(address)" -node=old -data-dir="$DATA" -server -bootstrap)
	start env SUDO_UID=1000
	agent_stop one
	[ "$(stat -c %u "$DATA/raft")" != 12345 ]
}

@test "if the data is closed to the user, one command opens all of it" {
	chown 12345 "$DATA"
	start
	store first
	agent_stop one
	run timeout 20 "${USER1[@]}" "$PROCONSUL" agent "${FLAGS[@]}"
	[ "$status" -eq 1 ]
	[[ $output == *"not by 12345: run \`chown -R 12345:12345 $DATA\`" ]]
	chown -R 12345:12345 "$DATA"
	start "${USER1[@]}"
	has_stored first
}
