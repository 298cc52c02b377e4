/*
 * Knows whose token this tab has, and whether it is still valid. The token is judged in the agent's
 * datacenter, whichever is shown. The event "own-token" tells that something new is known.
 */
import { ask, token } from "./api.js";
import { datacenters } from "./place.js";

/**
 * @typedef {{ Name?: string, AccessorID?: string, Local?: boolean, ExpirationTime?: string }} Self
 * @typedef {{ secret: string, self?: Self, isGone?: boolean, check?: Promise<void> }} Own
 */

const EXPIRY_MARGIN_MS = 1000;
const TIMER_MS_MAX = 2 ** 31 - 1;

/** @type {Own} */
let known = { secret: "" };
/** @type {number | undefined} */
let timer;

/** @param {string} path */
export function atHome(path) {
	return `${path}?dc=${encodeURIComponent(datacenters.home)}`;
}

/** @param {unknown} error */
export function isUnknownToken(error) {
	return String(error).includes("ACL not found");
}

/** @param {Own} one */
async function selfRead(one) {
	/* The tokens of an agent's configuration have no record, and without ACLs no token has one. */
	one.self = await ask(atHome("acl/token/self"), { secret: one.secret }).catch(() => undefined);
	if (one !== known)
		return;
	if (one.self?.ExpirationTime)
		timer = setTimeout(ownCheck, Math.min(Date.parse(one.self.ExpirationTime) - Date.now() + EXPIRY_MARGIN_MS, TIMER_MS_MAX));
	dispatchEvent(new Event("own-token"));
}

/** Returns what is known of the present token. The first call for a token begins to read it. */
export function own() {
	if (known.secret !== token()) {
		known = { secret: token() };
		clearTimeout(timer);
		if (known.secret)
			selfRead(known);
	}
	return known;
}

/**
 * Note whether the servers know a token.
 * @param {Own} one
 * @param {boolean} isGone
 */
export function ownNote(one, isGone) {
	one.isGone = isGone;
	dispatchEvent(new Event("own-token"));
}

/** Ask whether the token is gone. A refusal alone does not tell, since a missing policy or token gets the same one. */
export async function ownCheck() {
	const one = own();

	if (!one.secret || one.isGone)
		return;
	one.check ??= ask(atHome("internal/acl/rights"), { secret: one.secret }).then(() => false, isUnknownToken).then((isGone) => {
		one.check = undefined;
		ownNote(one, isGone);
	});
	await one.check;
}
