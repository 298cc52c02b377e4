/* Reads past versions of keys, and shows how two versions differ. */
import { ask, get } from "./api.js";
import { difference } from "./diff.js";
import { h } from "./dom.js";
import { parse, readPath } from "./kv.js";
import { comparable } from "./kv_value.js";
import { t } from "./text.js";

/**
 * @typedef {import("./kv_latest.js").Item} Item
 * @typedef {{ Key: string, Value: string, Flags: string, ModifyIndex: number, Session?: string }} Stored
 * @typedef {{ Value?: string, Flags?: string }} Content
 */

/**
 * Shows how two entries differ. Either may be missing.
 * @param {Content} [old]
 * @param {Content} [fresh]
 */
export function entryDifference(old, fresh) {
	const [before, after] = [old, fresh].map((entry) => entry?.Flags ?? "0");
	const [oldText, freshText] = comparable(old?.Value ?? "", fresh?.Value ?? "");

	return [difference(oldText, freshText), fresh && before !== after && h("p", t("Flags: ", "标志："), before, " → ", after)];
}

/**
 * Returns the entries by name as they were at an index, and the present index.
 * @param {Item} item
 * @param {number} index
 * @param {AbortSignal} [signal]
 * @returns {Promise<[Map<string, Stored>, number]>}
 */
export function pastRead(item, index, signal) {
	/** @param {Stored[]} entries */
	const byName = (entries) => new Map(entries.map((entry) => [entry.Key, entry]));

	return ask(readPath(item, "at=" + index, "missing=null"), { signal, parse: (/** @type {string} */ text, /** @type {Response} */ response) =>
		[byName(parse(text) ?? []), Number(response.headers.get("X-Consul-Index"))] });
}

/**
 * Returns the last version, or the one at an index. Returns undefined if the history is off, or cannot tell of it.
 * @param {Item} item
 * @param {AbortSignal} [signal]
 * @param {number} [index]
 */
export function versionRead(item, signal, index) {
	return get(readPath(item, "history", "limit=1", index && "at=" + index), signal)
		.then((past) => past?.Versions?.[0], (error) => error.status ? undefined : Promise.reject(error));
}
