/*
 * Checks YAML 1.2: indentation, quotes, brackets, aliases and repeated keys.
 * Tags mean something only to the program that reads the value, so all pass.
 *
 * `parent` is the column of the enclosing mapping or sequence, -1 at the top.
 */
import { t } from "./text.js";

const DASH = /-(?=[ \t\n]|$)/y;
const QUESTION = /\?(?=[ \t\n]|$)/y;
const COLON = /:(?=[ \t\n]|$)/y;
const MARKER = /(?<=^|\n)(?:---|\.\.\.)(?=\s|$)/y;
const PLAIN_START = /[^-?:,[\]{}#&*!|>'"%@` \t\n]|[-?:](?=[^ \t\n])/y;
const PLAIN_REST = /(?:[^:#\n]+|:(?=[^ \t\n])|(?<![ \t\n])#)*/y;
const FLOW_REST = /(?:[^:#,[\]{}]+|:(?=[^\s,[\]{}])|(?<!\s)#)*/y;
const DOUBLE = /"(?:[^"\\]+|\\(?:[0abtnvfreN_LP"/\\ \t\n]|x[\da-fA-F]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}))*/y;
const SINGLE = /'(?:[^']+|'')*/y;

/* These two end with the character that makes text of what looks like structure. */
const ODD_SPACE = /(?:-|(?<=(?:^|\n)[ -]*)[\p{L}\w.-]+:)?[\u00a0\u2000-\u200b\u202f\u3000]/uy;
const ODD_COLON = /(?<=(?:^|\n) *)[\p{L}_][\p{L}\w.-]*(?:：|:(?=[^\s/\\])|(?<=\S\S):(?=\/(?!\/)))(?![^\n#]*:(?:\s|$))/uy;
/* This one becomes part of a key or a value, together with what looks like a comment after it. */
const ODD_END = /[\u00a0\u2000-\u200b\u202f\u3000](?= *(?:#|$))/;

function skip(s) {
	s.take(/(?:[ \t\n]+|#[^\n]*)*/y);
}

function isOver(s) {
	return s.isDone || s.peek(MARKER);
}

function beginsLine(s) {
	return s.peek(/(?<=(?:^|\n)[ \t]*)/y);
}

function column(s) {
	return s.at - s.text.lastIndexOf("\n", s.at) - 1;
}

/* Moves to the next token. Returns its column, or -1 if the document is over. */
function next(s) {
	skip(s);
	if (isOver(s))
		return -1;
	if (beginsLine(s) && !s.peek(/(?<=(?:^|\n) *)/y))
		s.fail(t("indent with spaces, not tabs", "请用空格缩进，不能用制表符"));
	return column(s);
}

/* Moves past the end of an entry. Returns whether another follows at `indent`. */
function continues(s, indent) {
	const found = next(s);

	if (found >= 0 && !beginsLine(s))
		s.miss(t("the end of the line", "行尾"));
	if (found > indent)
		s.fail(t("the indentation of this line does not match the lines above", "此行与上文的缩进不符"));
	return found === indent;
}

/* Takes anchors and tags. Returns whether there were any. */
function properties(s) {
	const start = s.at;

	for (let match; (match = s.take(/(?:&([^\s,[\]{}]+)|!<[^\s>]*>|![^\s,[\]{}]*)[ \t]*/y));)
		s.anchors.add(match[1]);
	return s.at > start;
}

function flowNode(s) {
	do
		skip(s);
	while (properties(s));
	if (!s.peek(/[,\]}]|:\s|$/y))
		atom(s, FLOW_REST);
	skip(s);
}

function flow(s) {
	const start = s.at++;

	for (skip(s); !s.closes(start); skip(s)) {
		if (s.peek(/,/y))
			s.miss(t("a value", "值"));
		s.take(QUESTION);
		flowNode(s);
		if (s.take(/:/y))
			flowNode(s);
		if (s.closes(start))
			return;
		s.comma(start);
	}
}

/* Input methods and web pages bring spaces that YAML takes for letters. */
function spaceWarn(s, at) {
	const name = { "\u3000": t("a full-width space", "全角空格"), "\u00a0": t("a non-breaking space", "不换行空格") }[s.text[at]] ??
		t("a typographic space", "特殊空格");

	s.warn(t(`YAML reads ${name} as text; use ordinary spaces`, `YAML 会把${name}当作文本；请改用半角空格`), at);
}

/* Takes plain text, and warns of an odd space at its start or else at its end. */
function plain(s, rest) {
	const start = s.at, [found] = s.peek(ODD_SPACE) ?? [];
	const end = s.take(rest)[0].search(ODD_END);

	if (found || end >= 0)
		spaceWarn(s, start + (found ? found.length - 1 : end));
}

/* A line such as "port:8080" is valid as the only one of its block, but is no key. */
function colonWarn(s) {
	const [found] = s.peek(ODD_COLON) ?? [];

	if (found) {
		s.warn(found.endsWith(":") ? t("a key needs a space after its colon", "键的冒号后需要空格") :
			t("a full-width colon does not end a key; use “: ”", "键不能以全角冒号结束；请改用“: ”"), s.at + found.length - 1);
	}
}

/* Reads a scalar, an alias or brackets. Returns whether it was plain text. */
function atom(s, rest) {
	const start = s.at;

	if (s.peek(/[[{]/y)) {
		flow(s);
	} else if (s.take(DOUBLE) || s.take(SINGLE)) {
		s.endString(start);
	} else if (s.take(/\*/y)) {
		const [name] = s.take(/(?:[^\s,:[\]{}]|:(?=\S))*/y);

		if (!s.anchors.has(name))
			s.fail(t(`there is no anchor &${name}; text that begins with * needs quotes`,
				`锚点 &${name} 不存在；以 * 开头的文本需要加引号`), start);
	} else {
		if (rest === PLAIN_REST)
			colonWarn(s);
		if (!s.peek(PLAIN_START))
			s.miss(t("a value", "值"));
		plain(s, rest);
		return true;
	}
	return false;
}

/* Returns the text just read if it is a key: on one line, and before a colon. */
function keySince(s, start) {
	s.take(/[ \t]*/y);
	const key = s.text.slice(start, s.at);

	return s.peek(COLON) && !key.includes("\n") ? key.trim() : null;
}

function mapping(s, indent) {
	const seen = new Set();

	do {
		const start = s.at;

		if (s.take(QUESTION)) {
			node(s, indent, "?");
			if (continues(s, indent) && s.take(COLON))
				node(s, indent, "?");
			continue;
		}
		properties(s);
		if (!s.peek(DASH))
			atom(s, PLAIN_REST);
		const key = keySince(s, start);

		if (key === null)
			s.fail(t("expected “key: value”", "应为“键: 值”"), start);
		if (seen.has(key) && key !== "<<")
			s.fail(t(`the key ${key} is given twice`, `键 ${key} 重复`), start);
		seen.add(key);
		s.take(COLON);
		node(s, indent, ":");
	} while (continues(s, indent));
}

/* Reads the text after | or >, whose first line sets the indentation. */
function blockScalar(s, parent) {
	const [, digit] = s.take(/[|>][-+]?([1-9])?[-+]?(?:[ \t]+(?:#[^\n]*)?)?/y);

	s.expect(/\n|$/y, t("the end of the line", "行尾"));
	const indent = parent + (Number(digit) || Math.max(1, s.peek(/(?: *\n)*( *)/y)[1].length - parent));

	while (!isOver(s) && (s.peek(/ *\n/y) || s.peek(/ */y)[0].length >= indent))
		s.take(/[^\n]*\n?/y);
}

/* Plain text goes on in the lines that are indented further than its parent. */
function plainLines(s, parent) {
	for (let gap; (gap = s.take(/(?:[ \t]*\n)+( *)[ \t]*/y));) {
		if (gap[1].length <= parent || isOver(s) || s.peek(/#/y))
			return;
		const start = s.at;

		plain(s, PLAIN_REST);
		if (s.peek(COLON))
			s.fail(t("this key is indented too far, or “: ” is missing in the line above",
				"此键缩进过多，或上一行缺少“: ”"), start);
	}
}

/* Reads the value, possibly empty, that follows the indicator `after`. */
function node(s, parent, after, mayNest = after !== ":") {
	const indent = next(s);
	const start = s.at;
	const isBlock = mayNest || beginsLine(s);

	/* A sequence may stand in the same column as its key. */
	if (indent < parent || (indent === parent && (after === "-" || !s.peek(DASH))))
		return;
	if (isBlock && s.peek(DASH)) {
		while (s.take(DASH)) {
			node(s, indent, "-");
			if (!continues(s, indent))
				break;
		}
	} else if (isBlock && s.peek(QUESTION)) {
		mapping(s, indent);
	} else if (properties(s) && s.peek(/[\n#]|$/y)) {
		node(s, parent, after, false);
	} else if (s.peek(/[|>]/y)) {
		blockScalar(s, parent);
	} else {
		const isPlain = atom(s, PLAIN_REST);

		if (keySince(s, start) !== null) {
			if (!isBlock)
				s.fail(t("a value that contains “: ” needs quotes", "含有“: ”的值需要加引号"));
			s.at = start;
			mapping(s, indent);
		} else if (isPlain) {
			plainLines(s, parent);
		}
	}
}

export function checkYaml(s) {
	while (!s.isDone) {
		s.anchors = new Set();
		do
			skip(s);
		while (s.take(/%(?:YAML|TAG) [^\n]*/y));
		if (s.take(MARKER)?.[0] === "...")
			continue;
		node(s, -1, ":");
		continues(s, -1);
	}
}
