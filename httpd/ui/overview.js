/* The first view: is everything well, and if not, what has changed? */
import { remote } from "./api.js";
import { daemonsCard } from "./daemons.js";
import { h, patch } from "./dom.js";
import { latest } from "./latest.js";
import { datacenters, root } from "./place.js";
import { count, number, t } from "./text.js";
import { certificates, verdict } from "./verdict.js";
import { RATES_KEPT, vitals } from "./vitals.js";
import { ago, card, empty, heading, lacking, link, notice, status, table } from "./widgets.js";

function lacksRight(error) {
	return error.message.startsWith("Permission denied");
}

/* --- Figures. --- */

function tile(title, value, remark, chart) {
	return h("div.card", h("dt", title), h("dd.figure", h("span", value ?? "–"), chart), h("dd.quiet", remark));
}

function leaderTile({ leader, servers }) {
	const name = leader && servers?.Servers.find((server) => server.Leader)?.Name;

	return tile(t("Leader", "领导者"), leader === "" ? t("none", "无") : name ?? (leader && h("span.address", leader)),
		name && servers.elected > 0 && [t("elected ", "当选于 "), ago(servers.elected)]);
}

function membersTile({ members }) {
	const title = t("Members alive", "存活成员");

	if (!members?.length)
		return tile(title);
	const [alive, failed, left] = ["alive", "failed", "left"]
		.map((wanted) => members.filter((member) => member.status === wanted).length);
	const failures = number(failed) + t(" failed", " 个故障");

	return tile(title, number(alive),
		[failed > 0 ? status("critical", failures) : failures, " · ", number(left), t(" left", " 个已离开")]);
}

function bars(values) {
	const top = Math.max(1, ...values);

	return h("span.bars", Array.from({ length: RATES_KEPT }, (_, i) => {
		const bar = h("span");

		bar.style.height = 100 * (values.at(i - RATES_KEPT) ?? 0) / top + "%";
		return bar;
	}));
}

function rateTile(title, rates, kind, remark) {
	if (!rates)
		return tile(title);
	const values = rates.map((one) => one[kind]), last = values.at(-1);

	return tile(title, number(last < 10 ? last : Math.round(last)), remark, bars(values));
}

/* A server applies every write of the datacenter. A client sees only its own. */
function rateTiles({ rates, agent }) {
	const here = agent && t("through ", "经由 ") + agent.Config.NodeName;

	return [
		rateTile(t("Writes per second", "每秒写入"), rates,
			...agent?.Config.Server ? ["commits", t("in the datacenter", "整个数据中心")] : ["writes", here]),
		rateTile(t("Reads per second", "每秒读取"), rates, "reads", here),
	];
}

function certificateTile({ agent }) {
	const [first, second] = certificates(agent);
	const left = ({ days }) => days < 0 ? t("expired", "已过期") : count(days, "day", "天");

	if (!first)
		return tile(t("Certificate", "证书"), null, agent && t("TLS is not set up", "未配置 TLS"));
	return tile(first.title, left(first), second && `${second.title}: ${left(second)}`);
}

/* --- Servers and datacenters. --- */

/* A server that did not answer the leader has the index 0. */
function serverRow(server, newest) {
	const follows = !server.Leader && server.LastIndex > 0;
	const role = server.Voter ? t("follower", "跟随者") : t("non-voter", "无投票权");
	const fault = server.SerfStatus === "failed" ?
		status("critical", t("failed", "故障")) : status("warning", t("unhealthy", "异常"));

	return [
		[link(server.Name, "nodes", server.Name), h("div", h("small.address", server.Address))],
		server.Healthy ? status("passing", server.Leader ? h("strong", t("leader", "领导者")) : role) : fault,
		follows && count(newest - server.LastIndex, "entry", "条", "entries"),
		follows && (server.LastContact.startsWith("-") ? t("never", "从未") :
			server.LastContact.replace(/(\.\d+)?(\D+)$/, " $2")),
	];
}

/* Without a leader, the agent has asked each server itself. */
function leaderlessRow({ Name, Address, Role, Term, Index, Error: error }) {
	const role = { leader: t("leader", "领导者"), follower: t("follower", "跟随者"), candidate: t("candidate", "候选者") }[Role];

	return [
		[link(Name, "nodes", Name), h("div", h("small.address", Address))],
		[role ? status("warning", role) : status("critical", t("unknown", "未知")), error && h("div", h("small", error))],
		role && number(Term),
		role && number(Index),
	];
}

function serversCard({ servers, leader, errors, status: own }) {
	const title = t("Servers", "服务器");

	if (leader === "" && own?.Servers.length > 0)
		return card(title, table([t("Name", "名称"), t("State", "状态"), t("Term", "任期"), t("Index", "索引")],
			own.Servers.map(leaderlessRow)));
	if (leader === "")
		return card(title, empty(t("There is no leader. To see the state of the servers, open the web UI of an agent in this datacenter, with a token that has operator:read.",
			"没有领导者。如需查看服务器状态，请使用具有 operator:read 权限的令牌，打开本数据中心某个代理的 Web 界面。")));
	if (!servers)
		return card(title, errors.servers && (lacksRight(errors.servers) ?
			lacking(t("The state of the servers", "服务器状态"), "operator:read") : notice("info", errors.servers.message)));
	const newest = Math.max(...servers.Servers.map((server) => server.LastIndex));
	const spare = servers.FailureTolerance;

	return card(null,
		h("div.heading", h("h2", title), h("span.quiet", spare > 0 ?
			t(`${spare} ${spare === 1 ? "server" : "servers"} can fail without an outage`, `${spare} 台服务器故障也不会中断服务`) :
			t("no server can fail without an outage", "任何一台服务器故障都会中断服务"))),
		table([t("Name", "名称"), t("State", "状态"), t("Lag", "落后"), t("Last contact", "最近联系")],
			servers.Servers.map((server) => serverRow(server, newest))));
}

function datacentersCard(v) {
	const own = v.leader === "" ? "critical" : v.leader && "passing";

	return card(t("Datacenters", "数据中心"), h("div.row", status(own ?? "", datacenters.shown),
		v.datacenters?.map(({ name, fault }) => status(fault ? "critical" : "passing",
			h("a", { href: `${root}${encodeURIComponent(name)}/overview` }, name)))));
}

/* Say why figures are missing. The frame shows all errors but refusals. */
function gaps({ errors }) {
	const refusals = Object.entries(errors)
		.filter(([part, error]) => part !== "servers" && error.status === 403)
		.map(([, error]) => error);

	return [
		refusals.some(lacksRight) && lacking(t("Rates, certificates and daemons", "速率、证书和守护进程"), "agent:read"),
		[...new Set(refusals.filter((error) => !lacksRight(error)).map((error) => error.message))]
			.map((text) => notice("info", text)),
		remote() && h("p.quiet", t(`For members, rates, certificates and daemons, open the page of an agent in ${remote()}.`,
			`成员、速率、证书和守护进程请在 ${remote()} 中代理的页面上查看。`)),
	];
}

export default function overview({ main, signal }) {
	const top = h("div.stack.overview"), side = h("div.stack.overview"), foot = h("div.stack");
	const v = vitals(signal, draw);

	function draw() {
		if (signal.aborted)
			return;
		patch(top, verdict(v, draw),
			h("dl.tiles", leaderTile(v), !remote() && [membersTile(v),
				v.errors.rates?.status !== 403 && rateTiles(v), v.errors.agent?.status !== 403 && certificateTile(v)]),
			gaps(v));
		patch(side, serversCard(v), datacentersCard(v));
		patch(foot, v.status && daemonsCard(v.status));
	}

	main.append(h("div.unseen", heading(t("Overview", "概览"))), top,
		h("div.columns.overview", side, latest(signal, v.onChanges)), foot);
	draw();
}
