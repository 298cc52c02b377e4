/* Checks Java's properties, in which only a \u without four hex digits is an error. */
import { t } from "./text.js";

/** @param {import("./scanner.js").Scanner} s */
export function checkProperties(s) {
	for (s.take(/\s*/y); !s.isDone; s.take(/\s*/y)) {
		s.take(/[#!][^\n]*|(?:[^\\\n]+|\\u[\da-fA-F]{4}|\\(?!u)[^]?)*/y);
		if (s.peek(/\\u/y))
			s.fail(t("\\u needs four hex digits; a backslash is written \\\\", "\\u 之后须有四位十六进制数字；反斜杠应写作 \\\\"));
	}
}
