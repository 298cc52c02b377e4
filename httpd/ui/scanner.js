/* A cursor over a text, for the syntax checks. */
import { t } from "./text.js";

const PARTNERS = { "[": "]", "{": "}", "(": ")" };

/* A syntax error, at an offset in the text. */
export class Mistake extends Error {
	constructor(message, at) {
		super(message);
		this.at = at;
	}
}

/* All patterns that a scanner is given must be sticky (flag y). */
export class Scanner {
	constructor(text) {
		this.text = text;
		this.at = 0;
		this.warnings = [];
	}

	get isDone() {
		return this.at === this.text.length;
	}

	/* Returns the match at the cursor, or null. */
	peek(pattern) {
		pattern.lastIndex = this.at;
		return pattern.exec(this.text);
	}

	/* Like peek(), but moves past the match. */
	take(pattern) {
		const match = this.peek(pattern);

		if (match)
			this.at += match[0].length;
		return match;
	}

	fail(message, at = this.at) {
		throw new Mistake(message, at);
	}

	/* Notes something that the language allows, but that is hardly ever meant. */
	warn(message, at) {
		this.warnings.push({ message, at });
	}

	/* Like take(), but fails without a match; `wanted` names the pattern. */
	expect(pattern, wanted) {
		return this.take(pattern) || this.miss(wanted);
	}

	miss(wanted) {
		const visible = this.peek(/[\p{L}\p{N}_]{1,20}|[\p{P}\p{S}]/uy);
		let found = t("the end of the text", "文本结尾");

		if (visible)
			found = `“${visible[0]}”`;
		else if (this.peek(/\n/y))
			found = t("the end of the line", "行尾");
		else if (!this.isDone)
			found = "U+" + this.text.codePointAt(this.at).toString(16).toUpperCase().padStart(4, "0");
		this.fail(t(`expected ${wanted}, found ${found}`, `应为${wanted}，实为${found}`));
	}

	/* Blames the opening quote or bracket: the end of the text tells nothing. */
	unclosed(start, opening = this.text[start]) {
		this.fail(t(`${opening} is never closed`, `${opening} 没有闭合`), start);
	}

	/* Takes the closing quote of the string that began at `start`. */
	endString(start) {
		if (this.peek(/\\/y))
			this.fail(t("unknown escape; a backslash is written \\\\", "无效的转义；反斜杠应写作 \\\\"));
		if (this.peek(/\n|$/y))
			this.unclosed(start);
		this.expect(/["']/y, t("a closing quote", "右引号"));
	}

	/* Takes the partner of the bracket at `start`. Returns whether it was next. */
	closes(start) {
		if (this.isDone)
			this.unclosed(start);
		if (this.text[this.at] !== PARTNERS[this.text[start]])
			return false;
		this.at++;
		return true;
	}

	/* Takes the comma after an item in the brackets that open at `start`. */
	comma(start) {
		const end = PARTNERS[this.text[start]];

		this.expect(/,/y, t(`“,” or “${end}”`, `“,”或“${end}”`));
	}
}
