/* Finds the routes of an API gateway, the services to which they lead, and what stands in their way. */
import { get } from "./api.js";
import { API_GATEWAY, isFault } from "./api_gateways.js";
import { deciding, matchesRead } from "./neighbours.js";
import { protocolsRead } from "./permissions.js";
import { leadsElsewhere } from "./routing.js";
import { t } from "./text.js";

/**
 * @typedef {import("./api_gateways.js").Entry} Entry
 * @typedef {"allow" | "deny" | "unread" | import("./permissions.js").Protocol} Verdict it is the protocol of the
 *   backend if the intention has HTTP permissions
 */

/**
 * The servers ignore the case of these names.
 * @param {string} a
 * @param {string} b
 */
export function isSameName(a, b) {
	return a.toLowerCase() === b.toLowerCase();
}

/**
 * Returns the routes that name a gateway, whether or not they are bound to it.
 * @param {string} gateway
 * @param {Entry[]} entries
 */
export function routesOf(gateway, entries) {
	return entries.filter(({ Parents }) => Parents?.some(({ Name }) => isSameName(Name, gateway)));
}

/** @param {Entry} route */
export function backendsOf({ Rules, Services }) {
	return [...(Rules ?? []).flatMap((rule) => rule.Services ?? []), ...Services ?? []].map(({ Name }) => Name);
}

/**
 * Returns what decides the gateway's calls, by the name of the backend. If a router, a splitter or a resolver
 * may send the calls to another service, the backend's own intentions need not apply.
 * @param {string} gateway
 * @param {Entry[]} entries
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, Verdict>>}
 */
export async function verdictsRead(gateway, entries, signal) {
	const names = [...new Set(routesOf(gateway, entries).flatMap(backendsOf))];
	const matches = names.length > 0 && await matchesRead("source", gateway, signal);
	const routing = /** @type {import("./routing.js").Entry[]} */ (entries.filter(({ Kind }) => Kind.startsWith("service-")));

	if (!matches)
		return new Map();
	/* One question tells the default for all backends that no intention covers. */
	const destination = names.find((name) => !name.includes("/") && !deciding(matches, gateway, name));
	const fallback = destination && await get("connect/intentions/check?" + new URLSearchParams({ source: gateway, destination }), signal)
		.then(({ Allowed }) => Allowed ? "allow" : "deny", (error) => error.status === 403 ? undefined : Promise.reject(error));
	const protocols = await protocolsRead(names.flatMap((name) => deciding(matches, gateway, name) ?? []), entries, signal);

	return new Map(names.map((name) => {
		const intention = deciding(matches, gateway, name);
		const verdict = intention ? intention.Action || protocols.get(intention.DestinationName) : fallback || "unread";

		return [name, /** @type {Verdict} */ (leadsElsewhere(name, routing) ? "unread" : verdict)];
	}));
}

/**
 * Returns whether some host matches both names. No name stands for any host.
 * @param {string | undefined} a
 * @param {string | undefined} b
 */
function doOverlap(a = "", b = "") {
	const covers = (/** @type {string} */ wide, /** @type {string} */ name) =>
		!wide || wide.startsWith("*") && name.toLowerCase().endsWith(wide.slice(1).toLowerCase());

	return isSameName(a, b) || covers(a, b) || covers(b, a);
}

/**
 * Returns whether each listener that fits a route has a fault. The route that wins a contested port works.
 * @param {Entry} route
 * @param {Entry} gateway
 */
function lacksListener({ Kind, Parents, Hostnames }, { Name, Listeners, Status }) {
	const sections = (Parents ?? []).filter((parent) => isSameName(parent.Name, Name)).map(({ SectionName }) => SectionName);
	const fitting = (Listeners ?? []).filter((listener) => isSameName(listener.Protocol + "-route", Kind) &&
		sections.some((section) => !section || isSameName(section, listener.Name)) &&
		(!Hostnames?.length || Hostnames.some((host) => doOverlap(host, listener.Hostname))));

	return fitting.length > 0 && fitting.every((listener) => Status?.Conditions?.some((one) =>
		isFault(one) && one.Reason !== "RouteConflict" && one.Resource?.SectionName === listener.Name));
}

/**
 * Returns in words what is in the way of a route, although its own conditions do not tell of it.
 * @param {Entry} route
 * @param {Entry | undefined} gateway
 * @param {Map<string, Verdict>} verdicts
 */
export function obstacleOf(route, gateway, verdicts) {
	if (backendsOf(route).some((name) => ["deny", "tcp"].includes(verdicts.get(name) ?? "")))
		return t("a backend is denied by intentions", "有后端被意图拒绝");
	return gateway && lacksListener(route, gateway) ? t("each of its listeners has a fault", "其所有监听器均有故障") : "";
}

/**
 * Returns the obstacles of the routes that are bound to a gateway, by route.
 * @param {Entry[]} entries
 * @param {AbortSignal} signal
 */
export async function obstaclesRead(entries, signal) {
	const lists = await Promise.all(entries.filter(({ Kind }) => Kind === API_GATEWAY).map(async (gateway) => {
		const verdicts = await verdictsRead(gateway.Name, entries, signal);

		return routesOf(gateway.Name, entries)
			.filter(({ Status }) => Status?.Conditions?.some((one) => !isFault(one) && isSameName(one.Resource?.Name ?? "", gateway.Name)))
			.map((route) => /** @type {const} */ ([route, obstacleOf(route, gateway, verdicts)]));
	}));

	return new Map(lists.flat().filter(([, words]) => words));
}
