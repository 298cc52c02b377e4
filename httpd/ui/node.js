/* A node with its checks, instances, sessions and round-trip times. */
import { checkAges } from "./ages.js";
import { get } from "./api.js";
import { grouped } from "./catalog.js";
import { h, patch } from "./dom.js";
import { NO_MATCH, checkState, checksCard, instanceFilters, instanceList, instancesFiltered, pairs, tally } from "./health.js";
import { folded } from "./instances.js";
import { follow, poll } from "./live.js";
import { membersRead, withGossip } from "./nodes.js";
import { SHARED_NODE, gossipCheck, isShared, notRun, realChecks } from "./runners.js";
import { instanceSelection } from "./selection.js";
import { locksFollow, sessionsCard } from "./sessions.js";
import { t } from "./text.js";
import { nodeButtons, trafficButton } from "./upkeep.js";
import { card, empty, facts, heading, hostPort, link, tags } from "./widgets.js";

const GOSSIP_MS = 30000; // no stream tells of coordinates and versions

/* An agent with disable_coordinates answers 401. */
function coordinatesRead(signal) {
	return get("coordinate/nodes", signal).catch((error) => error.status === 401 ? [] : Promise.reject(error));
}

/* Returns the seconds between two network coordinates, as the command rtt does. */
function distance(a, b) {
	const plain = Math.hypot(...a.Vec.map((x, i) => x - b.Vec[i])) + a.Height + b.Height;
	const adjusted = plain + a.Adjustment + b.Adjustment;

	return adjusted > 0 ? adjusted : plain;
}

function tripsCard(name, coordinates) {
	const own = coordinates.find((row) => row.Node === name);
	const trips = coordinates.filter((row) => own && row !== own && row.Segment === own.Segment)
		.map((row) => [1000 * distance(own.Coord, row.Coord), row.Node]).sort(([a], [b]) => a - b);
	const trip = ([ms, node]) => h("p", `${ms.toFixed(2)} ms · `, link(node, "nodes", node));

	return card(t("Estimated round-trip times", "往返时间估算"), trips.length > 0 ? facts([
		[t("Nearest", "最近"), trip(trips[0])],
		[t("Median", "中位"), trip(trips[Math.floor(trips.length / 2)])],
		[t("Farthest", "最远"), trip(trips.at(-1))],
	]) : h("p.quiet", t("There are no round-trip time estimates yet. They appear after the agent has gossiped with other agents for a while.",
		"暂无往返时间估算。代理与其他代理通过 gossip 通信一段时间后才会显示。")));
}

/** A node of shared instances has no agent, and so no round trips. */
function sharedCard(node) {
	const checks = realChecks(node.Checks);
	const kind = node.Node === SHARED_NODE ? t("This node is not a real machine. ", "此节点不是一台机器。") :
		t(`This node stands for the machine ${node.Address}, which has registered itself. `, `此节点代表自行注册的机器 ${node.Address}。`);

	return card(null, h("p", kind, t("It lists the instances that are registered with the cluster, not with one agent. It exists because the servers have enabled " +
		"shared_services. Any server accepts their registrations and heartbeats, and the leader runs their checks.",
	"它列出注册到整个集群而非某个代理的实例，因服务器启用了 shared_services 而存在。任一服务器都能接收其注册和心跳，健康检查由领导者执行。")),
	facts([[t("All checks", "全部检查"), checks.length > 0 && h("div.total", tally(checks.map(checkState)))]]));
}

function factsCard(node, member) {
	const server = node.Services.find((service) => service.ID === "consul");
	const role = server || member?.isServer ? t("server", "服务器") : member && t("client", "客户端");

	return card(null, facts([
		[t("All checks", "全部检查"), node.Checks.length > 0 && h("div.total", tally(node.Checks.map(checkState)))],
		[t("Address", "地址"), hostPort(node.Address)],
		...Object.entries(node.TaggedAddresses ?? {}).filter(([, address]) => address !== node.Address)
			.map(([name, address]) => [name, hostPort(address)]),
		[t("Agent", "代理"), gossipCheck(node.Checks) ? role : t("none (an external node)", "无（外部节点）")],
		[t("Version", "版本"), member?.version ?? server?.Meta?.version],
		["ID", node.ID && h("code", node.ID)],
		[t("Metadata", "元数据"), tags(pairs(node.Meta))],
	]));
}

export default function ({ main, signal, path: [name] }) {
	let stored, sessions, locks, rows = [], members = new Map(), coordinates = [];

	const word = encodeURIComponent(name), ages = checkAges({ node: name }, signal, draw);
	const top = h("div.parts"), bottom = h("div"), selection = instanceSelection(listDraw);
	const filters = instanceFilters(() => rows, selection, listDraw);
	const instances = instanceList({ signal, ages, selection, action: trafficButton,
		second: { title: t("Service", "服务"), cell: ({ Service }) => link(Service.Service, "services", Service.Service) },
		empty: () => rows.length > 0 ? NO_MATCH :
			t("No instances on this node are visible to your token.", "此节点上没有令牌可读取的实例。") });

	function listDraw() {
		const listed = instancesFiltered(rows, (row) => row.Service.Service);

		selection.show(listed);
		instances.show(listed);
	}

	function draw() {
		const node = stored && { ...stored, Checks: withGossip(stored.Checks, stored.Node, members.get(stored.Node)) };
		const checks = grouped(node?.Checks ?? [], (check) => check.ServiceID);
		const own = checks.get("") ?? [];

		rows = folded(node?.Services.map((service) =>
			({ Node: node, Service: service, Checks: own.concat(checks.get(service.ID) ?? []) })) ?? []);
		patch(top, heading(name, { above: [link(t("Nodes", "节点"), "nodes")], actions: node && nodeButtons(node) }),
			node === null && empty(t("This node is not in the catalog, or your token is not allowed to read it.",
				"此节点不在目录中，或令牌无权读取。")),
			node && [isShared(own) ? sharedCard(node) :
				h("div.columns", factsCard(node, members.get(node.Node)), tripsCard(node.Node, coordinates)),
				(!isShared(own) || realChecks(own).length > 0) &&
					checksCard(t("Checks of the node", "节点的健康检查"), realChecks(own), ages, notRun(own, node))]);
		filters.hidden = instances.hidden = !node;
		instances.classList.toggle("meshed", rows.some((row) => row.Sidecars?.length > 0));
		listDraw();
		patch(bottom, node && sessionsCard(sessions, locks));
	}

	main.append(top, filters, instances, selection.bar, bottom);
	draw();
	follow(signal, `node=${word}&output`, async () => {
		[stored, sessions] = await Promise.all([get("internal/ui/node/" + word, signal),
			get("session/node/" + word, signal)]);
		if (sessions?.length > 0)
			locks ??= locksFollow(signal, draw);
		draw();
	});
	poll(signal, GOSSIP_MS, async () => {
		[members, coordinates] = await Promise.all([membersRead(signal), coordinatesRead(signal)]);
		draw();
	});
}
