/*
 * Checks HCL. A value does not say which program reads it, so the forms of
 * version 1 (Consul, Vault) and of version 2 (Nomad, Terraform) both pass.
 */
import { checkJson } from "./syntax_json.js";
import { t } from "./text.js";

const NAME = /[\p{L}_](?:[\p{L}\p{N}_-]|\.(?!\.\.|\*)|::)*/uy;
const NUMBER = /0x[\da-f]+|\d*\.?\d+(?:e[-+]?\d+)?/iy;
const OPERATOR = /[=!<>]=|&&|\|\||[-+*/%<>]/y;
const STRING_PART = /(?:[^"\\\n$]+|\$\$\{|\$(?!\{)|\\(?:[abfnrtv"\\]|[0-7]{3}|[xuU][\da-fA-F]{2}))*/y;

function skip(s) {
	s.take(/(?:[ \t\n]+|(?:#|\/\/)[^\n]*|\/\*[^]*?\*\/)*/y);
	if (s.peek(/\/\*/y))
		s.unclosed(s.at, "/*");
}

/* Version 1 asks only that the braces in ${...} are balanced. */
function interpolation(s) {
	const start = s.at;
	let depth = 0;

	do {
		const [, brace] = s.take(/[^{}]*([{}])/y) || s.unclosed(start, "${");

		depth += brace === "{" ? 1 : -1;
	} while (depth > 0);
}

function string(s) {
	const start = s.at++;

	for (s.take(STRING_PART); s.peek(/\$\{/y); s.take(STRING_PART))
		interpolation(s);
	s.endString(start);
}

function heredoc(s) {
	const start = s.at;
	const [, word] = s.expect(/<<-?(\w[\w-]*)\n/y, "“<<EOF”");

	while (s.take(/[^\n]*\n?/y)[0].trim() !== word) {
		if (s.isDone)
			s.unclosed(start, "<<" + word);
	}
}

/* Reads the rest of `for x in list : key => value... if condition`. */
function loop(s) {
	expression(s);
	s.expect(/:/y, "“:”");
	do
		expression(s);
	while (s.take(/=>|if\b/y));
}

/* Reads a list, arguments, an object or a block. Only braces need no commas. */
function brackets(s) {
	const isBody = s.peek(/\{/y);
	const start = s.at++;

	skip(s);
	if (s.take(/for\s+\w+(?:\s*,\s*\w+)?\s+in\b/y))
		loop(s);
	for (; !s.closes(start); skip(s)) {
		if (isBody) {
			item(s, /[=:]/y);
			continue;
		}
		expression(s);
		if (s.closes(start))
			return;
		s.comma(start);
	}
}

function operand(s) {
	do
		skip(s);
	while (s.take(/[-!]/y));
	if (s.peek(/[\w-]+ *=(?![=>])/y))
		s.miss(t("a value", "值"));
	if (s.take(NUMBER)) {
		if (s.peek(/[\w.]/y))
			s.fail(t("not a number; text needs quotes", "不是数字；文本需要加引号"));
		return;
	}
	if (s.peek(/"/y))
		string(s);
	else if (s.peek(/<</y))
		heredoc(s);
	else if (!s.peek(/[[{(]/y))
		s.expect(NAME, t("a value", "值"));
	else
		brackets(s);
	while (s.take(/(?:\[\*\]|\.\*|\.\.\.|\.[\w-]+)*/y) && s.peek(/[[(]/y))
		brackets(s);
}

function expression(s) {
	do {
		operand(s);
		skip(s);
	} while (s.take(OPERATOR));
	if (s.take(/\?/y)) {
		expression(s);
		s.expect(/:/y, "“:”");
		expression(s);
	}
}

function label(s, wanted) {
	if (s.peek(/"/y))
		string(s);
	else if (s.peek(/\(/y))
		brackets(s);
	else if (!s.take(NUMBER))
		s.expect(NAME, wanted);
	s.take(/[ \t]*/y);
}

/* Reads `name = value` or `name "label" { ... }`. */
function item(s, assignment) {
	label(s, t("a name", "名称"));
	if (s.take(assignment)) {
		expression(s);
	} else {
		while (!s.peek(/\s*(?:\{|\/\*)/y))
			label(s, t("“=” or “{”", "“=”或“{”"));
		skip(s);
		if (!s.peek(/\{/y))
			s.miss("“{”");
		brackets(s);
		skip(s);
	}
	s.take(/,/y);
}

export function checkHcl(s) {
	if (s.peek(/\s*\{/y))
		checkJson(s);
	for (skip(s); !s.isDone; skip(s))
		item(s, /=/y);
}
