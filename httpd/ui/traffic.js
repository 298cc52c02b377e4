/* Says what follows from taking an instance out of traffic, or from putting it back. */
import { allChecks, failingNames, stateOf } from "./health.js";
import { instancesRead, isDown } from "./instances.js";
import { nameOf } from "./runners.js";
import { t } from "./text.js";
import { announce, notice } from "./widgets.js";

/** @typedef {import("./instances.js").Instance} Instance */

/**
 * Returns an instance as it is now, and the others of its service. Returns neither if they cannot be read.
 * @param {Instance} instance
 */
async function freshRead(instance) {
	const [all] = await instancesRead(instance.Service.Service).catch(() => [[]]);
	const own = all.find((row) => row.Node.Node === instance.Node.Node && nameOf(row) === nameOf(instance));

	return { own, others: all.filter((row) => row !== own) };
}

/**
 * Returns a warning if the service has no healthy instance besides this one.
 * @param {Instance} instance
 */
export async function lastWarning(instance) {
	const { own, others } = await freshRead(instance), name = instance.Service.Service;

	return own && !isDown([stateOf(own.Checks)]) && isDown(others.map((row) => stateOf(row.Checks))) && notice("warning", t(
		`No other healthy instance of ${name} was found, so the service will be down.`, `未找到 ${name} 的其他健康实例，因此该服务将不可用。`));
}

/**
 * Returns a warning if checks of an instance that is out of traffic fail.
 * @param {Instance} instance
 */
export function failingWarning(instance) {
	const names = failingNames(allChecks(instance));

	return names && notice("warning", t(`These health checks are failing: ${names}`, `以下健康检查未通过：${names}`));
}

/**
 * Say whether an instance that was just put back gets traffic.
 * @param {Instance} instance
 */
export async function returnAnnounce(instance) {
	const { own } = await freshRead(instance), names = own && failingNames(allChecks(own));

	if (!own)
		announce(t("The instance is put back, but its health could not be read.", "实例已恢复，但无法读取其健康状态。"));
	else if (names)
		announce(t(`The instance is put back, but these health checks are failing: ${names}`, `实例已恢复，但以下健康检查未通过：${names}`));
	else if (isDown([stateOf(own.Checks)]))
		announce(t("The instance is put back, but it is still in maintenance or not healthy.", "实例已恢复，但仍处于维护中或不健康。"));
	else
		announce(t("The instance is back in traffic.", "实例已恢复流量。"));
}
