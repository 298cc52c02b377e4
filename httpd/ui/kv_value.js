/* The values of keys, which the API has in base64, as text and as hex. */
import { base64 } from "./action.js";
import { count, t } from "./text.js";

const HEX_COLUMNS = 16;

export function bytesOf(value) {
	return Uint8Array.from(atob(value ?? ""), (character) => character.charCodeAt(0));
}

export function sizeOf(value) {
	return count(atob(value ?? "").length, "byte", "字节");
}

/* Returns null if the value is binary. */
export function textOf(value) {
	try {
		const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytesOf(value));

		return /[^\P{Cc}\t\r\n]/u.test(text) ? null : text;
	} catch {
		return null;
	}
}

/*
 * A form of a value has the `text` to edit, and pack(), which makes a value of
 * the edited text or throws what is wrong with it.
 */
export function hexForm(value) {
	const pack = (text) => {
		const wrong = text.split(/\s+/).find((word) => word.length % 2 || /[^\da-f]/i.test(word))?.slice(0, 20);

		if (wrong)
			throw new Error(t(`Expected pairs of hex digits, not “${wrong}”.`, `应为成对的十六进制数字，而不是“${wrong}”。`));
		return base64((text.match(/\S\S/g) ?? []).map((pair) => parseInt(pair, 16)));
	};

	return { isHex: true, pack, text: Array.from(bytesOf(value), (byte, i) =>
		(i % HEX_COLUMNS ? " " : "\n") + byte.toString(16).padStart(2, "0")).join("").slice(1) };
}

/* Returns null if the value is binary. */
export function textForm(value) {
	const text = textOf(value);

	return text === null ? null : { text, pack: (edited) => base64(new TextEncoder().encode(edited)) };
}

/* Returns values as texts to compare: all in hex, if one is binary. */
export function comparable(...values) {
	const texts = values.map(textOf);

	return texts.includes(null) ? values.map((value) => hexForm(value).text) : texts;
}

/* Returns the flags in decimal digits, because a number cannot hold 64 bits. */
export function flagsOf(text) {
	if (!/^\d*$/.test(text) || BigInt(text) >= 2n ** 64n)
		throw new Error(t("Flags must be a whole number from 0 to 18446744073709551615.",
			"标志必须是 0 到 18446744073709551615 之间的整数。"));
	return String(BigInt(text));
}

/* Whether two entries, of which each may be missing, hold the same. */
export function isSame(a, b) {
	return a?.Flags === b?.Flags && (a?.Value ?? "") === (b?.Value ?? "");
}
