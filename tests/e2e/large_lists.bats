#!/usr/bin/env bats
# Large lists are rendered row by row, and httpd reuses the rows that have not
# changed. They must say what the small lists of their rows say.

load helpers

setup_file() {
	agent_start one -server -bootstrap-expect=1
	wait_for_leader
}

teardown_file() {
	agents_stop
}

# put N WORD: a node, instance, check and key, each with 40 KiB of the word.
put() {
	local long status=passing
	long=$(printf "%.0s$2" {1..10240})
	[ "$2" != down ] || status=critical
	http PUT /v1/catalog/register --data-binary @- <<-END
		{"Node": "n$1", "Address": "192.0.2.$1", "NodeMeta": {"n": "$1"},
		 "TaggedAddresses": {"long": "$long"},
		 "Service": {"Service": "web"},
		 "Check": {"Name": "c", "ServiceID": "web", "Status": "$status", "Notes": "$long"}}
	END
	http PUT "/v1/kv/list/$1" --data-binary "$long"
}

# agrees LIST ROW: the list has what ROW has for 1, 2 and so on.
agrees() {
	local n rows
	rows=$(http GET "/v1/$1" | jq -c '.[]' | grep -v '"Node":"one"')
	[ "$rows" = "$(for n in 1 2 3 4 5; do http GET "/v1/$2$n"; done | jq -c '.[]')" ]
}

all_agree() {
	local path
	for path in health/service/web health/checks/web health/state/any catalog/service/web catalog/nodes; do
		agrees "$path" "$path?node-meta=n:"
	done
	agrees 'kv/list/?recurse' kv/list/
}

@test "large lists have the rows of small ones, also after a change" {
	for n in 1 2 3 4 5; do
		put "$n" good
	done
	all_agree
	put 2 down
	all_agree
	[ "$(http GET '/v1/health/service/web?passing' | jq -c 'map(.Node.Node)')" = '["n1","n5","n3","n4"]' ]
}
