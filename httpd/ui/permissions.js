/* Says in words what the HTTP permissions of an intention allow and deny, and finds out whether they can work. */
import { get } from "./api.js";
import { h } from "./dom.js";
import { t } from "./text.js";
import { status } from "./widgets.js";

/**
 * @typedef {{ Name: string, Present?: boolean, Exact?: string, Prefix?: string, Suffix?: string, Contains?: string,
 *   Regex?: string, Invert?: boolean, IgnoreCase?: boolean }} Header
 * @typedef {{ PathExact?: string, PathPrefix?: string, PathRegex?: string, Methods?: string[], Header?: Header[] }} Match
 * @typedef {{ Action: "allow" | "deny", HTTP?: Match }} Permission
 * @typedef {{ Kind: string, Name: string, Protocol?: string, Config?: { protocol?: string } }} Defaults any entry
 * @typedef {"http" | "tcp" | "unknown"} Protocol "http" stands for http2 and grpc too
 */

export const ACTIONS = { allow: t("allow", "允许"), deny: t("deny", "拒绝") };

const COMPARISONS = {
	Exact: t("is", "等于"),
	Prefix: t("begins with", "开头为"),
	Suffix: t("ends with", "结尾为"),
	Contains: t("contains", "包含"),
	Regex: t("matches", "匹配"),
};

/** What an intention with permissions does, by the protocol of its destination. `brief` is for a narrow column. */
export const EFFECTS = {
	http: { state: "warning", words: t("decided per request", "按请求判定"), brief: t("by request", "按请求判定") },
	tcp: { state: "critical", words: t("denied: HTTP permissions on a TCP service", "拒绝：TCP 服务不支持 HTTP 权限"),
		brief: t("deny (TCP)", "拒绝（TCP）") },
	unknown: { state: "warning", words: t("decided per request if the protocol is HTTP", "若协议为 HTTP，则按请求判定"),
		brief: t("unknown", "未知") },
};

/**
 * Returns what must be said of permissions, unless they are known to work.
 * @param {Protocol} protocol
 */
export function effectNote(protocol = "unknown") {
	return protocol !== "http" && h("p", status(EFFECTS[protocol].state, EFFECTS[protocol].words));
}

/**
 * Returns the words for the one comparison that has a value, or nothing.
 * @param {Record<string, unknown>} values
 */
export function comparison(values) {
	return Object.entries(COMPARISONS).filter(([key]) => values[key]).flatMap(([key, words]) => [words, " ", h("code", values[key])]);
}

/** @param {Header} header */
function headerTest(header) {
	return [header.Invert && t("unless ", "除非"), t("header ", "请求头 "), h("code", header.Name), " ",
		header.Present ? t("is present", "存在") : comparison(header), header.IgnoreCase && t(" in any case", "（不区分大小写）")];
}

/** @param {Permission} permission */
function line({ Action, HTTP: { PathExact, PathPrefix, PathRegex, Methods = [], Header = [] } = {} }) {
	const path = comparison({ Exact: PathExact, Prefix: PathPrefix, Regex: PathRegex });
	const tests = [Methods.length > 0 && h("code", Methods.join(" ")), path.length > 0 && [t("path ", "路径"), path],
		...Header.map(headerTest)].filter(Boolean);

	return h("li", status(Action === "allow" ? "passing" : "critical", ACTIONS[Action]), " ",
		tests.length === 0 ? t("all requests", "所有请求") : tests.map((test, i) => [i > 0 && t(", ", "，"), test]));
}

/**
 * Returns a list of the permissions, in the order in which they are tried.
 * @param {Permission[]} permissions
 */
export function permissionList(permissions) {
	return h("ol.permissions", { "aria-label": t("HTTP permissions", "HTTP 权限") }, permissions.map(line));
}

/**
 * The registration of a sidecar comes first, then the service's entry, and then that of all proxies.
 * @param {string} name
 * @param {Defaults[]} entries
 * @param {AbortSignal} [signal]
 * @returns {Promise<Protocol>}
 */
async function protocolRead(name, entries, signal) {
	const isHttp = (/** @type {unknown} */ protocol) => /^(http2?|grpc)$/i.test(String(protocol)), word = encodeURIComponent(name);
	const own = entries.find(({ Kind, Name }) => Kind === "service-defaults" && Name.toLowerCase() === name.toLowerCase());

	if (isHttp(own?.Protocol || entries.find(({ Kind }) => Kind === "proxy-defaults")?.Config?.protocol))
		return "http";
	/* The list of entries silently leaves out those that the token may not read. */
	if (!own && await get("config/service-defaults/" + word, signal).then(() => false, (error) => error.status === 403 || Promise.reject(error)))
		return "unknown";
	/** @type {{ Service: { Proxy?: { Config?: { protocol?: string } } } }[]} */
	const proxies = await get("health/connect/" + word, signal) ?? [];

	return proxies.length > 0 && proxies.every(({ Service }) => isHttp(Service.Proxy?.Config?.protocol)) ? "http" : "tcp";
}

/**
 * Returns the protocols of the destinations of those intentions that have permissions, by name.
 * On a TCP service, Envoy sees no requests, and denies every connection of such a source.
 * @param {{ DestinationName: string, Permissions?: unknown[] }[]} intentions
 * @param {Defaults[]} entries
 * @param {AbortSignal} [signal]
 */
export async function protocolsRead(intentions, entries, signal) {
	const names = new Set(intentions.filter(({ Permissions }) => Permissions?.length).map(({ DestinationName }) => DestinationName));

	return new Map(await Promise.all([...names].map(async (name) => /** @type {const} */ ([name, await protocolRead(name, entries, signal)]))));
}
