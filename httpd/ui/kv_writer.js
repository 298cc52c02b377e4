/* Says who wrote a version of a key. The history has a token's accessor and perhaps its name, and the description is looked up. */
import { ask, token } from "./api.js";
import { h } from "./dom.js";
import { t } from "./text.js";
import { hostPort, link } from "./widgets.js";

/** @typedef {{ Accessor?: string, TokenName?: string, Address?: string, ClaimedAddress?: string }} Writer */

const UUID_LENGTH = 36;

/**
 * Returns what the reader may know of a token. Without `acl = "read"`, only the reader's own has a description.
 * The right is asked for first, because the servers log each refusal.
 * @param {string} accessor
 * @param {AbortSignal} signal
 */
async function tokenRead(accessor, signal) {
	const [{ Allow }] = await ask("internal/acl/authorize",
		{ method: "POST", body: [{ Resource: "acl", Access: "read" }], signal });

	if (!Allow) {
		const own = token() && await ask("acl/token/self", { signal });

		return own.AccessorID === accessor && (own.Description || t("your token", "您的令牌"));
	}
	return ask("acl/token/" + encodeURIComponent(accessor), { signal }).then(
		({ Description }) => link(Description || t("no description", "无描述"), "acls", "tokens", accessor),
		(error) => error.message.includes("ACL not found") ?
			h("span.quiet", t("deleted or expired", "已删除或已过期")) : Promise.reject(error));
}

/**
 * Never fails: an error stands in place of the description. Tokens of the configuration have a word as their
 * accessor, and no description.
 * @param {string | undefined} accessor
 * @param {AbortSignal} signal
 */
export async function tokenDescribe(accessor, signal) {
	return accessor?.length === UUID_LENGTH && await tokenRead(accessor, signal).catch((error) => h("span.quiet", error.message));
}

/**
 * Shows the address from which a request came. Anybody can send X-Forwarded-For, so its address is only a claim.
 * @param {Writer} writer
 */
export function originOf({ Address, ClaimedAddress }) {
	return Address && [hostPort(Address),
		ClaimedAddress && [t(" (claims ", "（自称来自 "), hostPort(ClaimedAddress), t(")", "）")]];
}

/**
 * Returns the writer as rows for facts().
 * @param {Writer} version
 * @param {AbortSignal} signal
 */
export async function writerFacts(version, signal) {
	const { Accessor, TokenName } = version, about = await tokenDescribe(Accessor, signal);

	return [[t("By token", "写入令牌"), Accessor && [TokenName && h("div", h("strong", TokenName)), about && h("div", about), h("code", Accessor)]],
		[t("From", "来源"), originOf(version)]];
}
