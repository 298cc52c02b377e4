/*
 * One prepared query, at queries/ID. queries/run has only the form that runs a
 * query, which needs no right to read its definition.
 */
import { equivalents } from "./action.js";
import { ask, get } from "./api.js";
import { removalAsk } from "./confirm.js";
import { h, patch } from "./dom.js";
import { endpoint, stateOf } from "./health.js";
import { list } from "./list.js";
import { follow } from "./live.js";
import { go, href, parameter, root, setParameter } from "./place.js";
import { queryEdit, queryFacts, queryName } from "./query_form.js";
import { count, t } from "./text.js";
import { button, card, field, heading, link, notice, status, tags } from "./widgets.js";

const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

function instances({ Nodes, Service, Datacenter, Failovers }, signal) {
	const found = count(Nodes?.length ?? 0, "instance", "个实例");
	const nodeLink = ({ Node }) =>
		h("a", { href: root + [Datacenter, "nodes", Node.Node].map(encodeURIComponent).join("/") }, Node.Node);
	const rows = list({
		label: t("Instances", "实例"),
		columns: [
			{ title: t("Node", "节点"), cell: nodeLink },
			{ title: t("Address", "地址"), cell: (row) => h("code", endpoint(row.Service, row.Node)) },
			{ title: t("State", "状态"), cell: (row) => status(stateOf(row.Checks ?? [])), isMinor: true },
			{ title: t("Tags", "标签"), cell: (row) => tags(row.Service.Tags), isMinor: true },
		],
		key: (row) => row.Node.Node + "/" + row.Service.ID,
		empty: () => t("No healthy instance matches, or your token is not allowed to read the matching instances.", "没有匹配的健康实例，或令牌无权读取。"),
		signal, wraps: true,
	});

	rows.show(Nodes ?? []);
	return [h("h2", t(`${found} of ${Service} in ${Datacenter}`, `${Service} 在 ${Datacenter} 有 ${found}`),
		Failovers > 0 && t(", after ", "，经过 ") + count(Failovers, "failover", "次故障转移")), rows];
}

/* Run or explain the name in the address. Returns the elements that show the answer. */
async function answer(signal) {
	const verb = parameter("explain") ? "explain" : "execute";
	const options = new URLSearchParams(["near", "limit"].filter(parameter).map((name) => [name, parameter(name)]));
	const path = `query/${encodeURIComponent(parameter("name"))}/${verb}?${options}`.replace(/\?$/, "");
	const shown = await ask(path, { signal }).then(
		(got) => got.Query ? card(t("The name resolves to", "名称解析为"), queryFacts(got.Query)) : instances(got, signal),
		(error) => notice("critical", error.message));

	return h("div.stack", shown, equivalents({ path }));
}

/* Returns the form whose answers go into `result`. */
function runner(result, signal) {
	const input = (name, more) => h("input", { name, value: parameter(name), spellcheck: "false", ...more });
	let latest;
	const run = async () => {
		latest?.abort();
		latest = new AbortController();
		const own = latest.signal, shown = await answer(own);

		if (!own.aborted)
			result.replaceChildren(shown);
	};
	const onsubmit = (event) => {
		event.preventDefault();
		for (const [name, value] of [...new FormData(event.target), ["explain", event.submitter.value]])
			setParameter(name, value.trim());
		run();
	};

	signal.addEventListener("abort", () => latest?.abort());
	if (parameter("name"))
		run();
	return h("form.stack", { onsubmit },
		field(t("Name or ID", "名称或 ID"), input("name", { required: true })),
		h("div.row",
			field(t("Nearest to", "就近排序"), input("near", { placeholder: t("a node, or _agent", "节点名或 _agent") })),
			field(t("At most", "数量上限"), input("limit", { type: "number", min: 1 }))),
		h("div.row", h("button.primary", t("Run", "运行")), h("button", { value: "1" }, t("Explain", "解释"))));
}

function remove(shown) {
	removalAsk(shown, async () => (await get("query/" + shown.ID))?.[0], (query) => ({
		name: queryName(query),
		title: t("Delete query", "删除查询"),
		content: h("p", t(`The prepared query ${queryName(query)} will no longer be available through DNS or HTTP.`,
			`预设查询 ${queryName(query)} 将无法再通过 DNS 或 HTTP 使用。`)),
		verb: t("Delete", "删除"),
		request: { method: "DELETE", path: "query/" + query.ID },
		done: t("Query deleted.", "查询已删除。"),
		onDone: () => go(href("queries")),
	}));
}

export default function ({ main, signal, path: [id] }) {
	const above = () => [link(t("Prepared queries", "预设查询"), "queries")];
	const top = h("div"), definition = h("div"), result = h("div", { "aria-live": "polite" });
	const form = runner(result, signal);

	if (id === "run") {
		main.append(heading(t("Run by name", "按名称运行"), { above: above() }), card("", form), result);
		return;
	}
	patch(top, heading(t("Query", "查询"), { above: above() }));
	main.append(top, h("div.columns", definition, card(t("Try it", "试运行"), form)), result);
	follow(signal, "kind=query", async () => {
		const [query] = UUID.test(id) && await get("query/" + id, signal) || [];

		patch(top, heading(query ? queryName(query) : id, { above: above(), actions: query && [
			button(t("Edit", "编辑"), () => queryEdit(query)),
			button(t("Delete", "删除"), () => remove(query), "danger"),
		] }));
		patch(definition, query ? card(t("Definition", "定义"), queryFacts(query)) :
			notice("warning", t("There is no such query.", "此查询不存在。")));
		if (query && !parameter("name"))
			form.elements.name.defaultValue = query.Template.Type ? query.Name : queryName(query);
	});
}
