/* The list in a destructive dialog. It has all that the action changes, and can be searched. */
import { h } from "./dom.js";
import { number, t } from "./text.js";
import { button, empty } from "./widgets.js";

/**
 * @typedef {object} Row one thing that an action changes
 * @property {string} name identifies it
 * @property {string} [note] follows the name
 * @property {() => unknown} [marks] returns the tags before the name
 * @property {() => unknown} [detail] returns what the row shows when it is unfolded
 * @property {boolean} [isBarred] leaves it out, whatever the user chooses
 */

const UNFOLDED = 5;
const ROWS_AT_ONCE = 50;

/**
 * @param {string} text
 * @param {string} [state] gives the colour
 */
export function mark(text, state) {
	return h("span.tag", { "data-state": state }, text);
}

/**
 * The detail is computed only when the row is unfolded.
 * @param {Row} row
 * @param {boolean} open
 */
function rowBody({ name, note, marks, detail }, open) {
	const line = [marks?.(), h("code", name), note && h("span.quiet", " ", note)];

	if (!detail)
		return h("div", line);
	const body = h("details", { open }, h("summary", line));

	body.addEventListener("toggle", () => body.append(h("div.stack", detail())), { once: true });
	return body;
}

/**
 * @param {Row} row
 * @param {Set<string>} omitted
 */
function rowCheckbox({ name, isBarred }, omitted) {
	return h("input", { type: "checkbox", checked: !isBarred && !omitted.has(name), disabled: isBarred,
		"aria-label": t("Include ", "包含 ") + name, oninput: () => omitted.delete(name) || omitted.add(name) });
}

/**
 * @param {Row[]} rows
 * @param {Set<string> | undefined} omitted
 * @returns {Element[]}
 */
function rowsDraw(rows, omitted, from = 0) {
	const to = from + ROWS_AT_ONCE, rest = number(rows.length - to);
	const lines = rows.slice(from, to).map((row, i) =>
		h("div.affected-row", omitted && rowCheckbox(row, omitted), rowBody(row, from + i < UNFOLDED)));
	const more = button(t(`Show more (${rest} left)`, `显示更多（还有 ${rest} 个）`),
		() => more.replaceWith(...rowsDraw(rows, omitted, to)), "small");

	return to < rows.length ? [...lines, more] : lines;
}

/**
 * With `omitted`, each row has a checkbox, which puts the row's name into that set and takes it out.
 * @param {Row[]} rows
 * @param {string} label
 * @param {Set<string>} [omitted]
 */
export function rowList(rows, label, omitted) {
	/* With the focus in the search field, a phone would cover the list with its keyboard. */
	const lines = h("div.affected", { role: "group", tabindex: 0, autofocus: true, "aria-label": label }, rowsDraw(rows, omitted));
	const prompt = t("Search this list", "搜索此列表");

	/** @param {{ target: HTMLInputElement }} event */
	function oninput({ target }) {
		const words = target.value.toLowerCase().split(/\s+/);
		const found = rows.filter(({ name, note = "" }) => words.every((word) => `${name} ${note}`.toLowerCase().includes(word)));
		const hidden = number(rows.length - found.length);

		lines.replaceChildren(...rowsDraw(found, omitted));
		if (found.length < rows.length)
			lines.append(empty(t(`The search hides ${hidden}, but does not leave them out.`, `搜索隐藏了 ${hidden} 个，但并未将其排除。`)));
	}

	return h("div.stack", rows.length > 1 &&
		h("input", { type: "search", "aria-label": prompt, placeholder: prompt, spellcheck: "false", oninput }), lines);
}
