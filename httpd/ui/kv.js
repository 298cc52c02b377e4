/*
 * Names, reads and writes keys. An entry is what the API calls so, but its
 * Flags are a string. A write is an operation of /v1/txn: { Verb, Key, ... }.
 */
import { cli } from "./action.js";
import { ask, get } from "./api.js";
import { h } from "./dom.js";
import { bytesOf, textOf } from "./kv_value.js";
import { href } from "./place.js";
import { t } from "./text.js";
import { heading, tabs } from "./widgets.js";

/* What an agent takes in one transaction by default. */
export const TXN_WRITES = 64;
const TXN_BYTES = 512 * 1024;

/* --- Names. --- */

/* No path can name the others, so they are reached through transactions. */
function isNameable(key) {
	return !/^\.\.?$|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u.test(key);
}

/* Browsers, agents and commands would tidy the others into different keys. */
export function isTidy(key) {
	return isNameable(key) && !/^\/|\/\/|(^|\/)\.\.?(\/|$)/.test(key);
}

export function pathOf(key) {
	if (!isNameable(key))
		throw Object.assign(new Error(t("This key name cannot be used in a URL, because it is “.” or “..”, or contains an unprintable character.", "此键名无法用于 URL，因为它是“.”或“..”，或含有不可打印的字符。")), { status: 400 });
	return isTidy(key) ? key.split("/").map(encodeURIComponent).join("/") : encodeURIComponent(key);
}

/* Returns ["a/", "a/b/"] for "a/b/c" and for "a/b/c/". */
export function foldersAbove(key) {
	return [...key.slice(0, -1).matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1));
}

export function parentOf(key) {
	return foldersAbove(key).at(-1) ?? "";
}

/* Addresses are those of Consul's page; a name that fits no path is in the query. */
export function folderHref(prefix, last = "") {
	return isTidy(prefix) ? href("kv", ...(prefix + last).split("/")) :
		href("kv", last) + "?name=" + encodeURIComponent(prefix);
}

export function keyHref(key) {
	return isTidy(key + "/") ? href("kv", ...key.split("/"), "edit") :
		href("kv", "edit") + "?name=" + encodeURIComponent(key);
}

/* An item is { key, isFolder }: one key, or all keys with that prefix. */
export function itemHref({ key, isFolder }) {
	return isFolder ? folderHref(key) : keyHref(key);
}

export function changesOf({ key, isFolder }) {
	return key ? (isFolder ? "prefix=" : "key=") + encodeURIComponent(key) : "kind=kv";
}

export function keyHeading(key, actions) {
	const name = (path) => path.slice(parentOf(path).length) || t("Keys", "键值");

	return heading(name(key), { actions, above: (key ? ["", ...foldersAbove(key)] : []).map((folder) =>
		h("a", { href: folderHref(folder) }, name(folder).replace(/\/$/, "") || "“”")) });
}

export function itemTabs(item, isHistory) {
	const address = itemHref(item);

	return tabs([[item.isFolder ? t("Tree", "目录树") : t("Value", "值"), address, !isHistory],
		[t("History", "历史"), address + (address.includes("?") ? "&history" : "?history"), isHistory]]);
}

/* --- Reading. --- */

/* These two keep flags exact. Quotes within strings are escaped, so only fields match. */
export function parse(text) {
	return JSON.parse(text.replace(/("flags"\s*:\s*)([\d.e+-]+)/gi, '$1"$2"'));
}

export function stringify(value, indent) {
	return JSON.stringify(value, null, indent).replace(/("flags": ?)"(\d+)"/gi, "$1$2");
}

export function readPath({ key, isFolder = false }, ...options) {
	const query = [isFolder && "recurse", ...options].filter(Boolean).join("&");

	return "kv/" + pathOf(key) + (query && "?" + query);
}

export async function entriesRead(item, signal) {
	if (isNameable(item.key))
		return await get(readPath(item), signal, parse) ?? [];
	const { Results } = await ask("txn", { ...transaction([{ Verb: "get-tree", Key: item.key }]), signal, parse });

	return (Results ?? []).map(({ KV }) => KV).filter(({ Key }) => item.isFolder || Key === item.key);
}

/* Returns the stored entries of these keys by name. The verb "get" would fail at a key that is missing. */
export async function namedRead(keys) {
	const wanted = new Set(keys), found = new Map(), reads = [];

	for (const Key of [...keys].sort())
		if (reads.length === 0 || !Key.startsWith(reads.at(-1).Key))
			reads.push({ Verb: "get-tree", Key });
	while (reads.length > 0) {
		const { Results } = await ask("txn", { ...transaction(reads.splice(0, TXN_WRITES)), parse });

		for (const { KV } of Results ?? [])
			if (wanted.has(KV.Key))
				found.set(KV.Key, KV);
	}
	return found;
}

/* Returns the keys with a prefix; with a separator, cut off behind the next one. */
export async function namesRead(prefix, separator = "", signal) {
	if (isNameable(prefix))
		return await get(`kv/${pathOf(prefix)}?keys&separator=${separator}`, signal) ?? [];
	const entries = await entriesRead({ key: prefix, isFolder: true }, signal);

	return [...new Set(entries.map(({ Key }) =>
		separator && Key.slice(0, Key.indexOf(separator, prefix.length) + 1) || Key))];
}

/* --- Writing. --- */

export function transaction(writes) {
	return { method: "PUT", path: "txn", body: stringify(writes.map((KV) => ({ KV }))) };
}

/* Returns the value as text, if it survives being pasted into a shell. */
function pastable(value) {
	const text = textOf(value);

	return /[\r\ufeff]/.test(text) ? null : text;
}

export function requestOf(write) {
	const { Verb, Key, Value, Flags, Index } = write;

	if (!isNameable(Key))
		return transaction([write]);
	const path = readPath({ key: Key, isFolder: Verb === "delete-tree" },
		Verb.endsWith("cas") && "cas=" + Index, Flags > 0 && "flags=" + Flags);

	return Verb.startsWith("delete") ? { method: "DELETE", path } :
		{ method: "PUT", path, body: pastable(Value) ?? bytesOf(Value) };
}

/* Returns the words that name a key on a command line. */
export function operand(key) {
	return key.startsWith("-") ? ["--", key] : key;
}

/* Returns false if a command cannot name one of the keys. */
export function commandOf(writes) {
	return writes.every(({ Key }) => isTidy(Key)) && writes.map(({ Verb, Key, Value, Flags, Index }) => {
		const guard = Index > 0 && ["-cas", "-modify-index=" + Index];
		const ifMissing = Index === 0 ? `! ${cli("kv get", operand(Key))} >/dev/null 2>&1 &&\n` : ""; // -cas refuses 0
		const text = pastable(Value), isCoded = text === null || /^@|^-$|^--?[a-z]/.test(text);

		return ifMissing + (Verb.startsWith("delete") ?
			cli("kv delete", guard, Verb === "delete-tree" && "-recurse", operand(Key)) :
			cli("kv put", guard, Flags > 0 && "-flags=" + Flags, isCoded && "-base64", operand(Key),
				isCoded ? Value : text));
	}).join(" &&\n");
}

/*
 * Returns as few requests as agents allow, each with the number of steps that
 * are `done` before it. The writes of a step stay in one transaction, unless
 * they are too large for any: then they are sent in turn.
 */
export function requestsOf(steps) {
	const batches = [];

	steps.forEach((step, done) => {
		const size = new TextEncoder().encode(transaction(step).body).length, last = batches.at(-1);

		if (last && last.size + size <= TXN_BYTES && last.writes.length + step.length <= TXN_WRITES) {
			last.writes.push(...step);
			last.size += size;
		} else {
			batches.push({ writes: [...step], size, done });
		}
	});
	return batches.flatMap(({ writes, size, done }) =>
		(writes.length === 1 || size > TXN_BYTES ? writes.map(requestOf) : [transaction(writes)])
			.map((request) => ({ ...request, done })));
}

/* Returns the error for a refusal. Those of a transaction do not always name the key. */
function refusalOf(request, { What, OpIndex }) {
	const key = request.path === "txn" && JSON.parse(request.body)[OpIndex].KV.Key, isStale = What.endsWith("index is stale");

	return Object.assign(new Error(key && isStale ? t(`Somebody else has changed ${key} meanwhile.`, `${key} 已被他人修改。`) :
		key && !What.includes(key) ? key + t(": ", "：") + What : What), { isStale });
}

/* Send a request, and throw if it was refused; the error has `isStale` if a comparison failed. */
export async function perform(request) {
	const answer = await ask(request.path, { ...request, accept: [409] });

	if (answer === false)
		throw Object.assign(new Error(t("Somebody else has changed the key meanwhile.", "该键已被他人修改。")), { isStale: true });
	if (answer.Errors)
		throw refusalOf(request, answer.Errors[0]);
}
