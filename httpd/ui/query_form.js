/* The definition of a prepared query: as facts, and as the dialog that edits it. */
import { action } from "./action.js";
import { ask, get } from "./api.js";
import { h } from "./dom.js";
import { objectForm } from "./form.js";
import { go, href } from "./place.js";
import { t } from "./text.js";
import { facts, field, tags } from "./widgets.js";

/* Stands for the token of a query, unless the reader may write ACLs. */
const HIDDEN = "<hidden>";

function split(text, separator) {
	return text.split(separator).map((part) => part.trim()).filter(Boolean);
}

function pairs(map) {
	return Object.entries(map).map((pair) => pair.join("="));
}

/* Only Consul's servers store a target that is a peer. */
export function targetNames(targets) {
	return targets.map(({ Datacenter, Peer }) => Datacenter || Peer);
}

function pairRead(line) {
	const match = line.match(/^(.+?)\s*=\s*(.*)$/);

	if (!match)
		throw new Error(t(`“${line}” is not key=value.`, `“${line}”不是 键=值 的形式。`));
	return match.slice(1);
}

/* The kinds of fields: how a value is shown, written into a control, and read back. */
const TEXT = { type: "text", show: String, write: String, read: (text) => text.trim() };
const COUNT = { ...TEXT, type: "number", read: Number };
const SECRET = { ...TEXT, show: () => t("its own", "自带") };
const FLAG = { type: "checkbox", show: () => t("yes", "是"), write: () => "on", read: Boolean };
const TEMPLATE = { ...FLAG, read: () => "name_prefix_match" };
const LIST = { type: "text", show: tags, write: (list) => list.join(", "), read: (text) => split(text, /[,，]/) };
const TARGETS = {
	type: "text",
	show: (list) => tags(targetNames(list)),
	write: (list) => LIST.write(targetNames(list)),
	read: (text) => LIST.read(text).map((Datacenter) => ({ Datacenter })),
};
const MAP = {
	show: (map) => tags(pairs(map)),
	write: (map) => pairs(map).join("\n"),
	read: (text) => Object.fromEntries(split(text, "\n").map(pairRead)),
};

const COMMAS = t("Separated by commas.", "用逗号分隔。");
const LINES = t("One key=value on each line.", "每行一个 键=值。");

/* The groups of the dialog. A field is [path in the definition, kind, label, hint]. */
const GROUPS = [
	["", [
		["Name", TEXT, t("Name", "名称")],
		["Service.Service", TEXT, t("Service", "服务")],
		["Service.Tags", LIST, t("Tags", "标签"), COMMAS + t(" !tag excludes a tag.", "!标签 表示排除。")],
		["Service.OnlyPassing", FLAG, t("Only passing instances", "仅限正常的实例")],
	]],
	[t("Failover", "故障转移"), [
		["Service.Failover.NearestN", COUNT, t("Nearest datacenters", "最近的数据中心"),
			t("The number of datacenters to try if this one has no healthy instance.", "本数据中心没有健康实例时，要尝试的数据中心个数。")],
		["Service.Failover.Datacenters", LIST, t("Further datacenters", "其他数据中心"), COMMAS],
		["Service.Failover.Targets", TARGETS, t("Failover targets", "故障转移目标"),
			t("The datacenters to try in turn, instead of the two settings above. ", "依次尝试的数据中心，不能与上面两项同时使用。") + COMMAS],
	]],
	[t("Template", "模板"), [
		["Template.Type", TEMPLATE, t("Match every query name that begins with this name", "匹配所有以此名称开头的查询名称")],
		["Template.Regexp", TEXT, t("Regular expression", "正则表达式"),
			t("Service and tags may use ${match(1)}, ${name.suffix} and ${name.full}.",
				"服务和标签中可以使用 ${match(1)}、${name.suffix} 和 ${name.full}。")],
		["Template.RemoveEmptyTags", FLAG, t("Drop empty tags", "去除空标签")],
	]],
	[t("More", "更多"), [
		["Service.Near", TEXT, t("Nearest to", "就近排序"), t("Enter a node name, _agent or _ip.", "请输入节点名、_agent 或 _ip。")],
		["Service.NodeMeta", MAP, t("Node metadata", "节点元数据"), LINES],
		["Service.ServiceMeta", MAP, t("Service metadata", "服务元数据"), LINES],
		["Service.IgnoreCheckIDs", LIST, t("Ignored checks", "忽略的检查"), COMMAS],
		["Service.Connect", FLAG, t("Only Connect instances", "仅限 Connect 实例")],
		["DNS.TTL", TEXT, "DNS TTL", t("Such as 10s.", "例如 10s。")],
		["Session", TEXT, t("Session", "会话"), t("The query is deleted when this session ends.", "查询随此会话一同结束。")],
		["Token", SECRET, t("Token", "令牌"), t("The query runs with this token instead of the caller's token.", "查询将使用此令牌运行，而不是调用方的令牌。")],
	]],
];
const FIELDS = GROUPS.flatMap(([, fields]) => fields);

function valueAt(query, path) {
	return path.split(".").reduce((part, name) => part?.[name], query);
}

function textOf(query, [path, kind]) {
	return valueAt(query, path) ? kind.write(valueAt(query, path)) : "";
}

function control(query, [name, kind, label, hint]) {
	const value = textOf(query, [name, kind]);

	if (kind.type === "checkbox")
		return h("label.row", h("input", { type: "checkbox", name, checked: value !== "" }), label);
	return field(label, kind === MAP ? h("textarea", { name, rows: 2 }, value) :
		h("input", { type: kind.type, name, value, autocomplete: "off", spellcheck: "false" }), hint);
}

/* Returns the definition, or throws what is wrong with it. */
function checked(query) {
	if (!query.Name && !query.Session && !query.Template?.Type)
		throw new Error(t("A query needs a name or a session.", "查询需要名称或会话。"));
	if (query.Template?.Regexp && !query.Template.Type)
		throw new Error(t("Only a template uses a regular expression. Tick the box above it, or empty the field.",
			"只有模板才会使用正则表达式。请勾选上方的复选框，或清空该字段。"));
	if (query.Token === HIDDEN)
		throw new Error(t("You are not allowed to read this query's token, so it cannot be saved again unchanged. Enter a token, or empty the field.",
			"您无权读取此查询的令牌，因此无法原样保存。请输入令牌，或清空该字段。"));
	return query;
}

export function queryName(query) {
	return query.Template.Type ? query.Name + "*" : query.Name || query.ID;
}

export function queryFacts(query) {
	return facts([...FIELDS.filter((row) => textOf(query, row))
		.map(([path, kind, label]) => [label, kind.show(valueAt(query, path))]),
	["ID", h("code", query.ID)]]);
}

/* Edit a query or, without one, make a new one. */
export function queryEdit(old) {
	const form = objectForm(old, GROUPS.map(([title, fields]) => {
		const controls = h("div.stack", fields.map((row) => control(old, row)));

		return !title ? controls :
			h("details", { open: fields.some((row) => textOf(old, row)) }, h("summary", title), controls);
	}), Object.fromEntries(FIELDS.map(([path, kind]) => [path, kind.read])));

	action({
		title: old ? t("Edit query", "编辑查询") : t("New query", "新建查询"),
		content: form.element,
		verb: t("Save", "保存"),
		request: () => ({
			method: old ? "PUT" : "POST",
			path: old ? "query/" + old.ID : "query",
			body: checked(form.read()),
		}),
		/* Queries have no compare-and-set, so look just before writing. */
		async run(request) {
			if (old && (await get(request.path))?.[0].ModifyIndex !== old.ModifyIndex)
				throw new Error(t("Somebody else changed the query, or deleted it, while you were editing. Cancel to see their changes.",
					"在您编辑期间，查询已被他人修改或删除。请取消以查看。"));
			return ask(request.path, request);
		},
		done: t("Query saved.", "查询已保存。"),
		then: (answer) => go(href("queries", (old ?? answer).ID)),
	});
}
