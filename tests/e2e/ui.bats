# How httpd serves the management page, and refuses changes from other sites.
# The page itself is tested in tests/browser/.

load helpers

PAGE=/a/page
FILES=$BATS_TEST_DIRNAME/../../httpd/ui

setup_file() {
	agent_start page -server -bootstrap-expect=1 -ui -ui-content-path=$PAGE \
		-hcl='http_config { response_headers {
			access-control-allow-origin = "http://friend.test"
			referrer-policy = "no-referrer" } }'
}

teardown_file() {
	agents_stop
}

fetch() { # fetch NAME [flags of curl]
	curl -sS "${@:2}" "http://$(address):8500$PAGE/$1"
}

header() { # header NAME HEADER
	fetch "$1" -I | tr -d '\r' | sed -n "s/^$2: //p"
}

folder() {
	fetch "" | grep -om 1 '~[0-9a-f]*'
}

answers() { # answers STATUS METHOD HEADER...
	local path=/v1/kv/site headers=("${@:3}")
	local body='{"Name": "q'$SRANDOM'", "Service": {"Service": "web"}}'
	[ "$2" != POST ] || path=/v1/query
	[ "$(http_status "$2" $path -d "$body" "${headers[@]/#/-H}")" = "$1" ]
}

needed() { # needed FILE...: prints these and all that they link or import
	local found all
	found=$({
		printf '%s\n' "$@"
		(cd "$FILES" && grep -ohP '(="/ui/|from "\./)\K[\w.]+' "$@")
	} | sort -u)
	mapfile -t all <<<"$found"
	if [ "${#all[@]}" = $# ]; then echo "$@"; else needed "${all[@]}"; fi
}

@test "every file is served as it is" {
	local files=("$FILES"/*) names
	# One curl fetches them all, since its start costs more than a request.
	names=$(IFS=, && echo "{${files[*]##*/}}")
	cd "$BATS_TEST_TMPDIR"
	fetch "$names" --create-dirs -o 'plain/#1'
	fetch "$names" --create-dirs -o 'zipped/#1.gz' -H 'Accept-Encoding: gzip'
	gunzip zipped/*
	diff -r -x index.html plain "$FILES"
	diff -r -x index.html zipped "$FILES"
}

@test "the first page loads at most 100 kB" {
	local name names size=0
	names=$(needed index.html overview.js)
	[[ $names == *faults.js*style.css* ]]
	for name in $names; do
		size=$((size + $(fetch "$name" -H 'Accept-Encoding: gzip' | wc -c)))
	done
	echo "# figure: the first page has $size bytes compressed" >&3
	[ "$size" -le 100000 ]
}

@test "any other path is the page, with links below the content path" {
	for name in "" index.html dc1/services dc1/kv/app.js dc1/kv/a%2F%2Fb/edit ..%2Fapp.js; do
		fetch "$name" --compressed |
			cmp - <(sed "s|/ui/|$PAGE/$(folder)/|; s|{{program}}|proconsul|" "$FILES/index.html")
	done
	[ "$(http_status GET /ui/app.js)" = 404 ]
}

@test "files have their types and a strict policy; configured headers win" {
	[ "$(header "" Content-Type)" = 'text/html; charset=utf-8' ]
	[ "$(header style.css Content-Type)" = 'text/css; charset=utf-8' ]
	[ "$(header icon.svg Content-Type)" = image/svg+xml ]
	[ "$(header app.js X-Content-Type-Options)" = nosniff ]
	run header "" Content-Security-Policy
	[[ "$output" == "default-src 'none';"*"frame-ancestors 'none'"* && "$output" != *unsafe* ]]
	[ "$(header "" Referrer-Policy)" = no-referrer ]
}

@test "only files in the folder of this release are cached for good" {
	[[ "$(header "$(folder)/app.js" Cache-Control)" == *immutable ]]
	for name in "" app.js "$(folder)/none.js" '~0000000000000000/app.js' '~'; do
		[ "$(header "$name" Cache-Control)" = no-cache ]
	done
	fetch '~0000000000000000/app.js' | cmp - "$FILES/app.js"
}

@test "a cached file is known by its tag before its date" {
	tag=$(header app.js Etag)
	[ "$(http_status GET $PAGE/app.js -H "If-None-Match: \"x\", $tag")" = 304 ]
	[ "$(http_status GET $PAGE/dom.js -H "If-None-Match: $tag" \
		-H "If-Modified-Since: $(header dom.js Last-Modified)")" = 200 ]
}

@test "another site changes nothing" {
	for method in DELETE PUT POST; do
		for origin in http://other.test http://friend.test.other.test "http://$(address):8501" null /; do
			answers 403 $method "Origin: $origin"
		done
		answers 403 $method 'Sec-Fetch-Site: cross-site'
		answers 403 $method 'Sec-Fetch-Site: same-site' "Origin: https://$(address):8500"
	done
	answers 403 POST 'Origin: http://other.test' 'X-Forwarded-For: 127.0.0.9'
	answers 404 GET 'Origin: http://other.test'
	[ "$(curl -sS "http://$(address):8500/v1/query")" = '[]' ]
}

@test "programs, the page, proxies and the allowed origin may change" {
	for method in DELETE PUT POST; do
		answers 200 $method
		answers 200 $method "Origin: http://$(address):8500"
		answers 200 $method 'Origin: https://proxy.test' 'Sec-Fetch-Site: same-origin'
		answers 200 $method 'Origin: http://proxy.test' 'X-Consul-Token;'
		answers 200 $method 'Origin: http://friend.test' 'Sec-Fetch-Site: cross-site'
	done
	answers 200 PUT 'Origin: http://proxy.test' 'X-Forwarded-For: 127.0.0.9'
}

@test "missing=null turns a 404 into null, for that request alone" {
	for path in kv/none 'kv/none/?keys' internal/ui/node/none; do
		[[ $path == *\?* ]] || path+='?'
		[ "$(http_status GET "/v1/$path")" = 404 ]
		[ "$(http_status GET "/v1/$path&missing=null")" = 200 ]
		[ "$(http_status GET "/v1/$path")" = 404 ]
	done
}
