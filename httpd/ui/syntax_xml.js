/* Checks that XML is well-formed. The page's Trusted Types forbid DOMParser. */
import { t } from "./text.js";

/** @typedef {import("./scanner.js").Scanner} Scanner */

const SPACE = /[ \t\n]*/y;
const NAME = /[\p{L}_:][\p{L}\p{M}\p{N}_:.·-]*/uy;
const DOCTYPE = /<!DOCTYPE(?:[^[>"']|"[^"]*"|'[^']*')*(?:\[[^]*?\]\s*)?>/y;

/**
 * Reads a comment or a processing instruction. Returns whether one was next.
 * @param {Scanner} s
 */
function remark(s) {
	const start = s.at;

	if (s.take(/<!--/y)) {
		if (!s.take(/[^]*?(?=--)/y))
			s.unclosed(start, "<!--");
		if (!s.take(/-->/y))
			s.fail(t("a comment must not contain “--”", "注释中不能包含“--”"));
	} else if (s.peek(/<\?/y)) {
		if (start > 0 && s.peek(/<\?xml\s/y))
			s.fail(t("nothing may come before <?xml", "<?xml 之前不能有任何内容"));
		if (!s.take(/<\?[^]*?\?>/y))
			s.unclosed(start, "<?");
	}
	return s.at > start;
}

/**
 * Reads text with its references, such as &amp;.
 * @param {Scanner} s
 * @param {RegExp} plain the text between them
 * @param {boolean} hasDoctype which may define more of them
 */
function characters(s, plain, hasDoctype) {
	for (s.take(plain); s.peek(/&/y); s.take(plain)) {
		if (!s.take(/&(?:lt|gt|amp|apos|quot|#\d+|#x[\da-fA-F]+);/y) && !(hasDoctype && s.take(/&[\p{L}_][\p{L}\p{N}_.-]*;/uy)))
			s.fail(t("unknown entity reference; “&” is written &amp;", "无效的引用；“&”应写作 &amp;"));
	}
}

/**
 * @param {Scanner} s
 * @param {boolean} hasDoctype
 */
function attributes(s, hasDoctype) {
	const names = new Set();

	while (s.take(/[ \t\n]+/y) && s.peek(NAME)) {
		const at = s.at, [name] = s.take(NAME);

		if (names.has(name))
			s.fail(t(`“${name}” is defined twice`, `“${name}”重复定义`), at);
		names.add(name);
		s.take(SPACE);
		s.expect(/=[ \t\n]*/y, "“=”");
		const start = s.at, [quote] = s.expect(/["']/y, t("a value in quotes", "带引号的值"));

		characters(s, quote === '"' ? /[^<&"]*/y : /[^<&']*/y, hasDoctype);
		if (!s.take(/["']/y))
			s.unclosed(start);
	}
}

/**
 * @param {Scanner} s
 * @param {boolean} hasDoctype
 */
function element(s, hasDoctype) {
	const start = s.at;

	s.expect(/</y, t("an element", "元素"));
	const [name] = s.expect(NAME, t("a name", "名称"));

	attributes(s, hasDoctype);
	if (s.expect(/\/?>/y, "“>”")[0] === "/>")
		return;
	for (characters(s, /[^<&]*/y, hasDoctype); !s.peek(/<\//y); characters(s, /[^<&]*/y, hasDoctype)) {
		if (s.isDone)
			s.unclosed(start, `<${name}>`);
		if (!s.peek(/<!\[CDATA\[/y)) {
			if (!remark(s))
				element(s, hasDoctype);
		} else if (!s.take(/[^]*?\]\]>/y)) {
			s.unclosed(s.at, "<![CDATA[");
		}
	}
	const end = s.at;

	s.take(/<\//y);
	if (s.take(NAME)?.[0] !== name)
		s.fail(t(`expected </${name}>`, `应为 </${name}>`), end);
	s.expect(/[ \t\n]*>/y, "“>”");
}

/** @param {Scanner} s */
function skip(s) {
	do
		s.take(SPACE);
	while (remark(s));
}

/** @param {Scanner} s */
export function checkXml(s) {
	skip(s);
	const hasDoctype = Boolean(s.take(DOCTYPE));

	skip(s);
	element(s, hasDoctype);
	skip(s);
	s.expect(/$/y, t("the end of the text", "文本结尾"));
}
