/* Configuration entries, edited as JSON and saved by compare-and-set. */
import { action, cli, quote } from "./action.js";
import { ask, get } from "./api.js";
import { API_SAMPLES, areRoutesHidden, conditionsTable, hiddenNote, nameCell, statusCell } from "./api_gateways.js";
import { removalAsk } from "./confirm.js";
import { h, patch } from "./dom.js";
import { editor } from "./editor.js";
import { entryWarnings } from "./entry_warnings.js";
import { obstaclesRead } from "./gateway_backends.js";
import { INTENTIONS, entriesRead, meshShow } from "./mesh.js";
import { check } from "./syntax.js";
import { t } from "./text.js";
import { button, field, notice, select } from "./widgets.js";

const PERMISSIONS = [{ Action: "allow", HTTP: { PathPrefix: "/", Methods: ["GET"] } }];

/* What a new entry of each kind begins as. */
const SAMPLES = {
	"service-defaults": { Name: "web", Protocol: "http" },
	"proxy-defaults": { Name: "global", Config: { protocol: "http" } },
	"service-router": { Name: "web",
		Routes: [{ Match: { HTTP: { PathPrefix: "/admin" } }, Destination: { Service: "admin" } }] },
	"service-splitter": { Name: "web", Splits: [{ Weight: 90 }, { Weight: 10, Service: "web-next" }] },
	"service-resolver": { Name: "web", Failover: { "*": { Datacenters: ["dc2"] } } },
	"service-intentions": { Name: "web", Sources: [{ Name: "admin", Permissions: PERMISSIONS }] },
	"ingress-gateway": { Name: "ingress", Listeners: [{ Port: 8080, Protocol: "tcp", Services: [{ Name: "web" }] }] },
	"terminating-gateway": { Name: "egress", Services: [{ Name: "billing" }] },
	...API_SAMPLES,
};
const KIND = t("Kind", "类型");

/* Leaves out what the servers work out themselves. */
function textOf(entry) {
	const Sources = entry.Sources?.map((source) => ({ ...source, Precedence: undefined, Type: undefined }));

	return JSON.stringify({ ...entry, Sources, Status: undefined, CreateIndex: undefined, ModifyIndex: undefined }, null, 2);
}

function pathOf({ Kind, Name }) {
	return `config/${Kind}/${encodeURIComponent(Name)}`;
}

function remove(entry) {
	const warnings = entryWarnings();

	warnings.foresee(() => entry, true);
	removalAsk(entry, () => get(pathOf(entry)), ({ Kind, Name }) => ({
		name: `${Kind}/${Name}`,
		title: t("Delete entry", "删除条目"),
		content: [h("p", t(`${Kind}/${Name} will be deleted in all datacenters.`,
			`将在所有数据中心删除 ${Kind}/${Name}。`)), warnings.element],
		verb: t("Delete", "删除"),
		request: { method: "DELETE", path: pathOf({ Kind, Name }) },
		command: cli("config delete", "-kind=" + Kind, "-name=" + Name),
		done: t("Entry deleted.", "条目已删除。"),
		onDone: warnings.recheck,
	}));
}

/* The index of service-intentions may also rise with the intentions of other services, which is no conflict. */
async function saveIfSame(request, old) {
	const now = old?.Kind === INTENTIONS && request.body.Kind === INTENTIONS && request.body.Name === old.Name &&
		await get(pathOf(old));

	return now && textOf(now) === textOf(old) && ask("config?cas=" + now.ModifyIndex, request);
}

/* Returns why a compare-and-set has failed. A secondary datacenter's copy may have another index than the primary's. */
function refusalOf(old, now) {
	if (now?.ModifyIndex === old?.ModifyIndex)
		return t("Not saved. Edit the entry in the primary datacenter.", "未保存。请在主数据中心编辑此条目。");
	if (!old)
		return t("Not saved: an entry of this kind and name exists already.", "未保存：已存在类型和名称相同的条目。");
	return t("Not saved: somebody else has changed or deleted the entry meanwhile.", "未保存：条目已被他人修改或删除。");
}

async function save(request, old) {
	const entry = { ...old, ...request.body };

	if (old && pathOf(entry) !== pathOf(old))
		throw new Error(t("The kind and name of an entry cannot be changed. Create a new entry, and then delete this one.",
			"条目的类型和名称不能修改。请新建条目，再删除此条目。"));
	if (!await ask(request.path, request) && !await saveIfSame(request, old))
		throw new Error(refusalOf(old, await get(pathOf(entry))));
}

/* The editor begins with `draft`, which replaces the entry `old` if there is one. */
function edit(old, draft = old, remark = null) {
	const sample = (Kind) => textOf({ Kind, ...SAMPLES[Kind] });
	const index = old?.ModifyIndex ?? 0, warnings = entryWarnings();
	const foresee = () => warnings.foresee(() => JSON.parse(text.value));
	const text = editor({ value: draft ? textOf(draft) : sample("service-defaults"), language: "json", rows: 12,
		label: t("Entry", "条目"), onInput: (value) => { text.problem = check("json", value); } });
	const box = action({
		title: draft ? `${draft.Kind}/${draft.Name}` : t("New entry", "新建条目"),
		content: [
			!draft && field(KIND, select({ oninput: ({ target }) => { text.value = sample(target.value); } },
				Object.keys(SAMPLES).map((kind) => [kind]))),
			old && conditionsTable(old),
			remark,
			text,
			warnings.element,
			old && old === draft && h("div", button(t("Delete…", "删除…"), () => {
				box.close();
				remove(old);
			}, "danger"))],
		verb: t("Save", "保存"),
		request: () => ({ method: "PUT", path: "config?cas=" + index, body: JSON.parse(text.value),
			hasSecret: text.value.includes("PRIVATE KEY") }),
		command: () => `printf %s ${quote(JSON.stringify(JSON.parse(text.value)))} | ` +
			cli("config write", "-cas", "-modify-index=" + index, "-"),
		run: (request) => save(request, old),
		done: t("Entry saved.", "条目已保存。"),
		then: warnings.recheck,
	});

	box.addEventListener("input", foresee);
	foresee();
}

/*
 * Open the entry that has all intentions of a destination. A source without permissions gets
 * an example in place of its action. An intention without an ID is new, and must replace none.
 */
export async function permissionsEdit({ ID, SourceName, DestinationName, Description }) {
	const blank = { Kind: INTENTIONS, Name: DestinationName, Sources: [] }, old = await get(pathOf(blank));
	const { Sources } = old ?? blank;
	const own = Sources.find(({ Name, Namespace = "default" }) => Name === SourceName && Namespace === "default");
	const edited = { Name: SourceName, ...own, Description: Description || own?.Description, Action: undefined,
		Permissions: own?.Permissions ?? PERMISSIONS };

	if (own && !ID)
		throw new Error(t(`The intention ${SourceName} → ${DestinationName} exists already. To change it, cancel and press Edit in its row.`,
			`意图 ${SourceName} → ${DestinationName} 已存在。如需修改，请取消并点击该行的“编辑”。`));
	edit(old, { ...old ?? blank, Sources: own ? Sources.map((one) => one === own ? edited : one) : [edited, ...Sources] },
		own?.Action && notice("warning", t(`Saving replaces the action “${own.Action}” of ${SourceName} by the permissions below, which are only an example.`,
			`保存后，${SourceName} 的动作“${own.Action}”将被下面的权限取代，这些权限只是示例。`)));
}

export default function (view) {
	const note = h("div");
	let obstacles = new Map();

	meshShow(view, {
		kind: "config",
		load: async () => {
			const entries = await entriesRead(view.signal);

			obstacles = await obstaclesRead(entries, view.signal);
			patch(note, await areRoutesHidden(view.signal) && hiddenNote());
			return entries;
		},
		actions: [button(t("New entry", "新建条目"), () => edit(), "primary")],
		columns: [
			{ title: t("Name", "名称"), cell: nameCell },
			{ title: KIND, cell: (entry) => entry.Kind },
			{ title: t("Status", "状态"), cell: (entry) => statusCell(entry, obstacles.get(entry)) },
			{ title: h("span.unseen", t("Edit", "编辑")), width: "4.75rem",
				cell: (entry) => button(t("Edit", "编辑"), () => edit(entry), "small") },
		],
		key: (entry) => `${entry.Kind}/${entry.Name}`,
		words: (entry) => [entry.Kind, entry.Name],
		none: t("No configuration entries to show. Configuration entries define the protocols, routes and gateways of services.",
			"没有可显示的配置条目。配置条目用于定义服务的协议、路由和网关。"),
	});
	view.main.append(note);
}
