/* Access: the login, and the lists and pages of tokens, policies, roles and auth methods. */
import { clone, draftOf, edit, remove } from "./access_edit.js";
import {
	ANONYMOUS, describe, find, grantsOf, idOf, MANAGEMENT, METHOD, nameOf, pathOf, POLICY, ROLE, scopeOf, TOKEN,
} from "./access_kinds.js";
import { methodShow, methodsList } from "./access_methods.js";
import { rights } from "./access_rights.js";
import { userLinks, usersRead } from "./access_users.js";
import { ask, token } from "./api.js";
import { h, patch } from "./dom.js";
import { list } from "./list.js";
import { loader, poll, watch } from "./live.js";
import { hasAcls, loginCard, logOut } from "./login.js";
import { atHome } from "./login_own.js";
import { datacenters, href, parameter } from "./place.js";
import { PROGRAM, t } from "./text.js";
import { ago, button, card, copyable, empty, heading, link, notice, search, tabs, tags } from "./widgets.js";

const KINDS = [TOKEN, POLICY, ROLE, METHOD];
const TITLE = t("Access", "访问控制");
const REFRESH_MS = 5000; // rights come from three tables, and no stream tells of them

function top(current, ...actions) {
	return [heading(TITLE, { actions }), tabs([[t("Your token", "您的令牌"), href("acls"), !current],
		...KINDS.map((kind) => [kind.title, href("acls", kind.many), kind === current])])];
}

/* --- The token of the login. --- */

function ownShow({ main, signal }, refusal) {
	const about = h("div"), panel = rights(), { home } = datacenters;

	main.append(...top(null, token() && button(t("Log out", "退出登录"), logOut)),
		h("div.columns", h("div.stack", refusal, about, loginCard()), !refusal && card(token() ?
			t(`What you may do in ${home}`, `您在 ${home} 的权限`) :
			t(`What anybody may do in ${home}`, `未登录时在 ${home} 的权限`), panel)));
	if (refusal)
		return;
	poll(signal, REFRESH_MS, async () => {
		const [self] = await Promise.all([token() && find(atHome("acl/token/self"), signal),
			panel.show({ query: { dc: home } })]);

		patch(about, self && card(t("You are logged in", "您已登录"), describe(TOKEN, self)));
	});
}

function offShow({ main }) {
	main.append(heading(TITLE), card(t("Access control is off", "访问控制未启用"),
		h("p", t("Anybody who can connect to this agent is allowed to read and change everything.",
			"任何能连接此代理的人都可以读取和修改所有内容。")),
		copyable(t("This command guides you through enabling ACLs", "此命令会引导您逐步启用 ACL"), PROGRAM + " acl setup")));
}

/* --- Lists. --- */

function columnsOf(kind) {
	const name = { title: t("Name", "名称"), cell: (row) => link(nameOf(row), "acls", kind.many, idOf(row)) };
	const about = { title: t("Description", "描述"), cell: (row) => row.Description };
	const grants = { title: t("Permissions from", "权限来源"), cell: (row) => tags(grantsOf(row)) };
	const scope = { title: t("Valid in", "适用范围"), cell: scopeOf, width: "16%", isMinor: true };

	if (kind !== TOKEN)
		return kind === POLICY ? [name, about, scope] : [name, grants, { ...about, isMinor: true }];
	return [{ ...name, title: t("Name or description", "名称或描述") }, grants,
		{ title: t("Accessor", "访问标识"), width: "12%", isMinor: true,
			cell: (row) => h("code", idOf(row).slice(0, 8)) },
		scope,
		{ title: t("Expires", "过期"), width: "14%", isMinor: true,
			cell: (row) => row.ExpirationTime ? ago(row.ExpirationTime) : h("span.quiet", t("never", "永不")) }];
}

function listShow({ main, signal, path }, kind, mayWrite) {
	const rows = list({ label: kind.title, columns: columnsOf(kind), key: idOf, signal,
		empty: () => parameter("search") ? t("Nothing matches.", "没有匹配项。") :
			[t("There are none yet. ", "暂无内容。"), kind.purpose] });
	const { compare } = new Intl.Collator(undefined, { numeric: true });
	let all = [];

	function draw() {
		const wanted = parameter("search").trim().toLowerCase();

		rows.show(all.filter((row) =>
			[idOf(row), row.Name, row.Description, ...grantsOf(row)].join("\n").toLowerCase().includes(wanted)));
	}

	main.append(...top(kind, mayWrite && button(t("New ", "新建") + kind.noun, () => edit(kind, signal), "primary")),
		h("div.row", search(t(`Search ${kind.many}`, "搜索" + kind.noun), draw)), rows);
	watch(signal, "acl/" + kind.many, (fresh) => {
		all = fresh.sort((a, b) => compare(nameOf(a), nameOf(b)));
		draw();
	});
	if (mayWrite && path[1] === "create")
		edit(kind, signal);
}

/* --- One object. --- */

function objectShow({ main, signal, path: [, id] }, kind, mayWrite) {
	const head = h("div.stack"), about = h("div.stack"), panel = rights({ hasSources: kind !== POLICY });
	const body = h("div.columns", { hidden: true }, about, card(t("What it allows", "它允许什么"), panel));
	const above = () => [link(TITLE, "acls"), link(kind.title, "acls", kind.many)];

	main.append(head, body);
	poll(signal, REFRESH_MS, async () => {
		const object = await find(pathOf(kind, id), signal);
		const users = object && await usersRead(kind, object, signal);

		body.hidden = !object;
		if (!object) {
			patch(head, heading(id, { above: above() }),
				empty(t(`There is no such ${kind.one}.`, `此${kind.noun}不存在。`)));
			return;
		}
		/* The servers clone no token of a login or with legacy rules, and let no token delete itself. */
		patch(head, heading(nameOf(object), { above: above(), actions: mayWrite && [
			button(t("Edit", "编辑"), () => edit(kind, signal, object, users.methods), "primary"),
			kind === TOKEN && !object.AuthMethod && !object.Rules && button(t("Clone", "克隆"), () => clone(object)),
			id !== MANAGEMENT && id !== ANONYMOUS && object.SecretID !== token() &&
				button(t("Delete", "删除"), () => remove(kind, signal, object, users), "danger")] }));
		patch(about, card(null, describe(kind, object, [t("Used by", "使用者"), userLinks(users)])),
			object.Rules && card(t("Rules", "规则"), h("pre", object.Rules.trim())));
		await panel.show(kind === TOKEN ? { query: { accessor: id } } : { draft: draftOf(object) });
	});
}

/* --- The choice among these. --- */

export default function show(view) {
	const { main, signal, path } = view;
	const kind = KINDS.find(({ many }) => many === path[0]);
	const body = ["read", "write"].map((Access) => ({ Resource: "acl", Access }));
	const endpoint = "internal/acl/authorize";

	loader(signal, async () => {
		if (!await hasAcls()) {
			offShow(view);
			return;
		}
		const answer = await ask(kind ? endpoint : atHome(endpoint), { method: "POST", body, signal })
			.catch((error) => error.status < 500 ? error : Promise.reject(error));

		if (answer.status === 401)
			offShow(view);
		else if (answer.status)
			ownShow(view, notice("critical", t("The token is refused: ", "令牌被拒绝："), answer.message));
		else if (!kind)
			ownShow(view);
		else if (!answer[0].Allow)
			main.append(...top(kind), card(null, empty(
				t(`To see ${kind.title.toLowerCase()}, `, `要查看${kind.noun}，请`), link(t("log in", "登录"), "acls"),
				t(" with a token that has ", "，所用令牌需具有 "), h("code", 'acl = "read"'))));
		else if (kind === METHOD && path[1])
			methodShow(view);
		else if (kind === METHOD)
			main.append(...top(kind), ...methodsList(signal));
		else if (path[1] && path[1] !== "create")
			objectShow(view, kind, answer[1].Allow);
		else
			listShow(view, kind, answer[1].Allow);
	})();
}
