/* The versions of a key or a folder, what each has changed, and the way back. */
import { cli, readingButton, tell } from "./action.js";
import { get } from "./api.js";
import { confirmAsk } from "./confirm.js";
import { mark } from "./confirm_list.js";
import { h, patch } from "./dom.js";
import { changesOf, entriesRead, isTidy, itemTabs, keyHeading, keyHref, operand, parse, pathOf, perform, readPath } from "./kv.js";
import { keyCount, lockMark, option } from "./kv_actions.js";
import { entryDifference, pastRead } from "./kv_past.js";
import { deletionStart, restoreButtons } from "./kv_restore.js";
import { isSame, sizeOf } from "./kv_value.js";
import { writerFacts } from "./kv_writer.js";
import { list } from "./list.js";
import { follow, loader } from "./live.js";
import { parameter, setParameter } from "./place.js";
import { language, number, t } from "./text.js";
import { ago, button, card, facts, lacking, notice } from "./widgets.js";

const FIRST_VERSIONS = 50;

/* What a rollback does to a key, with the colour of its tag. What loses the most comes first. */
const EFFECTS = [
	{ word: t("deletes", "删除"), state: "critical", holds: (now, then) => !then },
	{ word: t("overwrites", "覆盖"), state: "warning", holds: (now, then) => now && then },
	{ word: t("restores", "恢复"), state: "passing", holds: (now) => !now },
];

function rollbackRows(past, present) {
	const keys = [...new Set([...past.keys(), ...present.keys()])].filter((key) => !isSame(past.get(key), present.get(key))).sort();

	return EFFECTS.flatMap((effect) => keys.filter((key) => effect.holds(present.get(key), past.get(key))).map((name) => {
		const now = present.get(name);

		return { name, now, effect, state: String(now?.ModifyIndex), marks: () => [mark(effect.word, effect.state), lockMark(now)],
			detail: () => entryDifference(now, past.get(name)) };
	}));
}

function rollbackContent(item, rows) {
	const counts = EFFECTS.map((effect) => `${effect.word} ${number(rows.filter((row) => row.effect === effect).length)}`).join(t(", ", "，"));

	return [item.isFolder && notice("warning", t(`This undoes every later change in the folder, whoever has made it. It ${counts}.`,
		`此操作会撤销该文件夹中之后的所有更改，无论由谁做出：${counts}。`)),
	rows.some(({ now }) => now?.Session) && option("force", t("Force the rollback, despite locks", "强制回滚，忽略锁"))];
}

/* The rollback is refused if anything is written after the state that the dialog shows. */
function rollbackAsk(item, to) {
	const scope = item.key || t("all folders", "所有文件夹");

	return confirmAsk(async () => {
		const [past, seen] = await pastRead(item, to), [present] = await pastRead(item, seen), rows = rollbackRows(past, present);
		const batches = (_, { force }) => {
			const request = { method: "PUT",
				path: `rollback/${pathOf(item.key)}?to=${to}&${force ? "force" : "cas=" + seen}${item.isFolder ? "&recurse" : ""}` };

			return [{ request, rows, send: () => perform(request) }];
		};

		if (rows.length === 0)
			return { nothing: t("Nothing to roll back", "无需回滚"), why: t(`Everything is the same as at index ${to}.`, `内容与索引 ${to} 时相同。`) };
		return { rows, batches, verb: t("Roll back", "回滚"), isHarmless: rows.every(({ now }) => !now),
			title: () => t(`Roll ${scope} back to index ${to}`, `将 ${scope} 回滚到索引 ${to}`), content: () => rollbackContent(item, rows),
			/* To the command, a name with a final slash is always a folder. */
			command: (_, { force }) => isTidy(item.isFolder ? item.key : item.key + "/") &&
				cli("kv rollback", force ? "-force" : "-modify-index=" + seen, operand(item.key || "/"), to),
			difference: (shown, fresh) => entryDifference(shown.now, fresh.now),
			done: () => t("Rolled back ", "已回滚 ") + keyCount(rows) };
	});
}

async function presentCompare(version) {
	const { Key, Index } = version, [now] = await entriesRead({ key: Key });

	tell(t(`${Key} from index ${Index} to the present`, `${Key}：从索引 ${Index} 到现在`),
		!now && h("p", t("This key no longer exists.", "此键已不存在。")), entryDifference(version, now));
}

/**
 * @typedef {import("./kv_latest.js").Version & { Action: string, Session?: string, ValueWithheld?: boolean }} Version
 * @typedef {{ Versions?: Version[], Withheld?: string, RollbackDenied?: boolean }} History
 */

/**
 * Says why past values or the buttons for a rollback are missing, if they are.
 * @param {History} past
 */
function accessNotice({ Withheld, RollbackDenied }) {
	if (!Withheld)
		return RollbackDenied && lacking(t("Rolling back", "回滚功能"), "key:write");
	return notice("info", t("Past values and rollbacks need a token with a rule that lets it write the key. " +
		"Without ACLs, they are available only on the machine of one of this datacenter's servers. " +
		"To show past values to all readers, configure the servers with ",
	"查看历史值和回滚需要令牌具有可写入该键的规则。未启用 ACL 时，仅可在本数据中心服务器所在的机器上使用。如需向所有读取者显示历史值，请在服务器上配置 "),
	h("code", 'history { readers = "all" }'), t(".", "。"));
}

/**
 * Returns the entry that a version has replaced, if there was one, or else why it is not known.
 * @param {Version} version
 * @param {Version[]} versions
 * @param {AbortSignal} signal
 * @returns {Promise<{ old?: object, lack?: "erased" | "withheld" }>}
 */
async function replacedRead({ Index, Key, Time }, versions, signal) {
	if (!Time)
		return {};
	if (versions.find((other) => other.Key === Key && other.Index < Index)?.ValueWithheld)
		return { lack: "withheld" };
	try {
		return { old: (await pastRead({ key: Key }, Index - 1, signal))[0].get(Key) };
	} catch (error) {
		if (error.status !== 403 && error.status !== 410)
			throw error;
		return { lack: error.status === 403 ? "withheld" : "erased" };
	}
}

/**
 * @param {import("./kv_latest.js").Item} item
 * @param {Version} version
 * @param {History} past
 * @param {AbortSignal} signal
 */
async function versionCard(item, version, { Versions = [], RollbackDenied }, signal) {
	const { Index, Key, Time, Action, ValueWithheld } = version;
	const { old, lack } = ValueWithheld ? {} : await replacedRead(version, Versions, signal);

	return card(t("Index ", "索引 ") + Index,
		facts([[t("Key", "键"), item.isFolder && h("a", { href: keyHref(Key) }, Key)],
			[t("Time", "时间"), Time ? new Date(Time).toLocaleString(language) : t("before the history begins", "早于历史记录")],
			...await writerFacts(version, signal),
			[t("Locked by", "锁持有者"), version.Session]]),
		ValueWithheld && notice("info", t("The value of this version is withheld.", "此版本的值不予显示。")),
		lack === "withheld" && notice("info", t("The previous value of this key is withheld.", "此键之前的值不予显示。")),
		lack === "erased" && notice("warning", t("The previous value of this key is not available: the key is excluded from the history, or the value was purged or took too much space.",
			"无法获得此键之前的值：该键不在历史记录的范围内，或该值已被清除或占用空间过多。")),
		!ValueWithheld && (!lack || Action === "set") && entryDifference(old, Action === "set" ? version : undefined),
		h("div.row", Action === "set" && !ValueWithheld && readingButton(t("Compare with the present", "与当前值比较"), () => presentCompare(version)),
			!RollbackDenied && [item.isFolder && Action === "delete" && !lack && restoreButtons(item.key, version),
				readingButton(t("Roll back to this version…", "回滚到此版本…"), () => rollbackAsk(item, Index)),
				Time && !lack && readingButton(t("Roll back to before this change…", "回滚到此次更改之前…"),
					async () => rollbackAsk(item, await deletionStart(item, version) - 1))]),
		!RollbackDenied && item.isFolder && h("small", t("A rollback applies to the whole folder, not only to this key.", "回滚作用于整个文件夹，而不只是此键。")));
}

export function historyShow(main, signal, item) {
	const detail = h("div.key-version"), foot = h("div.row.quiet"), access = h("div");
	const idOf = ({ Index, Key }) => item.isFolder ? Index + "/" + Key : String(Index);
	let past = {}, versions = [], limit = FIRST_VERSIONS, chosen = parameter("version"), drawn;

	const detailLoad = loader(signal, async () => {
		const version = versions.find((row) => idOf(row) === chosen), id = chosen;

		if (!version || id === drawn)
			return;
		detail.replaceChildren(await versionCard(item, version, past, signal));
		drawn = id;
	});
	const choose = (version) => {
		chosen = idOf(version);
		setParameter("version", chosen);
		rows.show(versions);
		detailLoad().then(() => detail.scrollIntoView({ block: "nearest" }));
	};
	const rows = list({ label: t("Versions", "版本"), signal, key: idOf,
		empty: () => t("The history contains no writes.", "历史记录中没有写入。"),
		columns: [
			{ title: t("Index", "索引"), width: "6.5rem", cell: (version) => h("button.small",
				{ "aria-pressed": String(idOf(version) === chosen), onclick: () => choose(version) }, version.Index) },
			{ title: item.isFolder ? t("Key", "键") : t("Size", "大小"), cell: ({ Action, Key, Value, ValueWithheld }) => [
				Action === "delete" && h("span.tag", t("deleted", "已删除")),
				item.isFolder ? Key.slice(item.key.length) || Key : Action === "set" &&
					(ValueWithheld ? h("span.quiet", t("withheld", "不予显示")) : sizeOf(Value))] },
			{ title: t("Time", "时间"), width: "8.5rem", isMinor: item.isFolder, cell: ({ Time }) => Time && ago(Time) },
		] });
	const older = () => {
		limit *= 4;
		reload();
	};
	const reload = follow(signal, changesOf(item), async () => {
		past = await get(readPath(item, "history", "limit=" + limit), signal, parse)
			.catch((error) => error.status === 501 ? { why: error.message } : Promise.reject(error));
		const { Versions, More, Since, why } = past;

		versions = Versions ?? [];
		chosen ||= versions[0] && idOf(versions[0]);
		if (More && parseInt(chosen, 10) < versions.at(-1).Index)
			older();
		rows.show(versions);
		patch(access, accessNotice(past));
		patch(foot, why && notice("warning", why), More ? button(t("Show older", "显示更早的"), older) :
			Since > 0 && t(`The history is complete from index ${Since} onward.`, `历史记录自索引 ${Since} 起是完整的。`));
		detailLoad();
	});

	main.append(keyHeading(item.key), itemTabs(item, true), h("div.key-history", detail, h("div.stack", rows, foot, access)));
}
