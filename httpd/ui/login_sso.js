/*
 * Single sign-on with an auth method of the type oidc. The servers talk to the provider, and the page only
 * leaves for it and comes back to ROOT/oidc/callback. Meanwhile the tab's sessionStorage has the login's nonce.
 */
import { ask } from "./api.js";
import { logIn } from "./login_tabs.js";
import { datacenters, root } from "./place.js";
import { t } from "./text.js";
import { empty } from "./widgets.js";

/**
 * @typedef {{ Name: string, DisplayName?: string, TokenLocality?: string, datacenter: string }} Method
 * @typedef {{ method: Method, nonce: string, state: string, back: string, isRenewal: boolean }} Pending
 *   `back` is the address at which the login began
 */

const CALLBACK = root + "oidc/callback";
const NONCE_BYTES = 16;

/**
 * Returns the methods of a datacenter, and the name of the primary one. Consul has none.
 * @param {string} datacenter
 * @returns {Promise<{ methods: Method[], primary?: string | null }>}
 */
function listRead(datacenter) {
	const parse = (/** @type {string} */ text, /** @type {Response} */ { headers }) => ({
		methods: JSON.parse(text).map((/** @type {Method} */ method) => ({ ...method, datacenter })),
		primary: headers.get("X-Consul-Primary-Datacenter") });

	return ask("internal/ui/oidc-auth-methods?dc=" + encodeURIComponent(datacenter), { secret: "", parse })
		.catch(() => ({ methods: [] }));
}

/** Returns the methods whose tokens are valid in the agent's datacenter: its own, and the global ones of the primary. */
export async function methodsRead() {
	const { methods, primary } = await listRead(datacenters.home);
	const others = primary && primary !== datacenters.home ? (await listRead(primary)).methods : [];

	return [...methods, ...others.filter(({ TokenLocality }) => TokenLocality === "global")];
}

/**
 * @param {"auth-url" | "callback"} step
 * @param {Method} method
 * @param {Record<string, string | undefined>} body
 */
function call(step, { Name, datacenter }, body) {
	return ask(`acl/oidc/${step}?dc=${encodeURIComponent(datacenter)}`, { method: "POST", secret: "", body: { AuthMethod: Name, ...body } })
		.catch((error) => Promise.reject(error.status !== 404 ? error : new Error(t(
			"The agent that answered does not know single sign-on. Upgrade all agents that serve this page.",
			"响应的代理不支持单点登录。请升级提供此页面的所有代理。"))));
}

/**
 * Go to the provider. A renewal runs in a second tab, so that this one keeps its unsaved edits.
 * Browsers open a tab only during a click, so that comes before the first request.
 * @param {Method} method
 * @param {boolean} isRenewal
 */
export async function ssoBegin(method, isRenewal) {
	const tab = isRenewal ? open() : window;
	const nonce = Array.from(crypto.getRandomValues(new Uint8Array(NONCE_BYTES)), (byte) => byte.toString(16).padStart(2, "0")).join("");

	if (!tab)
		throw new Error(t("The browser has blocked the tab for the login. Allow pop-ups for this page.", "浏览器拦截了登录标签页。请允许此页面弹出窗口。"));
	try {
		const address = new URL((await call("auth-url", method, { RedirectURI: location.origin + CALLBACK, ClientNonce: nonce })).AuthURL);
		/** @type {Pending} */
		const pending = { method, nonce, state: address.searchParams.get("state") ?? "", back: location.pathname + location.search, isRenewal };

		if (!["https:", "http:"].includes(address.protocol))
			throw new Error(t("The provider's login page does not have an HTTP address.", "身份提供方的登录页面不是 HTTP 地址。"));
		tab.sessionStorage.setItem("oidc", JSON.stringify(pending));
		tab.opener = null;
		tab.location.assign(address);
	} catch (error) {
		if (isRenewal)
			tab.close();
		throw error;
	}
}

/**
 * @param {URLSearchParams} reply
 * @param {Pending | null} pending
 */
async function redeem(reply, pending) {
	const refusal = [reply.get("error"), reply.get("error_description")].filter(Boolean).join(": ");

	/* Anybody can send a link to this address, so none of its text is shown before the state has matched. */
	if (!pending || pending.state !== reply.get("state"))
		throw new Error(t("This tab has not begun that login, or has already finished it. Log in again.", "此标签页未发起该登录，或该登录已完成。请重新登录。"));
	if (refusal)
		throw new Error(t("The provider has refused the login: ", "身份提供方拒绝了登录：") + refusal);
	const { SecretID } = await call("callback", pending.method,
		{ State: pending.state, Code: reply.get("code") ?? "", ClientNonce: pending.nonce, Issuer: reply.get("iss") ?? undefined });

	logIn(SecretID, { issuedIn: pending.method.datacenter, isRenewal: pending.isRenewal });
	if (pending.isRenewal)
		close();
}

/**
 * Finish the login if the provider has just sent the browser back, and restore the address at which it began.
 * A code is sent only once. Returns why the login has failed, if it has.
 * @returns {Promise<string | undefined>}
 */
export async function ssoFinish() {
	if (location.pathname !== CALLBACK)
		return undefined;
	const reply = new URLSearchParams(location.search);
	/** @type {Pending | null} */
	const pending = JSON.parse(sessionStorage.getItem("oidc") ?? "null");

	document.querySelector("main")?.append(empty(t("Waiting for the provider to confirm the login…", "正在等待身份提供方确认登录…")));
	sessionStorage.removeItem("oidc");
	history.replaceState(null, "", pending?.back ?? root);
	return redeem(reply, pending).then(() => undefined, (error) => error.status !== 403 || !error.message.includes("Permission denied") ? error.message :
		t("The provider knows you, but no binding rule gives you any rights. Ask an administrator. ",
			"身份提供方已确认您的身份，但没有绑定规则授予您权限。请联系管理员。") + `(${error.message})`);
}
