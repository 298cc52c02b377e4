/* The list of nodes. */
import { ask, cluster, get, remote } from "./api.js";
import { catalogFollow, grouped, nodeKey } from "./catalog.js";
import { h, patch } from "./dom.js";
import { NO_MATCH, cause, endpoint, filtered, pairs, stateColumn, stateFilter, stateOf, tally, urgency } from "./health.js";
import { rate } from "./instances.js";
import { list } from "./list.js";
import { follow, poll } from "./live.js";
import { count, t } from "./text.js";
import { heading, link, search, tags } from "./widgets.js";

const LEADER_MS = 5000; // no stream tells of elections
const FAILED = 4; // the status of a member

/* The tag is "1.8.7:1.8.7+RELEASE". Consul has a commit after the colon. */
function release(build = "") {
	const [version, revision] = build.split(":");

	return revision?.includes("+") ? revision.replace(/^.*\+(?=.*\.)/, "") : version || undefined;
}

/*
 * Returns { version, isServer, raftAddress, hasFailed } by node. An agent gossips only with
 * the nodes of its datacenter; of another one, the catalog tells the servers.
 */
export async function membersRead(signal) {
	if (remote())
		return new Map((await get("catalog/service/consul", signal))?.map((row) => [row.Node, { isServer: true,
			raftAddress: endpoint({ Address: row.TaggedAddresses?.lan, Port: row.ServicePort }, row) }]));
	return new Map((await get("agent/members", signal))?.map(({ Name, Addr, Tags, Status }) =>
		[Name, { version: release(Tags.build), isServer: Tags.role === "consul", hasFailed: Status === FAILED,
			raftAddress: endpoint({ Address: Addr, Port: Tags.port }) }]));
}

/* Returns the checks of a node, and one more if it has failed but the catalog does not say so: only a leader records that. */
export function withGossip(checks, node, member) {
	if (cluster.hasLeader || !member?.hasFailed || checks.some((check) => check.CheckID === "serfHealth" && check.Status !== "passing"))
		return checks;
	return [{ Node: node, CheckID: "serfHealth", Name: "Serf Health Status", Status: "critical", ServiceID: "",
		Output: t("Gossip reports that this node has failed. Without a leader, the catalog cannot record that.",
			"Gossip 报告此节点已故障。没有领导者时，目录无法记录这一状态。") },
	...checks.filter((check) => check.CheckID !== "serfHealth")];
}

const COLUMNS = [
	{ title: t("Node", "节点"), cell: (row) =>
		[link(row.Node, "nodes", row.Node), " ", row.isLeader ?
			h("span.tag", { "data-state": "info" }, t("leader", "领导者")) : row.isServer && tags([t("server", "服务器")])] },
	{ title: t("Address", "地址"), width: "18%", isMinor: true, cell: (row) => h("code", row.Address) },
	{ title: t("Version", "版本"), width: "9%", isMinor: true, cell: (row) => row.version },
	stateColumn((row) => row.state),
	{ title: t("Instances", "实例"), width: "var(--tally-width)", cell: (row) => tally(row.instances) },
	{ title: t("Cause", "原因"), look: "below", cell: (row) => cause(row.checks) },
];

export default function ({ main, signal }) {
	let nodes, members, instances, failing, leader = "";

	const total = h("p.total");
	const table = list({ label: t("Nodes", "节点"), signal, columns: COLUMNS, wraps: true, key: (row) => row.Node,
		rank: (row) => urgency([row.state]) + urgency(row.instances) / 10, // the instances decide among equals
		empty: () => nodes.length > 0 ? NO_MATCH : t("No nodes to show. A token needs node:read to see them.",
			"没有可显示的节点。令牌需要 node:read 权限。") });

	function draw() {
		if (!nodes || !failing)
			return;
		const rows = filtered(nodes.map((node) => {
			const checks = withGossip(failing.get(nodeKey(node)) ?? [], node.Node, members.get(node.Node));

			return { ...node, ...members.get(node.Node), checks, state: stateOf(checks),
				isLeader: members.get(node.Node)?.raftAddress === leader,
				instances: instances.get(nodeKey(node))?.map(({ state }) => state) ?? [] };
		}), {
			search: (row) => [row.Node, row.Address, row.version, pairs(row.Meta)],
			state: (row) => [row.state],
		});

		patch(total, h("span", count(rows.length, "node", "个节点")), tally(rows.map((row) => row.state)));
		table.show(rows);
	}

	main.append(heading(t("Nodes", "节点")), total,
		h("div.row.filters", search(t("Search nodes", "搜索节点"), draw), stateFilter(draw)), table);
	follow(signal, "kind=node", async () => {
		[nodes, members] = await Promise.all([get("catalog/nodes", signal), membersRead(signal)]);
		draw();
	});
	poll(signal, LEADER_MS, async () => {
		const before = leader;

		leader = await ask("status/leader", { signal });
		cluster.hasLeader = Boolean(leader);
		if (!leader)
			members = await membersRead(signal);
		if (!leader || leader !== before)
			draw();
	});
	catalogFollow(signal, (services, checks) => {
		instances = grouped(rate(services, checks)
			.flatMap(({ Nodes, states }) => Nodes.map((Node, i) => ({ Node, state: states[i] }))), nodeKey);
		failing = grouped(checks.filter((check) => !check.ServiceID), nodeKey);
		draw();
	});
}
