/* Reads and writes many keys at once, and has the dialogs that delete and export them. */
import { action, cli } from "./action.js";
import { confirmAsk } from "./confirm.js";
import { mark } from "./confirm_list.js";
import { h } from "./dom.js";
import { commandOf, entriesRead, foldersAbove, isTidy, operand, perform, readPath,
	requestsOf, stringify } from "./kv.js";
import { draftID, drafts } from "./kv_drafts.js";
import { entryDifference } from "./kv_past.js";
import { datacenters } from "./place.js";
import { count, t } from "./text.js";
import { excerpt, notice } from "./widgets.js";

const READS_SHOWN = 256; // as commands
const SINGLE_READS = 16; // for more items, their common folder is read

/* --- Parts of dialogs. --- */

export function option(name, label) {
	return h("label.key-option", h("input", { type: "checkbox", name }), label);
}

export function keyCount(list) {
	return count(list.length, "key", "个键");
}

export function lockMark(entry) {
	return entry?.Session && mark(t("locked", "已锁定"));
}

export function lockWarning(entries) {
	const locked = entries.filter(({ Session }) => Session).map(({ Key }) => Key);

	return locked.length > 0 && notice("warning",
		t("These keys are locked. Locks are not copied, and deleting a key removes its lock:\n",
			"以下键已被锁定。锁不会被复制，并随键一起删除：\n"), excerpt(locked));
}

/* Warns of the names of new keys that are rarely meant. */
export function nameWarning(keys) {
	const warning = (pattern, text) => {
		const odd = keys.filter((key) => pattern.test(key));

		return odd.length > 0 && notice("warning", text, "\n", excerpt(odd.map((key) => `“${key}”`)));
	};

	return [warning(/^\//, t("These names begin with a slash. The command line and most clients remove it, and will not find the keys:",
		"以下名称以斜杠开头。命令行和大多数客户端会去掉它，因此找不到这些键：")),
	warning(/(^|\/)\s|\s(\/|$)/, t("These names have a space at one end, or beside a slash:", "以下名称的开头、结尾或斜杠旁有空格："))];
}

export function download(name, content) {
	const address = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));

	h("a", { href: address, download: name }).click();
	setTimeout(() => URL.revokeObjectURL(address));
}

/* --- Reading and writing many. --- */

export function commonFolder(keys) {
	return foldersAbove(keys[0]).reverse().find((folder) => keys.every((key) => key.startsWith(folder))) ?? "";
}

export async function itemsRead(items) {
	const named = (isFolder) => new Set(items.filter((item) => Boolean(item.isFolder) === isFolder).map(({ key }) => key));
	const keys = named(false), folders = named(true);
	const entries = items.length <= SINGLE_READS ? (await Promise.all(items.map((item) => entriesRead(item)))).flat() :
		(await entriesRead({ key: commonFolder([...keys, ...folders]), isFolder: true })).filter(({ Key }) =>
			keys.has(Key) || foldersAbove(Key + "/").some((folder) => folders.has(folder)));

	if (entries.length === 0)
		throw new Error(t("These keys do not exist, or your token is not allowed to read them.", "这些键不存在，或令牌无权读取。"));
	return entries;
}

function refuse(keys, why) {
	if (keys.length > 0)
		throw new Error(why + "\n" + excerpt(keys));
}

/* Throw if one of these keys has an unsaved edit, which would stay behind under a name that no longer exists. */
export function draftsRefuse(entries) {
	refuse(entries.map(({ Key }) => Key).filter((key) => drafts.has(draftID(key))),
		t("First save or discard your edits of these keys:", "请先保存或放弃对以下键的修改："));
}

/* JSON has U+FFFD for every byte of a name that is not UTF-8. */
function isGarbled(key) {
	return key.includes("\ufffd");
}

/* Returns the `batches` and the `command` of a plan of confirm.js. step(row) returns the writes of a row. */
export function keyWrites(step) {
	function batches(rows) {
		const steps = rows.map(step);

		refuse(steps.flat().map(({ Key }) => Key).filter(isGarbled),
			t("Nothing was written, because these names are not UTF-8:", "未写入任何内容，因为以下名称不是 UTF-8："));
		return requestsOf(steps).map((request, i, all) =>
			({ request, rows: rows.slice(request.done, all[i + 1]?.done), send: () => perform(request) }));
	}

	return { batches, command: (rows) => commandOf(rows.flatMap(step)) };
}

/* --- The actions. --- */

/* A garbled name reaches no key. In a folder that is deleted, such a key goes last, with all names that begin like it. */
function deletionOf({ Key, ModifyIndex }, items) {
	return isGarbled(Key) && items.some(({ key, isFolder }) => isFolder && Key.startsWith(key)) ?
		{ Verb: "delete-tree", Key: Key.split("\ufffd")[0] } : { Verb: "delete-cas", Key, Index: ModifyIndex };
}

export function removeAsk(items, then) {
	return confirmAsk(async () => {
		const entries = (await itemsRead(items)).sort((a, b) => isGarbled(a.Key) - isGarbled(b.Key));

		draftsRefuse(entries);
		return { rows: entries.map((entry) => ({ entry, name: entry.Key, state: String(entry.ModifyIndex), marks: () => lockMark(entry) })),
			verb: t("Delete", "删除"), title: (rows) => t("Delete ", "删除 ") + keyCount(rows),
			content: (rows) => lockWarning(rows.map(({ entry }) => entry)),
			mayOmit: entries.length > 1 && !entries.some(({ Key }) => isGarbled(Key)),
			...keyWrites(({ entry }) => [deletionOf(entry, items)]),
			difference: (shown, fresh) => entryDifference(shown.entry, fresh.entry),
			done: (rows) => t("Deleted ", "已删除 ") + keyCount(rows), onDone: () => then() };
	});
}

export async function exportAsk(items) {
	const entries = await itemsRead(items), [{ key, isFolder }] = items;
	const file = datacenters.shown + "-keys.json";

	action({
		title: t("Export ", "导出 ") + keyCount(entries), verb: t("Download", "下载"),
		content: h("pre", excerpt(entries.map(({ Key }) => Key))),
		request: () => items.slice(0, READS_SHOWN).map((item) => ({ path: readPath(item) })),
		command: () => items.length === 1 && isFolder && isTidy(key) && cli("kv export", operand(key)),
		run: () => download(file, stringify(entries.map(({ Key, Flags, Value }) =>
			({ key: Key, flags: Flags, value: Value ?? "" })), "\t") + "\n"),
	});
}
