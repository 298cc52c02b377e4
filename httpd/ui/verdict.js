/* The top of the overview: all that is wrong, the worst first, or that nothing is. */
import { plainError } from "./api.js";
import { h } from "./dom.js";
import { HAS_FAILED, WEIGHTS, checkCause, nodeFaults, serviceFaults } from "./faults.js";
import { checkState } from "./health.js";
import { parameter, setParameter } from "./place.js";
import { count, number, t } from "./text.js";
import { ago, button, folding, status } from "./widgets.js";

const SHOWN = 6;
const CAUSES_SHOWN = 3;
const WARN_DAYS = 30; // as in the agent's log

/* The agent sends each condition with its words in English. These are the Chinese ones, by kind. */
const CHINESE = {
	"daemon-missing": "未运行",
	"daemon-hangs": "无响应",
	"daemon-starts": "仍在启动",
	"no-leader": "没有领导者",
	"committed-erased": "被迫清除了已提交的条目",
	"state-differs": "的状态与其他服务器不一致",
	"quota-reached": "拒绝增加数据的写入",
	"certificate-expired": "的证书已过期",
	"certificate-not-yet-valid": "的证书尚未生效",
	"log-incomplete": "正在等待补全日志",
	"disk-damaged": "发现了损坏的文件",
	"server-unreachable": "无法访问",
	"server-impaired": "功能受损",
	"clock-off": "的时钟不准",
	"snapshot-fails": "无法写入快照",
	"replication-fails": "复制失败",
	"node-lacks-daemon": "缺少守护进程",
	"node-too-new": "运行着更新版本的 Consul",
	"saved-file-damaged": "无法读取已保存的服务或检查",
	"backup-overdue": "备份已逾期",
	"reload-refused": "上次重新加载被拒绝",
	"releases-differ": "守护进程的版本不一致",
	"proxy-frozen": "上的 Envoy 规则未更新",
	"proxy-rejects": "上的 Envoy 缺少部分配置",
	"floor-holds": "受保护的服务正在返回检查失败的实例",
	"quota-near": "即将达到配额",
	"limit-refuses": "因限流而拒绝调用",
	"disk-full": "的磁盘即将写满",
	"disk-slow": "的磁盘缓慢",
	"certificate-expires": "的证书即将过期",
	"proxy-omits": "为 Envoy 略去了部分配置",
	"replication-omits": "无法复制全部内容",
	"backup-fails": "上的备份失败",
	"proxy-central-off": "未应用集中配置",
	"address-unbound": "通告了未监听的地址",
	"recursor-silent": "的上游 DNS 服务器无响应",
	"restart-awaited": "有尚未生效的设置",
	"join-failed": "加入集群失败",
};
/* The page tells these from the servers' health, which also other datacenters give. */
const OF_AUTOPILOT = ["server-lags", "no-tolerance"];

/* Returns the conditions of /v1/agent/status. A catalogd of an earlier release sends only their Text. */
function conditions({ status: own }) {
	return [...own?.Faults ?? [], ...own?.Warnings ?? []].filter(({ Kind }) => !OF_AUTOPILOT.includes(Kind))
		.map((one) => {
			const words = one.Words || one.Text;

			return { ...one, state: one.Severity === "critical" ? "critical" : "warning",
				words: t(words, CHINESE[one.Kind] ?? words), isOfNode: one.Subject && !one.Kind.startsWith("daemon-") };
		});
}

/* Returns the agent's certificates, the first to expire first. */
export function certificates(agent) {
	const tls = agent?.Stats.tls ?? {};

	return [["cert", t("Certificate", "证书")], ["ca", t("CA certificate", "CA 证书")]]
		.filter(([kind]) => tls[kind + "_expires"])
		.map(([kind, title]) => ({ title, days: Number(tls[kind + "_days_left"]) }))
		.map((one) => ({ ...one, state: one.days < 0 ? "critical" : one.days <= WARN_DAYS && "warning" }))
		.sort((a, b) => a.days - b.days);
}

/* --- Faults of the cluster, each as { state, weight, subject, what, detail, advice }. --- */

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

function agentFault({ Kind, Subject, Cause, Advice, state, words }) {
	return { state, weight: Kind === "no-leader" ? WEIGHTS.leaderless : WEIGHTS[state],
		subject: Subject || words, what: Subject && words, detail: Cause, advice: Advice };
}

function clusterFaults(v) {
	const faults = conditions(v);

	return [
		faults.filter(({ isOfNode }) => !isOfNode).map(agentFault),
		v.leader === "" && !faults.some(({ Kind }) => Kind === "no-leader") &&
			{ state: "critical", weight: WEIGHTS.leaderless, subject: t("No leader", "没有领导者"), detail: t(
				"Nothing can be written until a majority of the servers reach each other.",
				"多数服务器恢复互通之前无法写入。") },
		shortage(v),
		v.datacenters?.filter(({ fault }) => fault).map(({ name, fault }) =>
			({ state: "critical", subject: t("Datacenter ", "数据中心 ") + name, detail: fault })),
	].flat().filter(Boolean).map(({ detail, advice, ...fault }) =>
		({ weight: WEIGHTS[fault.state], ...fault, causes: [{ detail, advice }] }));
}

/* Returns what others than its checks say about a node; see faults.js. */
function nodeFindings(v) {
	const { members = [], servers } = v;

	return [
		...members.filter((member) => member.status === "failed")
			.map(({ name }) => ({ Node: name, state: "critical", what: HAS_FAILED, cause: {} })),
		...conditions(v).filter(({ isOfNode }) => isOfNode).map(({ Subject, Cause, Advice, state, words }) =>
			({ Node: Subject, state, what: words, cause: { detail: Cause, advice: Advice } })),
		...(servers?.Servers ?? []).filter((server) => !server.Healthy).map(({ Name, StableSince }) => ({ Node: Name,
			state: "warning", what: t("lags or does not answer the leader", "落后或未响应领导者"), cause: { since: StableSince } })),
	];
}

/* --- Rows. --- */

function causeRow({ key, lead, detail, advice, since }) {
	return (lead || detail || advice || since) && h("div.cause", { "data-key": key },
		h("div", lead && h("span.lead", lead), " ", detail && h("span.detail", folding(plainError(detail))),
			advice && h("div.quiet", { lang: "en" }, advice)),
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
		h("summary", t("Out of traffic on purpose: ", "主动停止流量："), number(resting.length)),
		resting.map((check) => causeRow(checkCause(check, ages))));
}

/* Returns the state and the words for a cluster in which no fault was found. */
function calm(v) {
	const errors = Object.values(v.errors);

	if (errors.some((error) => error.status !== 403))
		return ["warning", t("The state of the cluster is unknown", "集群状态未知")];
	if (["health", "leader", "servers"].some((name) => !v[name] && !v.errors[name]))
		return ["", t("Asking the cluster…", "正在查询集群…")];
	if (errors.length > 0)
		return ["info", t("No fault in what you may read", "在您有权读取的范围内没有故障")];
	return ["passing", t("All is well", "一切正常"), v.agent?.DebugConfig.ACLsEnabled ?
		t("The servers agree, and no check that you may read fails.", "服务器一致，您有权读取的检查均未失败。") :
		t("The servers agree, and no check fails.", "服务器一致，没有失败的检查。")];
}

/* The last line: what the verdict rests on, and the three numbers that end `proconsul status`. */
function coverage({ status: own, servers, health }, all) {
	const size = own?.Servers.length || servers?.Servers.length, older = own?.OlderServers;
	const down = all.filter(({ weight }) => weight === WEIGHTS.down).length;
	const faults = own?.Faults?.length ?? 0, warnings = own?.Warnings?.length ?? 0;
	const parts = [
		own && t("this agent", "本代理"),
		size && count(size, "server", "台服务器") + (older ? t(
			`, ${older} too old to report disk, clock and certificates`,
			`，其中 ${older} 台版本过旧，无法报告磁盘、时钟和证书`) : ""),
		health && (own?.Services?.ByToken === false ? t("all checks", "所有检查") :
			t("the checks that you may read", "您有权读取的检查")),
	].filter(Boolean);

	return parts.length > 0 && h("p.quiet", t("Covered: ", "已覆盖："), parts.join(t("; ", "；")), t(". ", "。"),
		own && t(`Faults of the cluster: ${faults}. Warnings: ${warnings}. `, `集群故障：${faults}。警告：${warnings}。`),
		health && t(`Services down: ${number(down)}.`, `不可用的服务：${number(down)}。`));
}

export function verdict(v, draw) {
	const { checks = [], services = [] } = v.health ?? {};
	const all = [...clusterFaults(v), ...nodeFaults(checks, nodeFindings(v), services, v.ages),
		...services.flatMap((service) => serviceFaults(service, v.ages))].sort((a, b) => b.weight - a.weight);
	const [state, title, remark] = all.length > 0 ? [all[0].state, count(all.length, "problem", "个问题")] : calm(v);
	const showsAll = parameter("faults") === "all";
	const toggle = () => {
		setParameter("faults", showsAll ? "" : "all");
		draw();
	};

	return h("section.verdict", { "data-state": state },
		h("div.row", h("h2", { "aria-live": "polite" }, title), remark && h("span.quiet", remark),
			all.length > SHOWN && button(showsAll ? t("Show fewer", "收起") :
				t("Show all ", "显示全部 ") + number(all.length), toggle, "small")),
		all.length > 0 && h("ul", (showsAll ? all : all.slice(0, SHOWN)).map(faultRow)),
		restingRows(checks, services, v.ages), coverage(v, all));
}
