/*
 * Shows the difference between two texts, line by line.
 *
 * Source  Myers, "An O(ND) Difference Algorithm and Its Variations", 1986
 */
import { h } from "./dom.js";
import { t } from "./text.js";

/* The search takes the square of this in time, so it goes on in stages. */
const EDITS_MAX = 300;
const CONTEXT = 3;
const ROWS_AT_ONCE = 500;

/*
 * Extends a path by the fewest edits that reach the end of both lists, or as
 * far as EDITS_MAX edits go. A path is its last step: an edit, then equal lines
 * up to a[x] and b[y].
 */
function search(a, b, start) {
	let paths = [start];

	for (let edits = 0; ; edits++) {
		for (const path of paths.filter(Boolean)) {
			while (path.x < a.length && a[path.x] === b[path.y]) {
				path.x++;
				path.y++;
			}
			if (path.x === a.length && path.y === b.length)
				return path;
		}
		if (edits === EDITS_MAX) {
			const left = ({ x, y }) => Math.hypot(a.length - x, b.length - y);

			return paths.filter(Boolean).reduce((best, path) => (left(path) < left(best) ? path : best));
		}
		paths = [...paths, null].map((above, i, all) => {
			const beside = all[i - 1];
			const mayAdd = above && above.y < b.length;

			if (beside && beside.x < a.length && !(mayAdd && above.x > beside.x))
				return { x: beside.x + 1, y: beside.y, previous: beside };
			return mayAdd ? { x: above.x, y: above.y + 1, previous: above } : null;
		});
	}
}

/* Returns the lines that both lists have in the same order, as pairs of indexes. */
export function commonLines(old, now) {
	/* Lines of only one list cannot match, so the search need not see them. */
	const shared = (lines, others) => [...lines.keys()].filter((i) => others.has(lines[i]));
	const inOld = shared(old, new Set(now));
	const inNow = shared(now, new Set(old));
	const a = inOld.map((i) => old[i]);
	const b = inNow.map((i) => now[i]);
	const pairs = [];
	let path = { x: 0, y: 0 };

	while (path.x < a.length && path.y < b.length)
		path = search(a, b, path);
	for (; path; path = path.previous) {
		const from = path.previous || { x: 0, y: 0 };

		for (let { x, y } = path; x > from.x && y > from.y;)
			pairs.push([inOld[--x], inNow[--y]]);
	}
	return pairs.reverse();
}

/* Returns a row for each line; a replaced line has the other as its partner. */
function compare(old, now) {
	const rows = [];
	let x = 0;
	let y = 0;

	for (const [nextX, nextY] of [...commonLines(old, now), [old.length, now.length]]) {
		const removed = old.slice(x, nextX);
		const added = now.slice(y, nextY);

		removed.forEach((text, i) => rows.push({ tag: "del", old: ++x, text, partner: added[i] }));
		added.forEach((text, i) => rows.push({ tag: "ins", now: ++y, text, partner: removed[i] }));
		if (x < old.length)
			rows.push({ text: old[x], old: ++x, now: ++y });
	}
	return rows;
}

/* Marks the words that differ from the partner, and shows invisible ones. */
function markWords(text, partner) {
	const [own, other] = [text, partner].map((line) => line.match(/\w+|[^]/gu));
	const limit = Math.min(own.length, other.length);
	const signs = { "\r": "‹CR›", "\n": "↵", "\ufeff": "‹BOM›" };
	let head = 0;
	let tail = 0;

	while (head < limit && own[head] === other[head])
		head++;
	while (head + tail < limit && own.at(-1 - tail) === other.at(-1 - tail))
		tail++;
	const end = own.length - tail;

	return [
		own.slice(0, head).join(""),
		h("mark", own.slice(head, end).join("").replace(/[\r\n\ufeff]/g, (letter) => signs[letter])),
		own.slice(end).join(""),
	];
}

function line({ tag, old = "", now = "", text, partner }) {
	return h(tag || "div", { class: "diff-line" },
		h("span", { "aria-hidden": "true" }, old),
		h("span", { "aria-hidden": "true" }, now),
		h("span", { del: "−", ins: "+" }[tag] || ""),
		h("code", partner ? markWords(text, partner) : text));
}

/* Returns a button that gives way to the rows. */
function folded(rows, label) {
	const onclick = ({ currentTarget: button }) => {
		button.parentNode.focus({ preventScroll: true });
		button.replaceWith(...draw(rows));
	};

	return h("button", { type: "button", onclick }, label);
}

/* Draws rows, and a button for each list of unchanged rows among them. */
function draw(rows) {
	const shown = rows.slice(0, ROWS_AT_ONCE).map((row) => (Array.isArray(row) ?
		folded(row, t(`${row.length} unchanged lines`, `${row.length} 行未变`)) : line(row)));

	if (rows.length > ROWS_AT_ONCE)
		shown.push(folded(rows.slice(ROWS_AT_ONCE), t("Show more", "显示更多")));
	return shown;
}

/* Gathers the rows that are far from any change into lists. */
function gather(rows) {
	const groups = [];

	rows.forEach((row, i) => {
		if (rows.slice(Math.max(0, i - CONTEXT), i + CONTEXT + 1).some(({ tag }) => tag))
			groups.push(row);
		else if (Array.isArray(groups.at(-1)))
			groups.at(-1).push(row);
		else
			groups.push([row]);
	});
	return groups.map((group) => (group.length === 1 ? group[0] : group));
}

/* Returns an element that shows how the string `old` became `now`. */
export function difference(old, now) {
	if (old === now)
		return h("p.quiet", t("The values are the same.", "两个值相同。"));
	/* A missing last newline counts only if the other text has one. */
	const end = old.endsWith("\n") || now.endsWith("\n") ? "" : "\n";
	const lines = (text) => (text ? (text + end).split(/(?<=\n)/) : []);

	return h("div.diff", { role: "group", tabindex: "0", "aria-label": t("Difference", "差异") },
		draw(gather(compare(lines(old), lines(now)))));
}
