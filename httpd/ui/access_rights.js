/* What a token or a draft may do. The server judges; nothing here reads a policy. */
import { ask, plainRefusal } from "./api.js";
import { h, patch } from "./dom.js";
import { parameter, setParameter } from "./place.js";
import { count, t } from "./text.js";
import { field, notice, select, status } from "./widgets.js";

const SHOWN_MAX = 200; // rules of one source
const PRINTED_RULE = /^([a-z]+)(_prefix)? (?:(".*") \{ (.*) \}|(=.*))$/s;

export const NAMED = ["key", "service", "node", "agent", "session", "event", "query"];
export const NAMELESS = ["operator", "mesh", "peering", "keyring", "acl"];

const ACCESS = {
	read: t("read", "读"),
	list: t("list", "列出"),
	write: t("write", "写"),
	deny: t("deny", "拒绝"),
};

/* A subject is { query } for a stored token, and { draft } for anything else. */
function subjectAsk(endpoint, { query, draft }, question) {
	return ask(`internal/acl/${endpoint}?${new URLSearchParams({ ...query, ...question })}`,
		draft && { method: "POST", body: draft });
}

function sourceText(source) {
	return t(source, source
		.replace(/^(.*) of role (.*)$/, "角色 $2 的$1").replace('policy "', '策略 "')
		.replace("service identity", "服务身份").replace("node identity", "节点身份"));
}

function ruleRow(line) {
	const [, resource, isPrefix, name, block, word] = PRINTED_RULE.exec(line);
	const grants = [...(block ?? word).matchAll(/(intentions )?= "(\w+)"/g)];

	return h("li", h("code", resource),
		h("span", isPrefix && name === '""' ? t("all", "全部") :
			[isPrefix && h("span.quiet", t("prefix ", "前缀 ")), name && h("code", name)]),
		h("span", grants.map(([, isOfIntentions, access]) => h("span.tag",
			{ "data-state": { write: "info", deny: "critical" }[access] ?? "" },
			isOfIntentions && t("intentions: ", "意图："), ACCESS[access]))));
}

function sourceRules({ Source, Rules }, hasSources) {
	const lines = Rules.split("\n").filter(Boolean);

	return h("div.rights-source", hasSources && h("h3", sourceText(Source)),
		h("ul", lines.slice(0, SHOWN_MAX).map(ruleRow)),
		lines.length > SHOWN_MAX && h("p", "+ ", count(lines.length - SHOWN_MAX, "more rule", "条规则")));
}

function summary({ Sources, DefaultPolicy }, hasSources) {
	return [Sources.map((source) => sourceRules(source, hasSources)),
		h("p.quiet", Sources.length === 0 && t("No rule is in effect. ", "没有生效的规则。"),
			DefaultPolicy === "deny" ? t("The default policy is to deny.", "默认策略为拒绝。") :
				t("The default policy is to allow.", "默认策略为允许。"))];
}

function verdict({ Allow, Rule, Source }, hasSources) {
	return [Allow ? status("passing", t("Allowed", "允许")) : status("critical", t("Denied", "拒绝")), " ",
		Rule ? [t("by ", "依据 "), h("code", Rule), hasSources && h("div.quiet", sourceText(Source))] :
			t("by default: no rule matches", "依据默认策略：没有匹配的规则")];
}

/*
 * Returns an element with a question about one right, and the rules in effect.
 * Its show(subject) asks the server, and returns the text of an error, if any.
 */
export function rights({ hasSources = true, isInAddress = true } = {}) {
	const first = (name) => isInAddress ? parameter(name) : "";
	const access = select({}, Object.entries(ACCESS).slice(0, -1), first("access"));
	const resource = select({}, [...NAMED, "intention", ...NAMELESS].map((word) => [word]), first("resource"));
	const name = h("input", { value: first("name"), spellcheck: "false",
		placeholder: t("Type a resource name to check", "输入资源名称以检查"),
		onkeydown: (event) => event.key !== "Enter" });
	const answer = h("div.rights-verdict", { role: "status" }), rules = h("div.stack");
	let subject, latest, isAsked = Boolean(first("resource") || first("name"));

	function questionRead() {
		const listing = access.querySelector("[value=list]");

		listing.disabled = resource.value !== "key";
		if (listing.disabled && listing.selected)
			access.value = "read";
		name.disabled = NAMELESS.includes(resource.value);
		return { access: access.value, resource: resource.value, name: name.disabled ? "" : name.value };
	}

	async function explain() {
		const question = latest = questionRead();
		const words = isAsked && subject && await subjectAsk("explain", subject, question).then(
			(reply) => verdict(reply, hasSources), (error) => notice("critical", error.message));

		if (question === latest)
			patch(answer, words);
	}

	function oninput(event) {
		event.stopPropagation();
		isAsked = true;
		if (isInAddress)
			for (const pair of Object.entries(questionRead()))
				setParameter(...pair);
		explain();
	}

	async function show(fresh) {
		const reply = await subjectAsk("rights", fresh).catch((failure) => ({ Error: failure.message }));
		const error = reply.Error && plainRefusal(reply.Error);

		subject = !error && fresh;
		patch(rules, error ? notice("critical", error) : summary(reply, hasSources));
		await explain();
		return error;
	}

	return Object.assign(h("div.stack",
		h("div.rights-question", { oninput, onchange: oninput }, field(t("May it", "能否"), access),
			field(t("the resource", "资源"), resource), field(t("named", "名为"), name)),
		answer, rules), { show });
}
