/* The sessions of a node, and the keys that they have locked. */
import { cli, readingButton } from "./action.js";
import { get } from "./api.js";
import { grouped } from "./catalog.js";
import { confirmAsk, removalAsk } from "./confirm.js";
import { mark } from "./confirm_list.js";
import { h } from "./dom.js";
import { entriesRead, isTidy, keyHref, operand, perform, transaction } from "./kv.js";
import { entryDifference } from "./kv_past.js";
import { stream } from "./live.js";
import { t } from "./text.js";
import { button, card, table, tags } from "./widgets.js";

/*
 * Returns an object whose `holders` maps each locked key to its session. The
 * servers pick these out of all keys; under Consul's, `holders` stays unset.
 */
export function locksFollow(signal, redraw) {
	const locks = {};
	let holders;

	/* Index 0 makes each connection begin with a reset. */
	stream(signal, "kind=kv&index=0&filter=" + encodeURIComponent('Session != ""'), (lines) => {
		for (const { Kind, Key, New } of lines) {
			if (Kind === "reset")
				holders = new Map();
			else if (Kind === "ready")
				locks.holders = holders;
			else if (New?.Session)
				holders.set(Key, New.Session);
			else
				holders.delete(Key);
		}
		redraw();
	}, redraw, (line) => line.Kind !== "error");
	return locks;
}

/* A release writes the key, so it must repeat the present value and flags. */
function release(Key, Session) {
	return confirmAsk(async () => {
		const [entry] = await entriesRead({ key: Key });

		if (entry?.Session !== Session)
			return { nothing: t("Nothing to release", "无需释放"), why: t("The session no longer holds this lock.", "此会话已不再持有该锁。") };
		const { Value, Flags, ModifyIndex: Index } = entry;
		const request = transaction([{ Verb: "check-index", Key, Index }, { Verb: "unlock", Key, Session, Value, Flags }]);

		return { rows: [{ entry, name: Key, state: String(Index) }], verb: t("Release", "释放"), title: () => t("Release ", "释放 ") + Key,
			content: () => h("p", t("The value and the session are kept. Another session can acquire the lock immediately, " +
				"even before the current holder notices that it has lost the lock.",
			"值和会话保持不变。其他会话可以立即获得此锁，即使原持有者尚未察觉。")),
			batches: (rows) => [{ request, rows, send: () => perform(request) }],
			command: () => isTidy(Key) &&
				cli("kv put", "-release", "-session=" + Session, "-flags=" + Flags, "-base64", operand(Key), Value),
			difference: (shown, fresh) => entryDifference(shown.entry, fresh.entry),
			done: () => t("The lock is released.", "锁已释放。") };
	});
}

/* `locks` follows the servers while the dialog is open, so each comparison finds the keys that are locked then. */
function destroy(session, locks) {
	const { ID, Name, Behavior, LockDelay } = session, deletes = Behavior === "delete";
	const marks = () => deletes ? mark(t("deletes", "删除"), "critical") : mark(t("releases", "释放"), "warning");

	removalAsk(session, async () => (await get("session/info/" + ID))?.[0], () => ({
		name: t("session ", "会话 ") + ID, title: t("Destroy session ", "销毁会话 ") + (Name || ID), verb: t("Destroy", "销毁"),
		affected: [...locks.holders ?? []].filter(([, holder]) => holder === ID).sort().map(([name]) => ({ name, marks, state: "" })),
		content: h("p", deletes ? t("The keys that this session has locked will be deleted. ", "它锁定的键将被删除。") :
			t("The locks of this session will be released. ", "它持有的锁将被释放。"),
		!locks.holders && t("It is not known which keys these are. ", "无法确定涉及哪些键。"),
		LockDelay > 0 && t(`Nobody can acquire these locks for ${LockDelay / 1e9} s (the lock delay).`,
			`${LockDelay / 1e9} 秒内任何人都无法获得这些锁（锁延迟）。`)),
		request: { method: "PUT", path: "session/destroy/" + ID },
		done: t("The session is destroyed.", "会话已销毁。") }));
}

export function sessionsCard(sessions, locks) {
	const held = grouped([...locks?.holders ?? []].sort(), ([, session]) => session);
	const lock = ([key, session]) => h("div.row", { "data-key": key }, h("a", { href: keyHref(key) }, key),
		readingButton(t("Release", "释放"), () => release(key, session), "small"));
	const row = (session) => [
		[h("div", session.Name), h("small", session.ID)],
		tags([...session.TTL ? ["TTL " + session.TTL] : [], ...session.NodeChecks ?? session.Checks ?? [],
			...session.ServiceChecks?.map((check) => check.ID) ?? []]),
		held.get(session.ID)?.map(lock) ?? h("span.quiet", locks.holders ? t("none", "无") : t("unknown", "未知")),
		button(t("Destroy", "销毁"), () => destroy(session, locks), "small danger"),
	];

	return card(t("Sessions and locks", "会话与锁"), sessions?.length > 0 ?
		table([t("Session", "会话"), t("Depends on", "依赖"), t("Locks", "锁"), t("Action", "操作")], sessions.map(row)) :
		h("p.quiet", t("No sessions are visible to your token.", "没有令牌可读取的会话。")));
}
