/* The words of the page. Each text stands beside its translation. */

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

/* Returns "5 minutes ago" or "in 3 days". A lifetime of 2 hours that has just begun is not cut down to 1 hour. */
export function relative(time) {
	const seconds = (new Date(time) - Date.now()) / 1000;
	const [unit, size] = [["day", 86400], ["hour", 3600], ["minute", 60]]
		.find(([, length]) => Math.abs(seconds) >= length) ?? ["second", 1];

	return new Intl.RelativeTimeFormat(language,
		{ numeric: size === 1 ? "auto" : "always" })
		.format(Math.trunc(seconds / size + (seconds > 0 ? 0.1 : 0)), unit);
}

/* The name by which the agent was started, as in common/base/called.h. With -ui-dir, httpd does not fill it in. */
export const PROGRAM = document.querySelector('meta[name=program]:not([content^="{{"])')?.getAttribute("content") ?? "proconsul";

const QUOTED = /(?<=^|[ =$])'(?:'\\''|[^'])*'?/;
const COMMAND = /(?<=^|[ \n`"(])(proconsul)(?= (?!servers\b|for\b)[a-z])/;
const PAGE = /(?<=^|[ \n`"(])(?:proconsul[-.]([a-z.-]+)|(gossipd|raftd|catalogd|healthd|httpd|dnsd))\([1578]\)/;
const ANY = new RegExp([QUOTED, COMMAND, PAGE].map(({ source }) => source).join("|"), "g");

/**
 * Returns the Advice of a status with the name in it. Words in a shell's quotes are the names of users, and stay.
 * Manual pages always become `help`, since the reader's machine may have no manual.
 * @param {string} advice
 */
export function reword(advice) {
	return advice.replace(ANY, (whole, command, page, daemon) =>
		command ? PROGRAM : page ?? daemon ? `\`${PROGRAM} help ${page ?? daemon}\`` : whole);
}
