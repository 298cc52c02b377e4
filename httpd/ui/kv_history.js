/* The versions of a key or a folder, what each has changed, and the way back. */
import { action, cli, readingButton } from "./action.js";
import { get, send } from "./api.js";
import { difference } from "./diff.js";
import { h, patch } from "./dom.js";
import { changesOf, isTidy, itemTabs, keyHeading, keyHref, operand, parse, pathOf, perform, readPath } from "./kv.js";
import { keyCount, option } from "./kv_actions.js";
import { comparable, isSame, sizeOf } from "./kv_value.js";
import { writerFacts } from "./kv_writer.js";
import { list } from "./list.js";
import { follow, loader } from "./live.js";
import { parameter, setParameter } from "./place.js";
import { language, t } from "./text.js";
import { ago, button, card, excerpt, facts, lacking, notice } from "./widgets.js";

const FIRST_VERSIONS = 50;
const DIFFERENCES_SHOWN = 5;

/* Shows how two entries differ. Either may be missing. */
export function entryDifference(old, fresh) {
	const [before, after] = [old, fresh].map((entry) => entry?.Flags ?? "0");

	return [difference(...comparable(old?.Value ?? "", fresh?.Value ?? "")),
		fresh && before !== after && h("p", t("Flags: ", "标志："), before, " → ", after)];
}

/* Returns the entries by name as they were at an index, and the present index. */
async function pastRead(item, index, signal) {
	const response = await send(readPath(item, "at=" + index, "missing=null"), { signal, accept: [404] });
	const entries = response.ok && parse(await response.text()) || [];

	return [new Map(entries.map((entry) => [entry.Key, entry])), response.headers.get("X-Consul-Index")];
}

/* Returns the last version, or the one at an index. Returns undefined if the history is off, or cannot tell of it. */
export async function versionRead(key, signal, index) {
	try {
		return (await get(readPath({ key }, "history", "limit=1", index && "at=" + index), signal))?.Versions?.[0];
	} catch (error) {
		if (!error.status)
			throw error;
	}
}

/* The rollback is refused if anything is written after the state that the dialog shows. */
async function rollbackAsk(item, to) {
	const [past, seen] = await pastRead(item, to), [present] = await pastRead(item, seen);
	const keys = [...new Set([...past.keys(), ...present.keys()])]
		.filter((key) => !isSame(past.get(key), present.get(key))).sort();
	const line = (key) => (past.has(key) ? t("Restores ", "恢复 ") : t("Deletes ", "删除 ")) + key;

	if (keys.length === 0)
		throw new Error(t(`There is nothing to roll back: everything is the same as at index ${to}.`, `内容与索引 ${to} 时相同。`));
	action({
		title: t(`Roll ${keyCount(keys)} back to index ${to}`, `将 ${keyCount(keys)}回滚到索引 ${to}`),
		verb: t("Roll back", "回滚"), isDangerous: keys.some((key) => !past.has(key)),
		content: [keys.length > DIFFERENCES_SHOWN ? h("pre", excerpt(keys.map(line))) :
			keys.map((key) => [h("h3", line(key)), entryDifference(present.get(key), past.get(key))]),
		keys.some((key) => present.get(key)?.Session) &&
			option("force", t("Force the rollback, despite locks and newer writes", "强制执行，忽略锁和更新的写入"))],
		request: ({ force }) => ({ method: "PUT",
			path: `rollback/${pathOf(item.key)}?to=${to}&${force ? "force" : "cas=" + seen}${item.isFolder ? "&recurse" : ""}` }),
		/* To the command, a name with a final slash is always a folder. */
		command: ({ force }) => isTidy(item.isFolder ? item.key : item.key + "/") &&
			cli("kv rollback", force ? "-force" : "-modify-index=" + seen, operand(item.key || "/"), to),
		run: perform,
		done: t("Rolled back", "已回滚"),
	});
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
			"此键之前的内容未保留：已被排除、已被清除或占用空间过多。")),
		!ValueWithheld && (!lack || Action === "set") && entryDifference(old, Action === "set" ? version : undefined),
		!RollbackDenied && h("div.row", readingButton(t("Roll back to this version…", "回到此版本…"), () => rollbackAsk(item, Index)),
			Time && !lack && readingButton(t("Roll back to before this change…", "回到此版本之前…"), () => rollbackAsk(item, Index - 1))),
		!RollbackDenied && item.isFolder && h("small", t("A rollback applies to the whole folder, not only to this key.", "两者均作用于整个文件夹。")));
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
		empty: () => t("The history contains no writes.", "没有写入记录。"),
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
