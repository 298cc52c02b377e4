/* The sessions of a node, and the keys that they have locked. */
import { action, cli, readingButton } from "./action.js";
import { grouped } from "./catalog.js";
import { h } from "./dom.js";
import { entriesRead, isTidy, keyHref, operand, perform, transaction } from "./kv.js";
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
async function release(Key, Session) {
	const [entry] = await entriesRead({ key: Key });

	if (entry?.Session !== Session)
		throw new Error(t("The session no longer holds this lock.", "此会话已不再持有该锁。"));
	const { Value, Flags, ModifyIndex: Index } = entry;

	action({ title: t("Release ", "释放 ") + Key, verb: t("Release", "释放"), isDangerous: true,
		content: h("p", t("The value and the session are kept. Another session can acquire the lock immediately, " +
			"even before the current holder notices that it has lost the lock.",
		"值和会话保持不变。其他会话可以立即获得此锁，即使原持有者尚未察觉。")),
		request: () => transaction([{ Verb: "check-index", Key, Index }, { Verb: "unlock", Key, Session, Value, Flags }]),
		run: perform,
		command: () => isTidy(Key) &&
			cli("kv put", "-release", "-session=" + Session, "-flags=" + Flags, "-base64", operand(Key), Value),
		done: t("The lock is released.", "锁已释放。") });
}

function destroy({ ID, Name, Behavior, LockDelay }) {
	action({ title: t("Destroy session ", "销毁会话 ") + (Name || ID), verb: t("Destroy", "销毁"), isDangerous: true,
		content: h("p", Behavior === "delete" ?
			t("The keys that this session has locked will be deleted. ", "它锁定的键将被删除。") :
			t("The locks of this session will be released. ", "它持有的锁将被释放。"),
		LockDelay > 0 && t(`Nobody can acquire these locks for ${LockDelay / 1e9} s (the lock delay).`,
			`${LockDelay / 1e9} 秒内无法重新加锁。`)),
		request: () => ({ method: "PUT", path: "session/destroy/" + ID }),
		done: t("The session is destroyed.", "会话已销毁。") });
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
		button(t("Destroy", "销毁"), () => destroy(session), "small danger"),
	];

	return card(t("Sessions and locks", "会话与锁"), sessions?.length > 0 ?
		table([t("Session", "会话"), t("Depends on", "依赖"), t("Locks", "锁"), t("Action", "操作")], sessions.map(row)) :
		h("p.quiet", t("No sessions are visible to your token.", "没有令牌可读取的会话。")));
}
