/* The list of prepared queries. */
import { get } from "./api.js";
import { h } from "./dom.js";
import { list } from "./list.js";
import { follow } from "./live.js";
import { go, href, parameter } from "./place.js";
import { queryEdit, queryName, targetNames } from "./query_form.js";
import { t } from "./text.js";
import { button, heading, link, search, tags } from "./widgets.js";

function failover({ NearestN, Datacenters, Targets }) {
	return [NearestN > 0 && t(`nearest ${NearestN}`, `最近的 ${NearestN} 个`), ...Datacenters ?? [], ...targetNames(Targets ?? [])]
		.filter(Boolean).join(", ");
}

const COLUMNS = [
	{ title: t("Name", "名称"), cell: (query) => link(queryName(query), "queries", query.ID) },
	{ title: t("Service", "服务"), cell: ({ Service }) => Service.Service },
	{ title: t("Tags", "标签"), cell: ({ Service }) => tags(Service.Tags), isMinor: true },
	{ title: t("Failover", "故障转移"), cell: ({ Service }) => failover(Service.Failover), isMinor: true },
];

export default function ({ main, signal }) {
	let queries = [];
	const title = t("Prepared queries", "预设查询");
	const rows = list({
		label: title, columns: COLUMNS, key: (query) => query.ID, signal,
		empty: () => queries.length > 0 ? t("No query matches.", "没有匹配的查询。") : t(
			"No queries to show. A prepared query gives a DNS name to selected instances of a service, and can fail over to other datacenters.",
			"没有可显示的查询。预设查询为服务的选定实例提供 DNS 名称，并可故障转移到其他数据中心。"),
	});
	const draw = () => {
		const wanted = parameter("search").toLowerCase();

		rows.show(queries.filter((query) => [queryName(query), query.Service.Service, query.Service.Tags]
			.join(" ").toLowerCase().includes(wanted)));
	};

	main.append(heading(title, { actions: [
		button(t("Run by name", "按名称运行"), () => go(href("queries", "run"))),
		button(t("New query", "新建查询"), () => queryEdit(), "primary"),
	] }), h("div.row", search(t("Search queries", "搜索查询"), draw)), rows);
	follow(signal, "kind=query", async () => {
		queries = (await get("query", signal)).sort((a, b) => queryName(a).localeCompare(queryName(b)));
		draw();
	});
}
