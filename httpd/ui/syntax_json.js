/*
 * Checks JSON (RFC 8259). JSON.parse() gives the same verdict, but in English
 * only, and often without the place of the error.
 */
import { t } from "./text.js";

const SPACE = /[ \t\n]*/y;
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?/y;

function string(s) {
	const start = s.at;

	s.expect(/"/y, t("a name in double quotes", "带双引号的名称"));
	s.take(/(?:[ !#-[\]-\uffff]+|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*/y);
	s.endString(start);
}

function member(s) {
	s.take(SPACE);
	string(s);
	s.take(SPACE);
	s.expect(/:/y, "“:”");
	value(s);
}

function items(s, item) {
	const start = s.at++;

	s.take(SPACE);
	for (let count = 0; !s.closes(start); count++) {
		if (s.peek(/,\s*[\]}]/y))
			s.fail(t("no comma may follow the last item", "最后一项之后不能有逗号"));
		if (count > 0)
			s.comma(start);
		item(s);
	}
}

function value(s) {
	s.take(SPACE);
	if (s.peek(/\{/y))
		items(s, member);
	else if (s.peek(/\[/y))
		items(s, value);
	else if (s.peek(/"/y))
		string(s);
	else
		s.expect(LITERAL, t("a value", "值"));
	s.take(SPACE);
}

export function checkJson(s) {
	value(s);
	s.expect(/$/y, t("the end of the text", "文本结尾"));
}
