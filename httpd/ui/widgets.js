/* The small parts that all views share; widgets.css has their looks. */
import { h } from "./dom.js";
import { href, parameter, setParameter } from "./place.js";
import { language, number, relative, t } from "./text.js";

const FOLD_CHARACTERS = 300;
const NAMES_SHOWN = 8;

/* The most urgent comes first. */
export const STATES = {
	critical: t("critical", "严重"),
	warning: t("warning", "警告"),
	maintenance: t("maintenance", "维护中"),
	passing: t("passing", "正常"),
};

export function link(text, ...path) {
	return h("a", { href: href(...path) }, text);
}

/* `look` is "primary", "danger", "small" or "link". */
export function button(text, onclick, look) {
	return h("button", { type: "button", class: look, onclick }, text);
}

export function checkbox(label, checked, onchange) {
	return h("input", { type: "checkbox", "aria-label": label, checked, onchange });
}

/* A state has a shape as well as a colour. */
export function status(state, text = STATES[state]) {
	return h("span.status", { "data-state": state }, text ?? state);
}

export function tags(list) {
	return (list ?? []).map((tag) => h("span.tag", tag));
}

/* Shows the start of a long text, such as a web page in a check's output, and all of it after a click. */
export function folding(text) {
	return text.length <= 1.5 * FOLD_CHARACTERS ? text : h("details.folding",
		h("summary", h("span", text.slice(0, FOLD_CHARACTERS), "… "), h("span.more", t("Whole text", "全文"))), text);
}

/* Returns the first of many names, one on each line. */
export function excerpt(names) {
	const more = number(names.length - NAMES_SHOWN);

	return names.slice(0, NAMES_SHOWN).join("\n") +
		(names.length > NAMES_SHOWN ? t(`\n… and ${more} more`, `\n… 另有 ${more} 个`) : "");
}

/* Returns "5 minutes ago", which keeps itself right. */
export function ago(time) {
	const date = new Date(time);

	return h("time.ago", { datetime: date.toISOString(), title: date.toLocaleString(language) },
		relative(date));
}

setInterval(() => {
	for (const node of document.querySelectorAll("time.ago"))
		node.textContent = relative(node.dateTime);
}, 5000);

/**
 * The top of a view: links to what lies above it, its title, its actions.
 * @param {string} title
 * @param {{ above?: unknown[], actions?: unknown }} parts
 */
export function heading(title, { above = [], actions = [] } = {}) {
	document.title = title + " · proconsul";
	return h("div.heading",
		h("div", above.length > 0 && h("nav.crumbs", { "aria-label": t("Path", "路径") }, above),
			h("h1", title)),
		h("div.row", actions));
}

export function card(title, ...children) {
	return h("section.card", title && h("h2", title), children);
}

export function empty(...children) {
	return h("p.empty", children);
}

/* A remark in the colour of a state, or of "info". */
export function notice(state, ...children) {
	return h("div.notice", { "data-state": state }, children);
}

/* Say which right a part of a view needs. */
export function lacking(part, right) {
	return h("p.quiet", part, t(": requires a token with ", "：需要具有此权限的令牌："), h("code.address", right),
		t(". ", "。"), link(t("Log in with such a token", "使用这样的令牌登录"), "acls"));
}

/* An address of the network, which stays on one line. */
export function hostPort(text) {
	return h("code.address", text);
}

/* facts([[name, value], ...]) leaves out the empty values. */
export function facts(pairs) {
	return h("dl.facts", pairs
		.filter(([, value]) => value === 0 || value && value.length !== 0)
		.map(([name, value]) => [h("dt", name), h("dd", value)]));
}

/* A short table whose cells wrap; list.js has the one for many rows. */
export function table(titles, rows) {
	return h("table.plain",
		h("thead", h("tr", titles.map((title) => h("th", { scope: "col" }, title)))),
		h("tbody", rows.map((row) => h("tr",
			row.map((cell, i) => h("td", { "data-title": titles[i] }, h("div", cell)))))));
}

/* tabs([[text, address, isCurrent], ...]) */
export function tabs(choices) {
	return h("nav.tabs", { "aria-label": t("Pages", "视图") }, choices.map(([text, address, isCurrent]) =>
		h("a", { href: address, "aria-current": isCurrent && "page" }, text)));
}

export function field(label, control, hint) {
	return h("label.field", h("span", label), control, hint && h("small", hint));
}

/* select({ name }, [[value, text], ...], chosen) */
export function select(attributes, choices, chosen) {
	return h("select", attributes, choices.map(([value, text = value]) =>
		h("option", { value, selected: value === chosen }, text)));
}

function noted(name, onChange) {
	return ({ target }) => {
		setParameter(name, target.value);
		onChange();
	};
}

/* These two keep their values in the address: read them with parameter(). */
export function search(label, onChange) {
	return h("input", { type: "search", value: parameter("search"), "aria-label": label,
		placeholder: label + "  ( / )", spellcheck: "false", oninput: noted("search", onChange) });
}

export function filter(name, label, choices, onChange) {
	return select({ "aria-label": label, onchange: noted(name, onChange) }, choices, parameter(name));
}

/* Say for a moment what has been done. */
export function announce(text) {
	const line = h("p", text);

	document.getElementById("news").replaceChildren(line);
	setTimeout(() => line.remove(), 4000);
}

/* Text with a button that copies it. navigator.clipboard would need HTTPS. */
export function copyable(label, text) {
	const copy = ({ target }) => {
		getSelection().selectAllChildren(target.nextSibling);
		if (document.execCommand("copy"))
			target.textContent = t("Copied", "已复制");
	};

	return h("div.copyable", h("span", label), button(t("Copy to clipboard", "复制到剪贴板"), copy, "small"),
		h("pre", { tabindex: 0 }, text));
}
