/* The dialogs that make, change and delete tokens, policies and roles. */
import { find, idOf, MANAGEMENT, nameOf, nodesOf, pathOf, POLICY, ROLE, servicesOf, TOKEN } from "./access_kinds.js";
import { NAMED, NAMELESS, rights } from "./access_rights.js";
import { userRows, usersRead } from "./access_users.js";
import { action, cli, dialog } from "./action.js";
import { ask, get, token } from "./api.js";
import { removalAsk } from "./confirm.js";
import { h, patch } from "./dom.js";
import { editor } from "./editor.js";
import { objectForm } from "./form.js";
import { loader } from "./live.js";
import { datacenters, go, href } from "./place.js";
import { t } from "./text.js";
import { button, copyable, field, notice, select } from "./widgets.js";

const UNSEARCHED_MAX = 8; // more choices get a search field
const RULE_WORDS = [...NAMED.flatMap((word) => [word, word + "_prefix"]), ...NAMELESS, "policy", "intentions"];

function input(name, value, attributes) {
	return h("input", { name, value, autocomplete: "off", spellcheck: "false", ...attributes });
}

/*
 * The parts of a form. Each has `content` and `readers`, as objectForm() takes
 * them. Some have judge(error), which shows what the server thinks of the draft.
 */

/* `methods` are the auth methods whose binding rules have the object's name. */
function namePart(kind, old, methods = []) {
	const warning = h("div", { role: "status" });
	const oninput = ({ target }) => patch(warning, methods.length > 0 && target.value.toLowerCase() !== old.Name.toLowerCase() &&
		notice("warning", t(`Binding rules of ${methods.join(", ")} find this ${kind.one} by its name. Change them too, or their logins may no longer get it.`,
			`${methods.join("、")} 的绑定规则按名称查找此${kind.noun}。请一并修改，否则之后的登录可能无法获得它。`)));

	return {
		content: [h("div.pair",
			field(t("Name", "名称"), input("Name", old.Name, { required: kind !== TOKEN, readonly: Boolean(old.AuthMethod), oninput }),
				kind === TOKEN && (old.AuthMethod ? t("The auth method gives the name.", "名称由认证方式决定。") :
					t("Optional. It says who holds the token.", "可选，表示令牌的持有者。"))),
			field(t("Description", "描述"), input("Description", old.Description))), warning],
		readers: { Name: String, Description: String },
	};
}

async function linksPart(kind, member, old) {
	const all = (await get("acl/" + kind.many)).sort((a, b) => a.Name.localeCompare(b.Name));
	const had = new Set(old[member]?.map(idOf));
	const lines = all.sort((a, b) => had.has(b.ID) - had.has(a.ID)).map(({ ID, Name, Description }) =>
		h("label", { title: Description }, h("input", { type: "checkbox", name: member, value: ID, checked: had.has(ID) }), Name));
	const oninput = ({ target }) => {
		for (const line of lines)
			line.hidden = !line.control.checked &&
				!line.textContent.toLowerCase().includes(target.value.toLowerCase());
	};
	const label = t(`Search ${kind.many}`, "搜索" + kind.noun);

	return {
		content: all.length > 0 && h("fieldset.links", h("legend", kind.title),
			all.length > UNSEARCHED_MAX && h("input", { type: "search", "aria-label": label,
				placeholder: label, oninput, onkeydown: (event) => event.key !== "Enter" }),
			h("div", lines)),
		readers: { [member]: (ids) => all.filter(({ ID }) => ids.includes(ID)).map(({ ID, Name }) => ({ ID, Name })) },
	};
}

function identitiesPart(old) {
	const pairs = (text) => (text.match(/\S+/g) ?? []).map((word) => word.split(/:(.*)/));
	const fault = h("div", { role: "status" });

	return {
		content: [h("div.pair",
			field(t("Service identities", "服务身份"), input("ServiceIdentities", servicesOf(old).join(" ")),
				t("For example: ", "例如：") + "web db:dc1,dc2"),
			field(t("Node identities", "节点身份"), input("NodeIdentities", nodesOf(old).join(" ")),
				t("For example: ", "例如：") + "host-1 host-2:dc2")), fault],
		judge: (error) => patch(fault, error && notice("warning", error)),
		readers: {
			ServiceIdentities: (text) => pairs(text).map(([ServiceName, where]) => ({ ServiceName, Datacenters: where?.split(",") })),
			NodeIdentities: (text) => pairs(text).map(([NodeName, Datacenter = datacenters.shown]) => ({ NodeName, Datacenter })),
		},
	};
}

/* Scope and lifetime are fixed once a token exists. */
function lifePart(old) {
	return {
		content: idOf(old) ? [
			old.SecretID === token() && notice("warning", t("You are logged in with this token.", "您正在使用此令牌登录。")),
			old.Rules && notice("warning", t("Saving replaces the legacy rules of this token by what you choose here.",
				"保存后，此令牌的旧版规则将被这里的选择取代。"))] : h("div.pair",
			field(t("Valid in", "适用范围"), select({ name: "Local" },
				[["", t("all datacenters", "所有数据中心")], ["yes", datacenters.shown]])),
			field(t("Lifetime", "有效期"), input("ExpirationTTL", "", { placeholder: t("unlimited", "永久") }),
				t("Enter a duration from 1m to 24h.", "请输入 1m 至 24h 之间的时长。"))),
		readers: { Local: Boolean, ExpirationTTL: (text) => text.trim() },
	};
}

/* Returns an error of the server as the editor shows it, with its place if it has one. */
function problemOf(message) {
	const place = /At (\d+):(\d+): (.*)/s.exec(message);

	return place ? { line: Number(place[1]), column: Number(place[2]), message: place[3] } : { message };
}

/* The server skips a misspelt resource, as Consul does, unless it has a denial. */
function misspelling(rules) {
	const words = rules.split("\n").map((line) => /^\s*([\w-]+)\s*["=]/.exec(line)?.[1]);
	const at = words.findIndex((word) => word && !RULE_WORDS.includes(word.toLowerCase()));

	return at < 0 ? null : { line: at + 1, column: 1,
		message: t(`“${words[at]}” is unknown, and will be ignored.`, `无法识别“${words[at]}”，它将被忽略。`) };
}

function rulesPart(old) {
	const label = t("Rules", "规则");
	const text = editor({ value: old.Rules ?? "", language: "hcl", label, rows: 9,
		onInput: () => text.closest("form").dispatchEvent(new Event("input")) });

	text.querySelector("textarea").name = "Rules";
	return {
		content: old.ID !== MANAGEMENT && [
			field(t("Valid in", "适用范围"), input("Datacenters", old.Datacenters?.join(", "),
				{ placeholder: t("all datacenters", "所有数据中心") })),
			h("div.field", h("span", label),
				h("small", t("For example: ", "例如："), 'key_prefix "shop/" { policy = "write" }'), text)],
		judge(error) {
			text.problem = error ? problemOf(error) : misspelling(text.value);
		},
		readers: { Rules: () => text.value, Datacenters: (where) => where.match(/[^\s,]+/g) },
	};
}

/* --- Making and changing. --- */

function commandOf(kind, old, body) {
	const flags = {
		id: idOf(old),
		name: body.Name ?? (old.Name && ""),
		description: body.Description,
		"policy-name": body.Policies?.map(nameOf),
		"role-name": body.Roles?.map(nameOf),
		"service-identity": servicesOf(body),
		"node-identity": nodesOf(body),
		"expires-ttl": body.ExpirationTTL,
		"valid-datacenter": body.Datacenters,
		rules: body.Rules,
	};

	/* The command refuses to remove all rights of a token that it describes. */
	if (old.AccessorID && !body.Policies && !body.Roles && !body.ServiceIdentities && !body.NodeIdentities)
		return false;
	/* It would also remove templated policies. */
	return !old.TemplatedPolicies && cli(`acl ${kind.one} ${idOf(old) ? "update" : "create"}`,
		old.ID && "-no-merge", old.AccessorID && old.Rules && "-upgrade-legacy",
		!idOf(old) && body.Local && "-local",
		Object.entries(flags).flatMap(([name, value]) => [value ?? []].flat().map((one) => `-${name}=${one}`)));
}

/* Returns the part of a policy, role or token that decides its rights. */
export function draftOf({ Rules, Policies, Roles, ServiceIdentities, NodeIdentities, TemplatedPolicies }) {
	return { Rules, Policies, Roles, ServiceIdentities, NodeIdentities, TemplatedPolicies };
}

/* Returns `content`, and check(body), which has the server judge what is typed. */
function preview(kind, parts, signal) {
	const panel = rights({ hasSources: kind !== POLICY, isInAddress: false });
	let latest;
	const judge = loader(signal, async () => {
		const error = await panel.show({ draft: latest });

		for (const part of parts)
			part.judge?.(error);
	});

	addEventListener("login-renewed", judge, { signal });
	return {
		content: h("details.rights-preview", h("summary", t("What would these settings allow?", "这些设置将允许什么？")), panel),
		check(body) {
			if (JSON.stringify(latest) === JSON.stringify(draftOf(body)))
				return;
			latest = draftOf(body);
			judge();
		},
	};
}

/* ACLs have no compare-and-set, so the best to be had is a look just before the write. */
function carefulWriter(kind, old) {
	let known = old.ModifyIndex;

	return async (request) => {
		const current = known && (await find(request.path))?.ModifyIndex;

		if (current === known)
			return ask(request.path, request);
		if (!current)
			throw new Error(t(`Somebody has deleted this ${kind.one} while you were editing.`, `在您编辑期间，此${kind.noun}已被他人删除。`));
		known = current;
		throw new Error(t("Somebody else changed this while you were editing. Cancel to see their changes, or save again to overwrite them.",
			"在您编辑期间，其他人修改了它。取消可查看改动，再次保存则会覆盖。"));
	};
}

function createdShow(kind, object) {
	go(href("acls", kind.many, idOf(object)));
	if (kind !== TOKEN)
		return;
	const box = dialog(t("The token is ready", "令牌已创建"), h("div.stack",
		notice("warning", t("Copy the secret now. This page will not show it again.",
			"请立即复制密钥，本页面不会再次显示。")),
		copyable(t("Secret", "密钥"), object.SecretID),
		h("div.row.end", button(t("Done", "完成"), () => box.close(), "primary"))));
}

/* Change the object `old` or, without one, make a new one. namePart() takes `methods`. */
export async function edit(kind, signal, old = {}, methods = []) {
	const id = idOf(old);
	const title = id ? t("Edit ", "编辑") + kind.noun : t("New ", "新建") + kind.noun;
	const parts = await Promise.all([
		namePart(kind, old, methods),
		kind === POLICY ? rulesPart(old) : linksPart(POLICY, "Policies", old),
		kind === TOKEN && linksPart(ROLE, "Roles", old),
		kind !== POLICY && identitiesPart(old),
		kind === TOKEN && lifePart(old),
	].filter(Boolean)).catch((error) => { dialog(title, notice("critical", error.message)); });

	if (!parts || signal.aborted)
		return;
	const judged = preview(kind, parts, signal);
	/* A token cannot be saved with its legacy rules. */
	const form = objectForm(id && (kind === TOKEN ? { ...old, Rules: undefined } : old), parts.map((part) => part.content),
		Object.assign({}, ...parts.map((part) => part.readers)));

	action({
		title,
		content: [form.element, judged.content],
		verb: id ? t("Save", "保存") : t("Create", "创建"),
		request() {
			const body = form.read();

			judged.check(body);
			return { method: "PUT", path: id ? pathOf(kind, id) : "acl/" + kind.one, body };
		},
		command: () => commandOf(kind, old, form.read()),
		run: carefulWriter(kind, old),
		done: t("Saved", "已保存"),
		then: (object) => id ? go() : createdShow(kind, object),
	});
}

export function clone(old) {
	action({
		title: t("Clone token", "克隆令牌"),
		content: [h("p", t("The clone has the same permissions and expiration time, but its own secret.",
			"克隆的令牌具有相同的权限和过期时间，但密钥不同。")), namePart(TOKEN, { Description: old.Description }).content],
		verb: t("Clone", "克隆"),
		request: (body) => ({ method: "PUT", path: pathOf(TOKEN, idOf(old)) + "/clone", body }),
		command: ({ Name, Description }) => cli("acl token clone", "-id=" + idOf(old), Name !== "" && "-name=" + Name, "-description=" + Description),
		then: (object) => createdShow(TOKEN, object),
	});
}

/* `users` are those of usersRead(). They are compared again with the object. */
export function remove(kind, signal, old, users) {
	const path = pathOf(kind, idOf(old));
	const read = async () => {
		const fresh = await find(path, signal);

		users = fresh && await usersRead(kind, fresh, signal);
		return fresh;
	};

	removalAsk(old, read, (object) => ({
		name: nameOf(object),
		affected: userRows(users),
		title: t(`Delete the ${kind.one} “${nameOf(object)}”?`, `删除${kind.noun}“${nameOf(object)}”？`),
		content: h("p", kind === TOKEN && t("Requests that use this token will be refused. ", "使用此令牌的请求将被拒绝。"),
			t("This cannot be undone.", "此操作无法撤销。")),
		verb: t("Delete", "删除"),
		request: { method: "DELETE", path },
		command: cli(`acl ${kind.one} delete`, "-id=" + idOf(object)),
		done: t("Deleted", "已删除"),
		onDone: () => go(href("acls", kind.many)),
	}));
}
