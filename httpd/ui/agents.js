/*
 * Reaches the agent of a node. The page reaches only the agent that serves it. Behind a load balancer
 * each request may reach another agent, so a write names its node, and is repeated if another agent refuses it.
 */
import { ask, remote } from "./api.js";
import { isSharedNode } from "./runners.js";
import { t } from "./text.js";

/**
 * @typedef {import("./confirm.js").Write} Write
 * @typedef {{ Node: string }} Node
 */

export const TRIES = 8; // to reach one agent through a load balancer

/**
 * Returns the node of the agent that answers, or undefined if the token cannot tell.
 * @returns {Promise<string | undefined>}
 */
function agentName() {
	return ask("agent/self").then((self) => self.Config.NodeName, async (error) => {
		if (error.status !== 403)
			throw error;
		return Object.values(await ask("agent/checks")).find((check) => !isSharedNode(check.Node))?.Node;
	});
}

/**
 * Returns the names of the agents that the page reaches. It stops asking when it has found these nodes.
 * @param {Node[]} nodes
 */
export async function agentNames(nodes) {
	/** @type {Set<string>} */
	const names = new Set();

	for (let i = 0; i < TRIES && !remote() && !nodes.every(({ Node }) => names.has(Node)); i++) {
		const name = await agentName();

		if (name)
			names.add(name);
	}
	return names;
}

/**
 * Returns whether the page reaches the agent of the node, or null if the token cannot tell.
 * @param {Node} node
 */
export async function isOwn(node) {
	const names = await agentNames([node]);

	return names.size > 0 || remote() ? names.has(node.Node) : null;
}

/**
 * Returns a write below /v1/agent/ that only the agent of this node carries out.
 * @param {Node} node
 * @param {string} path
 * @param {Record<string, string>} [parameters]
 */
export function agentWrite(node, path, parameters) {
	return { method: "PUT", path: `agent/${path}?` + new URLSearchParams({ ...parameters, "if-node": node.Node }) };
}

/**
 * Send a request of agentWrite() until it reaches its agent.
 * @param {Write} request
 * @param {Node} node
 */
export async function insist(request, node) {
	for (let i = 0; i < TRIES; i++)
		if (await ask(request.path, request).then(() => true, (error) => error.status === 409 ? false : Promise.reject(error)))
			return;
	throw new Error(t(`The request did not reach the agent of ${node.Node}, so it has changed nothing. Run the command on that node.`,
		`请求未到达 ${node.Node} 的代理，因此未做任何更改。请在该节点运行命令。`));
}

/**
 * Returns a request as it is sent on another machine, to the agent there.
 * @param {Write} request
 */
export function overThere(request) {
	return { ...request, url: "http://127.0.0.1:8500/v1/" + request.path };
}
