/* The tree of keys. Except in a search, only open folders are read, and only values on the screen. */
import { readingButton } from "./action.js";
import { h, patch } from "./dom.js";
import { changesOf, entriesRead, folderHref, foldersAbove, itemHref, itemTabs, keyHeading, namesRead } from "./kv.js";
import { exportAsk, keyCount } from "./kv_actions.js";
import { historyShow } from "./kv_history.js";
import { importAsk } from "./kv_import.js";
import { latestFollow } from "./kv_latest.js";
import { hitLine, ValueSearch } from "./kv_search.js";
import { itemButtons } from "./kv_transfer.js";
import { sizeOf, textOf } from "./kv_value.js";
import { list } from "./list.js";
import { loader, stream } from "./live.js";
import { go, parameter, setParameter } from "./place.js";
import { readersPanel } from "./readers.js";
import { count, number, t } from "./text.js";
import { button, checkbox, search } from "./widgets.js";

const PREVIEW_LENGTH = 120;

/* A folder and a key can have the same name. */
function idOf({ key, isFolder }) {
	return (isFolder ? "d" : "k") + key;
}

function covers(item, row) {
	return item.isFolder ? row.key.startsWith(item.key) : idOf(row) === idOf(item);
}

/* A checkbox whose state is a parameter of the address. */
function viewOption(name, label) {
	return h("label.key-option", checkbox(null, Boolean(parameter(name)), ({ target }) => {
		setParameter(name, target.checked && "1");
		go();
	}), label);
}

function emptyText() {
	if (!parameter("search"))
		return t("No keys are visible to your token. Create a key, or import a file.", "没有令牌可读取的键。请新建键或导入文件。");
	return parameter("in-values") ? t("No key that you may read contains these words.", "您可以读取的键中没有包含这些词的。") :
		t("No name contains these words.", "没有包含这些词的名称。");
}

function previewOf(entry) {
	return entry && { isLocked: Boolean(entry.Session),
		text: textOf(entry.Value)?.slice(0, PREVIEW_LENGTH) ?? t("binary, ", "二进制，") + sizeOf(entry.Value) };
}

class Tree {
	constructor(prefix, signal) {
		this.prefix = prefix;
		this.signal = signal;
		this.rows = [];
		this.open = new Set(new URLSearchParams(location.search).getAll("open"));
		this.selected = new Set();
		this.listings = new Map(); // folder -> promise of its names; null -> of all keys
		this.previews = new Map();
		this.values = parameter("in-values") ? new ValueSearch(prefix, signal) : null;
		this.latest = parameter("writers") ? latestFollow(prefix, signal, () => this.draw()) : null;
		this.reload = loader(signal, () => this.load());
		this.previewsLoad = loader(signal, () => this.previewsRead());
		this.bar = h("div.row.selection");
		this.caveat = h("p.quiet");
		this.all = checkbox(t("Select all", "全选"), false, () => this.select(this.all.checked));
		this.list = list({ label: t("Keys", "键值"), signal, key: idOf, empty: emptyText,
			columns: [
				{ title: this.all, width: "40px", cell: (row) => checkbox(t("Select ", "选择 ") + row.key,
					this.selected.has(idOf(row)), ({ target }) => this.select(target.checked, row)) },
				{ title: t("Name", "名称"), cell: (row) => this.nameCell(row) },
				(parameter("values") || this.values) &&
					{ title: t("Value", "值"), isMinor: this.latest && !this.values, cell: (row) => !row.isFolder && this.valueCell(row) },
				this.latest && { title: t("Changed", "修改于"), width: "8.5rem", isMinor: this.values, cell: this.latest.timeOf },
				this.latest && { title: t("By", "写入者"), width: "34%", isMinor: true, cell: this.latest.writerOf },
			].filter(Boolean) });
	}

	/* --- Reading. --- */

	names(folder) {
		if (!this.listings.has(folder))
			this.listings.set(folder, namesRead(folder ?? this.prefix, folder === null ? "" : "/", this.signal)
				.catch((error) => {
					this.listings.delete(folder);
					throw error;
				}));
		return this.listings.get(folder);
	}

	async branchRead(folder, depth, rows) {
		const own = (await this.names(folder)).map((key) =>
			({ key, depth, from: folder.length, isFolder: key !== folder && key.endsWith("/") }));

		for (const row of own.sort((a, b) => b.isFolder - a.isFolder)) {
			rows.push(row);
			if (row.isFolder && this.open.has(row.key))
				await this.branchRead(row.key, depth + 1, rows);
		}
		return rows;
	}

	async namesFind(words) {
		return (await this.names(null))
			.filter((key) => words.every((word) => key.slice(this.prefix.length).toLowerCase().includes(word.toLowerCase())))
			.map((key) => ({ key }));
	}

	async load() {
		const words = parameter("search").match(/\S+/g), from = this.prefix.length;

		this.rows = !words ? await this.branchRead(this.prefix, 0, []) :
			(await (this.values?.find(words) ?? this.namesFind(words))).map((found) => ({ ...found, depth: 0, from }));
		if (this.selected.size > 0)
			this.selectionMend();
		this.draw();
	}

	async previewsRead() {
		await Promise.resolve(); // the rows that ask are still being drawn
		const keys = [...this.list.querySelectorAll("[data-unread]")].map((cell) => cell.dataset.unread);

		await Promise.all(keys.map(async (key) => {
			const { previews } = this, [entry] = await entriesRead({ key }, this.signal);

			if (!previews.has(key))
				previews.set(key, previewOf(entry));
		}));
		if (keys.length > 0)
			this.draw();
	}

	/* A new value changes no listing, and so costs no request. */
	onChanges(changes) {
		const showsValues = parameter("values") || this.values;

		this.values?.onChanges(changes);
		this.latest?.onChanges(changes);
		for (const { Key, Old, New } of changes) {
			if (showsValues)
				this.previews.set(Key, previewOf(New));
			if (!Old || !New)
				for (const folder of [null, "", Key, ...foldersAbove(Key)])
					this.listings.delete(folder);
		}
		if (showsValues || changes.some(({ Old, New }) => !Old || !New))
			this.reload();
	}

	onGap() {
		this.listings.clear();
		this.values?.forget();
		this.latest?.onGap();
		this.previews = new Map();
		this.reload();
	}

	/* --- Choosing. --- */

	unfold(folder, isOpen) {
		const address = new URL(location);

		this.open[isOpen ? "add" : "delete"](folder);
		address.searchParams.delete("open");
		for (const name of this.open)
			address.searchParams.append("open", name);
		history.replaceState(null, "", address);
		this.reload();
	}

	/* Without a row, all are meant. A folder is selected only together with all that is in it. */
	select(isSelected, row = { key: "", isFolder: true }) {
		for (const other of this.rows)
			if (covers(row, other) || !isSelected && covers(other, row))
				this.selected[isSelected ? "add" : "delete"](idOf(other));
		this.draw();
	}

	/* No action may hit what is no longer listed, or a row that looks unselected. */
	selectionMend() {
		const items = this.items();
		let next = 0, item;

		this.selected = new Set(this.rows.filter((row) => {
			if (row === items[next])
				item = items[next++];
			return item && covers(item, row);
		}).map(idOf));
	}

	/* Returns the selected rows, except those within a selected folder. */
	items() {
		let folder;

		return this.rows.filter((row) => {
			if (!this.selected.has(idOf(row)) || folder && row.key.startsWith(folder))
				return false;
			folder = row.isFolder && row.key;
			return true;
		});
	}

	/* --- Drawing. --- */

	nameCell(row) {
		const { key, isFolder } = row, isOpen = this.open.has(key);
		const onkeydown = (event) => {
			if (isFolder && !event.altKey && /^Arrow(Left|Right)$/.test(event.key))
				this.unfold(key, event.key === "ArrowRight");
		};
		const cell = h("div.key-name", { onkeydown },
			isFolder && h("button", { "aria-label": t("Unfold ", "展开 ") + key, "aria-expanded": String(isOpen),
				onclick: () => this.unfold(key, !isOpen) }),
			h("a", { href: itemHref(row) }, key.slice(row.from) || h("i", t("the folder's own value", "文件夹自身的值"))));

		cell.style.setProperty("--depth", row.depth);
		return cell;
	}

	valueCell({ key, hit }) {
		if (hit)
			return hitLine(hit);
		const preview = this.previews.get(key), isUnread = !this.previews.has(key);

		if (isUnread)
			this.previewsLoad();
		return [preview?.isLocked && h("span.tag", t("locked", "已锁定")),
			h("span.mono.quiet", { "data-unread": isUnread && key }, preview?.text)];
	}

	draw() {
		const keys = this.rows.filter((row) => !row.isFolder), folders = this.rows.length - keys.length;
		const { size } = this.selected;

		this.all.checked = size > 0 && size === this.rows.length;
		this.all.indeterminate = size > 0 && !this.all.checked;
		this.bar.classList.toggle("chosen", size > 0);
		patch(this.bar, h("span", { role: "status" }, size > 0 ? t(`${number(size)} selected`, `已选 ${number(size)} 项`) :
			[folders > 0 && count(folders, "folder", "个文件夹"), keys.length > 0 && keyCount(keys)].filter(Boolean).join(" · ")),
		size > 0 && [readingButton(t("Export…", "导出…"), () => exportAsk(this.items())),
			itemButtons(() => this.items(), () => this.select(false))]);
		patch(this.caveat, parameter("search").trim() && this.values?.caveat());
		this.list.show(this.rows);
	}
}

export default async function show({ main, signal, path, query }) {
	const folder = { key: query.get("name") ?? path.join("/"), isFolder: true };

	if (query.has("history")) {
		historyShow(main, signal, folder);
		return;
	}
	const tree = new Tree(folder.key, signal), readers = readersPanel("folder", folder.key, signal);

	main.append(keyHeading(folder.key, [readers.opener, button(t("Import…", "导入…"), importAsk),
		readingButton(t("Export all…", "全部导出…"), () => exportAsk([folder])),
		button(t("New key", "新建键"), () => go(folderHref(folder.key, "create")), "primary")]),
	itemTabs(folder, false), readers.panel,
	h("div.row", search(tree.values ? t("Search names and values", "搜索名称和值") : t("Search names", "搜索名称"), tree.reload),
		viewOption("in-values", t("Also search values", "同时搜索值")), !tree.values && viewOption("values", t("Show values", "显示值")),
		viewOption("writers", t("Show time and writer", "显示时间和写入者"))),
	tree.list, tree.caveat, tree.bar);
	await tree.reload();
	readers.noteVersion(0);
	stream(signal, changesOf(folder), (changes) => {
		readers.noteVersion(changes.at(-1).Index);
		tree.onChanges(changes);
	}, () => tree.onGap());
}
