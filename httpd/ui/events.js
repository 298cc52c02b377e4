/*
 * User events. The stream of changes has all that the leader heard, with their
 * times. The agent's own list adds those that the servers have not kept.
 */
import { action, cli, dialog } from "./action.js";
import { ask, remote } from "./api.js";
import { h } from "./dom.js";
import { list } from "./list.js";
import { poll, stream } from "./live.js";
import { parameter } from "./place.js";
import { t } from "./text.js";
import { ago, button, copyable, facts, field, heading, search, tags } from "./widgets.js";

const EVENTS_MAX = 1000;
const LIST_MS = 5000; // without a leader, the stream tells of no event

/* The parameter of each filter, its member in an event, and its label. */
const FILTERS = [
	["node", "NodeFilter", t("Node", "节点")],
	["service", "ServiceFilter", t("Service", "服务")],
	["tag", "TagFilter", t("Tag", "标签")],
];

/* Returns the payload as text or, if it is binary, as hex. */
function payloadRead(event) {
	const bytes = Uint8Array.from(atob(event.Payload ?? ""), (letter) => letter.charCodeAt(0));
	const text = new TextDecoder().decode(bytes);

	return !/[^\P{Cc}\s]|\ufffd/u.test(text) ? text :
		"0x" + Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

function audience(event) {
	const given = FILTERS.filter(([, member]) => event[member]);

	return given.length === 0 ? h("span.quiet", t("all nodes", "所有节点")) :
		tags(given.map(([, member, label]) => `${label}: ${event[member]}`));
}

function fire(then) {
	const input = (name) => h("input", { name, spellcheck: "false",
		...name === "name" && { required: true, pattern: ".*\\S.*", title: t("A name needs more than blanks.", "名称不能只包含空格。") } });
	const given = (values) => FILTERS.map(([name]) => [name, values[name]]).filter(([, value]) => value);

	action({
		title: t("Fire an event", "触发事件"),
		content: [
			field(t("Name", "名称"), input("name")),
			field(t("Payload", "载荷"), h("textarea", { name: "payload", rows: 2 }), t(
				"An event is limited to 512 bytes in total. It is delivered by gossip, so a node may miss it.",
				"整个事件最多 512 字节。事件通过 gossip 传播，节点可能收不到。")),
			h("div.row", FILTERS.map(([name, , label]) => field(label, input(name)))),
			h("small", t("These regular expressions select the nodes that receive the event. A tag filter requires a service filter.",
				"这些正则表达式用于选择接收事件的节点。按标签过滤时必须同时按服务过滤。")),
		],
		verb: t("Fire", "触发"),
		request: (values) => ({
			method: "PUT",
			path: `event/fire/${encodeURIComponent(values.name)}?${new URLSearchParams(given(values))}`.replace(/\?$/, ""),
			body: values.payload,
		}),
		command: (values) => cli("event", "-name=" + values.name, given(values).map((pair) => "-" + pair.join("=")),
			values.payload.startsWith("-") && "--", values.payload || false),
		done: t("Event fired.", "事件已触发。"),
		then,
	});
}

function inspect(event) {
	const box = dialog(event.Name, h("div.stack",
		facts([
			[t("Fired", "触发时间"), event.time && ago(event.time)],
			[t("For", "接收者"), audience(event)],
			[t("Lamport time", "Lamport 时间"), event.LTime],
			["ID", h("code", event.ID)],
		]),
		event.text && copyable(t("Payload", "载荷"), event.text),
		h("div.row.end", button(t("Close", "关闭"), () => box.close()))));
}

const COLUMNS = [
	{ title: t("Name", "名称"), cell: (event) => button(event.Name, () => inspect(event), "link") },
	{ title: t("Payload", "载荷"), cell: (event) => h("code", event.text), width: "35%", isMinor: true },
	{ title: t("For", "接收者"), cell: audience, isMinor: true },
	{ title: t("Fired", "触发时间"), width: "9rem",
		cell: (event) => h("span.quiet", event.time ? ago(event.time) : t("unknown", "未知")) },
];

export default function ({ main, signal }) {
	let events = [];
	const rows = list({
		label: t("Events", "事件"), columns: COLUMNS, key: (event) => event.ID, signal,
		empty: () => events.length > 0 ? t("No event matches.", "没有匹配的事件。") : t(
			"No events to show. Firing an event runs the watch handlers for that event, for example to start a deployment or a reload.",
			"没有可显示的事件。触发事件可运行监听它的处理程序，例如部署或重新加载。"),
	});
	const draw = () => {
		const wanted = parameter("search").toLowerCase();

		rows.show(events.filter((event) => `${event.Name} ${event.text}`.toLowerCase().includes(wanted)));
	};
	const add = (heard) => {
		const known = new Map(events.map((event) => [event.ID, event]));

		for (const event of heard)
			known.set(event.ID, { ...known.get(event.ID), ...event, text: payloadRead(event) });
		events = [...known.values()].sort((a, b) => b.LTime - a.LTime).slice(0, EVENTS_MAX);
		draw();
	};
	/* An agent lists the events of its own datacenter, whichever is asked for. */
	const load = poll(signal, LIST_MS, async () => add(remote() ? [] : await ask("event/list", { signal })));

	main.append(heading(t("Events", "事件"), { actions: button(t("Fire an event", "触发事件"), () => fire(load), "primary") }),
		h("div.row", search(t("Search events", "搜索事件"), draw)), rows);
	stream(signal, "kind=event&past", (changes) => add(changes.map(({ New, Time }) => ({ ...New, time: Time }))), load);
}
