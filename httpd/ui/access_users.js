/* What uses a policy or a role: binding rules, roles and tokens. */
import { idOf, linksTo, METHOD, nameOf, POLICY, ROLE, TOKEN } from "./access_kinds.js";
import { methodsBinding } from "./access_methods.js";
import { get } from "./api.js";
import { h } from "./dom.js";
import { href } from "./place.js";
import { number, t } from "./text.js";

/**
 * @typedef {typeof TOKEN} Kind
 * @typedef {{ methods: string[], roles: object[], tokens: object[] }} Users `methods` have a binding rule for the object
 */

const LINKS_MAX = 20;

/** @param {string} method */
function ruleName(method) {
	return t(`binding rule of ${method}`, `${method} 的绑定规则`);
}

/**
 * @param {Kind} kind
 * @param {{ Name: string }} object
 * @param {AbortSignal} signal
 * @returns {Promise<Users>}
 */
export async function usersRead(kind, object, signal) {
	const having = (/** @type {Kind} */ user) => get(`acl/${user.many}?${kind.one}=${idOf(object)}`, signal);
	const [methods, roles, tokens] = kind === TOKEN ? [[], [], []] :
		await Promise.all([methodsBinding(kind.one, object.Name, signal), kind === POLICY ? having(ROLE) : [], having(TOKEN)]);

	return { methods, roles, tokens };
}

/** @param {Users} users */
export function userLinks({ methods, roles, tokens }) {
	const some = (/** @type {Kind} */ kind, /** @type {object[]} */ all) => [linksTo(kind, all.slice(0, LINKS_MAX)),
		all.length > LINKS_MAX ? `+${number(all.length - LINKS_MAX)} ` : []].flat();

	return [...methods.map((name) => h("a.tag", { href: href("acls", METHOD.many, name) }, ruleName(name))),
		...some(ROLE, roles), ...some(TOKEN, tokens)];
}

/**
 * Returns all users as rows of a destructive dialog. Only its accessor tells a token from another of the same name.
 * @param {Users} users
 */
export function userRows({ methods, roles, tokens }) {
	return [...methods.map(ruleName), ...roles.map((role) => `${ROLE.noun} ${nameOf(role)}`),
		...tokens.map((token) => [...new Set([TOKEN.noun, nameOf(token), idOf(token)])].join(" "))]
		.map((name) => ({ name, state: "", note: t("loses these rights", "将失去这些权限") }));
}
