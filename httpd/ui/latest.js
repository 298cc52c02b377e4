/* The card of the overview that tells the latest changes as they happen. */
import { h, patch } from "./dom.js";
import { checkState } from "./health.js";
import { itemHref } from "./kv.js";
import { loader, stream } from "./live.js";
import { href } from "./place.js";
import { language, number, t } from "./text.js";
import { button, empty, status } from "./widgets.js";

const SHOWN = 10;
const PAST = 50; // more, since some share a line or may not be read

/* The title of each kind, and a function that returns the name and the address of a thing. */
const KINDS = {
	kv: [t("key", "键"), (c) => [c.Key, itemHref({ key: c.Key, isFolder: c.Key.endsWith("/") })]],
	service: [t("service", "服务"), (c) => [c.ServiceID, href("services", c.Service)]],
	check: [t("check", "检查"), (c, thing) => c.Service ?
		[`${c.ServiceID}: ${thing.Name}`, href("services", c.Service)] :
		[`${c.Node}: ${thing.Name}`, href("nodes", c.Node)]],
	node: [t("node", "节点"), (c) => [c.Node, href("nodes", c.Node)]],
	session: [t("session", "会话"), (c, thing) => [thing.Name || c.ID, href("nodes", c.Node)]],
	query: [t("query", "查询"), (c) => [c.Name || c.ID, href("queries")]],
	event: [t("event", "事件"), (c) => [c.Name, href("events")]],
	intention: [t("intention", "意图"), (c, thing) =>
		[`${thing.SourceName} → ${thing.DestinationName}`, href("intentions")]],
	config: [t("entry", "条目"), (c, thing) => [`${thing.Kind}/${thing.Name}`, href("intentions", "entries")]],
};

function outcome({ Kind, Old, New }) {
	if (!New)
		return t("deleted", "已删除");
	if (Kind === "event")
		return t("fired", "已触发");
	if (Kind === "check" && Old?.Status !== New.Status)
		return status(checkState(New));
	if (Kind === "kv" && (Old?.Session ?? "") !== (New.Session ?? ""))
		return New.Session ? t("locked", "已加锁") : t("unlocked", "已解锁");
	return Old ? t("changed", "已修改") : t("added", "已添加");
}

function clock(time) {
	const date = new Date(time);

	return h("time", { datetime: time, title: date.toLocaleString(language) },
		date.toDateString() === new Date().toDateString() ? date.toTimeString().slice(0, 8) :
			date.toLocaleDateString(language, { month: "short", day: "numeric" }));
}

function line({ change, others }) {
	const [title, describe] = KINDS[change.Kind];
	const [name, address] = describe(change, change.New ?? change.Old);

	return h("li", { "data-key": change.Index + name }, clock(change.Time), h("span.kind", title),
		h("span.name", { title: name }, h("a", { href: address }, name)),
		others > 0 && h("span.tag", t(`and ${number(others)} more`, `及另外 ${number(others)} 个`)),
		h("span.outcome", outcome(change)));
}

/* Like changes of one write share a line. */
function note(lines, change) {
	const likeness = [change.Index, change.Kind, change.Action, !change.Old, change.New?.Status].join();

	if (lines[0]?.likeness === likeness)
		lines[0].others++;
	else if (KINDS[change.Kind] && lines.unshift({ change, likeness, others: 0 }) > SHOWN)
		lines.pop();
}

/* Returns the card, and passes all changes on to onChanges(). */
export function latest(signal, onChanges) {
	const top = h("div.heading"), body = h("div");
	let lines = [], isPaused = false;

	/* A link stays where it is while the pointer is on it. */
	const draw = loader(signal, async () => {
		if (!isPaused && !body.querySelector("a:hover"))
			patch(body, lines.length > 0 ? h("ol.latest", { onpointerout: () => setTimeout(draw) }, lines.map(line)) :
				empty(t("Changes of keys, services and checks appear here as they happen, if the servers run proconsul.",
					"若服务器运行 proconsul，键、服务和检查的变更会实时显示在这里。")));
	});
	const topDraw = () => patch(top, h("h2", t("Latest changes", "最新变更")),
		button(isPaused ? t("Resume", "继续") : t("Pause", "暂停"), () => {
			isPaused = !isPaused;
			topDraw();
			draw();
		}, "small"));
	const query = () => {
		lines = [];
		return "past=" + PAST;
	};

	topDraw();
	stream(signal, query, (changes) => {
		for (const change of changes)
			note(lines, change);
		draw();
		onChanges(changes);
	}, draw);
	return h("section.card", top, body);
}
