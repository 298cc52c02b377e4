/* The top of the overview: all that is wrong, the worst first, or that nothing is. */
import { h } from "./dom.js";
import { checkState } from "./health.js";
import { parameter, setParameter } from "./place.js";
import { count, number, t } from "./text.js";
import { ago, button, link, status } from "./widgets.js";

const SHOWN = 6;
const WARN_DAYS = 30; // as in the agent's log
const ORDER = ["critical", "warning", "maintenance"];

/* The faults of /v1/agent/status that nothing else here shows: state and words, by kind. */
const AGENT_FAULTS = {
	"daemon-missing": ["critical", t("does not run", "未运行")],
	"daemon-hangs": ["critical", t("hangs", "无响应")],
	"daemon-starts": ["warning", t("is still starting", "仍在启动")],
	"no-leader": ["critical", t("No leader", "没有领导者")],
	"backup-overdue": ["warning", t("The backup is overdue", "备份已逾期")],
	"reload-refused": ["warning", t("The last reload was refused", "上次重新加载被拒绝")],
	"releases-differ": ["warning", t("The daemons are of different releases", "守护进程的版本不一致")],
};
const NODE_FAULTS = {
	"server-unreachable": ["warning", t("cannot be reached", "无法访问")],
	"server-impaired": ["warning", t("is impaired", "功能受损")],
	"node-lacks-daemon": ["warning", t("lacks a daemon", "缺少守护进程")],
	"node-too-new": ["warning", t("runs a later Consul", "运行着更新版本的 Consul")],
};

/* Returns the agent's certificates, the first to expire first. */
export function certificates(agent) {
	const tls = agent?.Stats.tls ?? {};

	return [["cert", t("Certificate", "证书")], ["ca", t("CA certificate", "CA 证书")]]
		.filter(([kind]) => tls[kind + "_expires"])
		.map(([kind, title]) => ({ title, days: Number(tls[kind + "_days_left"]) }))
		.map((one) => ({ ...one, state: one.days < 0 ? "critical" : one.days <= WARN_DAYS && "warning" }))
		.sort((a, b) => a.days - b.days);
}

/* --- Faults, each as { state, subject, what, detail, advice, since }. --- */

/* Autopilot soon removes a dead server, and then calls the others healthy. */
function shortage({ servers, members = [] }) {
	const size = servers?.Servers.length;
	const gone = members.filter((member) => member.status === "left" && member.expect > size);

	return (size === 2 || gone.length > 0) && {
		state: "warning",
		subject: t("Only ", "仅有 ") + count(size, "server", "台服务器"),
		detail: gone.length > 0 ? t("Left or removed: ", "已离开或被移除：") + gone.map(({ name }) => name).join(", ") :
			t("The cluster stops if either fails.", "任何一台故障都会使集群停止。"),
	};
}

function statusFault({ Kind, Subject, Cause, Advice }) {
	const [state, words] = AGENT_FAULTS[Kind] ?? NODE_FAULTS[Kind];
	const subject = Kind in NODE_FAULTS ? link(Subject, "nodes", Subject) : Subject;

	return { state, subject: subject || words, what: subject && words, detail: Cause, advice: Advice };
}

function clusterFaults(v) {
	const faults = v.status?.Faults ?? [];
	const told = new Set(v.checks?.filter((check) => check.CheckID === "serfHealth").map((check) => check.Node));
	const isUntold = (name) => !told.has(name) && told.add(name);

	return [
		faults.filter(({ Kind }) => Kind in AGENT_FAULTS).map(statusFault),
		v.leader === "" && !faults.some(({ Kind }) => Kind === "no-leader") &&
			{ state: "critical", subject: t("No leader", "没有领导者"), detail: t(
				"Nothing can be written until a majority of the servers reach each other.",
				"多数服务器恢复互通之前无法写入。") },
		v.members?.filter((member) => member.status === "failed" && isUntold(member.name))
			.map(({ name }) => ({ state: "critical", subject: link(name, "nodes", name),
				what: t("has failed", "已故障") })),
		faults.filter(({ Kind, Subject }) => Kind in NODE_FAULTS && isUntold(Subject)).map(statusFault),
		v.servers?.Servers.filter((server) => !server.Healthy && isUntold(server.Name))
			.map(({ Name, StableSince }) => ({ state: "warning", subject: link(Name, "nodes", Name),
				what: t("lags or does not answer the leader", "落后或未响应领导者"), since: StableSince })),
		shortage(v),
		v.datacenters?.filter(({ fault }) => fault).map(({ name, fault }) =>
			({ state: "critical", subject: t("Datacenter ", "数据中心 ") + name, detail: fault })),
		certificates(v.agent).filter(({ state }) => state).map(({ state, title, days }) => ({
			state, subject: title, what: days < 0 ? t("has expired", "已过期") :
				t("expires in ", "有效期还剩 ") + count(days, "day", "天") })),
	].flat().filter(Boolean);
}

function checkFault(check, ages) {
	const node = link(check.Node, "nodes", check.Node);

	return {
		key: check.Node + "/" + check.CheckID,
		state: checkState(check),
		subject: check.ServiceName ? [
			link(check.ServiceName, "services", check.ServiceName, "instances", check.Node, check.ServiceID),
			h("span.quiet", t(" on ", " 位于 ")), node] : node,
		what: check.CheckID === "serfHealth" ? t("has failed", "已故障") : h("span.tag", check.Name),
		detail: check.Output || check.Notes,
		since: ages.since(check),
	};
}

function faultRow({ key, state, subject, what, detail, advice, since }) {
	return h("li", { "data-key": key }, status(state),
		h("div", h("strong", subject), " ", what, detail && h("div.detail", detail),
			advice && h("div.quiet", { lang: "en" }, advice)),
		since && ago(since));
}

/* Returns the state and the words for a cluster in which no fault was found. */
function calm(v) {
	const errors = Object.values(v.errors);

	if (errors.some((error) => error.status !== 403))
		return ["warning", t("The state of the cluster is unknown", "集群状态未知")];
	if (["checks", "leader", "servers"].some((name) => !v[name] && !v.errors[name]))
		return ["", t("Asking the cluster…", "正在查询集群…")];
	if (errors.length > 0)
		return ["info", t("No fault in what you may read", "在您有权读取的范围内没有故障")];
	return ["passing", t("All is well", "一切正常"), v.agent?.DebugConfig.ACLsEnabled ?
		t("The servers agree, and no check that you may read fails.", "服务器一致，您有权读取的检查均未失败。") :
		t("The servers agree, and no check fails.", "服务器一致，没有失败的检查。")];
}

export function verdict(v, draw) {
	const checks = [...v.checks ?? []].sort((a, b) => Boolean(a.ServiceID) - Boolean(b.ServiceID));
	const all = [...clusterFaults(v), ...checks.map((check) => checkFault(check, v.ages))]
		.sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state));
	const total = all.filter((fault) => fault.state !== "maintenance").length;
	const [state, title, remark] = total > 0 ? [all[0].state, count(total, "fault", "个故障")] : calm(v);
	const showsAll = parameter("faults") === "all";
	const toggle = () => {
		setParameter("faults", showsAll ? "" : "all");
		draw();
	};

	return h("section.verdict", { "data-state": state },
		h("div.row", h("h2", { "aria-live": "polite" }, title), remark && h("span.quiet", remark),
			all.length > SHOWN && button(showsAll ? t("Show fewer", "收起") :
				t("Show all ", "显示全部 ") + number(all.length), toggle, "small")),
		all.length > 0 && h("ul", (showsAll ? all : all.slice(0, SHOWN)).map(faultRow)));
}
