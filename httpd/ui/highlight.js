/*
 * Colours a piece of text. The piece may be cut from the middle of a value or
 * be half typed, so this knows only tokens, and no grammar.
 */
import { h } from "./dom.js";

/* Joins patterns into one; the name of each becomes the class of its tokens. */
function tokens(kinds) {
	return new RegExp(Object.entries(kinds).map(([kind, { source }]) => `(?<${kind}>${source})`).join("|"), "gm");
}

const STRING = /"(?:[^"\\\n]|\\.)*"?/;
const LITERAL = /(?<![\w.-])(?:true|false|null|-?\d[\w.+-]*)\b/;

const TOKENS = {
	json: tokens({ name: /"(?:[^"\\\n]|\\.)*"(?=\s*:)/, string: STRING, literal: LITERAL }),
	hcl: tokens({
		comment: /(?:#|\/\/).*|\/\*[^]*?\*\//,
		heredoc: /<<-?(?<word>\w+)\n[^]*?^[ \t]*\k<word>$/,
		string: STRING,
		name: /(?<![\w.-])[\w.-]+(?=[ \t]*(?:=(?!=)|["{]))/,
		literal: LITERAL,
	}),
	yaml: tokens({
		comment: /(?<!\S)#.*|^(?:---|\.\.\.)$/,
		name: /(?![- ])(?<=^[- ]*|[{,] ?)(?:"[^"\n]*"|[^\s#"'[{][^\n#,{]*?)(?=:(?!\S))/,
		string: /(?<![^\s[{,])(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\n]|'')*')/,
		literal: /(?<=[-:,] |\[)(?:(?:true|false|null|~|-?\d+(?:\.\d+)?)(?= *(?:[,\]}#]|$))|[&*!]\S+)/,
		space: /[\u00a0\u2000-\u200b\u202f\u3000]+/,
	}),
	toml: tokens({
		comment: /#.*/,
		name: /^[ \t]*\[\[?[\w. "'-]+\]\]?(?=[ \t]*(?:#|$))|(?<![\w.-])[\w.-]+(?=[ \t]*=)/,
		string: /"""[^]*?"""|'''[^]*?'''|"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?/,
		literal: /(?<![\w.-])(?:true|false|[-+]?(?:inf|nan|\d[\w.:+-]*))\b/,
	}),
	xml: tokens({
		comment: /<!--[^]*?-->/,
		heredoc: /<!\[CDATA\[[^]*?\]\]>/,
		name: /<[/?!]?[^\s<>/?]+|[/?]?>/,
		string: /(?<==)(?:"[^"<]*"|'[^'<]*')/,
		literal: /&#?\w+;/,
	}),
	properties: tokens({
		comment: /(?<!\\\n)^[ \t]*[#!].*/,
		name: /(?<!\\\n)^[ \t]*(?:[^\s:=\\]|\\.)+/,
		literal: /\$\{[^{}\n]*\}|\\u[\da-fA-F]{4}/,
	}),
};

/* Returns the text as a list of strings and elements. */
export function highlight(language, text) {
	const parts = [];
	let at = 0;

	for (const match of TOKENS[language] ? text.matchAll(TOKENS[language]) : []) {
		const kind = Object.keys(match.groups).find((name) => match.groups[name]);

		parts.push(text.slice(at, match.index), h("span", { class: "syntax-" + kind }, match[0]));
		at = match.index + match[0].length;
	}
	return [...parts, text.slice(at)];
}
