/* Tells who runs the checks of a node. proconsul/why/core/not_run.c has the same rules. */

/**
 * @typedef {import("./instances.js").Check & { Definition?: Record<string, unknown> }} Check
 * @typedef {{ Meta?: Record<string, string> | null }} Node
 */

export const SHARED_NODE = "shared-services";

const NAME_BYTES_MAX = 4081; // of an instance that is taken out of traffic
const TARGETS = ["HTTP", "TCP", "UDP", "GRPC", "H2PING", "OSService", "ScriptArgs", "TTL"];

/**
 * Returns the check that the leader keeps for each node that has an agent.
 * @param {Check[]} checks
 */
export function gossipCheck(checks) {
	return checks.find((check) => check.CheckID === "serfHealth");
}

/**
 * Returns whether a name is that of the common node of shared instances, or of a machine's.
 * @param {string} name
 */
export function isSharedNode(name) {
	return name === SHARED_NODE || name.startsWith(SHARED_NODE + ".");
}

/** @param {Check} check */
function marksShared({ CheckID, Node }) {
	return CheckID === "clusterHealth" && isSharedNode(Node);
}

/**
 * Returns whether the checks include that of a node whose instances belong to the cluster.
 * @param {Check[]} checks
 */
export function isShared(checks) {
	return checks.some(marksShared);
}

/**
 * Leaves out the check of that node while it passes, since it tests nothing.
 * @param {Check[]} checks
 */
export function realChecks(checks) {
	return checks.filter((check) => !marksShared(check) || check.Status !== "passing");
}

/**
 * Returns the ID with which an instance has registered, or undefined if its ID in the catalog does not end in `@ADDRESS`.
 * @param {import("./instances.js").Instance} instance
 */
export function givenID({ Service: { ID, Address }, Checks }) {
	const [, given, address] = ID.match(/^(.+)@([^@]+)$/) ?? [];

	return given && isShared(Checks) && (address === Address || /^(\d+(\.\d+){3}|[\da-f]*(:[\da-f.]*){2,})$/i.test(address)) ?
		given : undefined;
}

/**
 * Returns the text in the form in which IDs have addresses: Spring writes dashes for dots.
 * @param {string} text
 */
function dashed(text) {
	return `-${text}-`.replace(/[^\da-z]/gi, "-");
}

/**
 * Returns what requests and links call an instance. On the common node of shared instances, a plain ID
 * passes to the next registration, so there that is `ID@ADDRESS`, unless the ID has an address already.
 * @param {import("./instances.js").Instance} instance
 */
export function nameOf(instance) {
	const { ID, Address } = instance.Service, name = `${ID}@${Address}`;

	return Address && instance.Node.Node === SHARED_NODE && isShared(instance.Checks) && !givenID(instance) &&
		!dashed(ID).includes(dashed(Address)) && new Blob([name]).size <= NAME_BYTES_MAX ? name : ID;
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
