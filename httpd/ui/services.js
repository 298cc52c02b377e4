/* The list of services. */
import { catalogFollow, grouped, nodeKey } from "./catalog.js";
import { h, patch } from "./dom.js";
import { NO_MATCH, filtered, stateFilter, stateOf, tally, valueFilter } from "./health.js";
import { list } from "./list.js";
import { parameter } from "./place.js";
import { count, t } from "./text.js";
import { heading, link, search, tags } from "./widgets.js";

const NODES_NAMED = 3;

/* Returns the services with `states`, one for each instance. */
function rate(services, failing) {
	const ofService = grouped(failing.filter((check) => check.ServiceID), (check) => check.ServiceName);
	const ofNode = grouped(failing.filter((check) => !check.ServiceID), nodeKey);

	return services.map((service) => {
		const own = grouped(ofService.get(service.Name) ?? [], nodeKey);

		/* Each mention of a node takes the checks of one failing instance there. */
		for (const [node, checks] of own)
			own.set(node, [...grouped(checks, (check) => check.ServiceID).values()]);
		return { ...service, states: service.Nodes.map((Node) => {
			const key = nodeKey({ Node });

			return own.has(key) || ofNode.has(key) ?
				stateOf([...own.get(key)?.pop() ?? [], ...ofNode.get(key) ?? []]) : "passing";
		}) };
	});
}

/* If a node is chosen, only its instances count. */
function narrowed(services, node) {
	return !node ? services : services.map((service) =>
		({ ...service, states: service.states.filter((_, i) => service.Nodes[i] === node) }));
}

function nodesCell({ Nodes }) {
	const names = [...new Set(Nodes)];

	return h("span.quiet", names.length > NODES_NAMED ?
		count(names.length, "node", "个节点") : names.join(", "));
}

export default function ({ main, signal }) {
	let services = null;

	const total = h("p.total");
	const table = list({ label: t("Services", "服务"), signal, key: (row) => row.Name,
		columns: [
			{ title: t("Service", "服务"), cell: (row) => link(row.Name, "services", row.Name) },
			{ title: t("Instances", "实例"), width: "40%", cell: (row) => tally(row.states) },
			{ title: t("Tags", "标签"), width: "20%", isMinor: true, cell: (row) => tags(row.Tags) },
			{ title: t("Nodes", "节点"), width: "15%", isMinor: true, cell: nodesCell },
		],
		empty: () => services.length > 0 ? NO_MATCH : t(
			"No services to show. A token needs service:read and node:read to see them.",
			"没有可显示的服务。令牌需要 service:read 和 node:read 权限。"),
	});

	function draw() {
		if (!services)
			return;
		const rows = filtered(narrowed(services, parameter("node")), {
			search: (row) => [row.Name, row.Tags, row.Nodes],
			state: (row) => row.states, tag: (row) => row.Tags, node: (row) => row.Nodes,
		});
		const states = rows.flatMap((row) => row.states);

		patch(total, h("span", count(rows.length, "service", "个服务"), t(", ", "，"),
			count(states.length, "instance", "个实例")), tally(states));
		table.show(rows);
	}

	main.append(heading(t("Services", "服务")), total,
		h("div.row.filters", search(t("Search services", "搜索服务"), draw), stateFilter(draw),
			valueFilter("tag", () => (services ?? []).flatMap((row) => row.Tags ?? []), draw),
			valueFilter("node", () => (services ?? []).flatMap((row) => row.Nodes), draw)),
		table);
	catalogFollow(signal, (fresh, failing) => {
		services = rate(fresh, failing);
		draw();
	});
}
