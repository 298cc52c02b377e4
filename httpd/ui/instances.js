/* Instances with their sidecars: a sidecar's checks count as those of its instance. */
import { get } from "./api.js";
import { grouped, nodeKey, withoutEchoes } from "./catalog.js";
import { stateOf } from "./health.js";

/**
 * @typedef {{ Node: string, CheckID: string, Name: string, Status: string, Type?: string,
 *   Output: string, Notes: string, ServiceID: string, ServiceName: string }} Check
 * @typedef {{ DestinationName: string, DestinationType?: string, Datacenter?: string,
 *   LocalBindPort?: number }} Upstream
 * @typedef {{ DestinationServiceName?: string, DestinationServiceID?: string, Upstreams?: Upstream[] }} Proxy
 * @typedef {{ ID: string, Service: string, Kind?: string, Proxy?: Proxy, Address?: string, Port?: number,
 *   ModifyIndex?: number }} Service
 * @typedef {{ Node: { Node: string, Address?: string }, Service: Service, Checks: Check[], Sidecars?: Instance[] }} Instance
 * @typedef {{ Name: string, Kind?: string, Nodes: string[], ProxyFor?: string[] }} Summary
 * @typedef {Summary & { sidecars: string[], failing: Check[][], states: string[] }} Rated
 */

export const SIDECAR = "connect-proxy";

/**
 * Returns rows of /v1/health/service, each with its `Sidecars` out of `proxies`.
 * @param {Instance[]} instances
 * @param {Instance[]} proxies
 * @returns {Instance[]}
 */
export function withSidecars(instances, proxies) {
	/** @type {Map<string, Instance[]>} */
	const ofNode = grouped(proxies.filter((row) => row.Service.Kind === SIDECAR),
		(/** @type {Instance} */ row) => row.Node.Node);

	return instances.map((row) => ({ ...row, Sidecars: ofNode.get(row.Node.Node)?.filter(({ Service: { Proxy } }) =>
		Proxy?.DestinationServiceName === row.Service.Service &&
		(Proxy.DestinationServiceID || row.Service.ID) === row.Service.ID) }));
}

/**
 * Returns the instances with their sidecars, and all that serve the name in the mesh.
 * @param {string} name
 * @param {AbortSignal} [signal]
 */
export async function instancesRead(name, signal) {
	/** @type {Instance[][]} */
	const [instances, proxies] = await Promise.all(["service", "connect"]
		.map(async (kind) => await get(`health/${kind}/${encodeURIComponent(name)}`, signal) ?? []));

	for (const row of [...instances, ...proxies])
		row.Checks = withoutEchoes(row.Checks);
	return [withSidecars(instances, proxies), proxies];
}

/**
 * Returns the instances of one node, with the sidecars folded into theirs.
 * @param {Instance[]} instances
 */
export function folded(instances) {
	const rows = withSidecars(instances, instances);
	const sidecars = new Set(rows.flatMap((row) => row.Sidecars ?? []).map((row) => row.Service.ID));

	return rows.filter((row) => !sidecars.has(row.Service.ID));
}

/**
 * Returns the failing checks of a service and its sidecars on one node, by instance. A check
 * does not name its sidecar's instance, so this goes by the ID that sidecar_service gives.
 * @param {string} name
 * @param {Check[]} checks
 * @param {boolean} nodeFails
 * @returns {Check[][]}
 */
function byInstance(name, checks, nodeFails) {
	const isOwn = (/** @type {Check} */ check) => check.ServiceName === name;
	/* A sidecar repeats the state of its instance and node in an alias check, and the mark that takes it out of traffic. */
	const isEcho = (/** @type {Check} */ check) => check.Type === "alias" ? nodeFails || checks.some(isOwn) :
		check.CheckID.startsWith("_service_drain:") && checks.some((own) => isOwn(own) && own.Output === check.Output);

	return [...grouped(checks.filter((check) => isOwn(check) || !isEcho(check)),
		(/** @type {Check} */ check) => isOwn(check) ? check.ServiceID : check.ServiceID.replace(/-sidecar-proxy$/, ""))
		.values()];
}

/**
 * Returns the services with the `failing` checks and the state of each instance, in the order of
 * `Nodes`. Sidecars keep a line of their own only for nodes without an instance of their service.
 * @param {Summary[]} services
 * @param {Check[]} checks all that fail
 * @returns {Rated[]}
 */
export function rate(services, checks) {
	const ofService = grouped(checks.filter((check) => check.ServiceID), (/** @type {Check} */ check) => check.ServiceName);
	const ofNode = grouped(checks.filter((check) => !check.ServiceID), nodeKey);
	const plain = new Map(services.filter(({ Kind }) => Kind !== SIDECAR).map((service) => [service.Name, service]));
	const hostOf = (/** @type {Summary} */ { ProxyFor }) => ProxyFor?.length === 1 ? plain.get(ProxyFor[0]) : undefined;
	/** @type {Map<Summary | undefined, Summary[]>} */
	const ofHost = grouped(services, hostOf);

	return services.map((service) => {
		const taken = new Set(hostOf(service)?.Nodes), Nodes = service.Nodes.filter((node) => !taken.has(node));
		const sidecars = ofHost.get(service)?.map(({ Name }) => Name) ?? [];
		const own = grouped([service.Name, ...sidecars].flatMap((name) => ofService.get(name) ?? []), nodeKey);

		for (const [node, there] of own)
			own.set(node, byInstance(service.Name, there, ofNode.has(node)));
		/* Each mention of a node takes the checks of one instance there, and the last one the rest. */
		const failing = Nodes.map((Node, i) => {
			const key = nodeKey({ Node });
			const mine = own.get(key)?.splice(0, Nodes.includes(Node, i + 1) ? 1 : Infinity) ?? [];

			return [...ofNode.get(key) ?? [], ...mine.flat()];
		});

		return { ...service, Nodes, sidecars, failing,
			states: failing.map((some) => some.length > 0 ? stateOf(some) : "passing") };
	}).filter(({ Nodes }) => Nodes.length > 0);
}

/**
 * Returns whether no instance is left that gets traffic.
 * @param {string[]} states
 */
export function isDown(states) {
	return states.every((state) => state === "critical" || state === "maintenance");
}
