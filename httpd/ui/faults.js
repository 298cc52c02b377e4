/* Groups what is wrong with services and nodes into one fault for each, and weighs it. */
import { plainError } from "./api.js";
import { grouped, nodeKey } from "./catalog.js";
import { h } from "./dom.js";
import { checkState, stateOf, tally } from "./health.js";
import { isDown } from "./instances.js";
import { href } from "./place.js";
import { count, t } from "./text.js";
import { link } from "./widgets.js";

/**
 * @typedef {import("./instances.js").Check} Check
 * @typedef {import("./instances.js").Rated} Rated
 * @typedef {{ since: (check: Check) => string | undefined }} Ages
 * @typedef {{ key?: string, lead?: unknown, detail?: string, advice?: string, isCondition?: boolean, since?: string }} Cause
 * @typedef {{ key: string, state: string, weight: number, subject: unknown, what: string,
 *   remark: unknown, causes: Cause[], more: string }} Fault `more` is the address that has all causes
 * @typedef {{ Node: string, state: string, what: string, cause: Cause }} Finding about a node
 */

/* The heavier fault comes first. A degraded service adds the share of instances that it has lost. */
export const WEIGHTS = { leaderless: 6, down: 5, critical: 4, degraded: 2, warning: 1 };

export const HAS_FAILED = t("has failed", "已故障");

/**
 * @param {Check} check
 * @param {Ages} ages
 * @returns {Cause}
 */
export function checkCause(check, ages) {
	const { Node, ServiceName, ServiceID, Output, Notes } = check;
	const texts = checkState(check) === "maintenance" ? [Notes, Output] : [Output || Notes];

	return {
		key: Node + "/" + check.CheckID,
		lead: [ServiceID && [link(ServiceID, "services", ServiceName, "instances", Node, ServiceID),
			h("span.quiet", t(" on ", " 位于 "))], link(Node, "nodes", Node), " ", h("span.tag", check.Name)],
		detail: plainError(texts.filter(Boolean).join(" · ")),
		since: ages.since(check),
	};
}

/** @param {Rated} service */
function downWords({ Name, states, failing }) {
	const isOfSidecar = (/** @type {Check} */ check) => check.ServiceID && check.ServiceName !== Name;

	if (states.every((state) => state === "maintenance"))
		return t("is down: all instances are in maintenance or were taken out of traffic", "不可用：所有实例都在维护中或已摘除流量");
	return isDown(failing.map((checks) => stateOf(checks.filter((check) => !isOfSidecar(check))))) ?
		t("is down", "不可用") : t("is down in the mesh because of failing sidecars", "因边车故障而在网格中不可用");
}

/**
 * Maintenance is no fault while an instance is left, and what a node does to its services is the node's.
 * @param {Rated} service
 * @param {Ages} ages
 * @returns {Fault[]}
 */
export function serviceFaults(service, ages) {
	const { Name, states, failing } = service, isOut = isDown(states);
	/* An instance in maintenance has only that as its cause. */
	const checksOf = (/** @type {string} */ state) => failing.filter((_, i) => states[i] === state).flat()
		.filter((check) => state !== "maintenance" || checkState(check) === state);
	const checks = new Set(["critical", "warning", ...isOut ? ["maintenance"] : []].flatMap(checksOf));
	const lost = states.filter((state) => state === "critical").length;

	if (!isOut && ![...checks].some((check) => check.ServiceID))
		return [];
	const [weight, what] = isOut ? [WEIGHTS.down, downWords(service)] :
		lost > 0 ? [WEIGHTS.degraded + lost / states.length, t("is degraded", "部分不可用")] :
			[WEIGHTS.warning, t("has a warning", "有警告")];

	return [{ key: "service/" + Name, state: isOut ? "critical" : "warning", weight, what,
		subject: link(Name, "services", Name), remark: tally(states), more: href("services", Name),
		causes: [...checks].map((check) => checkCause(check, ages)) }];
}

/**
 * @param {Check} check
 * @param {Ages} ages
 * @returns {Finding}
 */
function checkFinding(check, ages) {
	const state = checkState(check);

	return { Node: check.Node, state, cause: { ...checkCause(check, ages), lead: h("span.tag", check.Name) },
		what: check.CheckID === "serfHealth" ? HAS_FAILED :
			state === "warning" ? t("has a warning", "有警告") : t("has a failing check", "健康检查失败") };
}

/**
 * Returns a fault for each node whose own checks fail, or about which there are other findings.
 * @param {Check[]} checks all that fail
 * @param {Finding[]} others
 * @param {Rated[]} services
 * @param {Ages} ages
 * @returns {Fault[]}
 */
export function nodeFaults(checks, others, services, ages) {
	const own = checks.filter((check) => !check.ServiceID);
	const resting = new Set(own.filter((check) => checkState(check) === "maintenance").map(nodeKey));
	const struck = new Set(own.filter((check) => checkState(check) === "critical").map(nodeKey));
	const instances = grouped(services.flatMap(({ Nodes }) => Nodes), (/** @type {string} */ Node) => nodeKey({ Node }));
	/* Maintenance excuses a failed node, but not a server that the others miss. */
	const findings = [...own.map((check) => checkFinding(check, ages)), ...others]
		.filter((one) => !resting.has(nodeKey(one)) || one.what !== HAS_FAILED && others.includes(one));
	/** @type {Map<string, Finding[]>} */
	const ofNode = grouped(findings, nodeKey);

	return [...ofNode].map(([key, all]) => {
		const failure = all.find(({ what }) => what === HAS_FAILED);
		const worst = failure ?? all.find(({ state }) => state === "critical") ?? all[0];
		const size = struck.has(key) ? instances.get(key)?.length : 0;

		return { key: "node/" + key, state: worst.state, what: worst.what,
			weight: worst.state === "critical" ? WEIGHTS.critical : WEIGHTS.warning,
			subject: link(worst.Node, "nodes", worst.Node), more: href("nodes", worst.Node),
			remark: size > 0 && t("affects ", "影响 ") + count(size, "instance", "个实例"),
			/* A failure explains the node's checks. The agent's conditions always show. */
			causes: all.filter((one) => !failure || one === failure || one.cause.isCondition)
				.map((one) => ({ ...one.cause, lead: one.what === worst.what || one.cause.key ? one.cause.lead :
					[h("span.tag", one.what), one.cause.lead] })) };
	});
}
