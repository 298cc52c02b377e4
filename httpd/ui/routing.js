/* Says in a line what a router, a splitter or a resolver does with the traffic of a service. */
import { h } from "./dom.js";
import { href } from "./place.js";
import { t } from "./text.js";
import { card, facts, link } from "./widgets.js";

/**
 * @typedef {{ Service?: string, ServiceSubset?: string, Datacenter?: string, Datacenters?: string[], Targets?: Target[] }} Target
 * @typedef {{ Match?: { HTTP?: Record<string, unknown> }, Destination?: Target }} Route
 * @typedef {{ Kind: string, Name: string, Routes?: Route[], Splits?: (Target & { Weight: number })[],
 *   Redirect?: Target, Failover?: Record<string, Target>, Subsets?: Record<string, unknown>,
 *   DefaultSubset?: string, Listeners?: { Services?: { Name: string }[] }[] }} Entry
 */

/** @type {Map<string, string>} in the order in which traffic meets them */
const KINDS = new Map([
	["service-router", t("router", "路由器")],
	["service-splitter", t("splitter", "分流器")],
	["service-resolver", t("resolver", "解析器")],
]);

/** @param {Route} route */
function matchText({ Match }) {
	const { PathExact, PathPrefix, PathRegex, Methods, Header, QueryParam } = Match?.HTTP ?? {};

	return [Methods, PathExact, PathPrefix && PathPrefix + "*", PathRegex && "~" + PathRegex,
		Header && t("by header", "按请求头"), QueryParam && t("by parameter", "按参数")].filter(Boolean).join(" ") || "*";
}

/**
 * Returns where an entry sends traffic, each with the words for when it does.
 * @param {Entry} entry
 * @returns {[string, Target][]}
 */
function targets({ Routes, Splits, Redirect, Failover }) {
	return /** @type {[string, Target][]} */ ([
		...(Routes ?? []).map((route) => [matchText(route), route.Destination ?? {}]),
		...(Splits ?? []).map((split) => [split.Weight + "%", split]),
		...Redirect ? [[t("all traffic", "全部流量"), Redirect]] : [],
		...Object.values(Failover ?? {}).flatMap((all) => all.Targets?.length ? all.Targets : all)
			.map((target) => [t("on failure", "故障时"), target]),
	]);
}

/** @param {Entry} entry */
function lines(entry) {
	const subsets = Object.keys(entry.Subsets ?? {})
		.map((name) => name + (name === entry.DefaultSubset ? t(" (default)", "（默认）") : ""));
	const all = targets(entry).map(([when, { Service, ServiceSubset, Datacenter, Datacenters }]) => {
		const name = Service || entry.Name, where = Datacenter || Datacenters?.join(", ");

		return h("p", when, " → ", link(name, "services", name), ServiceSubset && [" ", h("span.tag", ServiceSubset)],
			where && t(` in ${where}`, `（位于 ${where}）`));
	});

	if (subsets.length > 0)
		all.unshift(h("p", t("subsets ", "子集 "), subsets.join(", ")));
	return all.length > 0 ? all : t("does not change the destination", "不改变目标");
}

/**
 * Returns the names of the kinds of entries that a service has.
 * @param {string} name
 * @param {Entry[]} entries
 */
export function routingKinds(name, entries) {
	return [...KINDS].filter(([kind]) => entries.some((entry) => entry.Kind === kind && entry.Name === name))
		.map(([, word]) => word);
}

/** Returns whether calls to a service may end at another one, or in another datacenter. */
export function leadsElsewhere(/** @type {string} */ name, /** @type {Entry[]} */ entries) {
	return entries.some((entry) => entry.Name === name && targets(entry)
		.some(([, { Service, Datacenter, Datacenters }]) => (Service || name) !== name || Datacenter || Datacenters?.length));
}

/**
 * Returns a card of the entries of a service and of those that lead to it, or false.
 * @param {string} name
 * @param {Entry[]} entries
 */
export function routingCard(name, entries) {
	const rows = [...KINDS].flatMap(([kind, word]) => entries
		.filter((entry) => entry.Kind === kind &&
			(entry.Name === name || targets(entry).some(([, target]) => target.Service === name)))
		.map((entry) => [h("a", { href: href("intentions", "entries") + "?search=" + encodeURIComponent(entry.Name) },
			t(`${word} of ${entry.Name}`, `${entry.Name} 的${word}`)), lines(entry)]));

	return rows.length > 0 && card(t("Routing", "流量路由"), facts(rows));
}
