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

/** @typedef {{ kind: "ask" | "give" | "renew" | "end", login: string, secret?: string, issuedIn?: string }} Message */

/* A proxy may serve several clusters under one origin. */
const SCOPE = "login " + root;

const channel = new BroadcastChannel(SCOPE);

/** The login for which this tab has asked, until it has a token. */
let wanted = token() ? null : localStorage.getItem(SCOPE);

/** Returns the name of this tab's login, which outlasts a renewal of its token, or "" without a token. */
export function ownLogin() {
	if (token() && !sessionStorage.getItem("login"))
		sessionStorage.setItem("login", crypto.getRandomValues(new Uint32Array(2)).join("-"));
	return sessionStorage.getItem("login") ?? "";
}

/** Make this tab's login the one that new tabs get. */
function offer() {
	if (token())
		localStorage.setItem(SCOPE, ownLogin());
}

/** Returns the datacenter whose single sign-on has made the token, or "" for a token that was pasted. */
export function issuer() {
	return sessionStorage.getItem("issuedIn") ?? "";
}

function store(secret = "", login = "", issuedIn = "") {
	wanted = null;
	setToken(secret);
	sessionStorage.setItem("login", login);
	sessionStorage.setItem("issuedIn", issuedIn);
}

/** @param {MessageEvent<Message>} event */
function onMessage({ data: { kind, login, secret, issuedIn } }) {
	if (kind === "ask" && login === ownLogin()) {
		channel.postMessage({ kind: "give", login, secret: token(), issuedIn: issuer() });
	} else if (kind === "give" && login === wanted) {
		store(secret, login, issuedIn);
		go();
	} else if (kind === "renew" && login === ownLogin()) {
		store(secret, login, issuedIn);
		dispatchEvent(new Event("login-renewed"));
	} else if (kind === "end" && login === ownLogin()) {
		store();
		go();
	}
}

/**
 * Use a token in this tab and in those that are opened from it. A renewal replaces a token that is gone.
 * It keeps the login's name, reaches all tabs that share it, and leaves their views and dialogs open.
 * @param {string} secret
 * @param {{ issuedIn?: string, isRenewal?: boolean }} how
 */
export function logIn(secret, { issuedIn = "", isRenewal = false }) {
	const login = isRenewal ? ownLogin() : "";

	if (login)
		channel.postMessage({ kind: "renew", login, secret, issuedIn });
	store(secret, login, issuedIn);
	offer();
	if (login)
		dispatchEvent(new Event("login-renewed"));
	else
		go();
}

/** Forget the token in all tabs that share this login. */
export function loginForget() {
	if (ownLogin())
		channel.postMessage({ kind: "end", login: ownLogin() });
	store();
	go();
}

/** Nothing waits for an answer, since there may be no other tab. A late answer shows the view anew. */
export function loginShare() {
	channel.onmessage = onMessage;
	for (const type of ["focus", "pointerdown", "keydown"])
		addEventListener(type, offer);
	if (wanted)
		channel.postMessage({ kind: "ask", login: wanted });
}
