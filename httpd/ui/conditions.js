/* Puts the conditions of /v1/agent/status into words, and links them to the pages that say more. */
import { get } from "./api.js";
import { h } from "./dom.js";
import { href } from "./place.js";
import { PROGRAM, reword, t } from "./text.js";
import { link } from "./widgets.js";

/**
 * @typedef {{ Kind: string, Severity: string, Subject?: string, Words?: string, Text?: string, Cause?: string,
 *   Advice?: string, gateways?: string[] }} Condition `gateways` are those that a warning is about
 * @typedef {{ Faults?: Condition[], Warnings?: Condition[] }} Status
 */

/**
 * The Chinese words of each kind. The agent sends the English ones, except for the warnings of clients, of which
 * gossip tells only the kind. So a warning about an agent has its English words here too.
 * @type {Record<string, [string, string?]>}
 */
const WORDS = {
	"daemon-missing": ["未运行"],
	"daemon-hangs": ["无响应"],
	"daemon-starts": ["仍在启动"],
	"no-leader": ["没有领导者"],
	"writes-fail": ["是领导者，但无法提交写入"],
	"committed-erased": ["被迫清除了已提交的日志条目"],
	"state-differs": ["的数据与其他服务器不一致"],
	"quota-reached": ["拒绝增加数据的写入"],
	"certificate-expired": ["的证书已过期"],
	"certificate-not-yet-valid": ["的证书尚未生效"],
	"ca-cannot-sign": ["无法签发 Connect 证书"],
	"duty-fails": ["有任务持续失败"],
	"server-lax": ["的安全设置弱于另一台服务器"],
	"settings-differ": ["的设置与其他服务器不一致", "has different settings from another server"],
	"elections-frequent": ["发现选举过于频繁", "reports frequent leader elections"],
	"datacenter-failed": ["无法连接某个数据中心", "cannot reach a datacenter"],
	"daemon-restarts": ["反复重启"],
	"log-incomplete": ["正在等待缺失的 Raft 日志条目"],
	"disk-damaged": ["发现了损坏的文件"],
	"server-unreachable": ["无法访问"],
	"server-impaired": ["功能受损"],
	"server-lags": ["落后"],
	"no-tolerance": ["集群无法再容忍服务器故障"],
	"clock-off": ["的时钟不准"],
	"snapshot-fails": ["无法写入快照"],
	"replication-fails": ["无法从主数据中心复制"],
	"primary-replaced": ["已停止从主数据中心复制"],
	"node-cloned": ["发现两台机器使用同一节点 ID"],
	"node-lacks-daemon": ["有守护进程未运行"],
	"node-in-trouble": ["报告了故障"],
	"registration-refused": ["有服务或检查被服务器拒绝"],
	"node-too-old": ["运行着过旧的版本"],
	"node-too-new": ["运行着更新版本的 Consul"],
	"saved-file-damaged": ["无法读取已保存的服务或检查"],
	"backup-unloadable": ["上的备份无法加载"],
	"backup-overdue": ["备份已逾期"],
	"reload-refused": ["上次重新加载被拒绝"],
	"move-holds-writes": ["因迁移而暂停写入"],
	"releases-differ": ["守护进程的版本不一致"],
	"proxy-frozen": ["上有 Envoy 的意图或证书未得到更新"],
	"proxy-rejects": ["上的 Envoy 缺少部分配置"],
	"duty-falters": ["的任务时常失败或延迟", "has problems with a task"],
	"nodes-failed": ["大量节点已故障"],
	"node-flaps": ["反复故障又恢复", "keeps failing and recovering"],
	"check-flaps": ["健康检查反复失败又恢复"],
	"node-warns": ["报告了警告", "reports a warning"],
	"clock-jumped": ["的时钟发生了跳变", "has a clock that has jumped"],
	"restore-erased": ["回滚了未完成的快照恢复", "has rolled back a snapshot restore that did not finish"],
	"server-link-fails": ["无法连接另一台服务器", "cannot reach another server"],
	"server-dropped": ["报告有服务器已被移出 Raft", "reports a server that was removed from Raft"],
	"server-kept-out": ["拒绝某台服务器加入 Raft", "refuses to add a server to Raft"],
	"nodes-awaited": ["正在等待已恢复快照中的节点加入", "is waiting for the nodes of a restored snapshot to join"],
	"deployment-left-out": ["部署未完成，实例的流量仍被摘除"],
	"floor-holds": ["某个服务中检查失败的实例仍在接收流量"],
	"quota-near": ["即将达到存储配额", "is close to its storage quota"],
	"limit-refuses": ["因限流而拒绝请求", "refuses requests because of a rate limit"],
	"disk-full": ["的磁盘即将写满", "has a disk that is nearly full"],
	"disk-slow": ["的磁盘缓慢", "has a slow disk"],
	"cache-full": ["的缓存持续已满", "has a cache that stays full"],
	"certificate-expires": ["的证书即将过期", "has a certificate that expires soon"],
	"gateway-certificate-expired": ["API 网关的证书无效"],
	"gateway-impaired": ["API 网关功能受损"],
	"route-broken": ["API 网关的路由无法工作"],
	"gateway-certificate-expires": ["API 网关的证书即将过期"],
	"proxy-omits": ["为 Envoy 略去了部分配置", "omits part of an Envoy proxy's configuration"],
	"proxy-drains": ["上的 Envoy 可能仍保留旧连接", "has an Envoy proxy that may still have old connections open"],
	"replication-omits": ["无法复制部分数据", "cannot replicate some data"],
	"backup-fails": ["上的备份失败", "reports a failed backup"],
	"backup-missing": ["没有任何备份记录", "has no record of any backup"],
	"proxy-central-off": ["忽略了网格代理的集中配置", "ignores central proxy settings"],
	"proxy-plaintext": ["未经 TLS 向网格代理发送私钥", "sends private keys to proxies without TLS"],
	"denial-ineffective": ["已存储的拒绝规则未按预期生效"],
	"mutual-tls-permissive": ["未使用双向 TLS 的调用方可绕过意图"],
	"move-unfinished": ["正在迁移到其他服务器", "is migrating to other servers"],
	"address-unbound": ["通告了未监听的地址", "advertises an address on which it does not listen"],
	"recursor-silent": ["的上游 DNS 服务器无响应", "has a recursor that does not answer"],
	"binding-rule-broken": ["绑定规则未能生效"],
	"sharing-partial": ["仅部分应用了 shared_services 设置", "has only partly applied the shared_services setting"],
	"shared-id-reused": ["发现两个实例使用同一服务 ID", "has seen two instances with the same service ID"],
	"heartbeats-stopped": ["暂缓注销共享实例", "is delaying the deregistration of shared instances"],
	"instance-unshared": ["上有无法与其他服务器共享的实例", "has service instances that it cannot share with the other servers"],
	"instance-copies": ["发现同一实例注册在多台服务器上", "has found the same instance registered on several servers"],
	"script-fails": ["上的脚本运行失败", "has a script that fails"],
	"sandbox-incomplete": ["缺少部分沙箱防护", "is running with an incomplete sandbox"],
	"metrics-lost": ["无法记录部分监控指标", "cannot record some metrics"],
	"restart-awaited": ["有需要重启才能生效的设置更改", "has changed settings that need a restart"],
	"reload-awaited": ["有尚未重新加载的配置文件", "has configuration files that have not been reloaded"],
	"join-failed": ["加入集群失败", "has failed to join the cluster"],
	"lookup-failed": ["无法查询要加入的代理", "cannot look up the agents to join"],
};

/* The cause of a warning about a configuration entry begins with its kind and its name. */
const ENTRY = /^(api-gateway|http-route|tcp-route|service-defaults|proxy-defaults) "(.*?)"(?=[:, ])/;
const OF_GATEWAY = /^(gateway-|route-broken$)/;
const OF_FLOOR = /(?<=^|; )the service (.+?)(?: in the mesh)? has \d+ of/g;
const OF_DROPPED = /^(.+) was dead, and autopilot/;
const OF_CLIENT = /^([a-z-]+)(?:; also reported by (.*?)( and perhaps others)?)?$/;

/**
 * Add to each warning about a gateway or a route the names of the gateways. A route is read for that.
 * @param {Status} status
 * @param {AbortSignal} signal
 */
export async function gatewaysAdd(status, signal) {
	await Promise.all((status.Warnings ?? []).filter(({ Kind }) => OF_GATEWAY.test(Kind)).map(async (warning) => {
		const [, kind, name] = warning.Cause?.match(ENTRY) ?? [];
		/** @type {{ Parents?: { Name: string }[] } | null | false} */
		const route = kind?.endsWith("-route") && await get(`config/${kind}/${encodeURIComponent(name)}`, signal).catch(() => null);

		warning.gateways = kind === "api-gateway" ? [name] : [...new Set((route && route.Parents || []).map(({ Name }) => Name))];
	}));
	return status;
}

/**
 * Returns the words and the cause of a client's warning. A kind of a later release has only its name.
 * @param {Condition} condition
 */
function ofClient({ Cause, Advice }) {
	const [, kind, others, hasMore] = Cause?.match(OF_CLIENT) ?? [];
	const [chinese, english] = WORDS[kind] ?? [];

	return english && { words: t(english, chinese), Cause: "", Advice: t(reword(Advice ?? ""), ""),
		lead: [others && [t("Also reported by ", "同样报告此警告的还有 "),
			others.split(", ").map((name, i) => [i > 0 && t(", ", "、"), link(name, "nodes", name)]),
			hasMore && t(" and perhaps others", " 等"), t(".", "。")], t("", `请在该机器上运行 ${PROGRAM} status 查看详情。`)] };
}

/**
 * Returns the links of a warning about an entry. The page of a gateway takes the place of the advice to run a command.
 * @param {Condition} condition
 */
function ofEntry({ Cause, gateways }) {
	const [, kind, name] = Cause?.match(ENTRY) ?? [];

	if (gateways?.length)
		return { Advice: "", lead: gateways.map((gateway) => [link(t(`Gateway ${gateway}`, `网关 ${gateway}`), "services", gateway), " "]) };
	return kind && { lead: h("a", { href: href("intentions", "entries") + "?search=" + encodeURIComponent(`${kind} ${name}`) }, `${kind}/${name}`) };
}

/**
 * Returns links to the services whose floors are in effect.
 * @param {Condition} condition
 */
function ofFloor({ Cause = "" }) {
	return { lead: [...Cause.matchAll(OF_FLOOR)].map(([, name]) => [link(name, "services", name), " "]) };
}

/**
 * The subject of this warning is the leader, which only reports it. The server in question has no page any more.
 * @param {Condition} condition
 */
function ofDropped({ Cause }) {
	const [, Subject] = Cause?.match(OF_DROPPED) ?? [];

	return Subject && { Subject, isOfNode: false, words: t("was removed from Raft", "已被移出 Raft"),
		lead: t("Services that ran only there have left the catalog, so they are not counted as down.", "仅在该节点运行的服务已离开目录，因此未计为不可用。") };
}

/** @type {Record<string, (condition: Condition) => object | "" | undefined>} what is added to these kinds */
const ADDITIONS = { "node-warns": ofClient, "floor-holds": ofFloor, "server-dropped": ofDropped };

/**
 * Returns the conditions as the overview shows them.
 * @param {Status | undefined} status
 */
export function conditions(status) {
	return [...status?.Faults ?? [], ...status?.Warnings ?? []].map((one) => {
		const words = one.Words || one.Text;

		return { ...one, Advice: reword(one.Advice ?? ""), state: one.Severity === "critical" ? "critical" : "warning",
			words: t(words, WORDS[one.Kind]?.[0] ?? words), isOfNode: one.Subject && !one.Kind.startsWith("daemon-"),
			...(ADDITIONS[one.Kind] ?? ofEntry)(one) || {} };
	});
}
