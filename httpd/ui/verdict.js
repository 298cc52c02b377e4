/* The top of the overview: all that is wrong, the worst first, or that nothing is. */
import { cluster, plainError, remote } from "./api.js";
import { conditions } from "./conditions.js";
import { h } from "./dom.js";
import { HAS_FAILED, WEIGHTS, checkCause, nodeFaults, serviceFaults } from "./faults.js";
import { checkState, outputNote } from "./health.js";
import { parameter, setParameter } from "./place.js";
import { count, number, t } from "./text.js";
import { ago, button, folding, status } from "./widgets.js";

const SHOWN = 6;
const CAUSES_SHOWN = 3;
const CANNOT_TELL = ["warning", t("Cannot tell whether the cluster is healthy", "无法判断集群是否正常")];

/* Returns the agent's certificates, the first to expire first. One that renews itself counts only once it has expired. */
export function certificates(agent) {
	const tls = agent?.Stats.tls ?? {};

	return [["cert", t("Certificate", "证书")], ["ca", t("CA certificate", "CA 证书")]]
		.filter(([kind]) => tls[kind + "_expires"])
		.filter(([kind]) => kind === "ca" || !tls.cert_renewed_for || !tls.ca_expires || Number(tls.cert_days_left) < 0)
		.map(([kind, title]) => ({ title, days: Number(tls[kind + "_days_left"]) }))
		.sort((a, b) => a.days - b.days);
}

/* --- Faults of the cluster, each as { state, weight, subject, what, lead, detail, advice }. --- */

function agentFault({ Kind, Subject, Cause, Advice, state, words, lead }) {
	return { state, weight: Kind === "no-leader" ? WEIGHTS.leaderless : WEIGHTS[state],
		subject: Subject || words, what: Subject && words, lead, detail: Cause, advice: Advice };
}

function clusterFaults(v) {
	const faults = conditions(v.status);

	return [
		faults.filter(({ isOfNode }) => !isOfNode).map(agentFault),
		v.leader === "" && !faults.some(({ Kind }) => Kind === "no-leader") &&
			{ state: "critical", weight: WEIGHTS.leaderless, subject: t("No leader", "没有领导者") },
		v.datacenters?.filter(({ fault }) => fault).map(({ name, fault }) =>
			({ state: "critical", subject: t("Datacenter ", "数据中心 ") + name, detail: fault })),
	].flat().filter(Boolean).map(({ lead, detail, advice, ...fault }) =>
		({ weight: WEIGHTS[fault.state], ...fault, causes: [{ lead, detail, advice }] }));
}

/* Returns what others than its checks say about a node; see faults.js. Autopilot judges only where the agent does not. */
function nodeFindings(v) {
	const { members = [] } = v, servers = v.status ? null : v.servers;

	return [
		...members.filter((member) => member.status === "failed")
			.map(({ name }) => ({ Node: name, state: "critical", what: HAS_FAILED, cause: {} })),
		...conditions(v.status).filter(({ isOfNode }) => isOfNode).map(({ Subject, Cause, Advice, state, words, lead }) =>
			({ Node: Subject, state, what: words, cause: { isCondition: true, lead, detail: Cause, advice: Advice } })),
		...(servers?.Servers ?? []).filter((server) => !server.Healthy).map(({ Name, StableSince }) => ({ Node: Name,
			state: "warning", what: t("lags behind the leader or does not respond to it", "落后或未响应领导者"), cause: { since: StableSince } })),
	];
}

/* --- Rows. --- */

/* The agent puts commands between backticks. */
function adviceLine(advice) {
	return h("div.quiet", { lang: "en" }, advice.split(/`([^`]+)`/).map((part, i) => i % 2 ? h("code", part) : part));
}

function causeRow({ key, lead, detail, advice, since }) {
	return (lead || detail || advice || since) && h("div.cause", { "data-key": key },
		h("div", lead && h("span.lead", lead), " ", detail && h("span.detail", folding(plainError(detail))),
			advice && adviceLine(advice)),
		since && ago(since));
}

/* Further checks are on the page at `more`. Conditions, which have no key, are on no other page, so they unfold here. */
function faultRow({ key, state, subject, what, remark, causes, more }) {
	const rest = causes.slice(CAUSES_SHOWN), words = t(`and ${number(rest.length)} more`, `及另外 ${number(rest.length)} 个`);
	const rows = (some) => some.map((one, i) => causeRow({ ...one, advice: one.advice !== some[i + 1]?.advice && one.advice }));

	return h("li", { "data-key": key }, status(state),
		h("div", h("div.row", h("h3", h("strong", subject), " ", what), remark && h("span.total.quiet", remark)),
			rows(causes.slice(0, CAUSES_SHOWN)), rest.some((one) => !one.key) ? h("details", h("summary.more", words), rows(rest)) :
				rest.length > 0 && h("a.more", { href: more }, words)));
}

/* What is out of traffic on purpose stands apart, and is not counted. */
function restingRows(checks, services, ages) {
	const isResting = (check) => checkState(check) === "maintenance";
	const resting = [...checks.filter((check) => !check.ServiceID && isResting(check)), ...services
		.flatMap(({ failing }) => failing.flatMap((some) => some.find((check) => check.ServiceID && isResting(check)) ?? []))];

	return resting.length > 0 && h("details",
		h("summary", t("In maintenance or taken out of traffic: ", "维护中或已摘除流量："), number(resting.length)),
		resting.map((check) => causeRow(checkCause(check, ages))));
}

/* Returns the state and the words for a cluster in which no fault was found. Only the agent's status has looked for all. */
function calm(v) {
	const errors = Object.values(v.errors);

	if (errors.some((error) => error.status !== 403))
		return CANNOT_TELL;
	if (["health", "leader", remote() ? "servers" : "status"].some((name) => !v[name] && !v.errors[name]))
		return ["", t("Asking the cluster…", "正在查询集群…")];
	if (errors.length > 0)
		return ["info", t("No fault was found in the data that your token can read", "在令牌可读取的数据中未发现故障")];
	if (!v.status)
		return ["info", t("No fault was found in the servers and the health checks that you can see", "在您可见的服务器和健康检查中未发现故障")];
	return v.status.Unknown.length > 0 ? CANNOT_TELL : ["passing", t("No fault found", "未发现故障")];
}

function nodesThat(many, english, chinese) {
	return many > 0 && t(` ${number(many)} ${many === 1 ? "node has" : "nodes have"} ${english}.`, `${number(many)} 个节点${chinese}。`);
}

/* Returns the last line, which has the numbers of `status`, and before it what the agent could not find out. */
function summary({ Faults, Warnings = [], Unknown, Servers, OlderServers, Services, Members, FailedNodes }) {
	const readable = ({ ByToken }) => ByToken ? t(" visible to this token", "（此令牌可见的）") : "";
	const parts = [
		t("this agent", "本代理"),
		Servers.length > 0 && count(Servers.length, "server", "台服务器") + t(", ", "，") +
			count(Servers.filter(({ Voter }) => Voter).length, "voter", "个投票者") + (OlderServers ? t(
			`, ${OlderServers} on a release too old to report disk, clock and certificate status`,
			`，其中 ${OlderServers} 台版本过旧，无法报告磁盘、时钟和证书的状态`) : ""),
		Members && count(Members.Clients, "client", "个客户端") + readable(Members),
		Services && count(Services.Count, "service", "个服务") + readable(Services) +
			t(`, ${Services.Down} down`, `，${Services.Down} 个不可用`),
	].filter(Boolean);

	return [
		Unknown.map((text) => h("p", { lang: "en" }, text)),
		h("p.quiet", t("Not counting health checks, the cluster has ", "除健康检查外，集群自身有 "),
			count(Faults.length, "fault", "个故障"), t(", ", "，"), count(Warnings.length, "warning", "个警告"),
			t(". Checked: ", "。已检查："), parts.join(t("; ", "；")), t(".", "。"),
			nodesThat(Members?.Left, "left", "已离开"), nodesThat(FailedNodes, "failed", "已故障")),
	];
}

export function verdict(v, draw) {
	const { checks = [], services = [] } = v.health ?? {};
	const all = [...clusterFaults(v), ...nodeFaults(checks, nodeFindings(v), services, v.ages),
		...services.flatMap((service) => serviceFaults(service, v.ages))].sort((a, b) => b.weight - a.weight);
	const isOld = cluster.isLost || v.errors.leader?.isUnanswered;
	const [state, title] = isOld ? CANNOT_TELL : all.length > 0 ? [all[0].state, count(all.length, "problem", "个问题")] : calm(v);
	const showsAll = parameter("faults") === "all";
	const toggle = () => {
		setParameter("faults", showsAll ? "" : "all");
		draw();
	};

	return h("section.verdict", { "data-state": state },
		h("div.row", h("h2", { "aria-live": "polite" }, title),
			all.length > SHOWN && button(showsAll ? t("Show fewer", "收起") :
				t("Show all ", "显示全部 ") + number(all.length), toggle, "small")),
		all.length > 0 && h("ul", (showsAll ? all : all.slice(0, SHOWN)).map(faultRow)),
		outputNote(checks), restingRows(checks, services, v.ages), v.status && summary(v.status));
}
