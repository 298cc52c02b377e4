/* Finds the instances that the mesh can reach: those with a sidecar, native ones, and those behind a terminating gateway. */
import { get } from "./api.js";
import { grouped, nodeKey } from "./catalog.js";
import { stateOf } from "./health.js";
import { SIDECAR, isDown } from "./instances.js";
import { isDenied } from "./login.js";

/**
 * @typedef {import("./instances.js").Instance} Instance
 * @typedef {import("./instances.js").Rated} Rated
 * @typedef {{ states: string[], bare: number, isHidden?: boolean, isUnreadable?: boolean, hasGateway?: boolean }} Reach
 *   `bare` counts the instances without a sidecar. With `isHidden`, the token may not read all proxies, so there may
 *   be more states. With `isUnreadable`, it may not read the service either
 * @typedef {{ rated: Map<string, Rated>, failing: Map<string, import("./instances.js").Check[]>,
 *   sidecars: import("./instances.js").Summary[] }} Catalog `failing` is by node
 * @typedef {{ rows: Instance[], isHidden: boolean, isUnreadable?: boolean }} Proxies the answer of /v1/health/connect
 */

export const TERMINATING = "terminating-gateway";
const TARGETS_MAX = 64; // each takes a request, and a wildcard may cover thousands

/**
 * Returns the states of the instances that have a proxy, and those of the others.
 * @param {Rated | undefined} service
 * @param {string[]} nodes a name for each proxy
 */
function parted(service, nodes) {
	const left = grouped(nodes, String);
	const hasProxy = service?.Nodes.map((node) => Boolean(left.get(node)?.pop())) ?? [];

	return [true, false].map((wanted) => service?.states.filter((_, i) => hasProxy[i] === wanted) ?? []);
}

/**
 * A caller has sidecars, is native or is a gateway, so the list of services tells enough.
 * @param {string} name
 * @param {Catalog} catalog
 * @returns {Reach}
 */
export function callerReach(name, { rated, sidecars }) {
	const own = sidecars.filter(({ ProxyFor }) => ProxyFor?.includes(name));
	const [states, rest] = parted(rated.get(name), own.flatMap(({ Nodes }) => Nodes));
	const alone = own.flatMap(({ Name, ProxyFor }) => ProxyFor?.length === 1 && rated.get(Name)?.states || []);

	return own.length > 0 ? { states: [...states, ...alone], bare: rest.length } : { states: rest, bare: 0 };
}

/**
 * A sidecar has the worst state of its own checks, its instance's and its node's.
 * @param {string} name
 * @param {Map<string, Proxies>} targets
 * @param {Catalog} catalog
 * @returns {Reach}
 */
export function targetReach(name, targets, { rated, failing }) {
	const { rows, isHidden, isUnreadable } = targets.get(name) ?? { rows: [], isHidden: true }; // not read yet
	const stateOfRow = (/** @type {Instance} */ { Node, Service: { ID, Kind, Proxy } }) =>
		stateOf(failing.get(nodeKey(Node))?.filter(({ ServiceID, ServiceName }) => !ServiceID || ServiceID === ID ||
			Kind === SIDECAR && ServiceName === name && (Proxy?.DestinationServiceID || ServiceID) === ServiceID) ?? []);
	const gateways = rows.filter(({ Service }) => Service.Kind === TERMINATING).map(stateOfRow);
	const direct = rows.filter(({ Service }) => Service.Kind !== TERMINATING), states = direct.map(stateOfRow);
	const [, rest] = parted(rated.get(name), direct.map(({ Node }) => Node.Node));

	if (rated.get(name)?.Kind)
		return { states: rest, bare: 0 };
	if (gateways.length > 0)
		return { states: [...states, ...isDown(gateways) ? rest.fill("critical") : rest], bare: 0, isHidden, hasGateway: true };
	return { states, bare: isHidden ? 0 : rest.length, isHidden, isUnreadable };
}

/**
 * For an upstream that targetsRead() has left out, the list of services must do. It may lack what the token cannot read.
 * @param {string} name
 * @param {Map<string, Proxies>} targets
 * @param {Catalog} catalog
 */
export function upstreamReach(name, targets, catalog) {
	return targets.has(name) || !catalog.rated.has(name) ? targetReach(name, targets, catalog) : callerReach(name, catalog);
}

/**
 * For a service that the token may not read, the servers answer as for one without instances.
 * @param {string} name
 * @param {AbortSignal} signal
 * @returns {Promise<Proxies>}
 */
async function proxiesRead(name, signal) {
	const found = await get("health/connect/" + encodeURIComponent(name), signal, (/** @type {string} */ text, /** @type {Response} */ { headers }) =>
		({ rows: JSON.parse(text) ?? [], isHidden: headers.has("X-Consul-Results-Filtered-By-ACLs") }));

	return found.rows.length === 0 && await isDenied({ Resource: "service", Segment: name, Access: "read" }, signal) ?
		{ rows: [], isHidden: true, isUnreadable: true } : found;
}

/**
 * Returns the proxies of the first peers that are services of this datacenter and not implied, by name.
 * @param {import("./neighbours.js").Peer[]} peers
 * @param {AbortSignal} signal
 */
export async function targetsRead(peers, signal) {
	const wanted = peers.filter(({ isQuery, datacenter, isImplied }) => !isQuery && !datacenter && !isImplied).slice(0, TARGETS_MAX);

	return new Map(await Promise.all(wanted.map(async ({ name }) => /** @type {const} */ ([name, await proxiesRead(name, signal)]))));
}
