/* Copies and moves keys, with their bytes and flags as they are. */
import { readingButton } from "./action.js";
import { h } from "./dom.js";
import { parentOf } from "./kv.js";
import { commonFolder, draftsRefuse, itemsRead, keyCount, lockWarning, removeAsk } from "./kv_actions.js";
import { compareAsk } from "./kv_preview.js";
import { t } from "./text.js";
import { excerpt, field } from "./widgets.js";

/**
 * @typedef {{ key: string, isFolder?: boolean }} Item
 * @typedef {import("./kv_past.js").Stored} Stored
 */

const COPY = { verb: t("Copy", "复制"), done: t("Copied", "已复制"), nothing: t("Nothing to copy", "无需复制") };
const MOVE = { verb: t("Move", "移动"), done: t("Moved", "已移动"), nothing: t("Nothing to move", "无需移动") };

/**
 * Returns the entries with `to` in place of `from` at the start of their names.
 * @param {Stored[]} entries
 * @param {string} from
 * @param {string} to
 * @param {boolean} isMove
 */
function renamed(entries, from, to, isMove) {
	const sources = new Set(entries.map(({ Key }) => Key));

	return entries.map((entry) => {
		const { Key, Value, Flags } = entry, target = to + Key.slice(from.length);

		if (sources.has(target))
			throw new Error(t(`${target} cannot be both the source and the destination.`, `${target} 既是来源又是目标。`));
		return { Key: target, Value, Flags, source: isMove ? entry : undefined };
	});
}

/**
 * One item gets a new name, and several go into a folder.
 * @param {Item[]} items
 * @param {boolean} isMove
 * @param {(to: string) => void} then
 */
async function transferAsk(items, isMove, then) {
	const entries = await itemsRead(items), isOne = items.length === 1, words = isMove ? MOVE : COPY;
	const from = isOne ? items[0].key : commonFolder(items.map(({ key }) => key));
	const isFolder = !isOne || items[0].isFolder;
	const name = h("input.mono", { value: from, required: !isFolder, spellcheck: "false" });

	if (isMove)
		draftsRefuse(entries);
	compareAsk(words.verb + " " + keyCount(entries),
		[h("pre", excerpt(entries.map((/** @type {Stored} */ { Key }) => Key))), lockWarning(entries), field(isOne ? t("New name", "新名称") : t("Into the folder", "目标文件夹"), name)], () => {
			const to = isFolder ? name.value.replace(/[^/]$/, "$&/") :
				name.value.endsWith("/") ? name.value + from.slice(parentOf(from).length) : name.value;

			return { ...words, read: async () => renamed(await itemsRead(items), from, to, isMove), onDone: () => then(to) };
		});
}

/**
 * Returns the buttons that copy, move and delete. The last two change the items themselves.
 * @param {() => Item[]} items
 * @param {(to?: string) => void} then gets the new name, if there is one
 */
export function itemButtons(items, then) {
	return [readingButton(t("Copy to…", "复制到…"), () => transferAsk(items(), false, then)),
		readingButton(t("Move…", "移动…"), () => transferAsk(items(), true, then)),
		readingButton(t("Delete…", "删除…"), () => removeAsk(items(), then), "danger")];
}
