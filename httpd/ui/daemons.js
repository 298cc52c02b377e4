/* The daemons of the agent that serves the page: how they are, and what each may touch. */
import { ask, remote } from "./api.js";
import { h, patch } from "./dom.js";
import { poll } from "./live.js";
import { datacenters } from "./place.js";
import { number, PROGRAM, t } from "./text.js";
import { ago, card, heading, lacking, link, notice, status, table, tags } from "./widgets.js";

/**
 * @typedef {{ Name: string, State: string, Release: string, PID: number, AgeSeconds: number,
 *   Restarts: number, MemoryBytes: number, ReloadRefused?: string }} Daemon
 * @typedef {{ Node: string, Daemons: Daemon[] }} Status
 * @typedef {{ Name: string, Of: string, User: string, Reads: string, Writes: string, Network: string,
 *   Runs: string }} Process a row of common/base/wiring.h
 * @typedef {{ Processes: Process[], CAKeyHolders: string[] }} Privileges
 */

const REFRESH_MS = 5000;
const NAME = t("Name", "名称"), NOTHING = t("nothing", "无");

/** @type {Record<string, [string, string]>} */
const STATES = {
	running: ["passing", t("running", "运行中")],
	starting: ["warning", t("starting", "启动中")],
	hangs: ["critical", t("hangs", "无响应")],
	missing: ["critical", t("missing", "未运行")],
	unknown: ["", t("unknown", "未知")],
};

/** @type {Record<string, string>} */
const PURPOSES = {
	gossipd: t("discovers members and detects failures", "发现成员并检测故障"),
	raftd: t("stores the Raft log and talks to servers", "保存 Raft 日志并与服务器通信"),
	catalogd: t("stores the cluster state and enforces ACLs", "保存集群状态并执行 ACL"),
	healthd: t("manages this node's services and checks", "管理本节点的服务和健康检查"),
	httpd: t("serves the API and this page", "提供 API 和本页面"),
	dnsd: t("answers DNS", "应答 DNS 查询"),
	runner: t("runs script checks", "运行脚本检查"),
	prober: t("runs HTTP, TCP and gRPC checks", "运行 HTTP、TCP 和 gRPC 检查"),
	forker: t("starts the process that parses certificate signing requests", "启动解析证书签名请求的进程"),
	parser: t("parses certificate signing requests", "解析证书签名请求"),
	finder: t("discovers members for cloud auto-join", "为云自动加入发现成员"),
};

/** @type {Record<string, string>} the words of wiring.h */
const WORDS = {
	READ_CONFIG: t("configuration", "配置"),
	READ_PAGE: t("change counters", "变更计数器"),
	READ_NAMES: t("resolver files", "域名解析文件"),
	READ_SYSTEM: t("/etc, system CAs", "/etc、系统 CA"),
	READ_METRICS: t("metrics", "指标"),
	READ_HOST: t("host information", "主机信息"),
	READ_UI: "ui_dir",
	READ_TLS: t("TLS key", "TLS 私钥"),
	NET_NONE: t("none", "无"),
	NET_SERVE: t("incoming only", "仅接受连接"),
	NET_CONNECT: t("outgoing only", "仅向外连接"),
	NET_RECURSE: t("accepts connections, and connects to DNS recursors", "接受连接，并连接上游 DNS 服务器"),
	RUNS_NOTHING: NOTHING,
	RUNS_HELPERS: t("its helper processes", "其辅助进程"),
	RUNS_ANYTHING: t("any program", "任意程序"),
};

/** @param {Daemon} daemon */
function stateOf({ State }) {
	return STATES[State] ?? STATES.unknown;
}

/** @param {Daemon} daemon */
function stateRow(daemon) {
	const { Name, Release, PID, AgeSeconds, Restarts, MemoryBytes, ReloadRefused } = daemon;

	return [h("strong", Name),
		[status(...stateOf(daemon)),
			ReloadRefused && h("div", h("small", t("Reload refused: ", "重新加载被拒绝："), ReloadRefused))],
		Release, PID > 0 && ago(Date.now() - 1000 * AgeSeconds), Release && number(Restarts),
		MemoryBytes > 0 && (MemoryBytes / 2 ** 20).toFixed(1) + " MiB"];
}

/** @param {Status} agent */
function stateCard({ Node, Daemons }) {
	return card(t(`State on ${Node}`, `${Node} 上的状态`),
		table([NAME, t("State", "状态"), t("Release", "版本"), t("Started", "启动时间"),
			t("Restarts", "重启次数"), t("Memory", "内存")], Daemons.map(stateRow)));
}

/**
 * @param {Process} process
 * @param {boolean} holdsKey
 */
function privilegesRow({ Name, Of, User, Reads, Writes, Network, Runs }, holdsKey) {
	const say = (/** @type {string} */ word) => WORDS[word] ?? word;
	const power = (/** @type {string} */ word) => /_(NONE|NOTHING)$/.test(word) ? h("span.quiet", say(word)) : say(word);
	const reads = Reads.match(/READ_\w+/g)?.map(say) ?? [];
	/* No sandbox confines a process that may start any program. */
	const rest = Runs === "RUNS_ANYTHING" ? t("any file that the process's user can access", "进程所属用户可访问的任何文件") : NOTHING;
	const others = () => h(rest === NOTHING ? "span.quiet" : "span", rest);

	if (holdsKey)
		reads.push(t("mesh CA key", "网格 CA 私钥"));
	return [
		h("div", { class: Of && "helper" }, h("strong", Name),
			Of && h("small", t(` helper of ${Of}`, ` ${Of} 的辅助进程`)), h("div", h("small", PURPOSES[Name]))),
		h("code.address", User),
		reads.length > 0 ? tags(reads) : others(),
		Writes ? Writes.split(" ").map((folder) => [h("code.address", folder + "/"), " "]) : others(),
		Network === "NET_CONNECT" && !Of ? t("incoming and outgoing", "接受连接；可向外连接") : power(Network),
		power(Runs),
	];
}

/** @param {Privileges} privileges */
function privilegesCard({ Processes, CAKeyHolders }) {
	const ordered = Processes.filter(({ Of }) => !Of)
		.flatMap((daemon) => [daemon, ...Processes.filter(({ Of }) => Of === daemon.Name)]);

	return card(t("Privileges of each process", "各进程的权限"),
		notice("info", t("This table shows the documented privileges of each process in this release. This page does not verify them. ",
			"此表显示此版本文档所载的各进程权限，本页面不作验证。在代理所在的机器上以 root 运行 "), h("code.address", PROGRAM + " audit"),
		t(" compares them with the running processes. Run it as root on the agent's machine.", "，可将其与运行中的进程逐项核对。")),
		table([NAME, t("User", "用户"), t("Reads", "读取"), t("Writes", "写入"), t("Network", "网络"), t("Starts", "启动")],
			ordered.map((process) => privilegesRow(process, CAKeyHolders.includes(process.Name)))),
		h("p.quiet", t("The listed folders are inside the data directory. Daemons talk only to catalogd, and helper processes only to their daemon. " +
			"If a user other than root starts the agent, all processes run as that user.",
		"所列文件夹位于数据目录中。守护进程只与 catalogd 通信，辅助进程只与所属的守护进程通信。若由 root 以外的用户启动代理，所有进程都以该用户运行。")));
}

/**
 * Returns the card of the overview, which has only the states.
 * @param {Status} agent
 */
export function daemonsCard({ Node, Daemons }) {
	return card(link(t(`Daemons of ${Node}`, `${Node} 的守护进程`), "daemons"), h("div.row.daemons", Daemons.map((daemon) => {
		const [state, word] = stateOf(daemon);

		return status(state, [daemon.Name, h(state === "passing" ? "span.unseen" : "span", " " + word)]);
	})));
}

/** @param {{ main: HTMLElement, signal: AbortSignal }} view */
export default function ({ main, signal }) {
	const states = h("div.stack.daemons"), privileges = h("div.stack.privileges");

	main.append(heading(t("Daemons", "守护进程")), h("p.total", remote() ?
		t(`These daemons belong to the agent that serves this page, which is in ${datacenters.home}.`, `这些守护进程属于提供本页面的代理，该代理位于 ${datacenters.home}。`) :
		t("The agent that serves this page is a set of processes, each with few privileges.",
			"提供本页面的代理由一组进程构成，每个进程只有很少的权限。")), states, privileges);
	/* An upgrade may change the tables too. */
	poll(signal, REFRESH_MS, async () => {
		patch(privileges, privilegesCard(await ask("internal/ui/privileges", { signal })));
		patch(states, await ask("agent/status", { signal }).then(stateCard, (error) =>
			error.status === 403 ? lacking(t("The state of the daemons", "守护进程的状态"), "agent:read") : Promise.reject(error)));
	});
}
