/* Checks TOML. The forms of versions 1.0 and 1.1 both pass. */
import { t } from "./text.js";

/**
 * @typedef {import("./scanner.js").Scanner} Scanner
 * @typedef {{ kind: "implied" | "dotted" | "table" | "array" | "value", names: Map<string, Item> }} Item
 * @typedef {{ name: string, at: number }} Part of a dotted key
 */

const BLANK = /[ \t]*/y;
const SPACE = /(?:[ \t\n]+|#[^\n]*)*/y;
const ESCAPE = /\\(?:[btnfre"\\]|x[\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8})/.source;
const BASIC = new RegExp(String.raw`"(?:[^"\\\n]+|${ESCAPE})*`, "y");
const LONG_BASIC = new RegExp(String.raw`"""(?:[^"\\]+|"(?!"")|\\[ \t]*\n|${ESCAPE})*`, "y");
const TIME = /(?:[01]\d|2[0-3]):[0-5]\d(?::(?:[0-5]\d|60)(?:\.\d+)?)?/.source;
const LITERAL = new RegExp(`(?:${[
	String.raw`\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])(?:[Tt ]${TIME}(?:[Zz]|[-+]\d\d:\d\d)?)?`, TIME,
	/true|false|0x[\da-fA-F](?:_?[\da-fA-F])*|0o[0-7](?:_?[0-7])*|0b[01](?:_?[01])*/.source,
	/[-+]?(?:inf|nan|(?:0|[1-9](?:_?\d)*)(?:\.\d(?:_?\d)*)?(?:[eE][-+]?\d(?:_?\d)*)?)/.source,
].join("|")})(?![\\w.:+-])`, "y");

/**
 * Reads a string of one line, and returns what is between its quotes.
 * @param {Scanner} s
 */
function string(s) {
	const start = s.at;

	if (!s.take(BASIC))
		s.take(/'[^'\n]*/y);
	s.endString(start);
	return s.text.slice(start + 1, s.at - 1);
}

/** @param {Scanner} s */
function longString(s) {
	const start = s.at;

	if (s.take(/'''[^]*?'{3,5}/y) || s.take(LONG_BASIC) && s.take(/"{3,5}/y))
		return;
	if (s.peek(/\\/y))
		s.endString(start);
	s.unclosed(start, s.text.slice(start, start + 3));
}

/** @param {Scanner} s */
function key(s) {
	/** @type {Part[]} */
	const parts = [];

	do {
		s.take(BLANK);
		parts.push({ at: s.at, name: s.peek(/["']/y) ? string(s) : s.expect(/[\w-]+/y, t("a name", "名称"))[0] });
		s.take(BLANK);
	} while (s.take(/\./y));
	return parts;
}

/**
 * Notes a key below a table, and returns its item. An array stands for its last table.
 * @param {Scanner} s
 * @param {Item} table
 * @param {Part[]} parts
 * @param {Item["kind"]} kind
 * @returns {Item}
 */
function define(s, table, [{ name, at }, ...rest], kind) {
	const old = table.names.get(name), step = kind === "value" ? "dotted" : "implied";
	const open = rest.length > 0 ? ["implied", "dotted", ...kind === "value" ? [] : ["table", "array"]] :
		[kind === "table" && "implied", kind === "array" && "array"];

	if (old && !open.includes(old.kind))
		s.fail(t(`“${name}” is defined twice`, `“${name}”重复定义`), at);
	/** @type {Item} */
	const item = rest.length > 0 ? old ?? { kind: step, names: new Map() } :
		{ kind, names: old?.kind === "implied" ? old.names : new Map() };

	table.names.set(name, item);
	return rest.length > 0 ? define(s, item, rest, kind) : item;
}

/**
 * @param {Scanner} s
 * @param {() => void} item reads one
 */
function items(s, item) {
	const start = s.at++;

	for (s.take(SPACE); !s.closes(start); s.take(SPACE)) {
		item();
		s.take(SPACE);
		if (s.closes(start))
			return;
		s.comma(start);
	}
}

/** @param {Scanner} s */
function value(s) {
	if (s.peek(/"""|'''/y)) {
		longString(s);
	} else if (s.peek(/["']/y)) {
		string(s);
	} else if (s.peek(/\[/y)) {
		items(s, () => value(s));
	} else if (s.peek(/\{/y)) {
		/** @type {Item} */
		const table = { kind: "table", names: new Map() };

		items(s, () => pair(s, table));
	} else if (!s.take(LITERAL)) {
		if (s.peek(/[\p{L}\p{N}./]/uy))
			s.fail(t("not a number or a date; text needs quotes", "不是数字或日期；文本需要加引号"));
		s.miss(t("a value", "值"));
	}
}

/**
 * @param {Scanner} s
 * @param {Item} table
 */
function pair(s, table) {
	const parts = key(s);

	s.expect(/=[ \t]*/y, "“=”");
	define(s, table, parts, "value");
	value(s);
}

/** @param {Scanner} s */
export function checkToml(s) {
	/** @type {Item} */
	const root = { kind: "table", names: new Map() };
	let table = root;

	for (s.take(SPACE); !s.isDone; s.take(SPACE)) {
		if (s.take(/\[\[/y)) {
			table = define(s, root, key(s), "array");
			s.expect(/\]\]/y, "“]]”");
		} else if (s.take(/\[/y)) {
			table = define(s, root, key(s), "table");
			s.expect(/\]/y, "“]”");
		} else {
			pair(s, table);
		}
		s.take(BLANK);
		s.expect(/(?=[#\n]|$)/y, t("the end of the line", "行尾"));
	}
}
