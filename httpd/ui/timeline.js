/*
 * Shows what has happened to the instances of a service in the last hour, as the command `why` does.
 * proconsul/why/events.c has the same rules. The lines come from the stream of ages.js, because a
 * browser allows only six connections to a host.
 */
import { h, patch } from "./dom.js";
import { count, language, number, t } from "./text.js";
import { folding, status, table } from "./widgets.js";

/**
 * @typedef {{ Status?: string, Output?: string, Notes?: string, ServiceID?: string }} Version
 * @typedef {{ Kind: string, Index: number, Time: string, Node: string, ServiceID: string, CheckID?: string, Old: Version | null,
 *   New: Version | null, Accessor?: string, TokenName?: string, Address?: string, ClaimedAddress?: string, Since?: string }} Line
 * @typedef {{ kind: "failure" | "arrival" | "removal" | "pause" | "return" | "other", text: string, state?: string, output?: string }} Meaning
 * @typedef {Meaning & { line: Line }} Happening
 */

const HOUR_MS = 3600 * 1000;
const SHOWN_MAX = 200;
const TITLE = t("In the last hour", "最近一小时");
const STATUSES = ["passing", "warning", "critical"];

/** @type {[RegExp, string, string][]} the ID of a check, and the texts for its beginning and its end */
const MAINTENANCE = [
	[/^_service_drain:/i, t("taken out of traffic", "已摘除流量"), t("put back into traffic", "已恢复流量")],
	[/^_service_maintenance:/i, t("maintenance began", "维护开始"), t("maintenance ended", "维护结束")],
	[/^_node_maintenance$/i, t("the node's maintenance began", "节点维护开始"), t("the node's maintenance ended", "节点维护结束")],
];

/** @param {Version | null} check */
function rankOf(check) {
	const rank = STATUSES.indexOf(check?.Status ?? "passing");

	return rank < 0 ? STATUSES.length - 1 : rank;
}

/**
 * A new check is critical without any output until it has run.
 * @param {Line} line
 * @returns {Meaning | null}
 */
function checkMeaning({ CheckID, Old, New }) {
	const rank = rankOf(New), output = rank > 0 ? New?.Output : "";

	if (!New || rank === rankOf(Old) || !(Old || output))
		return null;
	return { kind: rank > rankOf(Old) ? "failure" : "other", state: STATUSES[rank], output,
		text: t(`${New.ServiceID ? "check" : "the node's check"} "${CheckID}" became ${STATUSES[rank]}`,
			`${New.ServiceID ? "" : "节点的"}检查“${CheckID}”变为${["正常", "警告", "严重"][rank]}`) };
}

/**
 * @param {Line} line
 * @returns {Meaning | null}
 */
function meaningOf(line) {
	const { Kind, CheckID = "", Old, New } = line;
	const texts = MAINTENANCE.find(([id]) => id.test(CheckID));

	if (Kind === "service" && !New)
		return { kind: "removal", text: t("deregistered", "已注销") };
	if (Kind === "service")
		return { kind: Old ? "other" : "arrival", text: Old ? t("registered again, with changes", "重新注册，内容有变化") : t("registered", "已注册") };
	if (!texts)
		return checkMeaning(line);
	if (!Old)
		return { kind: "pause", state: "maintenance", text: texts[1], output: New?.Notes };
	return New ? null : { kind: "return", text: texts[2] };
}

/**
 * Returns the last output of a failure that ends, unless it has been told. A check that never passed has no other event.
 * @param {Line} line
 * @param {Happening[]} events the earlier ones
 * @returns {Meaning | null}
 */
function lastOutput({ Kind, Node, ServiceID, CheckID = "", Old, New }, events) {
	const rank = rankOf(Old);

	if (Kind !== "check" || !Old?.ServiceID || !Old.Output || rank === 0 || Old.Status === New?.Status ||
	    MAINTENANCE.some(([id]) => id.test(CheckID)))
		return null;
	const last = events.filter(({ kind, line }) => line.Node === Node && line.ServiceID === ServiceID &&
		(kind === "arrival" || line.CheckID === CheckID)).at(-1);

	return last?.output === Old.Output ? null : { kind: "other", state: STATUSES[rank], output: Old.Output,
		text: t(`check "${CheckID}" was ${STATUSES[rank]} until then`, `检查“${CheckID}”此前为${["正常", "警告", "严重"][rank]}`) };
}

/** @param {Happening} event */
function writeOf({ line }) {
	return JSON.stringify([line.Index, line.Node, line.ServiceID]);
}

/**
 * The writer of a check's result is only the agent that runs it.
 * @param {Happening} event
 */
function writerCell({ state, line: { TokenName, Accessor, Address, ClaimedAddress } }) {
	const claim = ClaimedAddress ? t(` (claims ${ClaimedAddress})`, `（自称 ${ClaimedAddress}）`) : "";

	return !STATUSES.includes(state ?? "") && [Address && h("div", Address, claim), Accessor && h("small", TokenName ?? Accessor)];
}

/** @param {Happening[]} events the newest first */
function eventsTable(events) {
	const titles = [t("Time", "时间"), t("Instance", "实例"), t("Event", "事件"), t("By", "操作方")];

	return [table(titles, events.slice(0, SHOWN_MAX).map((event) => {
		const { state, text, output, line } = event;

		return [h("time", { datetime: line.Time }, new Date(line.Time).toLocaleTimeString(language)),
			[line.ServiceID, h("div", h("small", line.Node))],
			[state ? status(state, text) : text, output && h("div.quiet", folding(output))], writerCell(event)];
	})), events.length > SHOWN_MAX && h("p.quiet", t(`${number(events.length - SHOWN_MAX)} earlier events are not listed.`,
		`另有 ${number(events.length - SHOWN_MAX)} 个较早的事件未列出。`))];
}

/**
 * Returns the `card`, which stays hidden until the servers have told their past, and the functions that checkAges() calls.
 * @param {string} name of the service
 */
export function serviceTimeline(name) {
	const summary = h("summary"), body = h("div.stack");
	const details = h("details", { ontoggle: draw }, summary, body);
	const card = h("section.card.timeline", { hidden: true }, details);
	/** @type {Happening[]} the oldest first */
	let events = [];
	/** @type {Line | undefined} */
	let ready;

	function draw() {
		const begun = Date.now() - HOUR_MS;

		events = events.filter(({ line }) => Date.parse(line.Time) >= begun);
		/* The checks that show maintenance come and go with their instance. Nobody has then taken it out or put it back. */
		const removals = new Set(events.filter(({ kind }) => kind === "removal").map(writeOf));
		const arrivals = new Set(events.filter(({ kind }) => kind === "arrival").map(writeOf));
		const shown = events.filter((event) => !(event.kind === "return" && removals.has(writeOf(event))) &&
			!(event.kind === "pause" && arrivals.has(writeOf(event)))).reverse();
		const since = new Date(ready?.Since ?? 0);

		card.hidden = false;
		patch(summary, TITLE, t(": ", "："), count(shown.length, "event", "个事件"), t(", ", "，"),
			count(shown.filter(({ kind }) => kind === "failure").length, "failure", "次失败"));
		patch(body, details.hasAttribute("open") && [shown.length > 0 && eventsTable(shown), since.getTime() > begun && h("p.quiet",
			t(`The change log has nothing from before ${since.toLocaleString(language)}.`,
				`变更日志中没有 ${since.toLocaleString(language)} 之前的记录。`))]);
	}

	/* A new connection brings the whole past again. */
	function restart() {
		events = [];
		ready = undefined;
	}

	/** @param {(Line & { Service?: string })[]} lines */
	function take(lines) {
		for (const line of lines) {
			if (line.Kind === "ready")
				ready = line;
			if (line.Service?.toLowerCase() !== name.toLowerCase())
				continue;
			for (const meaning of [lastOutput(line, events), meaningOf(line)])
				if (meaning)
					events.push({ ...meaning, line });
		}
		if (ready)
			draw();
	}

	return { card, restart, take };
}
