/* The forms for logging in, logging out, and the offer of a new login above the view and in dialogs. */
import { ask, cluster, remote, token } from "./api.js";
import { h, patch } from "./dom.js";
import { atHome, isUnknownToken, own, ownCheck, ownNote } from "./login_own.js";
import { methodsRead, ssoBegin } from "./login_sso.js";
import { issuer, logIn, loginForget } from "./login_tabs.js";
import { datacenters } from "./place.js";
import { PROGRAM, t } from "./text.js";
import { button, card, field, heading, notice } from "./widgets.js";

const UNKNOWN = t("The token is unknown or has expired. Enter its SecretID, not its AccessorID.",
	"令牌不存在或已过期。请输入其密钥（SecretID），而不是访问标识（AccessorID）。");

/** @type {boolean | undefined} */
let areAclsOn;
/** @type {string | undefined} the token that was last found to have a use */
let admitted;
/** @type {string | undefined} why the last logout has not deleted its token */
let logoutFault;
/** @type {string | undefined} what the banner shows */
let bannerState;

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
 * @param {AbortSignal} [signal]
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
	const one = own(), { secret } = one;

	if (secret === admitted && !one.isGone || !secret && !cluster.denies)
		return false;
	try {
		/** @type {{ Rules: string }[] | false | undefined} */
		const sources = await hasAcls() && (await ask(atHome("internal/acl/rights"), { secret })).Sources;

		if (!secret && sources && sources.every(({ Rules }) => !Rules.trim()))
			return true;
	} catch (error) {
		if (isUnknownToken(error)) {
			ownNote(one, Boolean(secret));
			return true;
		}
	}
	ownNote(one, false);
	admitted = secret;
	return false;
}

/** Forget the token, and delete it if single sign-on has made it. A pasted token may have other users. */
export async function logOut() {
	const secret = token(), datacenter = issuer();

	loginForget();
	logoutFault = datacenter && await ask("acl/logout?dc=" + encodeURIComponent(datacenter), { method: "POST", secret })
		.then(() => undefined, (error) => isUnknownToken(error) ? undefined : error.message);
	bannerDraw();
}

/**
 * Returns a row that gets a button for each method of single sign-on.
 * @param {HTMLElement} fault shows why a login could not begin
 */
function ssoButtons(fault) {
	const row = h("div.row.sso");

	methodsRead().then((methods) => patch(row, methods.map((method) => {
		const name = method.DisplayName || method.Name;

		return button(t(`Log in with ${name}`, `使用 ${name} 登录`), () => ssoBegin(method, Boolean(own().isGone))
			.then(() => patch(fault), (error) => patch(fault, notice("critical", error.message))), "primary");
	})));
	return row;
}

/**
 * Returns a form that logs in with a token.
 * @param {string} selector
 * @param {(input: Element, fault: Element) => unknown} layout returns the content
 */
function tokenForm(selector, layout) {
	const input = /** @type {HTMLInputElement} */ (h("input", { type: "password", required: true, autocomplete: "off", pattern: "[ -~]+" }));
	const fault = h("div", { role: "alert" });
	const onsubmit = (/** @type {Event} */ event) => {
		const secret = input.value.trim();

		event.preventDefault();
		ask(atHome("internal/acl/rights"), { secret }).then(() => logIn(secret, { isRenewal: own().isGone }), (error) =>
			patch(fault, notice("critical", isUnknownToken(error) ? UNKNOWN : error.message)));
	};

	return h(selector, { onsubmit }, layout(input, fault));
}

/** @param {string} [failure] why single sign-on has just failed */
export function loginCard(failure) {
	const ssoFault = h("div", { role: "alert" }, failure && notice("critical", failure));

	return h("div.stack.login-forms", ssoFault, ssoButtons(ssoFault),
		card(token() ? t("Use another token", "更换令牌") : t("Log in with a token", "使用令牌登录"),
			tokenForm("form.stack", (input, fault) => [
				field(t("Secret", "密钥"), input, t("The browser keeps the token until you log out or close the last tab.", "浏览器会保留令牌，直到您退出登录或关闭最后一个标签页。")),
				fault, h("div.row", h("button.primary", t("Log in", "登录")))]),
			!token() && h("p.quiet", t("To create the first token, run ", "如需创建第一个令牌，请运行 "), h("code", PROGRAM + " acl setup"))));
}

/**
 * Show the login in place of a view. The address stays, so the view follows.
 * @param {HTMLElement} main
 * @param {string} [failure] why single sign-on has just failed
 */
export function loginShow(main, failure) {
	main.append(h("div.stack.login",
		heading(failure ? t("The login has failed", "登录失败") : t(`${datacenters.home} needs a token`, `${datacenters.home} 需要令牌`)),
		own().isGone && notice("warning", t("Your token is unknown or has expired. ", "您的令牌不存在或已过期。"),
			button(t("Log out", "退出登录"), logOut, "link")),
		loginCard(failure)));
	main.querySelector("input")?.focus();
}

function expiryNotice() {
	const fault = h("div");

	return h("div.row.expired", h("strong", t("Your login has expired or was revoked. Log in again to go on. What you have typed is kept.",
		"您的登录已过期或已被撤销。请重新登录以继续，已输入的内容会保留。")),
	ssoButtons(fault), tokenForm("form.row", (input, refusal) =>
		[h("label.row", t("Secret of a token", "令牌的密钥"), input), h("button", t("Log in", "登录")), refusal]), fault);
}

/** Returns the place where a dialog offers a new login, since a modal dialog blocks the banner. */
export function renewalOffer() {
	return h("div.login-offer", own().isGone && expiryNotice());
}

/**
 * Returns the words for an error of an action. Those of the servers do not say that a login has ended.
 * @param {Error} error
 */
export async function failureText(error) {
	if (isUnknownToken(error))
		await ownCheck();
	return !own().isGone ? error.message : error.message.replace("ACL not found",
		t("Refused because the login had ended. Try again once you are logged in.", "因登录已失效而被拒绝。请在登录后重试。"));
}

function logoutNotice() {
	const dismiss = () => {
		logoutFault = undefined;
		bannerDraw();
	};

	return h("div.row", h("span", t("You are logged out, but your token could not be deleted, so it stays valid until it expires: ",
		"您已退出登录，但令牌未能删除，在过期前仍然有效："), logoutFault), button(t("Close", "关闭"), dismiss, "small"));
}

/** Say above the view and in dialogs what is wrong with the login. They stay as they are, with all that was typed. */
export function bannerDraw() {
	const { isGone, self } = own(), elsewhere = self?.Local ? remote() : "", { home } = datacenters;
	const state = JSON.stringify([isGone || false, elsewhere, logoutFault, datacenters.shown]);

	if (state === bannerState)
		return;
	bannerState = state;
	for (const place of document.querySelectorAll(".login-offer"))
		place.replaceWith(renewalOffer());
	document.getElementById("login-banner")?.replaceChildren(...[isGone && expiryNotice(), logoutFault && logoutNotice(),
		!isGone && elsewhere && h("div.row", t(`Your token is local to ${home}, so ${elsewhere} does not accept it. Log in at an agent there, or use a global token.`,
			`您的令牌仅在 ${home} 有效，${elsewhere} 不接受它。请在该数据中心的代理上登录，或使用全局令牌。`))].filter(Boolean));
}
