/*
 * A text editor: a plain textarea, so that undo, input methods and screen
 * readers work as everywhere. Its letters are transparent, and a coloured copy
 * of only the visible lines lies behind them.
 */
import { commonLines } from "./diff.js";
import { h } from "./dom.js";
import { highlight } from "./highlight.js";
import { t } from "./text.js";

const ROWS_MAX = 28;
/* With more characters in view, the textarea shows its own, without colour. */
const COLOURED_MAX = 20000;

/* Returns the text as a textarea holds it. */
function normalize(text) {
	return text.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n");
}

/*
 * Gives the edited text the byte order mark and the line ends of the original.
 * If they are mixed, each unchanged line keeps its own.
 */
function restore(edited, original) {
	const ends = original.match(/\r\n?|\n/g) || ["\n"];
	const lines = edited.split("\n");
	const kept = new Set(ends).size > 1 ? commonLines(normalize(original).split("\n"), lines) : [];
	const own = new Map(kept.map(([old, now]) => [now, ends[old]]));
	const end = (i) => own.get(i) ?? ends[0];

	return original.match(/^\ufeff?/)[0] + lines.map((line, i) => (i > 0 ? end(i - 1) : "") + line).join("");
}

/* Enter keeps the indentation. Tab is left alone: it must leave the field. */
function keepIndentation(event) {
	if (event.key !== "Enter" || event.isComposing || event.ctrlKey || event.metaKey)
		return;
	const before = event.target.value.slice(0, event.target.selectionStart);
	const [indent] = before.slice(before.lastIndexOf("\n") + 1).match(/^[ \t]*/);

	/* Unlike setRangeText(), this can be undone. */
	if (indent && document.execCommand("insertText", false, "\n" + indent))
		event.preventDefault();
}

class Editor {
	constructor({ language = "text", label, onInput, readOnly = false, rows = 8 }) {
		this.language = language;
		this.rows = rows;
		this.problem = null;
		this.input = h("textarea", { "aria-label": label, wrap: "off", autocapitalize: "off", autocomplete: "off" });
		Object.assign(this.input, { readOnly, spellcheck: false });
		this.numbers = h("pre.editor-numbers", { "aria-hidden": "true" });
		this.copy = h("pre", { "aria-hidden": "true" });
		this.status = h("div.editor-problem", { role: "status" });
		this.element = h("div.editor",
			h("div.editor-box",
				h("div.editor-margin", this.numbers),
				h("div.editor-text", this.copy, this.input)),
			this.status);

		this.input.addEventListener("keydown", keepIndentation);
		this.input.addEventListener("scroll", () => this.paint());
		this.input.addEventListener("input", () => {
			this.measure();
			onInput?.(this.value);
		});
		new ResizeObserver(() => this.paint()).observe(this.input);
	}

	get value() {
		return restore(this.input.value, this.original);
	}

	set value(text) {
		this.original = text;
		this.input.value = normalize(text);
		this.measure();
	}

	get readOnly() {
		return this.input.readOnly;
	}

	set readOnly(isReadOnly) {
		this.input.readOnly = isReadOnly;
	}

	get lineHeight() {
		return parseFloat(getComputedStyle(this.input).lineHeight);
	}

	measure() {
		this.lines = this.input.value.split("\n");
		this.input.rows = Math.max(this.rows, Math.min(this.lines.length + 1, ROWS_MAX));
		this.element.style.setProperty("--digits", Math.max(2, String(this.lines.length).length));
		this.paint();
	}

	paint() {
		if (!this.input.isConnected)
			return;
		const { scrollTop, scrollLeft, clientHeight } = this.input;
		const height = this.lineHeight;
		const first = Math.max(0, Math.floor(scrollTop / height) - 1);
		const lines = this.lines.slice(first, first + Math.ceil(clientHeight / height) + 2);
		const text = lines.join("\n");
		const isColoured = this.language !== "text" && text.length <= COLOURED_MAX;
		const number = (line) => (line === this.problem?.line ? h("mark", line + "\n") : line + "\n");

		this.input.classList.toggle("coloured", isColoured);
		this.copy.replaceChildren(...(isColoured ? highlight(this.language, text) : []));
		this.numbers.replaceChildren(...lines.map((_, i) => number(first + i + 1)));
		this.copy.style.left = `${-scrollLeft}px`;
		this.copy.style.top = this.numbers.style.top = `${first * height - scrollTop}px`;
	}

	jump(line, column) {
		const at = this.lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, column - 1);

		this.input.setSelectionRange(at, at + 1);
		this.input.focus();
		this.input.scrollTop = line * this.lineHeight - this.input.clientHeight / 2;
	}

	report() {
		const { line, column = 1, message = "", isWarning = false } = this.problem || {};

		this.input.setAttribute("aria-invalid", Boolean(this.problem) && !isWarning);
		this.element.classList.toggle("warned", isWarning);
		this.status.textContent = message;
		if (line) {
			this.status.prepend(h("button", { type: "button", onclick: () => this.jump(line, column) },
				t(`Line ${line}, column ${column}`, `第 ${line} 行，第 ${column} 列`)), t(": ", "："));
		}
		this.paint();
	}
}

/*
 * Takes { value, language, label, onInput(value), readOnly, rows }. Returns an
 * element on which value, language, problem and readOnly can be read and set. A
 * problem is null or { line, column, message, isWarning }; only the message is required.
 */
export function editor(options) {
	const state = new Editor(options);

	state.value = options.value ?? "";
	state.element.focus = () => state.input.focus();
	for (const name of ["value", "language", "problem", "readOnly"]) {
		Object.defineProperty(state.element, name, {
			get: () => state[name],
			set(value) {
				state[name] = value;
				state.report();
			},
		});
	}
	return state.element;
}
