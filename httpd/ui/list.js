/* A table for any number of rows: only those near the screen are elements. */
import { h, patch } from "./dom.js";
import { t } from "./text.js";

const ROW_PX = 40; // as in widgets.css
const SPARE_ROWS = 12;

/*
 * Returns an element whose show(rows) sets its rows.
 *
 * columns  [{ title, cell(row), width: "30%", isMinor, look }]; a cell is one
 *          line, narrow screens leave out the minor ones, and `look` is a class
 * key      returns what identifies a row
 * empty    returns what is said if there are no rows
 */
export function list({ label, columns, key, empty, signal }) {
	const body = h("tbody"), note = h("p.empty", t("Loading…", "加载中…"));
	const classOf = (column) => column.isMinor ? "minor" : column.look;
	const grid = h("table", { "aria-label": label },
		h("thead", h("tr", { "aria-rowindex": 1 }, columns.map((column) => {
			const title = h("th", { scope: "col", class: classOf(column) }, column.title);

			title.style.setProperty("--width", column.width ?? "auto");
			return title;
		}))), body);
	const element = h("div.list", grid, note);
	const firstVisible = () => Math.floor(-body.getBoundingClientRect().top / ROW_PX);
	let rows = [];

	function gap(name, count) {
		const line = h("tr", { "aria-hidden": "true", "data-key": name });

		line.style.height = count * ROW_PX + "px";
		return count > 0 && line;
	}

	/* Scrolling makes only the rows that are not among those `kept`. */
	function draw(kept = []) {
		const drawn = new Map([...kept].map((line) => [line.dataset.key, line]));
		const size = Math.ceil(innerHeight / ROW_PX) + 2 * SPARE_ROWS;
		const from = Math.max(0, Math.min(firstVisible() - SPARE_ROWS, rows.length - size));

		patch(body, gap("above", from),
			rows.slice(from, from + size).map((row, i) => drawn.get("=" + key(row)) ??
				h("tr", { "data-key": "=" + key(row), "aria-rowindex": from + i + 2 },
					columns.map((column) => h("td", { class: classOf(column) }, column.cell(row))))),
			gap("below", rows.length - from - size));
	}

	/* The screen stays with its rows: it moves by the median shift of its first three. */
	element.show = (fresh) => {
		const first = firstVisible();
		const shifts = (first < 0 ? [] : rows.slice(first, first + 3).map(key)).flatMap((anchor, i) => {
			const now = fresh.findIndex((row) => key(row) === anchor);

			return now < 0 ? [] : now - first - i;
		}).sort((a, b) => a - b);
		const shift = shifts[Math.floor(shifts.length / 2)] ?? 0, top = scrollY + shift * ROW_PX;

		rows = fresh;
		grid.setAttribute("aria-rowcount", rows.length + 1);
		patch(note, rows.length === 0 && empty());
		draw();
		if (shift !== 0)
			scrollTo({ top });
	};
	addEventListener("scroll", () => draw(body.children), { signal });
	addEventListener("resize", () => draw(body.children), { signal });
	return element;
}
