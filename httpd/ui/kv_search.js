/* Searches the values below a folder. They are read once, and then kept up to date from the stream of changes. */
import { h } from "./dom.js";
import { entriesRead } from "./kv.js";
import { bytesOf } from "./kv_value.js";
import { count, t } from "./text.js";

/**
 * @typedef {{ Key: string, Value: string | null }} Entry
 * @typedef {{ text: string, isGuessed: boolean }} Decoded
 * @typedef {{ text: string, at: number, length: number }} Hit the place of a word in a value
 */

/* So many characters of its line are shown around a hit. */
const BEFORE = 24;
const AFTER = 100;

/**
 * Returns a value as text, whatever its bytes are. If they are not UTF-8, each is taken for a letter of Latin-1.
 * @param {Entry} entry
 * @returns {Decoded}
 */
function decoded({ Value }) {
	try {
		return { text: new TextDecoder("utf-8", { fatal: true }).decode(bytesOf(Value)), isGuessed: false };
	} catch {
		return { text: atob(Value ?? ""), isGuessed: true };
	}
}

/** @param {string} word */
function patternOf(word) {
	return new RegExp(word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "iu");
}

/**
 * Returns the place of the first pattern that the text has.
 * @param {string} text
 * @param {RegExp[]} patterns
 * @returns {Hit | undefined}
 */
function hitOf(text, patterns) {
	const match = patterns.find((pattern) => pattern.test(text))?.exec(text);

	return match ? { text, at: match.index, length: match[0].length } : undefined;
}

export class ValueSearch {
	/** @type {Promise<Map<string, Decoded>> | undefined} by key */
	texts;
	/** The number of values in the last search that were not UTF-8. */
	guessed = 0;

	/**
	 * @param {string} prefix
	 * @param {AbortSignal} signal
	 */
	constructor(prefix, signal) {
		this.prefix = prefix;
		this.signal = signal;
	}

	async read() {
		/** @type {Entry[]} */
		const entries = await entriesRead({ key: this.prefix, isFolder: true }, this.signal).catch((error) => {
			this.forget();
			throw error;
		});

		return new Map(entries.map((entry) => [entry.Key, decoded(entry)]));
	}

	forget() {
		this.texts = undefined;
	}

	/**
	 * Changes that come during the read are applied after it. If the read fails, find() reports that.
	 * @param {{ Key: string, New?: Entry }[]} changes
	 */
	onChanges(changes) {
		this.texts?.then((texts) => {
			for (const { Key, New } of changes) {
				if (New)
					texts.set(Key, decoded(New));
				else
					texts.delete(Key);
			}
		}, () => {});
	}

	/**
	 * Returns the keys that have each word in their name or their value, in the order of their names.
	 * @param {string[]} words
	 */
	async find(words) {
		const patterns = words.map(patternOf), found = [];

		this.texts ??= this.read();
		const texts = await this.texts;

		this.guessed = [...texts.values()].filter(({ isGuessed }) => isGuessed).length;
		for (const [key, { text }] of texts) {
			const rest = patterns.filter((pattern) => !pattern.test(key.slice(this.prefix.length)));

			if (rest.every((pattern) => pattern.test(text)))
				found.push({ key, hit: hitOf(text, rest.length > 0 ? rest : patterns) });
		}
		return found.sort((a, b) => a.key < b.key ? -1 : 1);
	}

	/** Says what the last search may have missed. */
	caveat() {
		const values = count(this.guessed, "value", "个值");

		return this.guessed > 0 && t(`Not in UTF-8, and so searched only as Latin-1: ${values}.`, `${values}不是 UTF-8，因此仅按 Latin-1 搜索。`);
	}
}

/**
 * Shows the line of a hit, with the word marked.
 * @param {Hit} hit
 */
export function hitLine({ text, at, length }) {
	const lines = text.slice(0, at).split("\n"), end = at + length;
	const before = lines[lines.length - 1].trimStart();

	return h("div.key-hit", text.includes("\n") && h("span.tag", t(`line ${lines.length}`, `第 ${lines.length} 行`)),
		h("span.mono.before", before.length > BEFORE && "…", before.slice(-BEFORE)),
		h("mark.mono", text.slice(at, end)), h("span.mono.after", text.slice(end, end + AFTER).split("\n")[0]));
}
