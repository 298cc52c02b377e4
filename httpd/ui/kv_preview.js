/*
 * The dialogs of importing, copying, moving and restoring. The entries are compared with the stored keys first.
 * Each is then written by compare-and-set on the version that was shown.
 */
import { dialog } from "./action.js";
import { ask } from "./api.js";
import { confirmAsk } from "./confirm.js";
import { mark } from "./confirm_list.js";
import { h, patch } from "./dom.js";
import { namedRead, TXN_WRITES } from "./kv.js";
import { keyCount, keyWrites, lockMark, nameWarning } from "./kv_actions.js";
import { entryDifference } from "./kv_past.js";
import { isSame } from "./kv_value.js";
import { failureText, hasAcls } from "./login.js";
import { number, t } from "./text.js";
import { button, notice } from "./widgets.js";

/**
 * @typedef {import("./kv_past.js").Stored} Stored
 * @typedef {{ Key: string, Value: string, Flags: string, source?: Stored }} Entry a `source` is deleted in the same step
 * @typedef {import("./confirm.js").Row & { entry: Entry, old?: Stored }} Row
 *
 * @typedef {object} Preview
 * @property {() => Entry[] | Promise<Entry[]>} read returns the entries, and is called for each comparison
 * @property {string} verb
 * @property {string} done is announced with the number of keys
 * @property {string} nothing is the title if there is nothing to write
 * @property {() => void} [onDone]
 */

const VALUE_SHOWN = 100000; // in a command: Linux passes no argument above 128 KiB

/**
 * Returns the keys that the token may not read. To a read, these look like keys that do not exist.
 * @param {string[]} keys
 */
async function unreadable(keys) {
	const denied = new Set();

	for (let i = 0; i < keys.length && await hasAcls(); i += TXN_WRITES) {
		const body = keys.slice(i, i + TXN_WRITES).map((Segment) => ({ Resource: "key", Segment, Access: "read" }));

		for (const [j, { Allow }] of (await ask("internal/acl/authorize", { method: "POST", body })).entries())
			if (!Allow)
				denied.add(body[j].Segment);
	}
	return denied;
}

/**
 * @param {Entry} entry
 * @param {Stored | undefined} old
 * @param {boolean} isBarred
 * @returns {Row}
 */
function rowOf(entry, old, isBarred) {
	const { Key, Value, Flags, source } = entry, isBlank = !old && !Value && Flags === "0";
	const kind = () => isBarred ? mark(t("no access", "无权访问"), "critical") : !old ? mark(t("new", "新增"), "passing") :
		isSame(old, entry) ? mark(t("unchanged", "未变")) : mark(t("changed", "修改"), "warning");

	return { entry, old, isBarred, name: Key, isBulky: Value?.length > VALUE_SHOWN,
		state: [old?.ModifyIndex, source?.ModifyIndex, Flags, Value].join(),
		note: source && t(`and deletes ${source.Key}`, `并删除 ${source.Key}`),
		marks: () => [kind(), lockMark(old?.Session ? old : source)],
		detail: () => isBarred ? h("p.quiet", t("Your token may neither read nor write this key, so it is left out.", "您的令牌无权读写此键，因此已将其排除。")) :
			isBlank ? h("p.quiet", t("The value is empty.", "值为空。")) : entryDifference(old, entry) };
}

/** @param {Row} row */
function writesOf({ entry: { Key, Value, Flags, source }, old }) {
	return [{ Verb: "cas", Key, Value, Flags, Index: old?.ModifyIndex ?? 0 },
		...source ? [{ Verb: "delete-cas", Key: source.Key, Index: source.ModifyIndex }] : []];
}

/**
 * Shows what has happened to the destination and to the source of a row.
 * @param {Row} shown
 * @param {Row} fresh
 */
function rowDifference(shown, fresh) {
	return [shown.old?.ModifyIndex !== fresh.old?.ModifyIndex && entryDifference(shown.old, fresh.old),
		(!isSame(shown.entry, fresh.entry) || shown.entry.source?.ModifyIndex !== fresh.entry.source?.ModifyIndex) &&
			[h("p", t("The source has been written:", "来源已被写入：")), entryDifference(shown.entry, fresh.entry)]];
}

/**
 * Compare the entries with the stored keys. Those that replace a value come first.
 * @param {Preview} preview
 * @returns {ReturnType<import("./confirm.js").PlanRead<Row>>}
 */
async function planRead({ read, verb, done, nothing, onDone }) {
	const entries = await read(), keys = entries.map(({ Key }) => Key), stored = await namedRead(keys);
	const barred = await unreadable(keys.filter((key) => !stored.has(key)));
	const all = entries.map((entry) => rowOf(entry, stored.get(entry.Key), barred.has(entry.Key)));
	const replaced = all.filter(({ old, entry }) => old && !isSame(old, entry)), same = all.filter(({ old, entry }) => isSame(old, entry));
	const added = all.filter(({ old, isBarred }) => !old && !isBarred);
	const rows = [...all.filter(({ isBarred }) => isBarred), ...replaced, ...added, ...same.filter(({ entry }) => entry.source)];
	const [a, b, c] = [replaced, added, same].map(({ length }) => number(length));
	const counts = () => h("p", t(`${a} changed, ${b} new, ${c} unchanged.`, `${a} 个修改，${b} 个新增，${c} 个未变。`));

	return rows.length === 0 ? { nothing, why: counts() } : { rows, verb, onDone, ...keyWrites(writesOf),
		mayOmit: true, isHarmless: replaced.length === 0, difference: rowDifference,
		title: (chosen) => verb + " " + keyCount(chosen), done: (chosen) => done + " " + keyCount(chosen),
		content: (chosen) => [counts(), nameWarning(chosen.filter(({ old }) => !old).map(({ name }) => name))] };
}

/**
 * Show what would be written, and ask whether to write it.
 * @param {Preview} preview
 * @param {HTMLDialogElement} [previous] is replaced
 */
export function previewAsk(preview, previous) {
	return confirmAsk(() => planRead(preview), previous);
}

/**
 * Open a form with `content`. Submitting it compares the entries of previewMake(), and writes nothing.
 * @param {string} title
 * @param {unknown[]} content
 * @param {() => Preview | Promise<Preview>} previewMake
 */
export function compareAsk(title, content, previewMake) {
	const fault = h("div", { role: "alert" }), submit = h("button.primary", t("Compare…", "比较…"));

	/** @param {Event} event */
	async function onsubmit(event) {
		event.preventDefault();
		submit.disabled = true;
		patch(fault);
		try {
			await previewAsk(await previewMake(), box);
		} catch (error) {
			patch(fault, notice("critical", await failureText(/** @type {Error} */ (error))));
		}
		submit.disabled = false;
	}

	const box = dialog(title, h("form.stack", { onsubmit }, content, fault,
		h("div.row.end", button(t("Cancel", "取消"), () => box.close()), submit)));
}
