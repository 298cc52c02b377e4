/* The list of services. */
import { addressSearch } from "./addresses.js";
import { API_GATEWAY } from "./api_gateways.js";
import { catalogFollow } from "./catalog.js";
import { h, patch } from "./dom.js";
import { NO_MATCH, filtered, stateFilter, stateOf, tally, urgency, valueFilter } from "./health.js";
import { isDown, rate } from "./instances.js";
import { list } from "./list.js";
import { parameter } from "./place.js";
import { count, t } from "./text.js";
import { filter, heading, link, search, tags } from "./widgets.js";

const NODES_NAMED = 3;

/* The title of each order, and the rank of a service in it. Equals stay in the order of their names. */
const ORDERS = new Map([
	["", [t("Failing first", "故障优先"), ({ states }) => isDown(states) && states.includes("critical") ? -1 : urgency(states)]],
	["name", [t("By name", "按名称"), () => 0]],
	["instances", [t("Most instances", "实例最多优先"), ({ states }) => -states.length]],
]);

/* If a node is chosen, only its instances count. */
function narrowed(services, node) {
	return !node ? services : services.map((service) =>
		({ ...service, states: service.states.filter((_, i) => service.Nodes[i] === node) }));
}

/* Sidecars have no line of their own, and count in the states of their instances. */
function nameCell({ Name, Kind, sidecars, failing }) {
	const fails = failing.some((checks) => stateOf(checks) === "critical" &&
		checks.some((check) => check.Status === "critical" && sidecars.includes(check.ServiceName)));

	return [link(Name, "services", Name), " ", Kind === API_GATEWAY && h("span.tag", t("API gateway", "API 网关")),
		sidecars.length > 0 &&
		h("span.tag", { title: sidecars.join(", "), "data-state": fails && "critical" },
			fails ? t("sidecar fails", "边车故障") : t("sidecar", "边车"))];
}

function nodesCell({ Nodes }) {
	const names = [...new Set(Nodes)];

	return h("span.quiet", names.length > NODES_NAMED ?
		count(names.length, "node", "个节点") : names.join(", "));
}

export default function ({ main, signal }) {
	let services = null;

	const total = h("p.total"), addresses = addressSearch(signal, draw);
	const table = list({ label: t("Services", "服务"), signal, wraps: true, key: (row) => row.Name,
		rank: (row) => (ORDERS.get(parameter("sort")) ?? ORDERS.get(""))[1](row),
		columns: [
			{ title: t("Service", "服务"), cell: (row) => [nameCell(row), addresses.reasons(row)] },
			{ title: t("Instances", "实例"), width: "40%", cell: (row) => tally(row.states) },
			{ title: t("Tags", "标签"), width: "20%", isMinor: true, cell: (row) => tags(row.Tags) },
			{ title: t("Nodes", "节点"), width: "15%", isMinor: true, cell: nodesCell },
		],
		empty: () => addresses.isPending() ? t("Searching…", "搜索中…") : services.length > 0 ? NO_MATCH : t(
			"No services to show. A token needs service:read and node:read to see them.",
			"没有可显示的服务。令牌需要 service:read 和 node:read 权限。"),
	});

	function draw() {
		if (!services)
			return;
		const rows = filtered(narrowed(services, parameter("node")), {
			search: (row) => [row.Name, row.sidecars, row.Tags, row.Nodes, addresses.wordsOf(row)],
			state: (row) => row.states, tag: (row) => row.Tags, node: (row) => row.Nodes,
		});
		const states = rows.flatMap((row) => row.states);

		patch(total, h("span", count(rows.length, "service", "个服务"), t(", ", "，"),
			count(states.length, "instance", "个实例")), tally(states));
		table.show(rows);
	}

	function onSearch() {
		addresses.renew();
		draw();
	}

	main.append(heading(t("Services", "服务")), total,
		h("div.row.filters", search(t("Search services and addresses", "搜索服务和地址"), onSearch), stateFilter(draw),
			valueFilter("tag", () => (services ?? []).flatMap((row) => row.Tags ?? []), draw),
			valueFilter("node", () => (services ?? []).flatMap((row) => row.Nodes), draw),
			filter("sort", t("Order", "排序"), [...ORDERS].map(([name, [title]]) => [name, title]), draw)),
		table);
	catalogFollow(signal, (fresh, failing, changes) => {
		services = rate(fresh, failing);
		if (!changes || changes.some(({ Kind }) => Kind === "service"))
			addresses.renew();
		draw();
	});
}
