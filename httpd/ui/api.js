/* Requests to the agent, with the token and the datacenter that is shown. */
import { datacenters } from "./place.js";
import { t } from "./text.js";

const SILENCE_MS = 45000; // a stream sends a line every 15 s, and a blocking query ends after 30 s
const UPLOAD_BYTES_PER_MS = 4; // on a thin link

export const NO_ANSWER = t("The agent does not answer. This page may be out of date.", "代理没有响应。本页面的内容可能已过时。");
const NO_OUTCOME = t("The agent does not answer, so it is not known whether the request was carried out.", "代理没有响应，因此无法确定请求是否已执行。");

/* The refusals that are in Consul's internal terms, each with its plain words. */
const REFUSALS = [
	[/^1 error occurred:\s*\* (error broadcasting event to segment "": )?/, ""],
	[/(?:encoded )?user event exceeds configured limit of (\d+) bytes.*/,
		t("The event is larger than $1 bytes, with its name, its filters and their encoding. Shorten the payload.",
			"事件连同名称、过滤条件及其编码超过了 $1 字节。请缩短载荷。")],
	[/Request body.* too large, max size: (\d+) bytes\. See \S+#(\w+)\./,
		t("This is too large: the agent's setting $2 allows $1 bytes.", "内容过大：代理的 $2 设置最多允许 $1 字节。")],
	[/Invalid (\w+) intentions policy: &acl\.\w+\{\w+:(".*?"), Policy:.*, Intentions:(".*?").*/,
		t("$3 is not a valid value of intentions in the rule $1 $2.", "规则 $1 $2 中，$3 不是 intentions 的有效值。")],
	[/Invalid (\w+) policy: &acl\.\w+\{\w+:(".*?"), Policy:(".*?").*/,
		t("$3 is not a valid value of policy in the rule $1 $2.", "规则 $1 $2 中，$3 不是 policy 的有效值。")],
];

/*
 * Whether the servers had a leader at the last read, and whether the agent's ACLs deny by default.
 * agentWatch() in live.js counts the seconds since the agent's last byte, and decides when it is lost.
 */
export const cluster = { hasLeader: true, denies: false, quietSeconds: 0, isLost: false };

/* Each tab has its own copy of the token; see login_tabs.js. */
export function token() {
	return sessionStorage.getItem("token") ?? "";
}

export function setToken(secret) {
	sessionStorage.setItem("token", secret);
}

/* Returns the datacenter that requests must name, or "" for the agent's. */
export function remote() {
	return datacenters.shown === datacenters.home ? "" : datacenters.shown;
}

/* Returns the URL of a path below /v1/. */
export function urlOf(path) {
	const needsDatacenter = remote() && !/^agent\/|[?&]dc=/.test(path);

	return location.origin + "/v1/" + path + (!needsDatacenter ? "" :
		(path.includes("?") ? "&dc=" : "?dc=") + encodeURIComponent(remote()));
}

/* Texts and bytes are sent as they are, and all else as JSON. */
export function encode(body) {
	return Array.isArray(body) || body?.constructor === Object ?
		JSON.stringify(body) : body;
}

/* Returns an error's text without the notes of the agents that have forwarded it. */
export function plainError(text) {
	return text.replace(/rpc error getting client: (failed to get conn: )?/g, t("No connection to a server: ", "无法连接服务器："))
		.replace(/rpc error( making call)?: (code = (\w+) desc = )?/g, (_, __, ___, code) => code ? code + ": " : "");
}

/* Like plainError(), but also rewords the refusals that are in internal terms. */
export function plainRefusal(text) {
	return REFUSALS.reduce((rest, [pattern, plain]) => rest.replace(pattern, plain), plainError(text.trim()));
}

/* Returns a refusal in words. A proxy's page of HTML would say no more than its status. */
function refusalWords(text, { status, statusText, headers }) {
	const words = !headers.get("Content-Type")?.startsWith("text/html") && plainRefusal(text);

	return [words || `HTTP ${status} ${statusText}`.trim(), headers.get("X-Consul-Acl-Reason")].filter(Boolean).join(": ");
}

/*
 * Returns the response once all of it has arrived. The time limit is on silence and not on the whole, so a long
 * answer passes a thin link. If there is onBytes(), it gets the body of a success instead, as that arrives.
 */
async function exchange(url, options, onBytes) {
	const limit = new AbortController();
	const request = new Request(url, { ...options, signal: AbortSignal.any([limit.signal, options.signal].filter(Boolean)) });
	const inTime = async (step, ms = SILENCE_MS) => {
		const timer = setTimeout(() => limit.abort(), ms);
		const result = await step.finally(() => clearTimeout(timer)).catch(() => {
			throw Object.assign(new Error(request.method === "GET" ? NO_ANSWER : NO_OUTCOME), { isUnanswered: true });
		});

		cluster.quietSeconds = 0;
		return result;
	};
	const response = await inTime(fetch(request), SILENCE_MS + (options.body?.length ?? 0) / UPLOAD_BYTES_PER_MS);
	const take = response.ok ? onBytes : undefined, reader = (take ? response : response.clone()).body?.getReader();

	for (;;) {
		const bytes = reader && (await inTime(reader.read())).value;

		if (!bytes)
			return response;
		take?.(bytes);
	}
}

/*
 * Returns the response, or throws an error with the agent's words, `status` and `body`, or
 * else with `isUnanswered`. `accept` lists the statuses besides 200 that are no error.
 */
export async function send(path, { method, body, signal, accept = [], secret = token(), onBytes } = {}) {
	/* Even empty, the token shows httpd that no other site has sent this. An open page is not one of a key's readers. */
	const headers = { "X-Consul-Token": secret, "X-Consul-Not-A-Reader": "1" };
	const response = await exchange(urlOf(path), { method, body: encode(body), headers, signal, cache: "no-store" }, onBytes);
	const { status } = response;

	cluster.denies ||= response.headers.get("X-Consul-Default-Acl-Policy") === "deny";
	if (response.ok || accept.includes(status))
		return response;
	const text = await response.text();

	/* The login may have expired; see login_own.js. */
	if (secret && secret === token() && text.includes("ACL not found"))
		dispatchEvent(new Event("token-refused"));
	throw Object.assign(new Error(refusalWords(text, response)), { status, body: text });
}

/* Like send(), but returns the JSON of the answer, or null. parse(text, response) replaces JSON.parse. */
export async function ask(path, options) {
	const response = await send(path, options);
	const text = await response.text();

	return text && response.status !== 404 ? (options?.parse ?? JSON.parse)(text, response) : null;
}

/* Returns null for a 404. Without a leader, returns what any server knows. */
export async function get(path, signal, parse) {
	const options = { signal, parse, accept: [404] };
	/* Browsers log a 404 as an error. Behind a balancer, a Consul agent may still send one. */
	const quiet = path + (path.includes("?") ? "&" : "?") + "missing=null";

	if (!cluster.hasLeader)
		cluster.hasLeader = Boolean(await ask("status/leader", options));
	try {
		if (cluster.hasLeader)
			return await ask(quiet, options);
	} catch (error) {
		if (!error.message.includes("No cluster leader"))
			throw error;
		cluster.hasLeader = false;
	}
	return ask(quiet + "&stale", options);
}
