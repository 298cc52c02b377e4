/*
 * Imports a file of keys. It is compared with the stored keys first. Only those
 * that differ are written, each by compare-and-set on the version that was shown.
 */
import { dialog } from "./action.js";
import { h, patch } from "./dom.js";
import { namedRead, parse } from "./kv.js";
import { bulkAction, keyCount, readingButton, refuse } from "./kv_actions.js";
import { entryDifference } from "./kv_history.js";
import { flagsOf, isSame } from "./kv_value.js";
import { number, PROGRAM, t } from "./text.js";
import { button, field, notice } from "./widgets.js";

/**
 * @typedef {{ Key: string, Value: string, Flags: string }} Entry
 * @typedef {Entry & { old?: Entry & { ModifyIndex: number, Session?: string } }} Change
 */

const UNFOLDED = 5;
const ROWS_AT_ONCE = 50;

/**
 * Users also try their files of settings here, and the browser's own error is in English and gives no advice.
 * @param {string} text
 */
function jsonParse(text) {
	try {
		return parse(text);
	} catch (error) {
		throw new Error(t(
			`This file is not JSON, so it is not an export. To store it as one value, use “New key”. For a folder of files, use “${PROGRAM} kv import -dir”.`,
			`此文件不是 JSON 格式的导出文件。如需将其存为一个值，请使用“新建键”；如需导入文件夹，请使用“${PROGRAM} kv import -dir”。`) +
			"\n" + /** @type {Error} */ (error).message);
	}
}

/**
 * Returns the entries of an export, or of an answer of /v1/kv/. Of equal names the last counts.
 * @param {string} text
 * @param {string} prefix
 * @returns {Entry[]}
 */
function exportParse(text, prefix) {
	const rows = jsonParse(text), entries = new Map();

	if (!Array.isArray(rows) || rows.length === 0)
		throw new Error(t("Expected a list of keys.", "应为键的列表。"));
	rows.forEach((row, i) => {
		const key = row?.key ?? row?.Key, value = row?.value ?? row?.Value ?? "";

		if (typeof key !== "string" || !key)
			throw new Error(t(`Entry ${i + 1} has no key.`, `第 ${i + 1} 项没有键名。`));
		if (typeof value !== "string" || value.length % 4 || !/^[A-Za-z\d+/]*={0,2}$/.test(value))
			throw new Error(t(`The value of ${key} is not base64.`, `${key} 的值不是 base64。`));
		/* Values are compared in base64, which can spell the last byte in several ways. */
		entries.set(key, { Key: prefix + key, Value: btoa(atob(value)), Flags: flagsOf(row.flags ?? row.Flags ?? "0") });
	});
	return [...entries.values()];
}

/**
 * Returns the entries that differ from the stored ones. Those that replace a value come first.
 * @param {Entry[]} entries
 * @returns {Promise<Change[]>}
 */
async function changesRead(entries) {
	const stored = await namedRead(entries.map(({ Key }) => Key));

	return entries.map((entry) => ({ ...entry, old: stored.get(entry.Key) }))
		.filter((change) => !isSame(change.old, change)).sort((a, b) => Number(!a.old) - Number(!b.old));
}

/**
 * Throw if a key has been written since it was compared, so that the import does not stop halfway.
 * @param {Change[]} changes
 */
async function staleRefuse(changes) {
	const stored = await namedRead(changes.map(({ Key }) => Key));

	refuse(changes.filter(({ Key, old }) => stored.get(Key)?.ModifyIndex !== old?.ModifyIndex).map(({ Key }) => Key),
		t("Nothing was written, because somebody has changed these meanwhile:", "未写入任何内容，因为以下键已被他人修改："));
}

/**
 * The difference is computed only when its row is unfolded.
 * @param {Change} change
 * @param {boolean} open
 */
function changeRow(change, open) {
	const { Key, Value, Flags, old } = change, isBlank = !old && !Value && Flags === "0";
	const row = h("details", { open }, h("summary",
		h("span.tag", { "data-state": old ? "warning" : "passing" }, old ? t("changed", "修改") : t("new", "新增")),
		old?.Session && h("span.tag", t("locked", "已锁定")), h("code", Key)));

	row.addEventListener("toggle", () => row.append(h("div.stack",
		isBlank ? h("p.quiet", t("The value is empty.", "值为空。")) : entryDifference(old, change))), { once: true });
	return row;
}

/**
 * @param {Change[]} changes
 * @returns {Element[]}
 */
function changeRows(changes, from = 0) {
	const to = from + ROWS_AT_ONCE;
	const rows = changes.slice(from, to).map((change, i) => changeRow(change, from + i < UNFOLDED));
	const more = button(t("Show more", "显示更多"), () => more.replaceWith(...changeRows(changes, to)), "small");

	return to < changes.length ? [...rows, more] : rows;
}

/**
 * Compare the entries, and replace the dialog `previous` by one that shows what would be written.
 * @param {Entry[]} entries
 * @param {HTMLDialogElement} previous
 */
async function changesAsk(entries, previous) {
	const changes = await changesRead(entries), replaced = changes.filter(({ old }) => old).length;
	const [changed, added, same] = [replaced, changes.length - replaced, entries.length - changes.length].map(number);
	const counts = h("p", t(`${changed} changed, ${added} new, ${same} unchanged.`, `${changed} 个修改，${added} 个新增，${same} 个未变。`));

	if (!previous.open)
		return;
	previous.close();
	/** @type {HTMLDialogElement} */
	const box = changes.length === 0 ? dialog(t("Nothing to import", "无需导入"),
		h("div.stack", counts, h("div.row.end", button(t("Close", "关闭"), () => box.close())))) : bulkAction({
		title: t("Import ", "导入 ") + keyCount(changes), verb: t("Import", "导入"), isDangerous: replaced > 0,
		content: [h("div.row", counts, readingButton(t("Compare again", "重新比较"), () => changesAsk(entries, box), "small")),
			h("div.stack.key-changes", changeRows(changes))],
		things: () => changes,
		step: (/** @type {Change} */ { old, ...entry }) => [{ Verb: "cas", ...entry, Index: old?.ModifyIndex ?? 0 }],
		check: () => staleRefuse(changes),
		done: t("Imported ", "已导入 ") + keyCount(changes),
	});
}

export function importAsk() {
	const file = h("input", { type: "file", required: true }), prefix = h("input.mono", { spellcheck: "false" });
	const fault = h("div", { role: "alert" }), submit = h("button.primary", t("Compare…", "比较…"));

	/** @param {Event} event */
	async function onsubmit(event) {
		event.preventDefault();
		submit.disabled = true;
		patch(fault);
		try {
			await changesAsk(exportParse(await file.files[0].text(), prefix.value), box);
		} catch (error) {
			patch(fault, notice("critical", /** @type {Error} */ (error).message));
		}
		submit.disabled = false;
	}

	const box = dialog(t("Import keys", "导入键"), h("form.stack", { onsubmit },
		field(t("File", "文件"), file, t(`From this page or from “${PROGRAM} kv export”.`, `来自本页面或“${PROGRAM} kv export”。`)),
		field(t("Prefix", "前缀"), prefix, t("Optional; it is put before each name.", "可选，将加在每个名称之前。")),
		fault, h("div.row.end", button(t("Cancel", "取消"), () => box.close()), submit)));
}
