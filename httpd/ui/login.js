/* The login. A token is judged in the agent's datacenter, whichever is shown. */
import { ask, cluster, token } from "./api.js";
import { h, patch } from "./dom.js";
import { logIn, logOut } from "./login_tabs.js";
import { datacenters } from "./place.js";
import { PROGRAM, t } from "./text.js";
import { button, card, field, heading, notice } from "./widgets.js";

const UNKNOWN = t("The token is unknown or has expired. Enter its SecretID, not its AccessorID.",
	"密钥不存在或已过期。此处不能使用访问标识。");

/** @type {boolean | undefined} */
let areAclsOn;
/** @type {string | undefined} the token that was last found to have a use */
let admitted;

/** @param {string} path */
export function atHome(path) {
	return `${path}?dc=${encodeURIComponent(datacenters.home)}`;
}

/** Returns whether ACLs are on. Their own endpoints would tell by a 401, which browsers log as an error. */
export async function hasAcls() {
	areAclsOn ??= cluster.denies || await ask("agent/self").then((self) => self.DebugConfig.ACLsEnabled,
		(error) => error.status === 403 || Promise.reject(error));
	return areAclsOn;
}

/**
 * Returns whether the token is known to lack a right in the datacenter that is shown. If the agent
 * cannot tell, it returns false, and the servers still judge the request itself.
 * @param {{ Resource: string, Segment?: string, Access: string }} right
 * @param {AbortSignal} signal
 * @returns {Promise<boolean>}
 */
export async function isDenied(right, signal) {
	try {
		return Boolean(await hasAcls()) && !(await ask("internal/acl/authorize", { method: "POST", body: [right], signal }))[0].Allow;
	} catch {
		return false;
	}
}

/** Returns whether the page has nothing to show: the token is unknown, or there is none and no rule for that. */
export async function needsLogin() {
	const secret = token();

	if (secret === admitted || !secret && !cluster.denies)
		return false;
	try {
		/** @type {{ Rules: string }[] | false | undefined} */
		const sources = await hasAcls() && (await ask(atHome("internal/acl/rights"), { secret })).Sources;

		if (!secret && sources && sources.every(({ Rules }) => !Rules.trim()))
			return true;
	} catch (error) {
		if (String(error).includes("ACL not found"))
			return true;
	}
	admitted = secret;
	return false;
}

export function loginCard() {
	const input = /** @type {HTMLInputElement} */ (
		h("input", { type: "password", required: true, autocomplete: "off", pattern: "[ -~]+" }));
	const fault = h("div", { role: "alert" });
	const onsubmit = (/** @type {Event} */ event) => {
		const secret = input.value.trim();

		event.preventDefault();
		ask(atHome("internal/acl/rights"), { secret }).then(() => logIn(secret), (error) =>
			patch(fault, notice("critical", error.message.includes("ACL not found") ? UNKNOWN : error.message)));
	};

	return card(token() ? t("Use another token", "更换令牌") : t("Log in with a token", "使用令牌登录"),
		h("form.stack", { onsubmit },
			field(t("Secret", "密钥"), input, t("The browser keeps the token until you log out or close the last tab.", "退出登录或关闭最后一个标签页后即被清除。")),
			fault, h("div.row", h("button.primary", t("Log in", "登录")))),
		!token() && h("p.quiet", t("To create the first token, run ", "第一个令牌来自 "), h("code", PROGRAM + " acl setup")));
}

/**
 * Show the login in place of a view. The address stays, so the view follows.
 * @param {HTMLElement} main
 */
export function loginShow(main) {
	main.append(h("div.stack.login",
		heading(t(`${datacenters.home} needs a token`, `${datacenters.home} 需要令牌`)),
		token() && notice("warning", t("Your token is unknown or has expired. ", "你的令牌不存在或已过期。"),
			button(t("Log out", "退出登录"), logOut, "link")),
		loginCard()));
	main.querySelector("input")?.focus();
}
