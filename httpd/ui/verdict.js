/* The top of the overview: all that is wrong, the worst first, or that nothing is. */
import { plainError, remote } from "./api.js";
import { h } from "./dom.js";
import { HAS_FAILED, WEIGHTS, checkCause, nodeFaults, serviceFaults } from "./faults.js";
import { checkState } from "./health.js";
import { parameter, setParameter } from "./place.js";
import { count, number, reword, t } from "./text.js";
import { ago, button, folding, status } from "./widgets.js";

const SHOWN = 6;
const CAUSES_SHOWN = 3;

/* The agent sends each condition with its words in English. These are the Chinese ones, by kind. */
const CHINESE = {
	"daemon-missing": "未运行",
	"daemon-hangs": "无响应",
	"daemon-starts": "仍在启动",
	"no-leader": "没有领导者",
	"writes-fail": "无法提交写入",
	"committed-erased": "被迫清除了已提交的条目",
	"state-differs": "的状态与其他服务器不一致",
	"quota-reached": "拒绝增加数据的写入",
	"certificate-expired": "的证书已过期",
	"certificate-not-yet-valid": "的证书尚未生效",
	"ca-cannot-sign": "无法签发证书",
	"duty-fails": "的任务持续失败",
	"server-lax": "的安全限制弱于其他服务器",
	"settings-differ": "的设置与其他服务器不一致",
	"elections-frequent": "发现选举过于频繁",
	"datacenter-failed": "无法连接某个数据中心",
	"daemon-restarts": "的守护进程反复重启",
	"log-incomplete": "正在等待补全日志",
	"disk-damaged": "发现了损坏的文件",
	"server-unreachable": "无法访问",
	"server-impaired": "功能受损",
	"server-lags": "落后",
	"no-tolerance": "无法再容忍服务器故障",
	"clock-off": "的时钟不准",
	"snapshot-fails": "无法写入快照",
	"replication-fails": "复制失败",
	"node-cloned": "发现重复的节点 ID",
	"node-lacks-daemon": "缺少守护进程",
	"node-in-trouble": "报告了故障",
	"registration-refused": "的注册被拒绝",
	"node-too-new": "运行着更新版本的 Consul",
	"saved-file-damaged": "无法读取已保存的服务或检查",
	"backup-unloadable": "上的备份无法加载",
	"backup-overdue": "备份已逾期",
	"reload-refused": "上次重新加载被拒绝",
	"move-holds-writes": "因迁移而暂停写入",
	"releases-differ": "守护进程的版本不一致",
	"proxy-frozen": "上的 Envoy 规则未更新",
	"proxy-rejects": "上的 Envoy 缺少部分配置",
	"duty-falters": "的任务时常失败或延迟",
	"nodes-failed": "多个节点同时失效",
	"node-flaps": "反复失效又恢复",
	"node-warns": "报告了警告",
	"clock-jumped": "的时钟发生了跳变",
	"restore-erased": "撤销了未完成的快照恢复",
	"server-link-fails": "无法连接另一台服务器",
	"server-dropped": "缺少一台服务器",
	"server-kept-out": "拒绝某台服务器加入 Raft",
	"nodes-awaited": "正在等待快照中的节点",
	"floor-holds": "受保护的服务正在返回检查失败的实例",
	"quota-near": "即将达到配额",
	"limit-refuses": "因限流而拒绝调用",
	"disk-full": "的磁盘即将写满",
	"disk-slow": "的磁盘缓慢",
	"cache-full": "的缓存持续已满",
	"certificate-expires": "的证书即将过期",
	"gateway-certificate-expired": "API 网关的证书无效",
	"gateway-impaired": "API 网关功能受损",
	"route-broken": "API 网关的路由无法工作",
	"gateway-certificate-expires": "API 网关的证书即将过期",
	"proxy-omits": "为 Envoy 略去了部分配置",
	"proxy-drains": "上的 Envoy 可能仍保留旧连接",
	"replication-omits": "无法复制全部内容",
	"client-unfiltered": "可能返回检查失败的实例",
	"backup-fails": "上的备份失败",
	"backup-missing": "没有任何备份记录",
	"proxy-central-off": "未应用集中配置",
	"proxy-plaintext": "未经 TLS 向代理发送私钥",
	"mutual-tls-permissive": "未使用双向 TLS 的调用方可绕过意图",
	"move-unfinished": "正在迁移",
	"address-unbound": "通告了未监听的地址",
	"recursor-silent": "的上游 DNS 服务器无响应",
	"sharing-partial": "仅部分启用了服务共享",
	"shared-id-reused": "发现两个实例使用同一 ID",
	"heartbeats-stopped": "暂缓移除共享实例",
	"instance-unshared": "上有无法共享的实例",
	"instance-copies": "的实例在其他服务器上有副本",
	"script-fails": "上的脚本运行失败",
	"sandbox-incomplete": "缺少部分沙箱防护",
	"metrics-lost": "正在丢失监控指标",
	"restart-awaited": "有尚未生效的设置",
	"reload-awaited": "的配置文件可能尚未生效",
	"join-failed": "加入集群失败",
	"lookup-failed": "无法查询要加入的代理",
};

/* Returns the conditions of /v1/agent/status. A catalogd of an earlier release sends only their Text. */
function conditions({ status: own }) {
	return [...own?.Faults ?? [], ...own?.Warnings ?? []].map((one) => {
		const words = one.Words || one.Text;

		return { ...one, Advice: reword(one.Advice ?? ""), state: one.Severity === "critical" ? "critical" : "warning",
			words: t(words, CHINESE[one.Kind] ?? words), isOfNode: one.Subject && !one.Kind.startsWith("daemon-") };
	});
}

/* Returns the agent's certificates, the first to expire first. One that renews itself counts only once it has expired. */
export function certificates(agent) {
	const tls = agent?.Stats.tls ?? {};

	return [["cert", t("Certificate", "证书")], ["ca", t("CA certificate", "CA 证书")]]
		.filter(([kind]) => tls[kind + "_expires"])
		.filter(([kind]) => kind === "ca" || !tls.cert_renewed_for || !tls.ca_expires || Number(tls.cert_days_left) < 0)
		.map(([kind, title]) => ({ title, days: Number(tls[kind + "_days_left"]) }))
		.sort((a, b) => a.days - b.days);
}

/* --- Faults of the cluster, each as { state, weight, subject, what, detail, advice }. --- */

function agentFault({ Kind, Subject, Cause, Advice, state, words }) {
	return { state, weight: Kind === "no-leader" ? WEIGHTS.leaderless : WEIGHTS[state],
		subject: Subject || words, what: Subject && words, detail: Cause, advice: Advice };
}

function clusterFaults(v) {
	const faults = conditions(v);

	return [
		faults.filter(({ isOfNode }) => !isOfNode).map(agentFault),
		v.leader === "" && !faults.some(({ Kind }) => Kind === "no-leader") &&
			{ state: "critical", weight: WEIGHTS.leaderless, subject: t("No leader", "没有领导者") },
		v.datacenters?.filter(({ fault }) => fault).map(({ name, fault }) =>
			({ state: "critical", subject: t("Datacenter ", "数据中心 ") + name, detail: fault })),
	].flat().filter(Boolean).map(({ detail, advice, ...fault }) =>
		({ weight: WEIGHTS[fault.state], ...fault, causes: [{ detail, advice }] }));
}

/* Returns what others than its checks say about a node; see faults.js. Autopilot judges only where the agent does not. */
function nodeFindings(v) {
	const { members = [] } = v, servers = v.status ? null : v.servers;

	return [
		...members.filter((member) => member.status === "failed")
			.map(({ name }) => ({ Node: name, state: "critical", what: HAS_FAILED, cause: {} })),
		...conditions(v).filter(({ isOfNode }) => isOfNode).map(({ Subject, Cause, Advice, state, words }) =>
			({ Node: Subject, state, what: words, cause: { detail: Cause, advice: Advice } })),
		...(servers?.Servers ?? []).filter((server) => !server.Healthy).map(({ Name, StableSince }) => ({ Node: Name,
			state: "warning", what: t("lags behind the leader or does not respond to it", "落后或未响应领导者"), cause: { since: StableSince } })),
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
		h("summary", t("In maintenance or taken out of traffic: ", "主动停止流量："), number(resting.length)),
		resting.map((check) => causeRow(checkCause(check, ages))));
}

/* Returns the state and the words for a cluster in which no fault was found. Only the agent's status has looked for all. */
function calm(v) {
	const errors = Object.values(v.errors);
	const cannotTell = ["warning", t("Cannot tell whether the cluster is healthy", "无法判断集群是否正常")];

	if (errors.some((error) => error.status !== 403))
		return cannotTell;
	if (["health", "leader", remote() ? "servers" : "status"].some((name) => !v[name] && !v.errors[name]))
		return ["", t("Asking the cluster…", "正在查询集群…")];
	if (errors.length > 0 || !v.status)
		return ["info", t("No fault was found in the data that your token can read", "在您有权读取的范围内没有故障")];
	return v.status.Unknown.length > 0 ? cannotTell : ["passing", t("No fault found", "未发现故障")];
}

function nodesThat(many, english, chinese) {
	return many > 0 && t(` ${number(many)} ${many === 1 ? "node has" : "nodes have"} ${english}.`, `${number(many)} 个节点${chinese}。`);
}

/* Returns the last line, which has the numbers of `status`, and before it what the agent could not find out. */
function summary({ Faults, Warnings = [], Unknown, Servers, OlderServers, Services, Members, FailedNodes }) {
	const readable = ({ ByToken }) => ByToken ? t(" visible to this token", "（您有权读取的）") : "";
	const parts = [
		t("this agent", "本代理"),
		Servers.length > 0 && count(Servers.length, "server", "台服务器") + t(", ", "，") +
			count(Servers.filter(({ Voter }) => Voter).length, "voter", "个投票者") + (OlderServers ? t(
			`, ${OlderServers} on a release too old to report disk, clock and certificate status`,
			`，其中 ${OlderServers} 台版本过旧，无法报告磁盘、时钟和证书`) : ""),
		Members && count(Members.Clients, "client", "个客户端") + readable(Members),
		Services && count(Services.Count, "service", "个服务") + readable(Services) +
			t(`, ${Services.Down} down`, `，${Services.Down} 个不可用`),
	].filter(Boolean);

	return [
		Unknown.map((text) => h("p", { lang: "en" }, text)),
		h("p.quiet", t("Not counting health checks, the cluster has ", "除健康检查外，集群自身有 "),
			count(Faults.length, "fault", "个故障"), t(", ", "，"), count(Warnings.length, "warning", "个警告"),
			t(". Checked: ", "。已检查："), parts.join(t("; ", "；")), t(".", "。"),
			nodesThat(Members?.Left, "left", "已离开"), nodesThat(FailedNodes, "failed", "已失效")),
	];
}

export function verdict(v, draw) {
	const { checks = [], services = [] } = v.health ?? {};
	const all = [...clusterFaults(v), ...nodeFaults(checks, nodeFindings(v), services, v.ages),
		...services.flatMap((service) => serviceFaults(service, v.ages))].sort((a, b) => b.weight - a.weight);
	const [state, title] = all.length > 0 ? [all[0].state, count(all.length, "problem", "个问题")] : calm(v);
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
		restingRows(checks, services, v.ages), v.status && summary(v.status));
}
