/* What is done to many keys at once: copy, move, delete and export. */
import { action, cli, dialog } from "./action.js";
import { h } from "./dom.js";
import { commandOf, entriesRead, foldersAbove, isTidy, namesRead, operand, parentOf, perform,
	readPath, requestsOf, stringify } from "./kv.js";
import { datacenters } from "./place.js";
import { count, number, t } from "./text.js";
import { button, excerpt, field, notice } from "./widgets.js";

const STEPS_SHOWN = 256; // as commands
const VALUE_SHOWN = 100000; // Linux passes no argument above 128 KiB
const SINGLE_READS = 16; // for more items, their common folder is read

/* --- Parts of dialogs. --- */

/* A button for an action that must read before it can ask. */
export function readingButton(text, open, look) {
	let isBusy = false;

	return button(text, async () => {
		if (isBusy)
			return;
		isBusy = true;
		await open().catch((error) => {
			const box = dialog(text, h("div.stack", notice("critical", error.message),
				h("div.row.end", button(t("Close", "关闭"), () => box.close()))));
		});
		isBusy = false;
	}, look);
}

export function option(name, label) {
	return h("label.key-option", h("input", { type: "checkbox", name }), label);
}

export function keyCount(list) {
	return count(list.length, "key", "个键");
}

function summary(entries) {
	const locked = entries.filter(({ Session }) => Session).map(({ Key }) => Key);

	return [h("pre", excerpt(entries.map(({ Key }) => Key))), locked.length > 0 && notice("warning",
		t("These are locked. A lock is not copied, and ends with its key:\n",
			"以下键已被锁定。锁不会被复制，并随键一起删除：\n"), excerpt(locked))];
}

export function download(name, content) {
	const address = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));

	h("a", { href: address, download: name }).click();
	setTimeout(() => URL.revokeObjectURL(address));
}

/* --- Reading and writing many. --- */

function commonFolder(keys) {
	return foldersAbove(keys[0]).reverse().find((folder) => keys.every((key) => key.startsWith(folder))) ?? "";
}

async function itemsRead(items) {
	const named = (isFolder) => new Set(items.filter((item) => Boolean(item.isFolder) === isFolder).map(({ key }) => key));
	const keys = named(false), folders = named(true);
	const entries = items.length <= SINGLE_READS ? (await Promise.all(items.map((item) => entriesRead(item)))).flat() :
		(await entriesRead({ key: commonFolder([...keys, ...folders]), isFolder: true })).filter(({ Key }) =>
			keys.has(Key) || foldersAbove(Key + "/").some((folder) => folders.has(folder)));

	if (entries.length === 0)
		throw new Error(t("There are no such keys that you may read.", "没有您可以读取的键。"));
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

async function takenRefuse(writes) {
	const fresh = writes.filter(({ Verb }) => Verb === "cas").map(({ Key }) => Key);
	const taken = new Set(fresh.length > 1 ? await namesRead(commonFolder(fresh)) :
		fresh.length > 0 && (await entriesRead({ key: fresh[0] })).length > 0 ? fresh : []);

	refuse(fresh.filter((key) => taken.has(key)),
		t("Nothing was written, because these exist:", "未写入任何内容，因为以下键已存在："));
}

/*
 * An action that makes the writes step(thing, values) for each of things().
 * check(writes) first throws what would stop them halfway. Returns the dialog.
 */
export function bulkAction({ content, things, step, check = takenRefuse, ...rest }) {
	const progress = h("progress", { hidden: true, "aria-label": t("Progress", "进度") });
	const remark = h("p.quiet");
	const shown = (values) => things().slice(0, STEPS_SHOWN)
		.filter(({ Value }) => !Value || Value.length <= VALUE_SHOWN).map((thing) => step(thing, values));

	function request(values) {
		const steps = shown(values), requests = requestsOf(steps), total = things().length;

		remark.textContent = [(requests.length > 1 || steps.length < total) &&
			t("This may take several requests, and stops at the first that fails.", "此操作可能需要多个请求，遇到失败即停止。"),
		steps.length < total && t(`Only ${steps.length} of ${number(total)} fit into the commands below.`,
			`下方命令仅能容纳 ${number(total)} 项中的 ${steps.length} 项。`),
		].filter(Boolean).join(" ");
		return requests;
	}

	async function run(_, values) {
		const all = things().map((thing) => step(thing, values));

		garbledRefuse(all.flat());
		await check(all.flat());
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
		command: (values) => commandOf(shown(values).flat()), ...rest });
}

function creation(Key, { Value, Flags }, values) {
	return values.replace ? { Verb: "set", Key, Value, Flags } : { Verb: "cas", Key, Value, Flags, Index: 0 };
}

/* --- The actions. --- */

/* One item gets a new name; several go into a folder. */
async function transfer(items, isMove, then) {
	const entries = await itemsRead(items), isOne = items.length === 1;
	const from = isOne ? items[0].key : commonFolder(items.map(({ key }) => key));
	const isFolder = !isOne || items[0].isFolder;
	const verb = isMove ? t("Move", "移动") : t("Copy", "复制");
	const target = ({ to }) => isFolder ? to.replace(/[^/]$/, "$&/") :
		to.endsWith("/") ? to + from.slice(parentOf(from).length) : to;
	const sources = new Set(entries.map(({ Key }) => Key));

	function step(entry, values) {
		const key = target(values) + entry.Key.slice(from.length);

		if (sources.has(key))
			throw new Error(t(`${key} would be both source and target.`, `${key} 既是来源又是目标。`));
		return [creation(key, entry, values),
			...isMove ? [{ Verb: "delete-cas", Key: entry.Key, Index: entry.ModifyIndex }] : []];
	}

	bulkAction({
		title: verb + " " + keyCount(entries), verb,
		content: [summary(entries), field(isOne ? t("New name", "新名称") : t("Into the folder", "目标文件夹"),
			h("input.mono", { name: "to", value: from, required: !isFolder, spellcheck: "false" })),
		option("replace", t("Replace keys that exist", "覆盖已存在的键"))],
		things: () => entries,
		step,
		done: (isMove ? t("Moved ", "已移动 ") : t("Copied ", "已复制 ")) + keyCount(entries),
		then: (_, values) => then(target(values)),
	});
}

async function remove(items, then) {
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

/* `items` returns what is meant, and then() gets the new name if there is one. */
export function itemButtons(items, then) {
	return [readingButton(t("Copy to…", "复制到…"), () => transfer(items(), false, then)),
		readingButton(t("Move…", "移动…"), () => transfer(items(), true, then)),
		readingButton(t("Delete…", "删除…"), () => remove(items(), then), "danger")];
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
