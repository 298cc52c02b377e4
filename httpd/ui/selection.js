/* Lets the user select instances of a list, and deregister them together. */
import { readingButton } from "./action.js";
import { deregisterMany } from "./deregister.js";
import { h, patch } from "./dom.js";
import { allChecks, endpoint, stateOf } from "./health.js";
import { number, t } from "./text.js";
import { button, checkbox } from "./widgets.js";

/** @typedef {import("./instances.js").Instance} Instance */

/**
 * An ID may pass to another replica while it is selected, so the address is part of an instance's identity.
 * @param {Instance} instance
 */
function identityOf({ Node, Service }) {
	return JSON.stringify([Node.Node, Service.ID, endpoint(Service, Node)]);
}

/**
 * The leader registers the instances of "consul".
 * @param {Instance} instance
 */
function isRemovable({ Service }) {
	return Service.ID !== "consul";
}

/** @param {Instance} instance */
function isCritical(instance) {
	return stateOf(allChecks(instance)) === "critical";
}

/**
 * Returns the checkbox `all` for the head of a list, box() for each row, the button `allCritical` for the
 * filters above the list, and the `bar` below it.
 * show() is to be called with the rows before they are drawn. redraw() is called when the selection changes.
 * @param {() => void} redraw
 */
export function instanceSelection(redraw) {
	/** @type {Instance[]} */
	let rows = [];
	/** @type {Set<string>} */
	let selected = new Set();

	const bar = h("div.row.selection");
	const all = checkbox(t("Select all", "全选"), false, () => select(rows, all.checked));
	const allCritical = button(t("Select all critical", "选择所有严重实例"), () => select(rows.filter(isCritical), true));

	allCritical.hidden = true;

	/**
	 * @param {Instance[]} some
	 * @param {boolean} isSelected
	 */
	function select(some, isSelected) {
		for (const row of some)
			selected[isSelected ? "add" : "delete"](identityOf(row));
		redraw();
	}

	/** @param {Instance} row */
	function box(row) {
		const { Node: { Node }, Service: { ID } } = row;

		return isRemovable(row) && checkbox(t(`Select ${ID} on ${Node}`, `选择 ${Node} 上的 ${ID}`),
			selected.has(identityOf(row)), () => select([row], !selected.has(identityOf(row))));
	}

	/**
	 * What is no longer listed is no longer selected.
	 * @param {Instance[]} listed
	 */
	function show(listed) {
		rows = listed.filter(isRemovable);
		const chosen = rows.filter((row) => selected.has(identityOf(row))), size = number(chosen.length);

		selected = new Set(chosen.map(identityOf));
		allCritical.hidden = !rows.some(isCritical);
		all.disabled = rows.length === 0;
		all.checked = chosen.length > 0 && chosen.length === rows.length;
		all.indeterminate = chosen.length > 0 && !all.checked;
		bar.classList.toggle("chosen", chosen.length > 0);
		patch(bar, chosen.length > 0 && h("span", { role: "status" }, t(`${size} selected`, `已选 ${size} 项`)),
			chosen.length > 0 && readingButton(t("Deregister…", "注销…"), () => deregisterMany(chosen), "danger"));
	}

	return { all, allCritical, box, bar, show };
}
