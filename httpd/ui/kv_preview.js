/*
 * The dialogs of importing, copying and moving. The entries are compared with the stored keys first.
 * Each is then written by compare-and-set on the version that was shown.
 */
import { dialog, readingButton } from "./action.js";
import { h, patch } from "./dom.js";
import { namedRead } from "./kv.js";
import { bulkAction, keyCount, refuse } from "./kv_actions.js";
import { entryDifference } from "./kv_history.js";
import { isSame } from "./kv_value.js";
import { number, t } from "./text.js";
import { announce, button, notice } from "./widgets.js";

/**
 * An entry with a `source` is moved: that version of that key is deleted in the same step.
 * @typedef {{ Key: string, Value: string, Flags: string, source?: { Key: string, Index: number } }} Entry
 * @typedef {Entry & { old?: Entry & { ModifyIndex: number, Session?: string } }} Change
 *
 * @typedef {object} Plan
 * @property {() => Entry[] | Promise<Entry[]>} read returns the entries, and is called for each comparison
 * @property {string} verb
 * @property {string} done is announced with the number of keys
 * @property {string} nothing is the title if there is nothing to write
 * @property {() => void} [onDone]
 */

const UNFOLDED = 5;
const ROWS_AT_ONCE = 50;

/**
 * Returns the entries with the stored ones. Those that replace a value come first.
 * @param {Entry[]} entries
 * @returns {Promise<Change[]>}
 */
async function compared(entries) {
	const stored = await namedRead(entries.map(({ Key }) => Key));

	return entries.map((entry) => ({ ...entry, old: stored.get(entry.Key) })).sort((a, b) => Number(!a.old) - Number(!b.old));
}

/**
 * Throw if a key has been written since it was compared, so that the writes do not stop halfway.
 * @param {Change[]} changes
 */
async function staleRefuse(changes) {
	const stored = await namedRead(changes.map(({ Key }) => Key));

	refuse(changes.filter(({ Key, old }) => stored.get(Key)?.ModifyIndex !== old?.ModifyIndex).map(({ Key }) => Key),
		t("Nothing was written, because somebody else has changed these keys in the meantime:", "未写入任何内容，因为以下键已被他人修改："));
}

/**
 * The difference is computed only when its row is unfolded.
 * @param {Change} change
 * @param {boolean} open
 * @param {Set<string>} omitted the keys that are left out, which the row's checkbox changes
 */
function changeRow(change, open, omitted) {
	const { Key, Value, Flags, old } = change, isBlank = !old && !Value && Flags === "0";
	const row = h("details", { open }, h("summary",
		h("span.tag", { "data-state": old ? "warning" : "passing" }, old ? t("changed", "修改") : t("new", "新增")),
		old?.Session && h("span.tag", t("locked", "已锁定")), h("code", Key)));

	row.addEventListener("toggle", () => row.append(h("div.stack",
		isBlank ? h("p.quiet", t("The value is empty.", "值为空。")) : entryDifference(old, change))), { once: true });
	return h("div.key-change", h("input", { type: "checkbox", checked: !omitted.has(Key), "aria-label": t("Include ", "包含 ") + Key,
		oninput: () => omitted.delete(Key) || omitted.add(Key) }), row);
}

/**
 * @param {Change[]} changes
 * @param {Set<string>} omitted
 * @returns {Element[]}
 */
function changeRows(changes, omitted, from = 0) {
	const to = from + ROWS_AT_ONCE;
	const rows = changes.slice(from, to).map((change, i) => changeRow(change, from + i < UNFOLDED, omitted));
	const more = button(t("Show more", "显示更多"), () => more.replaceWith(...changeRows(changes, omitted, to)), "small");

	return to < changes.length ? [...rows, more] : rows;
}

/** @param {Change} change */
function writesOf({ Key, Value, Flags, old, source }) {
	return [{ Verb: "cas", Key, Value, Flags, Index: old?.ModifyIndex ?? 0 }, ...source ? [{ Verb: "delete-cas", ...source }] : []];
}

/**
 * Compare the entries, and replace the dialog `previous` by one that shows what would be written.
 * @param {Plan} plan
 * @param {HTMLDialogElement} previous
 * @param {Set<string>} omitted the keys that are left out, which stay so at the next comparison
 */
async function changesAsk(plan, previous, omitted = new Set()) {
	const all = await compared(await plan.read()), changes = all.filter((change) => !isSame(change.old, change));
	const steps = all.filter((change) => change.source || !isSame(change.old, change));
	const replaced = changes.filter(({ old }) => old).length;
	const [changed, added, same] = [replaced, changes.length - replaced, all.length - changes.length].map(number);
	const counts = h("p", t(`${changed} changed, ${added} new, ${same} unchanged.`, `${changed} 个修改，${added} 个新增，${same} 个未变。`));

	if (!previous.open)
		return;
	previous.close();
	const chosen = () => steps.filter(({ Key }) => !omitted.has(Key));
	const hint = h("p.quiet", { role: "status" });
	const hintDraw = () => {
		const left = steps.filter(({ Key }) => omitted.has(Key));

		patch(hint, left.length > 0 ? t(`Left out: ${keyCount(left)} of ${number(steps.length)}.`, `已排除 ${keyCount(left)}，共 ${number(steps.length)} 个。`) :
			changes.length > 1 && t("To leave a key out, clear its checkbox.", "如需排除某个键，请取消勾选。"));
	};
	const title = () => plan.verb + " " + keyCount(chosen());
	const oninput = () => {
		hintDraw();
		patch(box.querySelector("h2"), title());
		box.ariaLabel = title();
	};

	hintDraw();
	/** @type {HTMLDialogElement} */
	const box = steps.length === 0 ? dialog(plan.nothing,
		h("div.stack", counts, h("div.row.end", button(t("Close", "关闭"), () => box.close())))) : bulkAction({
		title: title(), verb: plan.verb, isDangerous: replaced > 0,
		content: [h("div.row", counts, readingButton(t("Compare again", "重新比较"), () => changesAsk(plan, box, omitted), "small")),
			h("div.stack.key-changes", { oninput }, changeRows(changes, omitted)), hint],
		things: chosen,
		step: writesOf,
		check: () => chosen().length > 0 ? staleRefuse(chosen()) :
			Promise.reject(new Error(t("Nothing was written, because all keys are left out.", "未写入任何内容，因为所有键都已被排除。"))),
		then: () => {
			announce(plan.done + " " + keyCount(chosen()));
			plan.onDone?.();
		},
	});
}

/**
 * Open a form with `content`. Submitting it compares the entries of planMake(), and writes nothing.
 * @param {string} title
 * @param {unknown[]} content
 * @param {() => Plan | Promise<Plan>} planMake
 */
export function compareAsk(title, content, planMake) {
	const fault = h("div", { role: "alert" }), submit = h("button.primary", t("Compare…", "比较…"));

	/** @param {Event} event */
	async function onsubmit(event) {
		event.preventDefault();
		submit.disabled = true;
		patch(fault);
		try {
			await changesAsk(await planMake(), box);
		} catch (error) {
			patch(fault, notice("critical", /** @type {Error} */ (error).message));
		}
		submit.disabled = false;
	}

	const box = dialog(title, h("form.stack", { onsubmit }, content, fault,
		h("div.row.end", button(t("Cancel", "取消"), () => box.close()), submit)));
}
