/*
 * Shares a login among the open tabs of a browser.
 *
 * The token stays in each tab's sessionStorage, so it ends with the last tab.
 * Tabs may have different tokens, so each login has a random name, and
 * localStorage names the one that was used last. A new tab asks for that one,
 * and so gets the token of the tab in which its link was clicked.
 */
import { setToken, token } from "./api.js";
import { go, root } from "./place.js";

/** @typedef {{ kind: "ask" | "give" | "end", login: string, secret?: string }} Message */

/* A proxy may serve several clusters under one origin. */
const SCOPE = "login " + root;

const channel = new BroadcastChannel(SCOPE);

/** The login for which this tab has asked, until it has a token. */
let wanted = token() ? null : localStorage.getItem(SCOPE);

function ownLogin() {
	return sessionStorage.getItem("login");
}

/** Make this tab's login the one that new tabs get. */
function offer() {
	if (!token())
		return;
	const login = ownLogin() || crypto.getRandomValues(new Uint32Array(2)).join("-");

	sessionStorage.setItem("login", login);
	localStorage.setItem(SCOPE, login);
}

function adopt(secret = "", login = "") {
	wanted = null;
	setToken(secret);
	sessionStorage.setItem("login", login);
	go();
}

/** @param {MessageEvent<Message>} event */
function onMessage({ data: { kind, login, secret } }) {
	if (kind === "ask" && login === ownLogin())
		channel.postMessage({ kind: "give", login, secret: token() });
	else if (kind === "give" && login === wanted)
		adopt(secret, login);
	else if (kind === "end" && login === ownLogin())
		adopt();
}

/**
 * Use a token in this tab and in those that are opened from it.
 * @param {string} secret
 */
export function logIn(secret) {
	adopt(secret);
	offer();
}

/** Forget the token in all tabs that share this login. */
export function logOut() {
	if (ownLogin())
		channel.postMessage({ kind: "end", login: ownLogin() });
	adopt();
}

/** Nothing waits for an answer, since there may be no other tab. A late answer shows the view anew. */
export function loginShare() {
	channel.onmessage = onMessage;
	for (const type of ["focus", "pointerdown", "keydown"])
		addEventListener(type, offer);
	if (wanted)
		channel.postMessage({ kind: "ask", login: wanted });
}
