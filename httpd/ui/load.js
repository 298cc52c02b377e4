/* The heaviest callers of the servers in the last minute, and the limits that are in force. */
import { ask, remote } from "./api.js";
import { h, patch } from "./dom.js";
import { folderHref } from "./kv.js";
import { poll } from "./live.js";
import { parameter } from "./place.js";
import { count, number, PROGRAM, t } from "./text.js";
import { ago, card, empty, filter, heading, lacking, link, notice, table } from "./widgets.js";

/**
 * @typedef {"TimeMicros" | "Calls" | "Bytes"} Measure
 * @typedef {Record<Measure, number> & { Name: string, Description?: string, TokenName?: string, Method?: string,
 *   Kind?: string, Hidden?: boolean, Refused: number }} Row
 * @typedef {{ Servers: { Name: string, Error?: string }[], Total: Row, Tokens: Row[], Agents: Row[],
 *   Subjects: Row[] }} Top
 * @typedef {{ Kind: string, Name: string, ReadRate: number, WriteRate: number, Expires: string }} Limit
 */

const REFRESH_MS = 3000;
const SHOWN = 10;
const UUID_LENGTH = 36;

/** @type {Record<string, Measure>} by the parameter `by` */
const MEASURES = { calls: "Calls", bytes: "Bytes" };

/** @param {number} micros */
function time(micros) {
	return micros < 1e6 ? (micros / 1e3).toFixed(1) + " ms" : (micros / 1e6).toFixed(1) + " s";
}

/** @param {number} bytes */
function size(bytes) {
	return bytes < 2 ** 20 ? (bytes / 2 ** 10).toFixed(1) + " KiB" : (bytes / 2 ** 20).toFixed(1) + " MiB";
}

/** @param {{ Name: string, Description?: string, TokenName?: string }} row */
function tokenCell({ Name, Description, TokenName }) {
	if (!Name || Name === "unknown")
		return h("span.quiet", Name ? t("unknown tokens", "未知令牌") : t("no token needed", "无需令牌"));
	const code = h("code", Name);

	/* Tokens of the configuration have a word as their accessor, and no view. */
	return [TokenName && h("div", TokenName), Name.length === UUID_LENGTH ? link(code, "acls", "tokens", Name) : code,
		Description && h("div", h("small", Description))];
}

/** @param {Row} row */
function agentCell({ Name, Description }) {
	if (!Name)
		return h("span.quiet", t("unknown address", "地址未知"));
	return [Description && [link(Description, "nodes", Description), " "], h("code.address", Name)];
}

/** @param {Row} row */
function subjectCell({ Name, Method, Kind, Hidden }) {
	let name = Name;

	if (Hidden)
		name = h("span.quiet", t("names hidden from your token by ACLs", "因 ACL 而对令牌隐藏的名称"));
	else if (Name && Kind === "service")
		name = link(Name, "services", Name);
	else if (Kind === "key" && Name.endsWith("/"))
		name = h("a", { href: folderHref(Name) }, Name);
	return [h("span.tag", Method), name];
}

/**
 * @param {string} title
 * @param {Row[]} rows
 * @param {(row: Row) => unknown} cell
 * @param {Row} total
 */
function heaviestCard(title, rows, cell, total) {
	const by = MEASURES[parameter("by")] ?? "TimeMicros";
	const line = (/** @type {Row} */ row) => [cell(row), Math.round(100 * row[by] / (total[by] || 1)) + " %",
		number(row.Calls), row.Refused > 0 && number(row.Refused), time(row.TimeMicros), size(row.Bytes)];

	return card(title, rows.length === 0 ? empty(t("No calls.", "没有调用。")) : h("div.heaviest",
		table([t("Name", "名称"), t("Share", "占比"), t("Calls", "调用"), t("Refused", "被拒绝"), t("Time", "耗时"), t("Bytes", "字节")],
			[...rows].sort((a, b) => b[by] - a[by]).slice(0, SHOWN).map(line))));
}

/** @param {Top} top */
function summary({ Servers, Total }) {
	const answered = Servers.filter((server) => !server.Error).length;

	return [h("p.total", t(`Load in the last minute on ${answered} of ${Servers.length} servers: `,
		`${Servers.length} 台服务器中的 ${answered} 台在最近一分钟的负载：`),
	[count(Total.Calls, "call", "次调用"), time(Total.TimeMicros), size(Total.Bytes)].join(" · ")),
	answered < Servers.length && notice("warning", t("These servers are not counted:", "以下服务器未计入："),
		Servers.map(({ Name, Error }) => Error && h("div", h("strong", Name), t(": ", "："), Error)))];
}

/** @param {Limit[]} limits */
function limitsTable(limits) {
	const rate = (/** @type {number} */ value) => value < 0 ? h("span.quiet", t("any", "不限")) : number(value);

	return limits.length > 0 ? table([t("Caller", "调用方"), t("Reads per second", "每秒读取"), t("Writes per second", "每秒写入"), t("Ends", "到期")],
		limits.map(({ Kind, Name, ReadRate, WriteRate, Expires }) => [
			Kind === "token" ? tokenCell({ Name }) : link(Name, "nodes", Name), rate(ReadRate), rate(WriteRate), ago(Expires)])) :
		h("p.quiet", t("No rate limits are set. To limit a caller, run: ", "未设置限流。如需限制某个调用方，请运行："),
			h("code", PROGRAM + " limit -accessor=ID -read=10 -write=1"));
}

/** @param {{ main: HTMLElement, signal: AbortSignal }} view */
export default function ({ main, signal }) {
	const head = h("div.stack"), limits = h("div.stack.limits"), tables = h("div.stack");
	/** @type {Top | undefined} */
	let top;

	function draw() {
		patch(tables, top && [heaviestCard(t("Tokens", "令牌"), top.Tokens, tokenCell, top.Total),
			heaviestCard(t("Agents", "代理"), top.Agents, agentCell, top.Total),
			heaviestCard(t("Services and keys", "服务和键"), top.Subjects, subjectCell, top.Total)]);
	}

	main.append(heading(t("Load", "负载"), { actions: [filter("by", t("Order", "排序"), [["", t("By time", "按耗时")],
		["calls", t("By calls", "按调用")], ["bytes", t("By bytes", "按字节")]], draw)] }), head, limits, tables);
	if (remote()) {
		head.append(empty(t(`To see the load, open the web UI of an agent in ${remote()}.`, `如需查看负载，请打开 ${remote()} 中某个代理的 Web 界面。`)));
		return;
	}
	poll(signal, REFRESH_MS, async () => {
		top = await ask("operator/top", { signal }).catch((error) => error.status === 403 ? undefined : Promise.reject(error));
		patch(head, top ? summary(top) : lacking(t("Viewing the server load and the rate limits", "查看服务器负载和限流"), "operator:read"));
		draw();
	});
	/* The limits are read apart, so that the load is shown even if they cannot be. */
	poll(signal, REFRESH_MS, async () => {
		const content = await ask("operator/limits?stale", { signal }).then(limitsTable, (error) =>
			error.status !== 403 && notice("warning", error.message));

		patch(limits, content && card(t("Active rate limits", "生效中的限流"), content));
	});
}
