/* Removes instances and nodes. The agent of a node has the last word on its instances, and the catalog on all others. */
import { equivalents, quote, tell } from "./action.js";
import { agentNames, agentWrite, insist, overThere, TRIES } from "./agents.js";
import { ask, get, remote } from "./api.js";
import { withoutEchoes } from "./catalog.js";
import { confirmAsk, GONE } from "./confirm.js";
import { h } from "./dom.js";
import { allChecks, endpoint, pairs, stateOf } from "./health.js";
import { withSidecars } from "./instances.js";
import { isDenied } from "./login.js";
import { datacenters, go, href } from "./place.js";
import { gossipCheck, isShared, nameOf } from "./runners.js";
import { PROGRAM, count, t } from "./text.js";
import { STATES, copyable, excerpt, notice } from "./widgets.js";

/**
 * @typedef {import("./instances.js").Check} Check
 * @typedef {import("./instances.js").Instance & { Service: { Tags?: string[], Meta?: object } }} Instance
 * @typedef {import("./confirm.js").Row & { instance: Instance, getsTraffic?: boolean, lacksServiceWrite?: boolean }} Row
 * @typedef {import("./confirm.js").Batch} Batch
 */

const TXN_OPERATIONS = 64; // what an agent takes in one transaction

const NO_AGENT = t("This node has no agent, so what you remove stays removed unless a program registers it again.",
	"此节点没有代理，除非有程序重新注册，否则不会恢复。");

/**
 * This endpoint reads the datacenter from the body only.
 * @param {{ Node: string }} node
 * @param {{ ServiceID?: string, CheckID?: string }} [part] without it, the whole node is removed
 */
export function catalogRemoval(node, part) {
	return { method: "PUT", path: "catalog/deregister", body: { Datacenter: datacenters.shown, Node: node.Node, ...part } };
}

/* --- Reading. --- */

/** @param {Instance} instance */
function rowName({ Node, Service }) {
	return t(`${Service.ID} on ${Node.Node}`, `${Node.Node} 上的 ${Service.ID}`);
}

/**
 * @param {Instance} instance
 * @returns {Row}
 */
function rowOf(instance) {
	const { Node, Service } = instance, address = endpoint(Service, Node);
	const health = STATES[/** @type {keyof typeof STATES} */ (stateOf(allChecks(instance)))];

	return { instance, name: rowName(instance), note: `${address} · ${health}`,
		state: [address, health, ...Service.Tags ?? [], ...pairs(Service.Meta), t("index ", "索引 ") + Service.ModifyIndex].join("\n") };
}

/**
 * Returns the instances of a service as they are now. A floor may give traffic to failing ones, which only the servers know.
 * @param {string} name
 */
async function serviceRows(name) {
	const read = async (/** @type {string} */ kind, query = "") => /** @type {Instance[]} */
		(await get(`health/${kind}/${encodeURIComponent(name)}${query}`) ?? []).map((row) => ({ ...row, Checks: withoutEchoes(row.Checks) }));
	const [instances, proxies, served, lacksServiceWrite] = await Promise.all([read("service"), read("connect"), read("service", "?passing"),
		isDenied({ Resource: "service", Segment: name, Access: "write" })]);
	const names = new Set(served.map(rowName));

	return withSidecars(instances, proxies).map((instance) => ({ ...rowOf(instance), lacksServiceWrite,
		getsTraffic: names.has(rowName(instance)) || stateOf(instance.Checks) === "warning" }));
}

/**
 * Returns the rows of those instances that still exist.
 * @param {Instance[]} instances
 */
async function rowsRead(instances) {
	/** @type {Map<string, Row>} */
	const found = new Map();

	for (const service of new Set(instances.map(({ Service }) => Service.Service)))
		for (const row of await serviceRows(service))
			found.set(row.name, row);
	return instances.flatMap((instance) => found.get(rowName(instance)) ?? []);
}

/** @param {Row} row */
async function isSameInCatalog({ instance, state }) {
	return (await rowsRead([instance]))[0]?.state === state;
}

/**
 * Returns whether an agent's own account of an instance agrees with what was shown: it has not been deployed again, and has not recovered.
 * @param {Instance} shown
 * @param {{ Service: Instance["Service"], Checks: Check[] }} own
 */
function agrees(shown, own) {
	const [before, now] = [shown, own].map(({ Service }) =>
		JSON.stringify([Service.Service, endpoint(Service, shown.Node), pairs(Service.Meta).sort()]));
	const failing = new Set(shown.Checks.filter(({ Status }) => Status === "critical").map(({ CheckID }) => CheckID));

	return before === now && own.Checks.every(({ CheckID, Status }) => Status === "critical" || !failing.has(CheckID));
}

/**
 * Returns whether an instance of an agent is still as it was shown. An agent has no compare-and-set, and knows of a change
 * before the catalog does. Behind a load balancer, other agents may answer. If none has the instance, the catalog decides.
 * @param {Row} row
 */
async function isUnchanged(row) {
	const { instance } = row, path = "agent/health/service/id/" + encodeURIComponent(instance.Service.ID);
	let isFound = false;

	for (let i = 0; i < TRIES; i++) {
		/* The status tells the instance's health. */
		const own = await ask(path, { accept: [404, 429, 503] });

		if (!own || own.Checks.some((/** @type {Check} */ check) => check.Node !== instance.Node.Node))
			continue;
		if (agrees(instance, own))
			return true;
		isFound = true;
	}
	return !isFound && isSameInCatalog(row);
}

/* --- Writing. --- */

/** @param {Row} row */
function changedError({ name }) {
	return new Error(t(`${name} has recovered, or was registered again or removed in the meantime.`,
		`${name} 已在此期间恢复、被重新注册或被移除。`));
}

/**
 * @param {Row} row
 * @returns {Batch}
 */
function agentBatch(row) {
	const { Node, Service } = row.instance, request = agentWrite(Node, "service/deregister/" + encodeURIComponent(Service.ID));

	return { request, rows: [row], send: async () => await isUnchanged(row) ? insist(request, Node) : Promise.reject(changedError(row)) };
}

/**
 * A transaction needs `service:write`. This request also accepts `node:write`, but has no compare-and-set.
 * @param {Row} row
 * @returns {Batch}
 */
function plainBatch(row) {
	const request = catalogRemoval(row.instance.Node, { ServiceID: row.instance.Service.ID });

	return { request, rows: [row], send: async () => await isSameInCatalog(row) ? ask(request.path, request) : Promise.reject(changedError(row)) };
}

/**
 * Returns a transaction that removes these instances, unless one has been registered again.
 * @param {Row[]} rows
 * @returns {Batch}
 */
function catalogBatch(rows) {
	const request = { method: "PUT", path: "txn", body: rows.map(({ instance: { Node, Service: { ID, Service, ModifyIndex } } }) =>
		({ Service: { Verb: "delete-cas", Node: Node.Node, Service: { ID, Service, ModifyIndex } } })) };

	async function send() {
		const [refusal] = (await ask(request.path, { ...request, accept: [409] })).Errors ?? [];

		if (refusal)
			throw refusal.What.endsWith("index is stale") ? changedError(rows[refusal.OpIndex]) :
				new Error(rows[refusal.OpIndex].name + t(": ", "：") + refusal.What);
	}

	return { request, rows, send };
}

/**
 * @param {Row[]} rows
 * @param {(row: Row) => boolean} isReached whether the page reaches the agent of an instance
 */
function batchesOf(rows, isReached) {
	/** @type {Batch[]} */
	const batches = [], others = /** @type {Row[]} */ ([]);

	/* The ID of a shared instance may pass to another replica, so it is removed only by compare-and-set. */
	for (const row of rows)
		if (isReached(row))
			batches.push(agentBatch(row));
		else if (row.lacksServiceWrite && !isShared(row.instance.Checks))
			batches.push(plainBatch(row));
		else
			others.push(row);
	while (others.length > 0)
		batches.push(catalogBatch(others.splice(0, TXN_OPERATIONS)));
	return batches;
}

/* --- Instances. --- */

/**
 * @param {Instance[]} instances
 * @returns {Promise<(row: Row) => boolean>} tells whether the page reaches the agent of an instance
 */
async function reachRead(instances) {
	const agents = await agentNames(instances.filter(({ Checks }) => gossipCheck(Checks)).map(({ Node }) => Node));

	return ({ instance }) => agents.has(instance.Node.Node);
}

/**
 * Returns a warning that names these instances, if there are any.
 * @param {Row[]} rows
 * @param {string} text
 */
function warningAbout(rows, text) {
	return rows.length > 0 && notice("warning", text, "\n", excerpt(rows.map(({ name }) => name)));
}

/** @param {Row[]} rows */
function trafficWarning(rows) {
	return warningAbout(rows.filter(({ getsTraffic }) => getsTraffic), t("These instances still get traffic:", "以下实例仍在接收流量："));
}

/** @param {Instance} instance */
function commandOf({ Service }) {
	return PROGRAM + " services deregister -id=" + quote(Service.ID);
}

/**
 * Says whether an instance will come back.
 * @param {Instance} instance
 * @param {boolean} isReached
 */
function outlook(instance, isReached) {
	const { Node: { Node }, Checks } = instance;

	if (isShared(Checks))
		return h("p", t("The instance and its checks will be removed from the cluster. It comes back only if a program registers it again.",
			"集群将删除此实例及其健康检查。除非有程序重新注册，否则不会恢复。"));
	if (isReached)
		return h("p", t("The instance, its checks and a sidecar that was registered with it will be removed from the agent. " +
			"If a configuration file defines it, it comes back at the next reload or restart.",
		"代理将删除此实例、其健康检查以及随其注册的边车。如果它由配置文件定义，下次重新加载或重启时会恢复。"));
	return !gossipCheck(Checks) ? h("p", NO_AGENT) : [
		notice("warning", t(`The instance will come back. This changes only the catalog, and the agent of ${Node} ` +
			"syncs its instances to the catalog again every few minutes while it is running.",
		`它会自动恢复。此操作只修改目录，而 ${Node} 的代理运行时每隔几分钟就会重新同步自己的实例。`)),
		copyable(t(`To remove the instance permanently, run on ${Node}`, `如需彻底注销，请在 ${Node} 上运行`), commandOf(instance))];
}

/** @param {Instance} instance */
export async function deregister(instance) {
	const isReached = await reachRead([instance]);

	await confirmAsk(async () => {
		const [row] = await rowsRead([instance]);

		return !row ? GONE : { rows: [row], verb: t("Deregister", "注销"), title: () => t("Deregister ", "注销 ") + nameOf(row.instance),
			content: () => [outlook(row.instance, isReached(row)), trafficWarning([row])],
			batches: () => batchesOf([row], isReached), command: () => isReached(row) && commandOf(instance),
			done: () => t("The instance is deregistered.", "实例已注销。"), onDone: () => go(href("services", instance.Service.Service)) };
	});
}

/** @param {Instance[]} instances */
export async function deregisterMany(instances) {
	const isReached = await reachRead(instances);
	const size = (/** @type {Row[]} */ rows) => count(rows.length, "instance", "个实例");
	const content = (/** @type {Row[]} */ rows) => [trafficWarning(rows),
		warningAbout(rows.filter((row) => !isReached(row) && gossipCheck(row.instance.Checks)),
			t("Running agents will register these instances again, because this page can change only the catalog. Deregister them on their agents:",
				"本页面只能修改目录，因此以下实例会在其代理运行时自动恢复。请在其代理上注销："))];

	await confirmAsk(async () => {
		const all = await rowsRead(instances);

		return all.length === 0 ? GONE : { rows: all, mayOmit: true, verb: t("Deregister", "注销"), content,
			title: (/** @type {Row[]} */ rows) => t("Deregister ", "注销 ") + size(rows),
			batches: (/** @type {Row[]} */ rows) => batchesOf(rows, isReached),
			done: (/** @type {Row[]} */ rows) => t("Deregistered ", "已注销 ") + size(rows) };
	});
}

/* --- Nodes. --- */

/**
 * @typedef {{ Node: string, Address: string, Checks: Check[], Services: Instance["Service"][] }} Node
 */

/**
 * Returns the rows of a node, of its instances and of its sessions.
 * @param {Node} node
 * @param {{ ID: string, Name: string }[]} sessions
 * @returns {import("./confirm.js").Row[]}
 */
function nodeRows(node, sessions) {
	const checksOf = (id = "") => withoutEchoes(node.Checks).filter((/** @type {Check} */ { ServiceID }) => !ServiceID || ServiceID === id);

	return [{ name: node.Node, note: node.Address,
		state: [node.Address, ...checksOf().map((/** @type {Check} */ check) => `${check.CheckID}: ${check.Status}`)].join("\n") },
	...node.Services.map((Service) => rowOf({ Node: node, Service, Checks: checksOf(Service.ID) })),
	...sessions.map(({ ID, Name }) => ({ name: t("session ", "会话 ") + ID, note: Name, state: "" }))];
}

/** @param {Node} shown */
export async function nodeRemove(shown) {
	const title = t("Remove ", "移除 ") + shown.Node, word = encodeURIComponent(shown.Node);
	const leave = { method: "PUT", path: `agent/force-leave/${word}?prune` };
	const command = PROGRAM + " force-leave -prune " + quote(shown.Node);

	if (gossipCheck(shown.Checks) && remote()) {
		tell(title, h("p", t(`Only an agent in ${remote()} can do this. Run one of these commands in that datacenter.`,
			`只有 ${remote()} 中的代理能执行此操作。请在那里运行以下任一命令。`)), equivalents(overThere(leave), command));
		return;
	}
	await confirmAsk(async () => {
		const [node, sessions] = await Promise.all([get("internal/ui/node/" + word), get("session/node/" + word)]);

		if (!node)
			return GONE;
		const gossip = gossipCheck(node.Checks), rows = nodeRows(node, sessions ?? []);

		if (gossip && (gossip.Status === "passing" || remote()))
			throw new Error(t(`${node.Node} was not removed, because its agent has come back.`, `${node.Node} 的代理已恢复，因此未移除该节点。`));
		return { rows, verb: t("Remove", "移除"), title: () => title,
			content: () => [h("p", t("The node will be removed from the catalog, together with its instances, checks and sessions.",
				"此节点及其实例、健康检查和会话将从目录中移除。")),
			h("p", !gossip ? NO_AGENT : t("If the node is a server, it also loses its vote in Raft. The node comes back if its agent joins again.",
				"如果此节点是服务器，它还会失去 Raft 中的投票权。如果其代理重新加入，节点会恢复。"))],
			batches: () => [{ request: gossip ? leave : catalogRemoval(node), rows }], command: () => Boolean(gossip) && command,
			done: () => t("The node is being removed.", "正在移除节点。"), onDone: () => go(href("nodes")) };
	});
}
