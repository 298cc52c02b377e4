/* API gateways: the samples of their entries, and the conditions that the servers derive for them. */
import { h } from "./dom.js";
import { isDenied } from "./login.js";
import { href } from "./place.js";
import { t } from "./text.js";
import { lacking, link, status, table } from "./widgets.js";

/**
 * @typedef {{ Name: string, SectionName?: string }} Reference
 * @typedef {{ Type: string, Status: string, Reason: string, Message: string, Resource?: Reference | null }} Condition
 * @typedef {{ Name: string, Port: number, Protocol: string, Hostname?: string, TLS?: { Certificates?: Reference[] | null } }} Listener
 * @typedef {{ Name: string, Match?: string, Value?: string }} Test
 * @typedef {{ Method?: string, Path?: { Match: string, Value: string }, Headers?: Test[] | null, Query?: Test[] | null }} Match
 * @typedef {{ Name: string, Weight?: number }} Backend
 * @typedef {{ Kind: string, Name: string, Status?: { Conditions?: Condition[] | null }, Listeners?: Listener[] | null,
 *   Parents?: Reference[] | null, Hostnames?: string[] | null, Services?: Backend[] | null,
 *   Rules?: { Matches?: Match[] | null, Services?: Backend[] | null }[] | null }} Entry
 */

export const API_GATEWAY = "api-gateway";

const Parents = [{ Name: "edge" }], Services = [{ Name: "web" }];

export const API_SAMPLES = {
	[API_GATEWAY]: { Name: "edge", Listeners: [{ Name: "http", Port: 8080, Protocol: "http" }] },
	"http-route": { Name: "web", Parents, Rules: [{ Matches: [{ Path: { Match: "prefix", Value: "/" } }], Services }] },
	"tcp-route": { Name: "web", Parents, Services },
	"inline-certificate": { Name: "site", Certificate: "", PrivateKey: "" },
	"file-system-certificate": { Name: "site", Certificate: "/etc/tls/site.crt", PrivateKey: "/etc/tls/site.key" },
};

/**
 * The Chinese words for the reasons of conditions. The servers' messages stay in English.
 * @type {Record<string, string>}
 */
const CHINESE = {
	Accepted: "已接受",
	Bound: "已绑定",
	ResolvedRefs: "引用已解析",
	NoConflict: "无冲突",
	InvalidCertificates: "证书无效",
	InvalidCertificateRef: "找不到证书",
	ListenersNotValid: "监听器无效",
	ProtocolConflict: "协议冲突",
	RouteConflict: "路由冲突",
	InvalidDiscoveryChain: "发现链无效",
	NoUpstreamServicesTargeted: "未指定服务",
	GatewayNotFound: "找不到网关",
	FailedToBind: "绑定失败",
};

/** @param {Condition} condition */
export function isFault({ Type, Status }) {
	return Status === (Type === "Conflicted" ? "True" : "False");
}

/** @param {Condition} condition */
export function reasonMark(condition) {
	const { Reason } = condition;

	return status(isFault(condition) ? "critical" : "passing", t(Reason, CHINESE[Reason] ?? Reason));
}

/**
 * Returns the first fault of an entry, or else its first condition. Other kinds of entries have none.
 * @param {Entry} entry
 * @param {string} [obstacle] what is in its way, although its conditions do not tell of it
 */
export function statusCell(entry, obstacle) {
	const all = entry.Status?.Conditions ?? [], shown = all.find(isFault) ?? all[0];

	return obstacle && !all.some(isFault) ? status("critical", obstacle) : shown && reasonMark(shown);
}

/**
 * Returns the name of an entry. That of a gateway or a route is a link to the page of the gateway.
 * @param {Entry} entry
 */
export function nameCell({ Kind, Name, Parents: parents }) {
	const gateway = Kind === API_GATEWAY ? Name : parents?.[0]?.Name;

	return gateway ? link(Name, "services", gateway) : Name;
}

/** @param {string} name */
export function entryLink(name) {
	return h("a", { href: href("intentions", "entries") + "?search=" + encodeURIComponent(name) }, name);
}

/** @param {Entry} entry */
export function conditionsTable(entry) {
	const all = entry.Status?.Conditions ?? [];
	const part = entry.Kind === API_GATEWAY ? t("Listener", "监听器") : t("Gateway", "网关");
	/** @param {Reference} resource */
	const nameOf = ({ Name, SectionName }) =>
		entry.Kind === API_GATEWAY ? SectionName : [Name, SectionName].filter(Boolean).join("/");

	return all.length > 0 && [
		table([t("Condition", "状况"), part, t("Message", "消息")],
			all.map((one) => [reasonMark(one), one.Resource && nameOf(one.Resource), one.Message])),
		h("p.quiet", t("This table shows only problems in the configuration entries. For expiring certificates and denied calls, see the page of the gateway.",
			"此表仅显示配置条目中的问题。即将过期的证书和被拒绝的调用请见网关的页面。"))];
}

/**
 * Returns whether the token gets no routes and certificates.
 * @param {AbortSignal} signal
 */
export function areRoutesHidden(signal) {
	/* Servers that do not know this right have no such entries either. */
	return isDenied({ Resource: "mesh", Access: "read" }, signal);
}

/** Returns the note for such a token, so that their absence does not mislead. */
export function hiddenNote() {
	return lacking(t("Routes and certificates", "路由和证书"), "mesh:read");
}
