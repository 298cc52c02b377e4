/* How tokens, policies and roles differ, and how they are described. */
import { ask, get } from "./api.js";
import { h } from "./dom.js";
import { atHome, isUnknownToken } from "./login_own.js";
import { href } from "./place.js";
import { t } from "./text.js";
import { ago, facts, link } from "./widgets.js";

export const MANAGEMENT = "00000000-0000-0000-0000-000000000001";
export const ANONYMOUS = "00000000-0000-0000-0000-000000000002";

/* `one` and `many` are the words of the API, of the command line and of addresses. */
export const TOKEN = {
	one: "token", many: "tokens", noun: t("token", "令牌"), title: t("Tokens", "令牌"),
	purpose: t("A token is a secret that is sent with requests and determines their permissions.", "令牌是随请求发送的密钥，它决定请求的权限。"),
};
export const POLICY = {
	one: "policy", many: "policies", noun: t("policy", "策略"), title: t("Policies", "策略"),
	purpose: t("A policy is a named set of rules.", "策略是一组有名称的规则。"),
};
export const ROLE = {
	one: "role", many: "roles", noun: t("role", "角色"), title: t("Roles", "角色"),
	purpose: t("A role gives the same policies to many tokens.", "角色把同一组策略授予多个令牌。"),
};
export const METHOD = {
	many: "auth-methods", noun: t("auth method", "认证方式"), title: t("Auth methods", "认证方式"),
	purpose: t("An auth method exchanges a JWT, a Kubernetes service account token or a single sign-on for an ACL token.",
		"认证方式用于以 JWT、Kubernetes 服务账号或单点登录换取令牌。"),
};

export function idOf(object) {
	return object.AccessorID ?? object.ID;
}

export function nameOf(object) {
	return object.Name || object.Description?.trim() || idOf(object);
}

export function pathOf(kind, id) {
	return `acl/${kind.one}/${encodeURIComponent(id)}`;
}

/* Returns null for an object that does not exist. Consul answers as it does to a login that is gone, so that is ruled out. */
export async function find(path, signal) {
	try {
		return await get(path, signal);
	} catch (error) {
		if (!isUnknownToken(error))
			throw error;
		await ask(atHome("internal/acl/rights"), { signal });
		return null;
	}
}

export function linksTo(kind, objects) {
	return (objects ?? []).map((object) =>
		h("a.tag", { href: href("acls", kind.many, idOf(object)) }, nameOf(object)));
}

/* These two write identities as the command line does. */
export function servicesOf(object) {
	return (object.ServiceIdentities ?? []).map(({ ServiceName, Datacenters }) =>
		Datacenters ? `${ServiceName}:${Datacenters}` : ServiceName);
}

export function nodesOf(object) {
	return (object.NodeIdentities ?? []).map(({ NodeName, Datacenter }) => `${NodeName}:${Datacenter}`);
}

/**
 * Returns the templated policies of a token or role, like builtin/service:web.
 * @param {{ TemplatedPolicies?: { TemplateName: string, TemplateVariables?: { Name: string } }[] }} object
 * @returns {string[]}
 */
function templatesOf(object) {
	return (object.TemplatedPolicies ?? []).map(({ TemplateName, TemplateVariables }) =>
		TemplateVariables ? `${TemplateName}:${TemplateVariables.Name}` : TemplateName);
}

/* Returns a few words for each source of an object's rights. */
export function grantsOf(object) {
	return [
		(object.Roles ?? []).map(({ Name }) => t("role ", "角色 ") + Name),
		(object.Policies ?? []).map(nameOf),
		servicesOf(object).map((name) => t("service ", "服务 ") + name),
		nodesOf(object).map((name) => t("node ", "节点 ") + name),
		templatesOf(object),
		object.Legacy ? t("legacy rules", "旧版规则") : [],
	].flat();
}

export function scopeOf(object) {
	return object.Local ? t("this datacenter", "本数据中心") :
		object.Datacenters?.join(", ") || t("all datacenters", "所有数据中心");
}

/* The secret of a token is left out: it is shown once, when the token is made. */
export function describe(kind, object, ...more) {
	return facts([
		[t("Name", "名称"), kind === TOKEN && object.Name],
		[t("Description", "描述"), object.Description],
		[kind === TOKEN ? t("Accessor", "访问标识") : "ID", h("code", idOf(object))],
		[ROLE.title, linksTo(ROLE, object.Roles)],
		[POLICY.title, linksTo(POLICY, object.Policies)],
		[t("Service identities", "服务身份"), servicesOf(object).join(" ")],
		[t("Node identities", "节点身份"), nodesOf(object).join(" ")],
		[t("Templated policies", "模板策略"), templatesOf(object).join(" ")],
		[t("Valid in", "适用范围"), kind !== ROLE && scopeOf(object)],
		[t("Auth method", "认证方式"), object.AuthMethod && link(object.AuthMethod, "acls", METHOD.many, object.AuthMethod)],
		[t("Created", "创建于"), Date.parse(object.CreateTime) > 0 && ago(object.CreateTime)],
		[t("Expires", "过期"), object.ExpirationTime && ago(object.ExpirationTime)],
		...more,
	]);
}
