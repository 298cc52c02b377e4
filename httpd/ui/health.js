/* The states of instances and nodes, and how the views of both show them. */
import { isAt } from "./addresses.js";
import { plainError } from "./api.js";
import { h, patch } from "./dom.js";
import { list, ranked } from "./list.js";
import { parameter } from "./place.js";
import { isShared, nameOf, notRun, realChecks } from "./runners.js";
import { number, t } from "./text.js";
import { STATES, ago, card, empty, filter, folding, link, notice, search, select, status, table, tags } from "./widgets.js";

/* Maintenance comes first, because it explains the failures that go with it. */
const PRECEDENCE = ["maintenance", "critical", "warning", "passing"];

export function checkState(check) {
	if (/^_(node_maintenance$|service_(maintenance|drain):)/.test(check.CheckID))
		return "maintenance";
	return PRECEDENCE.includes(check.Status) ? check.Status : "critical";
}

/* Returns the state of a thing that has these checks. */
export function stateOf(checks) {
	const states = checks.map(checkState);

	return PRECEDENCE.find((state) => states.includes(state)) ?? "passing";
}

/* Returns the place of the worst of these states in the order of urgency. */
export function urgency(states) {
	return Object.keys(STATES).findIndex((state) => state === "passing" || states.includes(state));
}

/**
 * Returns the checks of an instance and of its sidecars.
 * @param {import("./instances.js").Instance} instance
 */
export function allChecks({ Checks, Sidecars }) {
	return Checks.concat(Sidecars?.flatMap((sidecar) => sidecar.Checks.filter((check) => check.ServiceID)) ?? []);
}

/* Shows the sidecars of an instance, each as a link in its state. */
export function sidecarStates({ Node, Sidecars }) {
	return Sidecars?.map(({ Service, Checks }) => status(stateOf(Checks),
		link(h("span.word", STATES[stateOf(Checks)]), "services", Service.Service, "instances", Node.Node, Service.ID)));
}

/* Shows how often each state occurs: "1 critical  9 passing". */
export function tally(states) {
	return Object.entries(STATES).map(([state, word]) => {
		const { length } = states.filter((other) => other === state);

		return length > 0 && status(state, [number(length), h("span.word", ` ${word} `)]);
	});
}

/* Returns the names of the critical checks. An alias only repeats others, also their maintenance. */
export function failingNames(checks) {
	return checks.filter((check) => checkState(check) === "critical" && check.Type !== "alias")
		.map((check) => check.Name || check.CheckID).join(t(", ", "、"));
}

/* Shows the check that decides the state, unless all pass: with its age or, without `ages`, its instance. */
export function cause(checks, ages) {
	const state = stateOf(checks);

	if (state === "passing")
		return null;
	const check = checks.find((other) => checkState(other) === state);
	const lead = ages ? ages.since(check) && ago(ages.since(check)) : check.ServiceID;
	const text = plainError(state === "maintenance" && check.Notes || check.Output || check.Notes || check.Name);
	const failing = state === "maintenance" && failingNames(checks);

	return [failing && status("critical", t(`also failing: ${failing}`, `同时失败的检查：${failing}`)),
		h("span.quiet", lead && [lead, " · "], text !== check.Name && [check.Name || check.CheckID, t(": ", "：")]), folding(text)];
}

const NOT_RUN = t("not run", "无人执行");

/** Shows the checks of a row of /v1/health/service that nobody runs. */
function notRunCause({ Node, Checks }) {
	const names = notRun(Checks, Node).map((check) => check.Name || check.CheckID);

	return names.length > 0 && h("span.quiet", t("No agent runs the check: ", "没有代理执行此检查："), names.join(", "));
}

/** An agent's instance at least fails with its node, but a shared one has no machine that could. */
function uncheckedCause({ Checks }) {
	return isShared(Checks) && realChecks(Checks).length === 0 && [h("span.tag", { "data-state": "warning" }, t("no check", "无检查")),
		h("span.quiet", t("Without a health check, an instance counts as passing even if it is down.", "没有健康检查时，即使实例已停止，也会被视为正常。"))];
}

/** Returns a note if the output of a failing check is among these, since it may name an earlier cause. */
export function outputNote(checks) {
	return checks.some((check) => check.Output && check.CheckID !== "serfHealth" && ["critical", "warning"].includes(checkState(check))) &&
		h("p.quiet", t("The output of a check may be several minutes old: while its status stays the same, agents report a new output only every ",
			"检查的输出可能是几分钟之前的：状态不变时，代理上报新输出的间隔为 "), h("code", "check_update_interval"), t(".", "。"));
}

/** `idle` lists the checks that nobody runs. */
export function checksCard(title, checks, ages, idle = []) {
	const row = (check) => [
		[status(checkState(check)), idle.includes(check) && [h("br"), h("span.tag", { "data-state": "warning" }, NOT_RUN)]],
		[check.Name || check.CheckID, h("br"), h("small", check.CheckID)],
		ages.since(check) ? ago(ages.since(check)) : h("span.quiet", t("not recorded", "无记录")),
		[check.Output && h("pre", { tabindex: 0 }, plainError(check.Output)), check.Notes && h("p", check.Notes)],
	];

	return card(title, idle.length > 0 && notice("warning", t(
		"No agent runs the checks that are marked “not run”, so they keep their status until they are registered again. " +
		"To have the servers run these checks, set shared_services = true on all servers, and register the instance through " +
		"/v1/agent/service/register instead of directly in the catalog. Alternatively, run consul-esm.",
		"标有“无人执行”的检查没有代理执行，重新注册之前状态不会改变。如需由服务器执行，请在所有服务器上设置 shared_services = true，" +
		"并改用 /v1/agent/service/register 注册实例，而不是直接写入目录；也可以运行 consul-esm。")),
	checks.length === 0 ?
		empty(t("There are no health checks, so the status counts as passing.", "没有健康检查，视为正常。")) :
		h("div.checks", table([t("State", "状态"), t("Check", "检查"),
			t("Changed", "变更时间"), t("Output", "输出")], ranked(checks, (check) => urgency([checkState(check)])).map(row))),
	outputNote(checks));
}

/**
 * Returns the address at which an instance on this node is reached.
 * @param {{ Address?: string, Port?: number }} service
 */
export function endpoint({ Address, Port }, node) {
	const host = Address || node.Address;

	if (!Port)
		return host;
	return host.includes(":") ? `[${host}]:${Port}` : `${host}:${Port}`;
}

export function stateColumn(state) {
	return { title: t("State", "状态"), width: "var(--state-width)",
		cell: (row) => status(state(row), h("span.word", STATES[state(row)])) };
}

/*
 * Returns a list for rows of /v1/health/service, with the column `second` after the ID. Only a list.meshed
 * shows sidecars. `selection` is that of selection.js.
 */
export function instanceList({ second, action, selection, ages, ...rest }) {
	const columns = [
		{ title: h("div.pick", selection.all, h("span", t("Instance", "实例"))), cell: (row) => h("div.pick", selection.box(row),
			link(row.Service.ID, "services", row.Service.Service, "instances", row.Node.Node, nameOf(row))) },
		{ ...second, width: "20%", look: "second" },
		{ title: t("Address", "地址"), width: "16%", isMinor: true,
			cell: ({ Node, Service }) => h("code", endpoint(Service, Node)) },
		{ title: t("Tags", "标签"), width: "var(--tags-width)", isMinor: true, cell: (row) => tags(row.Service.Tags) },
		stateColumn((row) => stateOf(allChecks(row))),
		{ title: t("Sidecar", "边车"), width: "var(--state-width)", look: "sidecars", cell: sidecarStates },
		{ title: t("Traffic", "流量"), width: "6.5rem", look: "action", cell: (row) => action(row, true) },
		{ title: t("Cause", "原因"), look: "below", cell: (row) => cause(allChecks(row), ages) ?? (notRunCause(row) || uncheckedCause(row)) },
	];

	return list({ ...rest, columns, label: t("Instances", "实例"), wraps: true, isSteady: true,
		key: (row) => JSON.stringify([row.Node.Node, row.Service.ID]), rank: (row) => urgency([stateOf(allChecks(row))]) });
}

/* Returns metadata as "key=value", without the empty segment that every agent has. */
export function pairs(meta) {
	return Object.entries(meta ?? {}).map((pair) => pair.join("="))
		.filter((text) => text !== "consul-network-segment=");
}

/* --- Filters. --- */

export function stateFilter(onChange) {
	return filter("state", t("State", "状态"),
		[["", t("Any state", "所有状态")], ...Object.entries(STATES)], onChange);
}

/* There may be thousands of values(), so they are listed only when it gets the focus. */
export function valueFilter(name, values, onChange) {
	const [label, any] = name === "tag" ? [t("Tag", "标签"), t("Any tag", "所有标签")] :
		[t("Node", "节点"), t("Any node", "所有节点")];
	const choices = (all) => [...new Set(["", parameter(name), ...all])].sort()
		.map((value) => [value, value || any]);
	const control = filter(name, label, choices([]), onChange);

	control.onfocus = () => {
		patch(control, [...select({}, choices(values())).options]);
		control.value = parameter(name);
	};
	return control;
}

/*
 * Returns the rows that the address asks for. `traits` has a function for each
 * filter, which returns the values of a row. Each word of the search must be
 * part of one of its values.
 */
export function filtered(rows, { search: textsOf, ...traits }) {
	const words = parameter("search").toLowerCase().match(/\S+/g) ?? [];
	const chosen = Object.entries(traits).map(([name, values]) => [parameter(name), values]);

	return rows.filter((row) =>
		chosen.every(([value, values]) => !value || values(row)?.includes(value)) &&
		words.every((word) => textsOf(row).flat().join(" ").toLowerCase().includes(word)));
}

/* Returns the rows of /v1/health/service that the address asks for. secondOf() returns the text of a row's second column. */
export function instancesFiltered(rows, secondOf) {
	const words = parameter("search").toLowerCase().split(/\s+/);
	const wordsAt = (row) => words.filter((word) => isAt(word, row) ?? endpoint(row.Service, row.Node).toLowerCase().includes(word));

	return filtered(rows, {
		search: (row) => [row.Service.ID, secondOf(row), wordsAt(row), row.Service.Tags, pairs(row.Service.Meta)],
		address: (row) => [parameter("address")].filter((word) => isAt(word, row)),
		state: (row) => [stateOf(allChecks(row))],
		tag: (row) => row.Service.Tags,
	});
}

/* Returns the search and the filters for a list of instances(). Only a link of addresses.js chooses an address. */
export function instanceFilters(instances, selection, onChange) {
	return h("div.row.filters", search(t("Search instances", "搜索实例"), onChange), stateFilter(onChange),
		parameter("address") && filter("address", t("Address", "地址"), [["", t("Any address", "所有地址")], [parameter("address")]], onChange),
		valueFilter("tag", () => instances().flatMap((row) => row.Service.Tags ?? []), onChange), selection.allCritical);
}

export const NO_MATCH = t("Nothing matches the search and the filters.", "没有符合搜索和筛选条件的结果。");
