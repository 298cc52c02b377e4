/* Configuration entries, edited as JSON and saved by compare-and-set. */
import { action, cli, quote } from "./action.js";
import { ask, get } from "./api.js";
import { h } from "./dom.js";
import { editor } from "./editor.js";
import { meshShow } from "./mesh.js";
import { check } from "./syntax.js";
import { t } from "./text.js";
import { button, field, select } from "./widgets.js";

/* What a new entry of each kind begins as. */
const SAMPLES = {
	"service-defaults": { Name: "web", Protocol: "http" },
	"proxy-defaults": { Name: "global", Config: { protocol: "http" } },
	"service-router": { Name: "web",
		Routes: [{ Match: { HTTP: { PathPrefix: "/admin" } }, Destination: { Service: "admin" } }] },
	"service-splitter": { Name: "web", Splits: [{ Weight: 90 }, { Weight: 10, Service: "web-next" }] },
	"service-resolver": { Name: "web", Failover: { "*": { Datacenters: ["dc2"] } } },
	"ingress-gateway": { Name: "ingress", Listeners: [{ Port: 8080, Protocol: "tcp", Services: [{ Name: "web" }] }] },
	"terminating-gateway": { Name: "egress", Services: [{ Name: "billing" }] },
};
const KIND = t("Kind", "类型");

function textOf(entry) {
	return JSON.stringify({ ...entry, CreateIndex: undefined, ModifyIndex: undefined }, null, 2);
}

function remove({ Kind, Name }) {
	action({
		title: t("Delete entry", "删除条目"),
		content: h("p", t(`${Kind}/${Name} will be deleted in all datacenters.`,
			`将在所有数据中心删除 ${Kind}/${Name}。`)),
		verb: t("Delete", "删除"),
		isDangerous: true,
		request: () => ({ method: "DELETE", path: `config/${Kind}/${encodeURIComponent(Name)}` }),
		command: () => cli("config delete", "-kind=" + Kind, "-name=" + Name),
		done: t("Entry deleted.", "条目已删除。"),
	});
}

async function save(request) {
	if (!await ask(request.path, request))
		throw new Error(t(
			"Not saved: the entry exists already, was changed meanwhile, or must be edited in the primary datacenter.",
			"未保存：条目已存在、已被修改，或须在主数据中心编辑。"));
}

function edit(old) {
	const sample = (Kind) => textOf({ Kind, ...SAMPLES[Kind] });
	const index = old?.ModifyIndex ?? 0;
	const text = editor({ value: old ? textOf(old) : sample("service-defaults"), language: "json", rows: 12,
		label: t("Entry", "条目"), onInput: (value) => { text.problem = check("json", value); } });
	const box = action({
		title: old ? `${old.Kind}/${old.Name}` : t("New entry", "新建条目"),
		content: [
			!old && field(KIND, select({ oninput: ({ target }) => { text.value = sample(target.value); } },
				Object.keys(SAMPLES).map((kind) => [kind]))),
			text,
			old && h("div", button(t("Delete…", "删除…"), () => {
				box.close();
				remove(old);
			}, "danger"))],
		verb: t("Save", "保存"),
		request: () => ({ method: "PUT", path: "config?cas=" + index, body: JSON.parse(text.value) }),
		command: () => `printf %s ${quote(JSON.stringify(JSON.parse(text.value)))} | ` +
			cli("config write", "-cas", "-modify-index=" + index, "-"),
		run: save,
		done: t("Entry saved.", "条目已保存。"),
	});
}

export default function (view) {
	meshShow(view, {
		kind: "config",
		load: () => get("config/", view.signal),
		actions: [button(t("New entry", "新建条目"), () => edit(), "primary")],
		columns: [
			{ title: t("Name", "名称"), cell: (entry) => entry.Name },
			{ title: KIND, cell: (entry) => entry.Kind },
			{ title: h("span.unseen", t("Edit", "编辑")), width: "4.75rem",
				cell: (entry) => button(t("Edit", "编辑"), () => edit(entry), "small") },
		],
		key: (entry) => `${entry.Kind}/${entry.Name}`,
		words: (entry) => [entry.Kind, entry.Name],
		none: t("No entries to show. They set the protocols, routes and gateways of services.",
			"没有可显示的条目。条目用于设置服务的协议、路由和网关。"),
	});
}
