/* Auth methods and their binding rules. */
import { METHOD, POLICY, ROLE } from "./access_kinds.js";
import { get } from "./api.js";
import { h, patch } from "./dom.js";
import { list } from "./list.js";
import { poll, watch } from "./live.js";
import { parameter } from "./place.js";
import { number, t } from "./text.js";
import { card, empty, facts, heading, link, search, status, table, tags } from "./widgets.js";

/**
 * @typedef {{ Name: string, Type: string, DisplayName?: string, Description?: string,
 *   MaxTokenTTL?: string, TokenLocality?: string, TokenNameFormat?: string, Config?: Record<string, unknown> }} Method
 * @typedef {{ AuthMethod: string, Description: string, Selector: string, BindType: string,
 *   BindName: string, BindVars?: { Name: string } }} Rule
 */

const REFRESH_MS = 5000;
/* Only these settings are shown, since any other may be a secret. Servers ignore their case. */
const PUBLIC = /^(Host|JWKSURL|OIDC(DiscoveryURL|ClientID|Scopes|ACRValues)|AllowedRedirectURIs|JWTSupportedAlgs|Bound(Issuer|Audiences)|(List)?ClaimMappings|(Expiration|NotBefore|ClockSkew)Leeway)$/i;
const BINDINGS = new Map([["service", t("service", "服务")], ["node", t("node", "节点")], ["role", t("role", "角色")],
	["policy", t("policy", "策略")], ["templated-policy", t("templated policy", "模板策略")]]);

/**
 * A URL loses its user, password and query.
 * @param {[string, unknown]} entry
 */
function setting([key, value]) {
	const name = key.split(/(?=[A-Z][a-z])/).map((word) => [h("wbr"), word]);

	if (!PUBLIC.test(key))
		return [name, value && h("span.quiet", t("not shown", "不显示"))];
	if (value && typeof value === "object")
		return [name, tags(Array.isArray(value) ? value : Object.entries(value).map((pair) => pair.join(" → ")))];
	return [name, value && h("code", String(value).replace(/^(\w+:\/\/)?[^/]*@/, "$1…@").replace(/\?.*/s, "?…"))];
}

/**
 * Returns whether a rule binds the policy or role with this name. A variable such as ${value.team} may stand for any text.
 * @param {Rule} rule
 * @param {string} name
 */
function binds({ BindName }, name) {
	const literals = BindName.split(/\$\{.*?\}/).map((text) => text.replace(/\W/g, "\\$&"));

	return new RegExp(`^${literals.join(".*")}$`, "i").test(name);
}

/**
 * Returns the names of the auth methods that have a rule which binds this policy or role.
 * A secondary datacenter that does not replicate tokens has no rules, and refuses to list them.
 * @param {string} type
 * @param {string} name
 * @param {AbortSignal} signal
 */
export async function methodsBinding(type, name, signal) {
	/** @type {Rule[]} */
	const rules = await get("acl/binding-rules", signal).catch((error) =>
		error.message.includes("Token replication is required") ? [] : Promise.reject(error));

	return [...new Set(rules.filter((rule) => rule.BindType === type && binds(rule, name))
		.map((rule) => rule.AuthMethod))];
}

/**
 * @param {Rule[]} rules
 * @param {Record<string, { Name: string }[] | undefined>} stored the policies and the roles, by BindType
 */
function rulesCard(rules, stored) {
	const row = (/** @type {Rule} */ rule) => {
		const { Selector, BindType, BindName, BindVars, Description } = rule;

		return [Selector ? h("code", Selector) : t("every login", "所有登录"),
			[BINDINGS.get(BindType) ?? BindType, " ", h("code", BindName, BindVars && ":" + BindVars.Name), " ",
				stored[BindType]?.every(({ Name }) => !binds(rule, Name)) && status("warning", t("does not exist", "不存在"))],
			Description];
	};

	return card(t("Binding rules", "绑定规则"), rules.length === 0 ?
		empty(t("This auth method has no binding rules, so every login is refused.", "此认证方式没有绑定规则，因此所有登录都会被拒绝。")) :
		table([t("Applies to", "适用于"), t("Grants", "授予"), t("Description", "描述")], rules.map(row)));
}

/** @param {{ main: HTMLElement, signal: AbortSignal, path: string[] }} view */
export function methodShow({ main, signal, path: [, name] }) {
	const word = encodeURIComponent(name);

	poll(signal, REFRESH_MS, async () => {
		/** @type {[Method | null, Rule[], ...{ Name: string }[][]]} */
		const [method, rules, policy, role] = await Promise.all([get("acl/auth-method/" + word, signal),
			get("acl/binding-rules?authmethod=" + word, signal), get("acl/" + POLICY.many, signal), get("acl/" + ROLE.many, signal)]);
		const above = [link(t("Access", "访问控制"), "acls"), link(METHOD.title, "acls", METHOD.many)];

		patch(main, heading(name, /** @type {{}} */ ({ above })),
			!method ? empty(t("There is no such auth method.", "此认证方式不存在。")) : [
				h("div.columns", card(t("Details", "详情"), facts([
					[t("Type", "类型"), method.Type],
					[t("Display name", "显示名称"), method.DisplayName],
					[t("Description", "描述"), method.Description],
					[t("Tokens are valid in", "令牌适用范围"),
						method.TokenLocality === "global" ? t("all datacenters", "所有数据中心") : t("this datacenter", "本数据中心")],
					[t("Tokens expire after", "令牌有效期"), method.MaxTokenTTL ?? (method.Type === "oidc" ? t("8 hours", "8 小时") : t("never", "永不过期"))],
					[t("Tokens are named", "令牌名称格式"), method.TokenNameFormat && h("code", method.TokenNameFormat)],
				])), card(t("Configuration", "配置"), facts(Object.entries(method.Config ?? {}).map(setting)))),
				rulesCard(rules, { policy, role })]);
	});
}

/**
 * Returns the search field and the list.
 * @param {AbortSignal} signal
 */
export function methodsList(signal) {
	/** @type {Method[] | undefined} */
	let methods;
	/** @type {Rule[] | undefined} */
	let rules;
	/** @type {{ title: string, width?: string, isMinor?: boolean, cell: (method: Method) => unknown }[]} */
	const columns = [
		{ title: t("Name", "名称"), cell: ({ Name }) => link(Name, "acls", METHOD.many, Name) },
		{ title: t("Type", "类型"), cell: ({ Type }) => Type },
		{ title: t("Description", "描述"), width: "40%", isMinor: true, cell: (row) => row.Description || row.DisplayName },
		{ title: t("Binding rules", "绑定规则"),
			cell: ({ Name }) => rules && number(rules.filter((rule) => rule.AuthMethod === Name).length) },
	];
	const rows = list({ label: METHOD.title, signal, columns, key: (/** @type {Method} */ row) => row.Name,
		empty: () => parameter("search") ? t("Nothing matches.", "没有匹配项。") :
			[t("There are none yet. ", "暂无内容。"), METHOD.purpose] });

	function draw() {
		const wanted = parameter("search").trim().toLowerCase();

		if (methods)
			rows.show(methods.filter((row) =>
				[row.Name, row.Type, row.DisplayName, row.Description].join("\n").toLowerCase().includes(wanted)));
	}

	watch(signal, "acl/auth-methods", (/** @type {Method[]} */ fresh) => {
		methods = fresh;
		draw();
	});
	watch(signal, "acl/binding-rules", (/** @type {Rule[]} */ fresh) => {
		rules = fresh;
		draw();
	});
	return [h("div.row", search(t("Search auth methods", "搜索认证方式"), draw)), rows];
}
