/* A service with its instances, or one of them: NAME/instances/NODE/ID. */
import { checkAges } from "./ages.js";
import { get } from "./api.js";
import { h, patch } from "./dom.js";
import { NO_MATCH, checksCard, endpoint, filtered, instanceColumns, pairs, stateFilter, stateOf, tally,
	valueFilter } from "./health.js";
import { intentionsCard } from "./intentions.js";
import { list } from "./list.js";
import { follow } from "./live.js";
import { count, t } from "./text.js";
import { instanceButtons } from "./upkeep.js";
import { STATES, card, empty, facts, heading, link, search, status, table, tags } from "./widgets.js";

/* Call show() with the instances now and after each change, and with its users if asked. */
function instancesFollow(name, signal, show, wantsUsers) {
	const word = encodeURIComponent(name);

	follow(signal, `service=${word}&output&kind=service&kind=check&kind=node&kind=query&kind=intention`, async () => {
		const [instances, ...users] = await Promise.all([get("health/service/" + word, signal),
			wantsUsers && get("query", signal), wantsUsers && intentionsCard(name, signal)]);

		show(instances ?? [], ...users);
	});
}

/* --- One instance. --- */

function instanceFacts({ Node, Service, Checks }) {
	return card(null, h("div.columns", facts([
		[t("State", "状态"), status(stateOf(Checks))],
		[t("Node", "节点"), link(Node.Node, "nodes", Node.Node)],
		[t("Address", "地址"), h("code", endpoint(Service, Node))],
		...Object.entries(Service.TaggedAddresses ?? {})
			.filter(([, address]) => endpoint(address, Node) !== endpoint(Service, Node))
			.map(([name, address]) => [name, h("code", endpoint(address, Node))]),
	]), facts([
		[t("Kind", "类型"), Service.Kind],
		[t("Tags", "标签"), tags(Service.Tags)],
		[t("Metadata", "元数据"), tags(pairs(Service.Meta))],
		[t("Weights", "权重"), Service.Weights &&
			`${STATES.passing} ${Service.Weights.Passing} · ${STATES.warning} ${Service.Weights.Warning}`],
	])));
}

function instanceView(main, signal, name, node, id) {
	let instances = null;

	const ages = checkAges({ node }, signal, draw);

	function draw() {
		const found = instances?.find((row) => row.Node.Node === node && row.Service.ID === id);

		patch(main, heading(id, { actions: found && instanceButtons(found),
			above: [link(t("Services", "服务"), "services"), link(name, "services", name)] }),
		found ? [instanceFacts(found), checksCard(t("Checks", "健康检查"), found.Checks, ages)] : instances && empty(t(
			"This instance is not registered, or the token may not read it.",
			"此实例未注册，或令牌无权读取。")));
	}

	draw();
	instancesFollow(name, signal, (fresh) => {
		instances = fresh;
		draw();
	});
}

/* --- All instances. --- */

function queriesCard(name, queries) {
	const users = queries.filter(({ Service }) => Service.Service.toLowerCase() === name.toLowerCase());

	return users.length > 0 && card(t("Prepared queries that use it", "使用它的预设查询"),
		table([t("Query", "查询"), t("Tags", "标签"), t("Accepts", "接受的状态")], users.map((query) => [
			link(query.Name || query.ID, "queries", query.ID), tags(query.Service.Tags),
			STATES.passing + (query.Service.OnlyPassing ? "" : t(", ", "、") + STATES.warning),
		])));
}

function serviceView(main, signal, name) {
	let instances = null;

	const ages = checkAges({ service: name }, signal, draw);
	const total = h("p.total"), users = h("div.stack");
	const grid = list({ label: t("Instances", "实例"), signal,
		columns: instanceColumns({ title: t("Node", "节点"),
			cell: ({ Node }) => link(Node.Node, "nodes", Node.Node) }, ages),
		key: (row) => JSON.stringify([row.Node.Node, row.Service.ID]),
		empty: () => instances.length > 0 ? NO_MATCH : t(
			"This service has no instances, or the token may not read them.",
			"此服务没有实例，或令牌无权读取。"),
	});

	function draw() {
		if (!instances)
			return;
		const rows = filtered(instances, {
			search: ({ Node, Service }) => [Service.ID, Node.Node, endpoint(Service, Node), Service.Tags,
				pairs(Service.Meta)],
			state: (row) => [stateOf(row.Checks)],
			tag: (row) => row.Service.Tags,
		});

		patch(total, h("span", count(rows.length, "instance", "个实例")),
			tally(rows.map((row) => stateOf(row.Checks))));
		grid.show(rows);
	}

	main.append(heading(name, { above: [link(t("Services", "服务"), "services")] }), total,
		h("div.row.filters", search(t("Search instances", "搜索实例"), draw), stateFilter(draw),
			valueFilter("tag", () => (instances ?? []).flatMap((row) => row.Service.Tags ?? []), draw)),
		grid, users);
	instancesFollow(name, signal, (fresh, queries, intentions) => {
		instances = fresh;
		draw();
		patch(users, intentions, queriesCard(name, queries ?? []));
	}, true);
}

export default function ({ main, signal, path: [name, , node, id] }) {
	if (id)
		instanceView(main, signal, name, node, id);
	else
		serviceView(main, signal, name);
}
