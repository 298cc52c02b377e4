/* Finds the routes of an API gateway, the services to which they lead, and whether intentions let it call these. */
import { get } from "./api.js";
import { API_GATEWAY, isFault } from "./api_gateways.js";
import { deciding, matchesRead } from "./neighbours.js";
import { leadsElsewhere } from "./routing.js";

/**
 * @typedef {import("./api_gateways.js").Entry} Entry
 * @typedef {"allow" | "deny" | "request" | "unknown"} Verdict with "request", the intention has HTTP permissions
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

	return new Map(names.map((name) => {
		const intention = deciding(matches, gateway, name);
		const verdict = intention ? intention.Action || "request" : fallback || "unknown";

		return [name, /** @type {Verdict} */ (leadsElsewhere(name, routing) ? "unknown" : verdict)];
	}));
}

/**
 * Returns the routes that are bound to a gateway which may not call one of their backends.
 * @param {Entry[]} entries
 * @param {AbortSignal} signal
 */
export async function deniedRead(entries, signal) {
	const lists = await Promise.all(entries.filter(({ Kind }) => Kind === API_GATEWAY).map(async ({ Name }) => {
		const verdicts = await verdictsRead(Name, entries, signal);

		return routesOf(Name, entries).filter((route) => backendsOf(route).some((name) => verdicts.get(name) === "deny") &&
			route.Status?.Conditions?.some((one) => !isFault(one) && isSameName(one.Resource?.Name ?? "", Name)));
	}));

	return new Set(lists.flat());
}
