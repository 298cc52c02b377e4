/*
 * One key in an editor. The edit rests on a version of the key, its base, and
 * is saved only if that is still the stored one.
 */
import { action, base64 } from "./action.js";
import { get } from "./api.js";
import { h, patch } from "./dom.js";
import { editor } from "./editor.js";
import { changesOf, commandOf, entriesRead, folderHref, itemTabs, keyHeading, keyHref, parentOf, perform,
	requestOf } from "./kv.js";
import { download, nameWarning } from "./kv_actions.js";
import { draftID, drafts } from "./kv_drafts.js";
import { historyShow } from "./kv_history.js";
import { entryDifference, versionRead } from "./kv_past.js";
import { itemButtons } from "./kv_transfer.js";
import { bytesOf, flagsOf, hexForm, isSame, sizeOf, textForm } from "./kv_value.js";
import { writerFacts } from "./kv_writer.js";
import { follow } from "./live.js";
import { isDenied } from "./login.js";
import { go } from "./place.js";
import { readersPanel } from "./readers.js";
import { check, guess } from "./syntax.js";
import { t } from "./text.js";
import { ago, announce, button, card, facts, field, lacking, link, notice, select } from "./widgets.js";

const FORMATS = [["text", t("Text", "文本")], ["json", "JSON"], ["yaml", "YAML"], ["hcl", "HCL"], ["toml", "TOML"],
	["xml", "XML"], ["properties", "Properties"], ["hex", t("Hex", "十六进制")]];
const FILE_MIB_MAX = 8;
const CHECK_MS = 300; // after the last keystroke

function mistakeNotice({ line, message, isWarning }, format) {
	return isWarning ? notice("warning", t(`There is probably a mistake in line ${line}: `, `第 ${line} 行可能有误：`), message) :
		notice("critical", t(`Not valid ${format} in line ${line}: `, `第 ${line} 行不是有效的 ${format}：`), message);
}

class Edit {
	/* For a new key, `key` is its folder. */
	constructor(key, isNew) {
		const onInput = () => this.touch();

		this.key = key;
		this.id = draftID(key, isNew);
		this.name = isNew && h("input.mono", { value: drafts.get(this.id)?.name ?? key, spellcheck: "false", oninput: onInput });
		this.editor = editor({ value: "", language: "text", label: t("Value", "值"), rows: 14, onInput });
		this.format = select({ "aria-label": t("Format", "格式"), onchange: this.guarded(() => this.onFormat()) }, FORMATS);
		this.flags = h("input.mono", { inputmode: "numeric", oninput: onInput });
		this.save = button(t("Save…", "保存…"), this.guarded(() => this.saveAsk()), "primary");
		this.discard = button(t("Discard", "放弃修改"), () => this.reset());
		this.file = h("input", { type: "file", hidden: true, onchange: this.guarded(() => this.onFile(this.file)) });
		this.load = button(t("Load a file", "载入文件"), () => this.file.click(), "small");
		this.denial = h("div");
		this.conflict = h("div", { role: "status" });
		this.fault = h("div", { role: "alert" });
		this.about = h("div");
		this.lock = h("div");
		this.element = this.layout();
	}

	layout() {
		const onkeydown = (event) => {
			if (event.key === "s" && (event.ctrlKey || event.metaKey)) {
				event.preventDefault();
				if (!this.save.hidden)
					this.save.click();
			}
		};

		return h("div.key-edit", { onkeydown },
			h("div.stack", this.name && field(t("Name", "名称"), this.name, t("Use slashes in the name to create folders.", "在名称中使用斜杠即可创建文件夹。")),
				h("div.row", this.format, this.discard, this.save), this.denial, this.fault, this.editor, this.conflict),
			h("div.stack", this.lock, card(t("Details", "详情"), this.about, field(t("Flags", "标志"), this.flags),
				h("div.row", this.file, this.load,
					!this.name && button(t("Download", "下载"), this.guarded(() =>
						download(this.key.slice(parentOf(this.key).length), bytesOf(this.value()))), "small")))));
	}

	/* Returns a handler that shows what `work` throws. */
	guarded(work) {
		return async () => {
			try {
				await work();
			} catch (error) {
				patch(this.fault, notice("critical", error.message));
			}
		};
	}

	readOnlySet(isReadOnly) {
		this.editor.readOnly = this.flags.readOnly = this.save.hidden = this.load.hidden = isReadOnly;
		patch(this.denial, isReadOnly && lacking(t("Editing", "编辑功能"), "key:write"));
	}

	/* --- What is typed. --- */

	value() {
		return this.form.pack(this.editor.value);
	}

	formSet(form, format, text = form.text) {
		this.form = form;
		this.format.value = this.shownAs = format;
		this.editor.language = form.isHex ? "text" : format;
		this.editor.value = text;
	}

	valueSet(value) {
		const form = this.choice !== "hex" && textForm(value);

		this.formSet(form || hexForm(value), form ? this.choice ?? guess(this.name.value ?? this.key, form.text) : "hex");
		this.loaded = value;
		this.touch();
	}

	/* Note the draft, and show whether there is one. */
	touch() {
		const { base, form, shownAs, loaded } = this, text = this.editor.value, flags = this.flags.value;
		const isChanged = text !== form.text || loaded !== (base?.Value ?? "") || flags !== (base?.Flags ?? "0");

		if (isChanged)
			drafts.set(this.id, { base, form, shownAs, loaded, text, flags, name: this.name.value });
		else
			drafts.delete(this.id);
		this.discard.hidden = !isChanged;
		this.save.disabled = Boolean(base) && !isChanged;
		patch(this.fault);
		clearTimeout(this.timer);
		this.timer = setTimeout(() => this.syntaxCheck(), CHECK_MS);
	}

	/* The format of a new key or of plain text follows what is typed, until one is chosen. */
	syntaxCheck() {
		if ((this.name || this.shownAs === "text") && !this.choice && !this.form.isHex)
			this.editor.language = this.format.value = this.shownAs = guess(this.name.value ?? this.key, this.editor.value);
		this.editor.problem = check(this.editor.language, this.editor.value);
		return this.editor.problem;
	}

	onFormat() {
		const wanted = this.format.value;

		this.format.value = this.shownAs;
		if (wanted !== "hex" && !textForm(this.value()))
			throw new Error(t("The value is binary data, not text.", "该值是二进制数据，不是文本。"));
		this.choice = wanted;
		this.valueSet(this.value());
	}

	async onFile(input) {
		const [file] = input.files;

		input.value = "";
		if (file.size > FILE_MIB_MAX << 20)
			throw new Error(t(`${file.name} is larger than ${FILE_MIB_MAX} MiB.`, `${file.name} 超过 ${FILE_MIB_MAX} MiB。`));
		this.valueSet(base64(new Uint8Array(await file.arrayBuffer())));
	}

	/* --- What is stored. --- */

	reset() {
		this.flags.value = this.stored?.Flags ?? "0";
		this.valueSet(this.stored?.Value ?? "");
		this.rebase();
	}

	rebase() {
		const { stored } = this;

		this.base = stored;
		this.touch();
		patch(this.conflict, !stored && !this.name && notice("info", this.key.includes("\ufffd") ?
			t("This key name is probably not valid UTF-8. The web UI cannot access such keys.", "此键名可能不是有效的 UTF-8，Web 界面无法访问这样的键。") :
			[t("This key does not exist.", "此键不存在。"), !this.save.hidden && t(" Saving creates it.", "保存即可创建。")]));
	}

	/* Take what the servers have now. A draft is never overwritten. */
	onStored(stored) {
		const draft = drafts.get(this.id), own = stored && isSame(this.sent, stored) && this.sent;

		if (this.form && stored?.ModifyIndex === this.stored?.ModifyIndex)
			return;
		this.stored = stored;
		if (draft && !this.form) {
			({ base: this.base, loaded: this.loaded, flags: this.flags.value } = draft);
			this.formSet(draft.form, draft.shownAs, draft.text);
		}
		if (own)
			this.sent = undefined;
		if (this.form && (isSame(this.base, stored) || own && this.hasTypedSince(own)))
			this.rebase();
		else if (!draft || own)
			this.reset();
		else
			this.conflictDraw();
		this.aboutDraw();
	}

	/* A write has a time if it is among these versions of the history. Without `versions`, they are still being read. */
	aboutDraw(versions, writer = []) {
		const { stored } = this;
		const moment = (index) => {
			const time = versions?.find((version) => version?.Index === index)?.Time;

			return time ? ago(time) : h("span.quiet", versions ? t("not recorded", "无记录") : "…");
		};

		patch(this.about, stored && facts([[t("Size", "大小"), sizeOf(stored.Value)],
			[t("Created", "创建于"), moment(stored.CreateIndex)], [t("Changed", "修改于"), moment(stored.ModifyIndex)], ...writer]));
	}

	conflictDraw() {
		this.conflict.replaceChildren(card(null,
			notice("warning", this.stored ? t("Somebody has changed this key while you were editing:", "在您编辑期间，此键已被他人修改：") :
				t("Somebody has deleted this key while you were editing:", "在您编辑期间，此键已被他人删除：")),
			entryDifference(this.base, this.stored),
			h("div.row", button(t("Keep mine", "保留我的"), () => this.rebase()),
				button(t("Take theirs", "采用对方的"), () => this.reset()))));
	}

	conflictRefuse() {
		this.conflict.scrollIntoView({ block: "nearest" });
		throw new Error(t("Not saved. First choose between your version and theirs.", "未保存。请先在您的版本和对方的版本之间做出选择。"));
	}

	/* --- Saving. --- */

	/* The user may close the dialog of a slow save, and go on typing. */
	hasTypedSince(sent) {
		return this.editor.value !== sent.typed.text || this.flags.value !== sent.typed.flags;
	}

	/* Returns whether the write is stored. */
	async send(request, sent) {
		this.sent = sent; // the stream may tell of it before the answer comes, or although the answer is lost
		try {
			await perform(request);
			return true;
		} catch (error) {
			if (!error.isStale)
				throw error;
		}
		/* An earlier attempt may have succeeded unnoticed. */
		if (isSame(sent, (await entriesRead({ key: sent.Key }))[0]))
			return true;
		if (this.name)
			throw new Error(t("A key with this name exists.", "同名的键已存在。"));
		return false;
	}

	async onAnswer(isSaved, sent) {
		if (isSaved) {
			const draft = drafts.get(this.id);

			drafts.delete(this.id);
			if (draft && this.hasTypedSince(sent))
				drafts.set(draftID(sent.Key), { ...draft, base: sent });
			announce(t("Saved", "已保存"));
		}
		if (this.name) {
			go(keyHref(sent.Key));
			return;
		}
		await this.reload();
		if (!isSaved)
			throw new Error(t("Not saved, because somebody else has changed the key in the meantime.", "未保存，因为该键在此期间已被他人修改。"));
	}

	saveAsk() {
		const write = { Verb: "cas", Key: this.name.value ?? this.key, Value: this.value(),
			Flags: flagsOf(this.flags.value.trim()), Index: this.base?.ModifyIndex ?? 0 };
		const sent = { ...write, typed: { text: this.editor.value, flags: this.flags.value } };
		const mistake = this.syntaxCheck(), format = this.format.selectedOptions[0].text;

		if (this.name && [this.key, ""].includes(write.Key))
			throw new Error(t("The key needs a name.", "请输入键名。"));
		if (this.base !== this.stored)
			this.conflictRefuse();
		action({
			title: t("Save ", "保存 ") + write.Key, isDangerous: Boolean(mistake),
			verb: mistake ? t("Save anyway", "仍然保存") : t("Save", "保存"),
			content: [mistake && mistakeNotice(mistake, format), this.name && nameWarning([write.Key]),
			this.base?.Session && notice("warning", t("A session has locked this key. Saving does not release the lock.", "此键已被会话锁定。保存不会释放锁。")),
			entryDifference(this.base, write)],
			request: () => requestOf(write),
			command: () => commandOf([write]),
			run: (request) => this.send(request, sent),
			then: (isSaved) => this.guarded(() => this.onAnswer(isSaved, sent))(),
		});
	}
}

/* A token that may not read the session still sees its ID. */
async function lockCard(id, signal) {
	const [session] = await get("session/info/" + id, signal) ?? [];

	return card(t("Locked by", "锁持有者"), facts([[t("Name", "名称"), session?.Name],
		[t("Node", "节点"), session && link(session.Node, "nodes", session.Node)],
		["TTL", session?.TTL], [t("Session", "会话"), h("code", id)],
		[t("When the session ends", "会话结束时"), session && (session.Behavior === "delete" ?
			t("the key is deleted", "删除该键") : t("the lock is released", "释放锁"))]]));
}

function creationShow(main, folder) {
	const edit = new Edit(folder, true);

	main.append(keyHeading(folder + t("New key", "新建键")), edit.element);
	edit.onStored();
	edit.name.focus();
	edit.name.setSelectionRange(edit.name.value.length, edit.name.value.length);
}

function editShow(main, signal, key) {
	const edit = new Edit(key, false);
	const [copy, move, remove] = itemButtons(() => [{ key }], (to) => go(to ? keyHref(to) : folderHref(parentOf(key))));
	const actions = h("div.row", copy, move, remove), readers = readersPanel("key", key, signal);
	let first; // the version that has created the key

	actions.hidden = edit.element.hidden = true;
	main.append(keyHeading(key, [readers.opener, actions]), itemTabs({ key }, false), readers.panel, edit.element);
	edit.reload = follow(signal, changesOf({ key }), async () => {
		const [[stored], isReadOnly] = await Promise.all([entriesRead({ key }, signal),
			isDenied({ Resource: "key", Segment: key, Access: "write" }, signal)]);

		actions.hidden = !stored;
		move.hidden = remove.hidden = isReadOnly;
		edit.readOnlySet(isReadOnly);
		edit.element.hidden = false;
		edit.onStored(stored);
		readers.noteVersion(stored?.ModifyIndex ?? 0);
		patch(edit.lock, stored?.Session && await lockCard(stored.Session, signal));
		const last = stored && await versionRead({ key }, signal);

		if (last?.Time && last.Index !== stored.CreateIndex && first?.Index !== stored.CreateIndex)
			first = await versionRead({ key }, signal, stored.CreateIndex) ?? { Index: stored.CreateIndex };
		edit.aboutDraw([first, last], last && last.Index === stored.ModifyIndex ? await writerFacts(last, signal) : []);
	});
}

export default function show({ main, signal, path, query }) {
	const key = query.get("name") ?? path.join("/").replace(/\/edit$|(^|\/)create$/, "$1");

	if (path.at(-1) === "create")
		creationShow(main, key);
	else if (query.has("history"))
		historyShow(main, signal, { key });
	else
		editShow(main, signal, key);
}
