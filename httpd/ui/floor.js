/* The floor of a service: while too few instances are healthy, callers also get failing ones. */
import { action, cli } from "./action.js";
import { get } from "./api.js";
import { removalAsk } from "./confirm.js";
import { h, patch } from "./dom.js";
import { poll } from "./live.js";
import { t } from "./text.js";
import { button, field, notice } from "./widgets.js";

const REFRESH_MS = 5000; // no stream tells of floors

/**
 * @param {string} name
 * @param {number} percent 0 if the service has no floor yet
 * @param {() => void} then
 */
function floorSet(name, percent, then) {
	action({ title: t(`Protect ${name} from mass failure`, `为 ${name} 设置大面积故障保护`), verb: t("Set", "设置"), isDangerous: false, then,
		done: t("The service is protected from mass failure of its health checks.", "已保护该服务免受健康检查大面积失败的影响。"),
		content: [
			h("p", t("If the share of healthy instances falls below this percentage, then DNS, ?passing, prepared queries and the mesh also return " +
				"failing instances, except those that are in maintenance, are out of traffic, or have never passed their checks.",
			"健康实例的比例低于此值时，DNS、?passing、预设查询和服务网格也会返回检查失败的实例，但不包括维护中、已摘除流量或从未通过检查的实例。")),
			notice("warning", t("Do not protect a service whose health checks are meant to pass on only one instance, such as the primary of a database: " +
				"callers would reach the replicas.", "请勿为健康检查本应只在一个实例上通过的服务（如数据库主库）设置保护，否则调用方会连到从库。")),
			field(t("Percent", "百分比"), h("input", { name: "percent", type: "number", min: 1, max: 100, required: true, value: percent || 50 }),
				t("In the command line and the manual, this minimum percentage of healthy instances is called the floor.", "在命令行和手册中，这一健康实例的最低比例称为 floor。")),
		],
		request: (/** @type {{ percent: string }} */ values) =>
			({ method: "PUT", path: `catalog/floors/${encodeURIComponent(name)}?percent=${Number(values.percent)}` }),
		command: (/** @type {{ percent: string }} */ values) => cli("protect", "-service=" + name, "-floor=" + Number(values.percent)) });
}

/**
 * Returns 0 if the service has no floor.
 * @param {{ Name: string, Percent: number }[]} floors
 * @param {string} name
 */
function percentOf(floors, name) {
	return floors.find(({ Name }) => Name.toLowerCase() === name.toLowerCase())?.Percent ?? 0;
}

/**
 * @param {string} name
 * @param {number} percent
 * @param {() => void} onDone
 */
function floorRemove(name, percent, onDone) {
	const read = () => get("catalog/floors").then((floors) => percentOf(floors, name)).then((Percent) => Percent ? { Percent } : null);

	removalAsk({ Percent: percent }, read, ({ Percent }) => ({ name: t(`the floor of ${name}`, `${name} 的保护阈值`), onDone,
		title: t(`Protection of ${name} below ${Percent} %`, `${name} 的保护阈值：${Percent}%`), verb: t("Remove", "移除"),
		done: t("The protection is removed.", "保护已移除。"),
		content: h("p", t("Callers will no longer get failing instances, even if no healthy instance is left.", "调用方将不再获得检查失败的实例，即使已没有健康实例。")),
		request: { method: "DELETE", path: "catalog/floors/" + encodeURIComponent(name) },
		command: cli("protect", "-service=" + name, "-remove") }));
}

/**
 * Returns whether the servers hand out failing instances, for the name itself or in the mesh.
 * @param {string} name
 * @param {AbortSignal} signal
 */
async function isHolding(name, signal) {
	const answers = await Promise.all(["service", "connect"].map((kind) => get(`health/${kind}/${encodeURIComponent(name)}?passing`,
		signal, (/** @type {string} */ _, /** @type {Response} */ response) => response.headers.has("X-Consul-Floor"))));

	return answers.some(Boolean);
}

/**
 * Returns the `controls` of the floor and the `mark` that it holds, which keep themselves
 * up to date. recheck() is to be called when the instances have changed.
 * @param {string} name
 * @param {AbortSignal} signal
 */
export function floorFollow(name, signal) {
	const controls = h("div.row.floor"), mark = h("div.holding", { role: "status" });
	let percent = 0;
	let areKept = true; // Consul's servers keep no floors

	const refresh = poll(signal, REFRESH_MS, async () => {
		/** @type {{ Name: string, Percent: number }[] | null | false} */
		const floors = areKept && await get("catalog/floors", signal).catch((error) => error.status === 501 ? null : Promise.reject(error));

		areKept = Boolean(floors);
		if (!floors)
			return;
		percent = percentOf(floors, name);
		patch(controls, percent > 0 && h("span.tag", t(`Protected when less than ${percent} % of instances are healthy`, `健康实例少于 ${percent}% 时启用保护`)),
			button(percent ? t("Change protection", "修改保护") : t("Protect from mass failure", "设置大面积故障保护"),
				() => floorSet(name, percent, refresh)),
			percent > 0 && button(t("Remove protection", "移除保护"), () => floorRemove(name, percent, refresh), "danger"));
		patch(mark, percent > 0 && await isHolding(name, signal) && notice("warning", h("strong", t("The protection from mass failure is in effect. ", "大面积故障保护正在生效。")),
			t(`Less than ${percent} % of the instances pass their health checks, so callers also get failing instances.`,
				`通过检查的实例不足 ${percent}%，因此调用方也会获得检查失败的实例。`)));
	});

	return { controls, mark, recheck: () => percent > 0 && refresh() };
}
