/* Intentions: which services may connect to which, the strongest first. */
import { action, cli } from "./action.js";
import { ask, get } from "./api.js";
import { removalAsk } from "./confirm.js";
import { h, patch } from "./dom.js";
import { permissionsEdit } from "./entries.js";
import { objectForm } from "./form.js";
import { meshShow } from "./mesh.js";
import { deciding, matchesRead } from "./neighbours.js";
import { ACTIONS, EFFECTS, effectNote, permissionList, protocolsRead } from "./permissions.js";
import { t } from "./text.js";
import { button, card, field, link, notice, select, status, table } from "./widgets.js";

const PATH = "connect/intentions";
const SOURCE = t("Source", "来源"), DESTINATION = t("Destination", "目标"), ACTION = t("Action", "动作");

function side(name) {
	return name === "*" ? t("all services", "所有服务") : link(name, "services", name);
}

/* `protocols` are those of protocolsRead(). */
function verdict({ Action, Permissions, DestinationName }, protocols) {
	if (Permissions) {
		const { state, words, brief } = EFFECTS[protocols.get(DestinationName) ?? "unknown"];

		return status(state, h("span", { title: words }, brief));
	}
	return status(Action === "allow" ? "passing" : "critical", ACTIONS[Action]);
}

/* Returns the names of the services for the fields below. Without them, the fields still work. */
function suggestions(more) {
	const element = h("datalist", { id: "service-names" });

	get("catalog/services").then((all) => patch(element, [...more, ...Object.keys(all)]
		.filter((name) => name !== "consul" && !name.endsWith("-sidecar-proxy")).map((value) => h("option", { value }))), () => {});
	return element;
}

function sideFields(old, hint, more = []) {
	return [[[SOURCE, "SourceName"], [DESTINATION, "DestinationName"]].map(([label, name]) => field(label,
		h("input", { name, value: old[name], required: true, spellcheck: "false", autocomplete: "off", list: "service-names" }), hint)),
	suggestions(more)];
}

/* Returns a name without the blanks that came with it when it was pasted. */
function trimmed(name) {
	return name.replace(/^[\s\p{Cf}]+|[\s\p{Cf}]+$/gu, "");
}

function remove(intention) {
	removalAsk(intention, () => get(`${PATH}/${intention.ID}`), ({ ID, SourceName, DestinationName }) => ({
		name: `${SourceName} → ${DestinationName}`,
		title: t("Delete intention", "删除意图"),
		content: h("p", t(`An intention with lower precedence, or else the default policy, will then apply to ${SourceName} → ${DestinationName}.`,
			`${SourceName} → ${DestinationName} 将由优先级更低的意图或默认策略决定。`)),
		verb: t("Delete", "删除"),
		request: { method: "DELETE", path: `${PATH}/${ID}` },
		command: cli("intention delete", ID),
		done: t("Intention deleted.", "意图已删除。"),
	}));
}

/* The command can neither describe an intention nor change its services. */
function commandOf(old, { SourceName = "", DestinationName = "", Action, Description }) {
	const isSame = old.SourceName === SourceName && old.DestinationName === DestinationName;

	return Boolean(Action) && !Description && (isSame || !old.ID) && cli("intention create", "-" + Action, isSame && "-replace",
		Object.entries(old.Meta ?? {}).map((pair) => "-meta=" + pair.join("=")),
		SourceName.startsWith("-") && "--", SourceName, DestinationName);
}

/* This route has no compare-and-set, so read the intention again just before it is replaced. */
async function save(request, old) {
	const textOf = (one) => JSON.stringify([one?.SourceName, one?.DestinationName, one?.Action, one?.Permissions, one?.Description, one?.Meta]);

	if (old.ID && textOf(await get(`${PATH}/${old.ID}`)) !== textOf(old))
		throw new Error(t("Not saved: the intention was changed or deleted meanwhile.", "未保存：意图已被修改或删除。"));
	return ask(request.path, request);
}

/* Change from the dialog of an intention to the editor of its entry. */
async function permissionsOpen(form, old, intention) {
	if (!form.reportValidity())
		return;
	try {
		if (old.ID && ruleText(old) !== ruleText(intention))
			throw new Error(t("Save the new source or destination first, and then edit the HTTP permissions.", "请先保存新的来源或目标，再编辑 HTTP 权限。"));
		await permissionsEdit(intention);
		form.closest("dialog").close();
	} catch (error) {
		patch(form.querySelector("[role=alert]"), notice("critical", error.message));
	}
}

function permissionsField(Permissions) {
	return h("div.field", h("span", t("HTTP permissions", "HTTP 权限")), permissionList(Permissions),
		h("small", t("The first permission that matches a request is applied.", "由第一条匹配请求的权限决定。")));
}

function edit(old = {}) {
	const { ID, Permissions } = old;
	const choices = [...Permissions ? [["", t("decide by the HTTP permissions", "由 HTTP 权限决定")]] : [], ...Object.entries(ACTIONS)];
	const form = objectForm(ID && old, [sideFields(old, t("A service, or * for all", "服务名，或用 * 表示全部"), ["*"]),
		field(ACTION, select({ name: "Action" }, choices, old.Action),
			Permissions && t("Choosing allow or deny removes the HTTP permissions.", "选择允许或拒绝会移除 HTTP 权限。")),
		Permissions && permissionsField(Permissions),
		field(t("Description", "描述"), h("input", { name: "Description", value: old.Description })),
	], { SourceName: trimmed, DestinationName: trimmed, Action: String, Description: String });
	const read = () => {
		const intention = { SourceType: "consul", ...form.read() };

		return intention.Action ? { ...intention, Permissions: undefined } : intention;
	};
	const box = action({
		title: ID ? t("Edit intention", "编辑意图") : t("New intention", "新建意图"),
		content: [form.element,
			h("div.row", button(Permissions ? t("Edit HTTP permissions…", "编辑 HTTP 权限…") : t("Use HTTP permissions…", "使用 HTTP 权限…"),
				({ target }) => permissionsOpen(target.form, old, read())),
			ID && button(t("Delete…", "删除…"), () => {
				box.close();
				remove(old);
			}, "danger"))],
		verb: t("Save", "保存"),
		request: () => ({ method: ID ? "PUT" : "POST", path: ID ? `${PATH}/${ID}` : PATH, body: read() }),
		command: () => commandOf(old, read()),
		run: (request) => save(request, old),
		done: t("Intention saved.", "意图已保存。"),
	});
}

export function ruleText({ SourceName, DestinationName }) {
	return `${SourceName} → ${DestinationName}`;
}

async function reasonRead(source, destination) {
	const [from, to] = [source, destination].map((name) => name.replace(/^default\//, ""));
	const matches = from.includes("/") ? null : await matchesRead("destination", to);
	const intention = matches && deciding(matches, from, to);

	if (!matches)
		return t("The intentions of this destination cannot be read.", "无法读取此目标的意图。");
	if (!intention)
		return t("No intention matches, so the default policy applies.", "没有匹配的意图，由默认策略决定。");
	return [t("Decided by the intention ", "依据意图 "), button(ruleText(intention), () => edit(intention), "link"),
		intention.Permissions && t(", which has HTTP permissions. This test has no HTTP request to match, so its result is “denied”, but Envoy may allow individual requests if the service has an HTTP protocol",
			"，它带有 HTTP 权限。本次检查没有可供匹配的 HTTP 请求，因此结果为“拒绝”；但若服务使用 HTTP 类协议，Envoy 仍可能允许个别请求"), t(".", "。")];
}

/* Ask the servers. The answer stays above the list until an intention changes. */
function check(result) {
	action({
		title: t("Check a connection", "检查连接"),
		content: sideFields({}),
		verb: t("Check", "检查"),
		request: ({ SourceName: source, DestinationName: destination }) =>
			({ path: `${PATH}/check?${new URLSearchParams({ source, destination })}` }),
		command: (values) => cli("intention check", values.SourceName, values.DestinationName),
		run: async ({ path }, values) => [await ask(path), await reasonRead(values.SourceName, values.DestinationName)],
		then: ([{ Allowed }, reason], values) => patch(result, notice(Allowed ? "passing" : "critical",
			h("strong", ruleText(values), ": ", Allowed ? t("allowed", "允许") : t("denied", "拒绝")), "\n", reason)),
	});
}

/* Returns a card of the intentions that apply to a service, or false. Of those from all services, its upstreams' count. */
export function intentionsCard({ inbound, outbound, protocols }, upstreams) {
	const called = new Set(upstreams.map(({ name }) => name));
	const rows = [...new Map([...inbound ?? [], ...(outbound ?? [])
		.filter((row) => row.SourceName !== "*" || called.has(row.DestinationName))].map((row) => [row.ID, row])).values()]
		.sort((a, b) => b.Precedence - a.Precedence);

	return rows.length > 0 && card(link(t("Intentions", "意图"), "intentions"), table([SOURCE, DESTINATION, ACTION],
		rows.map((row) => [side(row.SourceName), side(row.DestinationName),
			row.Permissions ? [effectNote(protocols.get(row.DestinationName)), permissionList(row.Permissions)] : verdict(row)])));
}

export default function (view) {
	const result = h("div", { "aria-live": "polite" });
	let protocols = new Map();

	meshShow(view, {
		kind: "intention",
		load: async () => {
			patch(result);
			const all = await get(PATH, view.signal) ?? [];

			if (all.some(({ Permissions }) => Permissions))
				protocols = await protocolsRead(all, await get("config/", view.signal), view.signal);
			return all;
		},
		actions: [button(t("Check a connection", "检查连接"), () => check(result)),
			button(t("New intention", "新建意图"), () => edit(), "primary")],
		columns: [
			{ title: SOURCE, cell: (row) => side(row.SourceName) },
			{ title: DESTINATION, cell: (row) => side(row.DestinationName) },
			{ title: ACTION, cell: (row) => verdict(row, protocols), width: "7.5rem" },
			{ title: t("Description", "描述"), cell: (row) => row.Description, isMinor: true },
			{ title: h("span.unseen", t("Edit", "编辑")), width: "4.75rem",
				cell: (row) => button(t("Edit", "编辑"), () => edit(row), "small") },
		],
		key: (row) => row.ID,
		words: (row) => [row.SourceName, row.DestinationName, row.Action, row.Description, JSON.stringify(row.Permissions)],
		none: t("No intentions to show. Without intentions, all services are allowed to connect, unless the default ACL policy is deny.",
			"没有可显示的意图。没有意图时，除非 ACL 默认拒绝，服务之间均可连接。"),
	});
	view.main.lastChild.before(result);
}
