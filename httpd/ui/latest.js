/* The card of the overview that tells the latest changes as they happen. */
import { h, patch } from "./dom.js";
import { checkState } from "./health.js";
import { itemHref } from "./kv.js";
import { loader, stream } from "./live.js";
import { href } from "./place.js";
import { count, language, number, t } from "./text.js";
import { button, empty, status } from "./widgets.js";

const SHOWN = 10;
const SOURCE_LINES_MAX = 3;
const PAST = 50; // more, since some share a line or may not be read
const BUSY_PAST = 2000; // to see behind a busy writer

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

function line({ change, others, before, times }) {
	const [title, describe] = KINDS[change.Kind];
	const [name, address] = describe(change, change.New ?? change.Old);
	const more = others + before;

	return h("li", { "data-key": change.Index + name }, clock(change.Time), h("span.kind", title),
		h("span.name", { title: name }, h("a", { href: address }, name)),
		times > 1 && h("span.tag", count(times, "change", "次变更")),
		more > 0 && h("span.tag", t(`and ${number(more)} more`, `及另外 ${number(more)} 个`)),
		change.TokenName && h("span.author.quiet", { title: `${change.TokenName} (${change.Accessor})` }, change.TokenName),
		h("span.outcome", outcome(change)));
}

/* The stream names few writers, so a top folder, a service or else a kind stands for one. */
function sourceOf({ Kind, Key, Service }) {
	return Kind + " " + (Key?.slice(0, Key.indexOf("/") + 1) ?? Service ?? "");
}

/*
 * Like changes of one write share a line, and so do all changes of one thing.
 * The last line that a source may have also counts its earlier changes.
 */
function note(lines, change) {
	const likeness = [change.Index, change.Kind, change.Action, !change.Old, change.New?.Status].join();
	const thing = JSON.stringify([change.Kind, change.Key, change.Node, change.ServiceID, change.CheckID,
		change.Kind === "event" ? change.Name : change.ID]);
	const source = sourceOf(change);

	if (lines[0]?.likeness === likeness) {
		lines[0].others++;
		return;
	}
	const at = lines.findIndex((other) => other.thing === thing);
	const [earlier] = at < 0 ? [] : lines.splice(at, 1);

	lines.unshift({ change, likeness, thing, source, others: 0, before: earlier?.before ?? 0, times: (earlier?.times ?? 0) + 1 });
	const [last, surplus] = lines.filter((other) => other.source === source).slice(SOURCE_LINES_MAX - 1);

	if (surplus) {
		last.before += surplus.before + surplus.others + surplus.times;
		lines.splice(lines.indexOf(surplus), 1);
	}
	lines.splice(SHOWN);
}

/* Returns the card, and passes all changes on to onChanges(). */
export function latest(signal, onChanges) {
	const top = h("div.heading"), body = h("div");
	let lines = [], isPaused = false, isReady = false;

	/* A link stays where it is while the pointer is on it. */
	const draw = loader(signal, async () => {
		if (isReady && !isPaused && !body.querySelector("a:hover"))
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

	/* If the past that was asked for has folded into few lines, ask once for more. */
	function begin(past) {
		const own = new AbortController();
		let told;
		const query = () => {
			[lines, told, isReady] = [[], 0, false];
			return "past=" + past;
		};

		stream(AbortSignal.any([signal, own.signal]), query, (changes) => {
			told += changes.length;
			for (const change of changes.filter(({ Kind }) => KINDS[Kind]))
				note(lines, change);
			draw();
			onChanges(changes);
		}, () => {
			isReady = past === BUSY_PAST || lines.length === SHOWN || told < PAST / 2;
			draw();
			if (!isReady) {
				own.abort();
				begin(BUSY_PAST);
			}
		});
	}

	topDraw();
	begin(PAST);
	return h("section.card", top, body);
}
