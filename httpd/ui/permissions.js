/* Says in words what the HTTP permissions of an intention allow and deny. */
import { h } from "./dom.js";
import { t } from "./text.js";
import { status } from "./widgets.js";

/**
 * @typedef {{ Name: string, Present?: boolean, Exact?: string, Prefix?: string, Suffix?: string, Contains?: string,
 *   Regex?: string, Invert?: boolean, IgnoreCase?: boolean }} Header
 * @typedef {{ PathExact?: string, PathPrefix?: string, PathRegex?: string, Methods?: string[], Header?: Header[] }} Match
 * @typedef {{ Action: "allow" | "deny", HTTP?: Match }} Permission
 */

export const ACTIONS = { allow: t("allow", "允许"), deny: t("deny", "拒绝") };

const COMPARISONS = {
	Exact: t("is", "等于"),
	Prefix: t("begins with", "开头为"),
	Suffix: t("ends with", "结尾为"),
	Contains: t("contains", "包含"),
	Regex: t("matches", "匹配"),
};

/**
 * Returns the words for the one comparison that has a value, or nothing.
 * @param {Record<string, unknown>} values
 */
function comparison(values) {
	return Object.entries(COMPARISONS).filter(([key]) => values[key]).flatMap(([key, words]) => [words, " ", h("code", values[key])]);
}

/** @param {Header} header */
function headerTest(header) {
	return [header.Invert && t("unless ", "除非"), t("header ", "请求头 "), h("code", header.Name), " ",
		header.Present ? t("is present", "存在") : comparison(header), header.IgnoreCase && t(" in any case", "（不区分大小写）")];
}

/** @param {Permission} permission */
function line({ Action, HTTP: { PathExact, PathPrefix, PathRegex, Methods = [], Header = [] } = {} }) {
	const path = comparison({ Exact: PathExact, Prefix: PathPrefix, Regex: PathRegex });
	const tests = [Methods.length > 0 && h("code", Methods.join(" ")), path.length > 0 && [t("path ", "路径"), path],
		...Header.map(headerTest)].filter(Boolean);

	return h("li", status(Action === "allow" ? "passing" : "critical", ACTIONS[Action]), " ",
		tests.length === 0 ? t("all requests", "所有请求") : tests.map((test, i) => [i > 0 && t(", ", "，"), test]));
}

/**
 * Returns a list of the permissions, in the order in which they are tried.
 * @param {Permission[]} permissions
 */
export function permissionList(permissions) {
	return h("ol.permissions", { "aria-label": t("HTTP permissions", "HTTP 权限") }, permissions.map(line));
}
