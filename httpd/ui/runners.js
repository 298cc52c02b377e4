/* Tells who runs the checks of a node. proconsul/why/core/not_run.c has the same rules. */

/**
 * @typedef {import("./instances.js").Check & { Definition?: Record<string, unknown> }} Check
 * @typedef {{ Meta?: Record<string, string> | null }} Node
 */

export const SHARED_NODE = "shared-services";

const TARGETS = ["HTTP", "TCP", "UDP", "GRPC", "H2PING", "OSService", "ScriptArgs", "TTL"];

/**
 * Returns the check that the leader keeps for each node that has an agent.
 * @param {Check[]} checks
 */
export function gossipCheck(checks) {
	return checks.find((check) => check.CheckID === "serfHealth");
}

/**
 * Returns whether the checks include that of the node whose instances belong to the cluster.
 * @param {Check[]} checks
 */
export function isShared(checks) {
	return checks.some((check) => check.CheckID === "clusterHealth" && check.Node === SHARED_NODE);
}

/**
 * Returns the checks that ask to be run, but that nobody runs. Others only show what a session or
 * a monitoring program has set. consul-esm takes external nodes, and writes an output with its first result.
 * @param {Check[]} checks must include those of the node
 * @param {Node} node
 */
export function notRun(checks, node) {
	if (gossipCheck(checks) || isShared(checks))
		return [];
	return checks.filter(({ Definition, Output }) => TARGETS.some((key) => Definition?.[key]) &&
		!(node.Meta?.["external-node"] === "true" && Output));
}
