/* Reads the place of a service in the mesh. The servers say whom it calls, who calls it, and what decides each call. */
import { get } from "./api.js";
import { SIDECAR } from "./instances.js";
import { protocolsRead } from "./permissions.js";
import { datacenters } from "./place.js";

/**
 * @typedef {import("./instances.js").Instance} Instance
 * @typedef {import("./instances.js").Upstream} Upstream
 * @typedef {import("./routing.js").Entry} Entry
 * @typedef {{ ID: string, SourceNS: string, SourceName: string, DestinationName: string, Action?: string,
 *   Permissions?: unknown[], Precedence: number }} Intention
 * @typedef {{ Allowed: boolean, HasPermissions: boolean, Default: boolean, SourceName?: string,
 *   DestinationName?: string }} Decision
 * @typedef {{ Name: string, Datacenter: string, PreparedQuery?: boolean, Source: string, InMesh: boolean,
 *   Intention: Decision | null }} Neighbour an element of /v1/internal/ui/service-topology
 * @typedef {{ name: string, isQuery?: boolean, datacenter?: string, decision?: Decision | null, isImplied?: boolean }} Peer
 *   `datacenter` is set if it is another. With `isImplied`, only a wildcard or the default allows the call
 * @typedef {{ upstreams: Peer[], callers: Peer[], isHidden?: boolean, isPartial?: boolean }} Topology With `isHidden`,
 *   the token may not read everything. With `isPartial`, the servers are too old, and only declared upstreams are known
 * @typedef {{ entries: Entry[], inbound: Intention[] | null, outbound: Intention[] | null,
 *   protocols: Map<string, import("./permissions.js").Protocol> }} Mesh intentions are null if they may not be read
 */

const IMPLIED = ["wildcard-intention", "default-allow"];

/**
 * @param {Upstream} upstream
 * @returns {Peer}
 */
export function peerOf({ DestinationName, DestinationType, Datacenter }) {
	return { name: DestinationName, isQuery: DestinationType === "prepared_query",
		datacenter: Datacenter && Datacenter !== datacenters.shown ? Datacenter : "" };
}

/** @param {Peer} peer */
export function peerKey({ name, isQuery, datacenter }) {
	return JSON.stringify([name, Boolean(isQuery), datacenter ?? ""]);
}

/**
 * Like Consul, the servers let a wildcard cover the services outside the mesh too. Those are left out.
 * @param {Neighbour[]} neighbours
 * @returns {Peer[]}
 */
function peersOf(neighbours) {
	return neighbours.filter(({ Source, InMesh }) => InMesh || !IMPLIED.includes(Source)).map((one) => ({
		...peerOf({ DestinationName: one.Name, Datacenter: one.Datacenter }),
		isQuery: one.PreparedQuery, decision: one.Intention, isImplied: IMPLIED.includes(one.Source),
	}));
}

/**
 * @param {Instance[]} proxies
 * @returns {Topology}
 */
function declaredOnly(proxies) {
	const peers = proxies.flatMap(({ Service }) => Service.Kind === SIDECAR && Service.Proxy?.Upstreams || []).map(peerOf);

	return { upstreams: [...new Map(peers.map((peer) => [peerKey(peer), peer])).values()], callers: [], isPartial: true };
}

/**
 * @param {string} name
 * @param {Instance[]} proxies the answer of /v1/health/connect
 * @param {AbortSignal} signal
 * @returns {Promise<Topology>}
 */
export async function topologyRead(name, proxies, signal) {
	const refused = { Upstreams: [], OtherUpstreams: [], Downstreams: [], OtherDownstreams: [], FilteredByACLs: true };
	const found = await get(`internal/ui/service-topology/${encodeURIComponent(name)}?kind=`, signal)
		.catch((error) => error.status === 501 ? null : error.status === 403 ? refused : Promise.reject(error));

	return !found ? declaredOnly(proxies) : { upstreams: peersOf([...found.Upstreams, ...found.OtherUpstreams]),
		callers: peersOf([...found.Downstreams, ...found.OtherDownstreams]), isHidden: found.FilteredByACLs };
}

/**
 * Returns the intentions that apply to a source or a destination, the strongest first, or null
 * if the token may not read them. A name with a slash is in no intention, and cannot be asked for.
 * @param {"source" | "destination"} by
 * @param {string} name
 * @param {AbortSignal} [signal]
 * @returns {Promise<Intention[] | null>}
 */
export async function matchesRead(by, name, signal) {
	if (name.includes("/"))
		return null;
	return get("connect/intentions/match?" + new URLSearchParams({ by, name }), signal).then(
		(matches) => Object.values(matches)[0] ?? [], (error) => error.status === 403 ? null : Promise.reject(error));
}

/**
 * Returns the one of these matches that decides a connection. As for the servers, case matters only in the source.
 * @param {Intention[]} matches
 * @param {string} source
 * @param {string} destination
 */
export function deciding(matches, source, destination) {
	return matches.find(({ SourceNS, SourceName, DestinationName }) => ["*", "default"].includes(SourceNS) &&
		["*", source].includes(SourceName) && ["*", destination.toLowerCase()].includes(DestinationName.toLowerCase()));
}

/**
 * @param {string} name
 * @param {AbortSignal} signal
 * @returns {Promise<Mesh>}
 */
export async function meshRead(name, signal) {
	const [entries, inbound, outbound] = await Promise.all([get("config/", signal),
		matchesRead("destination", name, signal), matchesRead("source", name, signal)]);

	return { entries, inbound, outbound, protocols: await protocolsRead([...inbound ?? [], ...outbound ?? []], entries, signal) };
}
