/* Imports a file of keys. */
import { h } from "./dom.js";
import { parse } from "./kv.js";
import { compareAsk } from "./kv_preview.js";
import { flagsOf } from "./kv_value.js";
import { PROGRAM, t } from "./text.js";
import { field } from "./widgets.js";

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
 * @returns {import("./kv_preview.js").Entry[]}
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

export function importAsk() {
	const file = h("input", { type: "file", required: true }), prefix = h("input.mono", { spellcheck: "false" });

	compareAsk(t("Import keys", "导入键"), [
		field(t("File", "文件"), file, t(`Choose a file that was exported from this page or with “${PROGRAM} kv export”.`, `请选择从本页面或用“${PROGRAM} kv export”导出的文件。`)),
		field(t("Prefix", "前缀"), prefix, t("Optional. This prefix is added to each key name.", "可选。此前缀将加在每个键名之前。")),
	], async () => {
		const entries = exportParse(await file.files[0].text(), prefix.value);

		return { read: () => entries, verb: t("Import", "导入"), done: t("Imported", "已导入"), nothing: t("Nothing to import", "无需导入") };
	});
}
