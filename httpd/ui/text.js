/* The two languages of the page. Each text stands beside its translation. */

export const language = localStorage.getItem("language") ??
	navigator.languages.map((tag) => tag.slice(0, 2))
		.find((tag) => tag === "en" || tag === "zh") ?? "en";

export function t(english, chinese) {
	return language === "zh" ? chinese : english;
}

export function number(value) {
	return value < 1000 ? String(value) : value.toLocaleString(language);
}

/* count(2, "node", "个节点") returns "2 nodes". */
export function count(value, one, chinese, many = one + "s") {
	return number(value) + " " + t(value === 1 ? one : many, chinese);
}

/* Returns "5 minutes ago" or "in 3 days". */
export function relative(time) {
	const seconds = (new Date(time) - Date.now()) / 1000;
	const [unit, size] = [["day", 86400], ["hour", 3600], ["minute", 60]]
		.find(([, length]) => Math.abs(seconds) >= length) ?? ["second", 1];

	return new Intl.RelativeTimeFormat(language,
		{ numeric: size === 1 ? "auto" : "always" })
		.format(Math.trunc(seconds / size), unit);
}
