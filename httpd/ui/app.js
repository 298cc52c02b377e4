/*
 * The frame of the page: it finds the view for an address, and has the bar and
 * the keyboard.
 *
 * A view is a module whose default export fills `main`. It gets the `path`
 * after its section, the `query`, and a `signal` that aborts when it is left.
 */
import { ask, cluster, token } from "./api.js";
import { h, patch } from "./dom.js";
import { agentWatch, loader, poll } from "./live.js";
import { bannerDraw, hasAcls, loginShow, needsLogin } from "./login.js";
import { own, ownCheck } from "./login_own.js";
import { ssoFinish } from "./login_sso.js";
import { loginShare } from "./login_tabs.js";
import { datacenters, go, href, root } from "./place.js";
import { language, t } from "./text.js";
import { button, empty, heading, notice, select } from "./widgets.js";

const ICON = new URL("icon.svg", import.meta.url).href;
const LEADER_MS = 10000;

/* The title of each section, and the module for a path below it. */
const SECTIONS = new Map([
	["overview", [t("Overview", "概览"), () => "overview"]],
	["services", [t("Services", "服务"), (path) => path[0] ? "service" : "services"]],
	["nodes", [t("Nodes", "节点"), (path) => path[0] ? "node" : "nodes"]],
	["kv", [t("Keys", "键值"), (path) => path.at(-1) ? "key" : "keys"]],
	["intentions", [t("Mesh", "网格"), (path) => path[0] === "entries" ? "entries" : "intentions"]],
	["queries", [t("Queries", "查询"), (path) => path[0] ? "query" : "queries"]],
	["events", [t("Events", "事件"), () => "events"]],
	["acls", [t("Access", "访问控制"), () => "access"]],
	["load", [t("Load", "负载"), () => "load"]],
	["daemons", [t("Daemons", "守护进程"), () => "daemons"]],
]);

/* These have a use without any right: a query runs by its name. */
const OPEN_SECTIONS = new Set(["acls", "queries"]);

/* Addresses such as /ui/#service/web, which bookmarks may hold. */
const FRAGMENTS = new Map(Object.entries({
	services: "services", service: "services", nodes: "nodes", node: "nodes",
	keys: "kv", key: "kv",
}));

let shown = new AbortController();
let offersLogin = false;
let section = "overview"; // the one that is shown

/* --- The bar. --- */

function themeApply() {
	document.documentElement.dataset.theme = localStorage.getItem("theme") ??
		(matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light");
}

/* Anybody with acl:write can give a token any name, so the accessor is told too. */
function loginTag() {
	const { Name, AccessorID } = own().self ?? {}, address = href("acls");

	if (!token() || own().isGone)
		return (token() || offersLogin) && h("a.tag.offer", { href: address }, t("Log in", "登录"));
	return h("a.tag", { href: address, title: Name && t(`Logged in as ${Name} (${AccessorID})`, `已登录：${Name}（${AccessorID}）`) },
		Name || t("Logged in", "已登录"));
}

function barDraw() {
	const isDark = document.documentElement.dataset.theme === "dark";
	const themeSwitch = () => {
		localStorage.setItem("theme", isDark ? "light" : "dark");
		themeApply();
		barDraw();
	};
	const languageSwitch = () => {
		localStorage.setItem("language", t("zh", "en"));
		location.reload();
	};

	patch(document.getElementById("bar"),
		h("a.brand", { href: href("overview") }, h("img", { src: ICON, alt: "" }),
			h("span", "proconsul")),
		select({ "aria-label": t("Datacenter", "数据中心"), "data-key": datacenters.shown,
			onchange: ({ target }) => go(`${root}${encodeURIComponent(target.value)}/${section}`),
		}, [...new Set([...datacenters.all, datacenters.shown])].map((name) => [name]), datacenters.shown),
		h("nav", { "aria-label": t("Sections", "栏目") }, [...SECTIONS].map(([name, [title]]) =>
			h("a", { href: href(name), "aria-current": name === section && "page" }, title))),
		h("div.row", loginTag(),
			h("button.small", { lang: t("zh", "en"), onclick: languageSwitch }, t("中文", "English")),
			button(isDark ? t("Light", "浅色") : t("Dark", "深色"), themeSwitch, "small")));
	/* Lists leave out what a token may not read without an error, so the frame has to say it. */
	patch(document.getElementById("login-hint"), !token() && cluster.denies && section !== "acls" &&
		h("p", t("You see only the data that can be read without a token. ", "当前仅显示无需令牌即可读取的数据。"),
			h("a", { href: href("acls") }, t("Log in to see more.", "登录以查看更多。"))));
	bannerDraw();
}

/* --- Views. --- */

function pathRead() {
	const parts = (text) => text.split("/").map(decodeURIComponent);
	const [datacenter, ...path] = parts(location.pathname.slice(root.length));

	datacenters.shown = datacenter || datacenters.home;
	if (path[0])
		return path;
	const [fragment, name = ""] = parts(location.hash.slice(1));
	const section = FRAGMENTS.get(fragment) ?? "overview";
	const rest = section === "kv" ? name.split("/") : [name].filter(Boolean);

	history.replaceState(null, "", href(section, ...rest, ...fragment === "key" ? ["edit"] : []));
	return pathRead();
}

async function loginOffer() {
	offersLogin = await hasAcls().catch(() => false);
	barDraw();
}

async function viewFill(main, signal) {
	const [first, ...path] = pathRead();

	section = first;
	const name = SECTIONS.get(section)?.[1](path);
	const login = !OPEN_SECTIONS.has(section) && needsLogin()
		.then((isNeeded) => isNeeded && !signal.aborted && mainRenew((fresh) => loginShow(fresh)));

	barDraw();
	/* A token is seldom refused, so its view does not wait for the answer. */
	if (!token()) {
		loginOffer();
		await login;
	}
	if (!name) {
		main.append(heading(t("Not found", "未找到")),
			empty(t("There is no page at this address.", "此地址没有对应的页面。")));
		return;
	}
	const view = await import(`./${name}.js`);

	if (!signal.aborted)
		await view.default({ main, signal, path, query: new URLSearchParams(location.search) });
}

/* End the view that is shown, and let fill() begin another. */
function mainRenew(fill) {
	const main = h("main", { tabindex: -1 });

	shown.abort();
	shown = new AbortController();
	for (const box of document.querySelectorAll("dialog"))
		box.close();
	document.querySelector("main").replaceWith(main);
	main.focus({ preventScroll: true });
	fill(main, shown.signal);
}

function show() {
	mainRenew((main, signal) => viewFill(main, signal).catch((error) => main.append(notice("critical", error.message))));
}

/* The login was renewed, here or in another tab. Only a view that asks for one is replaced, since others may have unsaved edits. */
function onRenewal() {
	if (document.querySelector(".login-forms"))
		show();
	else
		barDraw();
}

async function failureShow(failure) {
	[section] = pathRead();
	await needsLogin();
	barDraw();
	mainRenew((main) => loginShow(main, failure));
}

/* --- Mouse and keyboard. --- */

function onClick(event) {
	const anchor = event.target.closest("a[href]");

	if (!anchor?.href.startsWith(location.origin + root) || event.defaultPrevented ||
	    event.ctrlKey || event.metaKey || event.shiftKey)
		return;
	event.preventDefault();
	go(anchor.href);
}

/* Move the focus to the next or the previous row. Returns false if there is none. */
function walk(step) {
	const control = (row) => row.querySelector("a") ?? row.querySelector("button");
	const rows = [...document.querySelectorAll("main tbody tr")].filter(control);
	const next = rows[rows.indexOf(document.activeElement.closest("tr")) + step];

	if (!next)
		return false;
	control(next).focus({ preventScroll: true });
	next.scrollIntoView({ block: "nearest" });
	return true;
}

function onKey(event) {
	const field = document.querySelector("main [type=search]");
	const isTyping = event.target.matches("input:not([type=checkbox]), textarea, select");
	const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];

	if (event.defaultPrevented || event.isComposing || event.ctrlKey || event.metaKey ||
	    event.altKey || document.querySelector("dialog"))
		return;
	if (event.key === "/" && field && !isTyping) {
		field.select();
		event.preventDefault();
	} else if (step && (!isTyping || event.target === field) && walk(step)) {
		event.preventDefault();
	}
}

/* --- The start. --- */

/* The nearest datacenter is the agent's. One that knows no server can still name its own. */
async function start() {
	datacenters.all = await ask("catalog/datacenters").catch((error) => ask("agent/self")
		.then((self) => [self.Config.Datacenter], () => Promise.reject(error)));
	[datacenters.home] = datacenters.all;
	const failure = await ssoFinish();

	addEventListener("popstate", show);
	addEventListener("token-refused", ownCheck);
	addEventListener("own-token", barDraw);
	addEventListener("login-renewed", onRenewal);
	addEventListener("click", onClick);
	addEventListener("keydown", onKey);
	if (failure)
		failureShow(failure);
	else
		show();
	/* A stream is silent, not broken, while there is no leader. */
	poll(new AbortController().signal, LEADER_MS, async () => {
		cluster.hasLeader = Boolean(await ask("status/leader"));
	});
}

document.documentElement.lang = language;
themeApply();
loginShare();
agentWatch();
loader(new AbortController().signal, start)();
