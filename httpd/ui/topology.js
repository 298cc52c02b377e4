/*
 * Draws a service between its callers and its upstreams. The boxes are lists of links and
 * say everything in words; the wires between them are SVG, and hidden from screen readers.
 */
import { h } from "./dom.js";
import { tally } from "./health.js";
import { isDown } from "./instances.js";
import { ruleText } from "./intentions.js";
import { peerKey } from "./neighbours.js";
import { EFFECTS } from "./permissions.js";
import { href, parameter, root, setParameter } from "./place.js";
import { callerReach, targetReach, upstreamReach } from "./reach.js";
import { leadsElsewhere, routingKinds } from "./routing.js";
import { number, t } from "./text.js";
import { button, status, tags } from "./widgets.js";

/**
 * @typedef {import("./neighbours.js").Peer} Peer
 * @typedef {import("./neighbours.js").Mesh} Mesh
 * @typedef {import("./neighbours.js").Topology} Topology
 * @typedef {import("./reach.js").Reach} Reach
 * @typedef {Peer & { verdict: string, look: string, words: string, rule?: string, reach?: Reach, rank: number }} Edge
 *   `verdict` is "allowed", "denied" or "unknown". The wire's `look` may also be "broken", if no instance can answer
 */

const SHOWN = 5; // on each side
const ROW_PX = 64, GAP_PX = 8, WIRES_PX = 88, COMB_PX = 36; // as in topology.css

/** Returns the look and the words for the decision of the servers. */
function verdictOf(/** @type {Peer} */ { isQuery, decision }, /** @type {Mesh} */ { protocols }) {
	if (!decision)
		return { verdict: "unknown", words: isQuery ? t("prepared query", "预设查询") : t("intention unknown", "意图未知") };
	const { Allowed, Default, HasPermissions, SourceName, DestinationName } = decision;
	const rule = SourceName && ruleText({ SourceName, DestinationName }), protocol = protocols.get(DestinationName ?? "") ?? "unknown";

	if (HasPermissions)
		return { verdict: protocol === "tcp" ? "denied" : "unknown", words: EFFECTS[protocol].words, rule };
	return Allowed ? { verdict: "allowed", words: Default ? t("allowed by default", "默认允许") : t("allowed", "允许"), rule } :
		{ verdict: "denied", words: Default ? t("denied by default", "默认拒绝") : t("denied", "拒绝"), rule };
}

/** Returns the look of a wire to a service that has no instance to answer. */
function obstacle(/** @type {string} */ name, /** @type {Reach | undefined} */ reach, /** @type {Mesh} */ { entries }) {
	if (!reach || !isDown(reach.states) || leadsElsewhere(name, entries))
		return undefined;
	return reach.isHidden || reach.states.length + reach.bare === 0 ? "unknown" : "broken";
}

/**
 * Returns the edges of one side, those that need attention first.
 * @param {Peer[]} peers
 * @param {Mesh} mesh
 * @param {(peer: Peer) => Reach} reachOf
 * @param {(name: string, reach?: Reach) => string | undefined} obstacleOf
 * @returns {Edge[]}
 */
function edgesOf(peers, mesh, reachOf, obstacleOf) {
	return peers.map((peer) => {
		const reach = peer.isQuery || peer.datacenter ? undefined : reachOf(peer), { states = [], bare = 0 } = reach ?? {};
		const judged = verdictOf(peer, mesh);
		const sickness = states.length + bare === 0 ? 0 : isDown(states) ? 3 : Number(states.includes("critical"));
		const isDenied = judged.verdict === "denied";

		return { ...peer, ...judged, reach, look: !isDenied && obstacleOf(peer.name, reach) || judged.verdict,
			rank: sickness + (isDenied ? 2 : 0) };
	}).sort((a, b) => b.rank - a.rank || a.name.localeCompare(b.name));
}

/** @param {Reach} reach */
export function healthOf({ states, bare, isHidden, isUnreadable }) {
	if (isUnreadable)
		return h("span.quiet", t("not visible to your token", "令牌无权读取"));
	if (states.length > 0)
		return isDown(states) && !isHidden ? status("critical", t("down", "不可用")) : tally(states);
	return bare > 0 ? status("critical", t("no sidecar", "无边车")) :
		h("span.quiet", isHidden ? t("sidecars unknown", "边车未知") : t("no instances", "无实例"));
}

function remarks(/** @type {Reach | undefined} */ reach, /** @type {string[]} */ routing) {
	return [reach && reach.states.length > 0 && reach.bare > 0 &&
		h("span.tag", { "data-state": "warning" }, t(`no sidecar: ${number(reach.bare)}`, `无边车：${number(reach.bare)}`)),
	tags(reach?.hasGateway ? [t("via gateway", "经由网关"), ...routing] : routing)];
}

/**
 * @param {Edge} edge
 * @param {string[]} routing
 */
function box(edge, routing) {
	const { name, isQuery, datacenter, reach } = edge;
	const address = isQuery ? href("queries") + "?search=" + encodeURIComponent(name) :
		datacenter ? root + [datacenter, "services", name].map(encodeURIComponent).join("/") : href("services", name);

	return h("li.peer", { "data-key": peerKey(edge) },
		h("div", h("a", { href: address, title: name }, name), " ", h("span.health", datacenter ?
			h("span.quiet", t(`in ${datacenter}`, `位于 ${datacenter}`)) :
			reach && (reach.states.length + reach.bare > 0 || routing.length === 0) && healthOf(reach))),
		h("div", h("span", { title: edge.rule }, h("span", { "data-verdict": edge.look === edge.verdict ? edge.verdict : "unknown" }, edge.words),
			edge.rule && h("span.quiet", " · ", edge.rule)), " ", h("span.health", remarks(reach, routing))));
}

/**
 * Returns a wire that ends at x, y in an arrow, in a bar if it is denied, or in a cross if it is broken.
 * @param {Edge} edge
 * @param {string} path
 * @param {number} x
 * @param {number} y
 */
function wire({ look }, path, x, y) {
	return h("g", { "data-verdict": look }, h("path.wire", { d: path }), h("path", { d: look === "denied" ? `M${x - 1} ${y - 5}v10` :
		look === "broken" ? `M${x - 8} ${y - 4}l8 8m0 -8l-8 8` : `M${x - 5} ${y - 4}l5 4l-5 4` }));
}

/**
 * Returns curves between the boxes and the service, whose middle is at `hub`.
 * @param {Edge[]} edges
 * @param {number} top of the first box
 * @param {number} hub
 * @param {boolean} isInbound
 */
function curves(edges, top, hub, isInbound) {
	const spread = Math.min(14, ROW_PX / edges.length), end = WIRES_PX - 3;

	return h("svg.curves", { "aria-hidden": "true", width: WIRES_PX, height: top + edges.length * ROW_PX },
		edges.map((edge, i) => {
			const far = top + (i + 0.5) * ROW_PX - GAP_PX / 2, near = hub + (i - (edges.length - 1) / 2) * spread;
			const [from, to] = isInbound ? [far, near] : [near, far];

			return wire(edge, `M0 ${from}C${end / 2} ${from} ${end / 2 - 8} ${to} ${end - 8} ${to}H${end}`, end, to);
		}));
}

/**
 * Returns the wires for a narrow screen: a trunk beside the boxes, which runs from top to bottom.
 * @param {Edge[]} edges
 * @param {boolean} isInbound
 */
function comb(edges, isInbound) {
	const height = edges.length * ROW_PX, middle = (ROW_PX - GAP_PX) / 2, x = isInbound ? COMB_PX - 10 : 10;

	return h("svg.comb", { "aria-hidden": "true", width: COMB_PX, height },
		h("path", { d: isInbound ? `M${x} ${middle}V${height + 6}m-4 -5l4 5l4 -5` : `M${x} -36V${height - ROW_PX + middle}` }),
		edges.map((edge, i) => {
			const y = i * ROW_PX + middle, end = (isInbound ? x : COMB_PX) - 3;

			return wire(edge, `M${isInbound ? 0 : x} ${y}H${end}`, end, y);
		}));
}

/** Returns what an empty side says. It says "none" only if that is certain. */
function emptyText(/** @type {Topology} */ { isPartial, isHidden }) {
	if (isPartial)
		return t("unknown", "未知");
	return isHidden ? t("none visible to your token", "没有令牌可读取的服务") : t("none", "无");
}

/**
 * @param {Edge[]} all
 * @param {Edge[]} edges those that are shown
 * @param {number} hub
 * @param {{ mesh: Mesh, topology: Topology }} service
 * @param {boolean} isInbound
 */
function side(all, edges, hub, { mesh, topology }, isInbound) {
	const title = isInbound ? t("Callers", "调用方") : t("Upstreams", "上游");
	const top = Math.max(0, hub + GAP_PX / 2 - Math.max(1, edges.length) * ROW_PX / 2);
	const element = h(isInbound ? "div.side.callers" : "div.side.upstreams",
		h("h3", title, edges.length < all.length &&
			t(` (${edges.length} of ${number(all.length)})`, `（${edges.length}/${number(all.length)}）`)),
		edges.length === 0 ? h("p.quiet", emptyText(topology)) : [
			h("ul", { "aria-label": title }, edges.map((edge) =>
				box(edge, isInbound || edge.isQuery ? [] : routingKinds(edge.name, mesh.entries)))),
			curves(edges, top, hub, isInbound), comb(edges, isInbound)]);

	element.style.setProperty("--top", top + "px");
	return element;
}

/**
 * Returns the card, or false for a service that has no part in the mesh.
 * @param {{ name: string, mesh: Mesh, topology: Topology, catalog: import("./reach.js").Catalog,
 *   targets: Map<string, import("./reach.js").Proxies> }} service
 * @param {() => void} redraw
 */
export function topologyCard({ name, mesh, topology, catalog, targets }, redraw) {
	const own = targetReach(name, targets, catalog);
	const sides = [
		edgesOf(topology.callers, mesh, (peer) => callerReach(peer.name, catalog), () => obstacle(name, own, mesh)),
		edgesOf(topology.upstreams, mesh, (peer) => upstreamReach(peer.name, targets, catalog),
			(peer, reach) => obstacle(peer, reach, mesh))];
	const most = Math.max(...sides.map(({ length }) => length)), showsAll = parameter("mesh") === "all";

	if (most === 0 && !targets.get(name)?.rows.length)
		return false;
	const hub = (Math.max(1.5, Math.min(most, SHOWN)) * ROW_PX - GAP_PX) / 2;
	const [left, right] = sides.map((all, i) => side(all, showsAll ? all : all.slice(0, SHOWN), hub, { mesh, topology }, i === 0));
	const middle = h("div.hub", h("strong", { title: name }, name), h("div", healthOf(own)),
		h("div", remarks(own, routingKinds(name, mesh.entries))));
	const toggle = () => {
		setParameter("mesh", showsAll ? "" : "all");
		redraw();
	};

	middle.style.setProperty("--hub", hub + "px");
	return h("section.card", h("div.heading", h("h2", t("In the mesh", "网格拓扑")),
		most > SHOWN && button(showsAll ? t("Show fewer", "收起") : t("Show all", "显示全部"), toggle, "small")),
	h("div.topology", left, middle, right), topology.isPartial && h("p.quiet", t(
		"Only declared upstreams are shown. To also show callers, the upstreams of transparent proxies, and which calls intentions allow, you " +
		"need servers of proconsul.",
		"仅显示已声明的上游。调用方、透明代理的上游以及意图的判定结果，需要 proconsul 服务器。")));
}
