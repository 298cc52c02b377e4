/* The unsaved edits of keys. They outlast their views and the renewal of a login, but not the page. */
import { ownLogin } from "./login_tabs.js";
import { datacenters } from "./place.js";

/** @type {Map<string, object>} */
export const drafts = new Map();

addEventListener("beforeunload", (event) => drafts.size > 0 && event.preventDefault());

/**
 * Returns what identifies the draft of a key.
 * @param {string} key for a new key, its folder
 */
export function draftID(key, isNew = false) {
	return JSON.stringify([datacenters.shown, ownLogin(), key, isNew]);
}
