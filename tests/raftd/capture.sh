#!/usr/bin/env bash
# Lets the real Consul write tests/vectors/consul-1.8.7-data.tar.gz:
#   unshare -n tests/raftd/capture.sh CONSUL ARCHIVE
# The archive has the data directory of one server at five moments:
#   young     no snapshot yet
#   server    two snapshots and a log after them, with a value in pieces
#   config    started again, and a config entry is in the log
#   covered   a snapshot covers that entry
#   restored  after `snapshot restore`, which leaves a gap in the log
set -eu
consul=$1 archive=$(realpath "$2") work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; rm -rf "$work"' EXIT
cd "$work"
ip link set lo up

put() { curl -sS --fail -X "${3:-PUT}" --data-binary "$2" "http://127.0.0.1:8500/v1/$1"; }

start() {
	"$consul" agent -server -bootstrap -node=old -bind=127.0.0.1 -data-dir=data \
		-encrypt=MDEyMzQ1Njc4OWFiY2RlZg== -hcl 'disable_update_check = true
		performance { raft_multiplier = 1 }
		limits { kv_max_value_size = 900000 }' >>log &
	pid=$!
	until put kv/started "$1" 2>>log; do sleep 0.2; done
}

keep() {
	kill "$pid"
	wait "$pid" || :
	cp -a data "$1"
}

start young
keep young

start server
put agent/service/register '{"Name": "web", "Port": 80, "Check": {"TTL": "800000h"}}'
put 'agent/check/pass/service:web?note=fine' ''
put catalog/register '{"Node": "far", "Address": "127.0.0.9", "Service": {"Service": "db"}}'
put query '{"Name": "find", "Service": {"Service": "db"}}' POST
"$consul" snapshot save first.snap
for i in $(seq 40); do put "kv/early/$i" "$i"; done
"$consul" snapshot save second.snap
for i in $(seq 40); do put "kv/late/$i" "$i"; done
head -c 600000 /dev/zero | put kv/large @-
put "kv/lock?acquire=$(put session/create '{"Checks": []}' | jq -r .ID)" held
put txn '[{"KV": {"Verb": "delete", "Key": "early/1"}}]'
sleep 35 # for coordinates
keep server

start config
put config '{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}'
keep config

start covered
"$consul" snapshot save -stale third.snap
keep covered

start restored
"$consul" snapshot restore second.snap
put kv/started restored
keep restored

tar --owner=0 --group=0 --numeric-owner -c young server config covered restored |
	gzip -9n >"$archive"
