/* Reads and writes many keys at once, and has the dialogs that delete and export them. */
import { action, cli } from "./action.js";
import { h } from "./dom.js";
import { commandOf, entriesRead, foldersAbove, isTidy, operand, perform, readPath,
	requestsOf, stringify } from "./kv.js";
import { datacenters } from "./place.js";
import { count, number, t } from "./text.js";
import { excerpt, notice } from "./widgets.js";

const STEPS_SHOWN = 256; // as commands
const VALUE_SHOWN = 100000; // Linux passes no argument above 128 KiB
const SINGLE_READS = 16; // for more items, their common folder is read

/* --- Parts of dialogs. --- */

export function option(name, label) {
	return h("label.key-option", h("input", { type: "checkbox", name }), label);
}

export function keyCount(list) {
	return count(list.length, "key", "个键");
}

export function summary(entries) {
	const locked = entries.filter(({ Session }) => Session).map(({ Key }) => Key);

	return [h("pre", excerpt(entries.map(({ Key }) => Key))), locked.length > 0 && notice("warning",
		t("These keys are locked. Locks are not copied, and deleting a key removes its lock:\n",
			"以下键已被锁定。锁不会被复制，并随键一起删除：\n"), excerpt(locked))];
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
		throw new Error(t("These keys do not exist, or your token is not allowed to read them.", "没有您可以读取的键。"));
	return entries;
}

export function refuse(keys, why) {
	if (keys.length > 0)
		throw new Error(why + "\n" + excerpt(keys));
}

/* JSON has U+FFFD for every byte that is not UTF-8. */
function garbledRefuse(writes) {
	refuse(writes.map(({ Key }) => Key).filter((key) => key.includes("\ufffd")),
		t("Nothing was written, because these names are not UTF-8:", "未写入任何内容，因为以下名称不是 UTF-8："));
}

/*
 * An action that makes the writes step(thing) for each of things().
 * check() first throws what would stop them halfway. Returns the dialog.
 */
export function bulkAction({ content, things, step, check = () => {}, ...rest }) {
	const progress = h("progress", { hidden: true, "aria-label": t("Progress", "进度") });
	const remark = h("p.quiet");
	const shown = () => things().slice(0, STEPS_SHOWN)
		.filter(({ Value }) => !Value || Value.length <= VALUE_SHOWN).map(step);

	function request() {
		const steps = shown(), requests = requestsOf(steps), total = things().length;

		remark.textContent = [(requests.length > 1 || steps.length < total) &&
			t("This may take several requests. If one fails, the rest are not sent.", "此操作可能需要多个请求，遇到失败即停止。"),
		steps.length < total && t(`To stay short, the commands below cover only ${steps.length} of the ${number(total)} changes.`,
			`下方命令仅能容纳 ${number(total)} 项中的 ${steps.length} 项。`),
		].filter(Boolean).join(" ");
		return requests;
	}

	async function run() {
		const all = things().map(step);

		garbledRefuse(all.flat());
		await check();
		for (const [i, next] of requestsOf(all).entries()) {
			Object.assign(progress, { hidden: i === 0, max: all.length, value: next.done });
			await perform(next).catch(({ message }) => {
				throw new Error(i === 0 ? message : message + t(
					`\nStopped after ${next.done} of ${all.length}. The history shows what was written.`,
					`\n已在完成 ${next.done}/${all.length} 后停止。可在历史中查看已写入的内容。`));
			});
		}
	}

	return action({ content: [content, remark, progress], request, run,
		command: () => commandOf(shown().flat()), ...rest });
}

/* --- The actions. --- */

export async function removeAsk(items, then) {
	const entries = await itemsRead(items);
	const indexes = new Map(entries.map(({ Key, ModifyIndex }) => [Key, ModifyIndex]));

	bulkAction({
		title: t("Delete ", "删除 ") + keyCount(entries), verb: t("Delete", "删除"), isDangerous: true,
		content: summary(entries),
		things: () => items,
		step: ({ key, isFolder }) => [isFolder ? { Verb: "delete-tree", Key: key } :
			{ Verb: "delete-cas", Key: key, Index: indexes.get(key) ?? 0 }],
		done: t("Deleted ", "已删除 ") + keyCount(entries),
		then: () => then(),
	});
}

export async function exportAsk(items) {
	const entries = await itemsRead(items), [{ key, isFolder }] = items;
	const file = datacenters.shown + "-keys.json";

	action({
		title: t("Export ", "导出 ") + keyCount(entries), verb: t("Download", "下载"),
		content: h("pre", excerpt(entries.map(({ Key }) => Key))),
		request: () => items.slice(0, STEPS_SHOWN).map((item) => ({ path: readPath(item) })),
		command: () => items.length === 1 && isFolder && isTidy(key) && cli("kv export", operand(key)),
		run: () => download(file, stringify(entries.map(({ Key, Flags, Value }) =>
			({ key: Key, flags: Flags, value: Value ?? "" })), "\t") + "\n"),
	});
}
