/* Finds the last write to each key and folder below a prefix, in one request for the history of all. */
import { get } from "./api.js";
import { h } from "./dom.js";
import { foldersAbove, parse, readPath } from "./kv.js";
import { originOf, tokenDescribe } from "./kv_writer.js";
import { loader } from "./live.js";
import { t } from "./text.js";
import { ago } from "./widgets.js";

/**
 * @typedef {{ Index: number, Key: string, Time?: string } & import("./kv_writer.js").Writer} Version
 * @typedef {{ key: string, isFolder?: boolean }} Item
 */

const VERSIONS_MAX = 1000; // each comes with its value

/**
 * Returns the cells timeOf() and writerOf() of an item. They are drawn again by draw() when more is known.
 * onChanges() takes the changes of the prefix, and onGap() says that some were missed.
 * @param {string} prefix
 * @param {AbortSignal} signal
 * @param {() => void} draw
 */
export function latestFollow(prefix, signal, draw) {
	/** @type {Map<string, Version>} */
	const ofKey = new Map();
	/** @type {Map<string, Version>} */
	const ofFolder = new Map();
	/** @type {Map<string, unknown>} */
	const tokens = new Map();
	/** @type {{ Index: number }[] | null} */
	let unread = null; // the changes whose writers are not known yet, or null for all
	let isRead = false;

	/**
	 * @param {Map<string, Version>} map
	 * @param {string} name
	 * @param {Version} version
	 */
	function note(map, name, version) {
		if (version.Index > (map.get(name)?.Index ?? 0))
			map.set(name, version);
	}

	const load = loader(signal, async () => {
		const taken = unread, last = taken?.at(-1);

		if (taken && !last)
			return;
		unread = [];
		const path = readPath({ key: prefix, isFolder: true }, "history", last && "at=" + last.Index,
			"limit=" + Math.min(taken?.length ?? Infinity, VERSIONS_MAX));
		/** @type {{ Versions?: (Version & { Value?: string })[] } | null} */
		const past = await get(path, signal, parse).catch((error) => {
			if (error.status === 501) // the servers keep no history
				return null;
			unread = null;
			throw error;
		});

		for (const version of past?.Versions ?? []) {
			delete version.Value;
			note(ofKey, version.Key, version);
			for (const folder of foldersAbove(version.Key + "/"))
				note(ofFolder, folder, version);
		}
		isRead = true;
		draw();
	});
	const versionOf = (/** @type {Item} */ { key, isFolder }) => (isFolder ? ofFolder : ofKey).get(key);

	/**
	 * Each token is looked up once, when it is first shown.
	 * @param {string} accessor
	 */
	function tokenOf(accessor) {
		if (!tokens.has(accessor)) {
			tokens.set(accessor, null);
			tokenDescribe(accessor, signal).then((about) => {
				tokens.set(accessor, about instanceof Node ? about.textContent : about);
				draw();
			});
		}
		return tokens.get(accessor) || h("code", accessor);
	}

	return {
		timeOf(/** @type {Item} */ item) {
			const time = versionOf(item)?.Time;

			return time ? ago(time) : h("span.quiet", isRead ? t("not known", "未知") : t("Loading…", "加载中…"));
		},
		writerOf(/** @type {Item} */ item) {
			const version = versionOf(item), origin = version && originOf(version);

			return [version?.Accessor && [version.TokenName ? h("span", { title: version.Accessor }, version.TokenName) : tokenOf(version.Accessor),
				origin && " · "], h("span.quiet", origin)];
		},
		onChanges(/** @type {{ Index: number }[]} */ changes) {
			unread &&= unread.concat(changes);
			load();
		},
		onGap() {
			unread = null;
			load();
		},
	};
}
