/*
 * The listeners and the routes of an API gateway, on the page of its service. The entries are shown as they are
 * written, with the conditions that the servers have derived. The page adds only what gateway_backends.js finds.
 */
import { ask, get, remote } from "./api.js";
import { API_GATEWAY, areRoutesHidden, entryLink, hiddenNote, isFault, reasonMark } from "./api_gateways.js";
import { h } from "./dom.js";
import { backendsOf, isSameName, obstacleOf, routesOf, verdictsRead } from "./gateway_backends.js";
import { follow, loader } from "./live.js";
import { EFFECTS, comparison } from "./permissions.js";
import { TERMINATING, targetsRead, upstreamReach } from "./reach.js";
import { leadsElsewhere } from "./routing.js";
import { PROGRAM, t } from "./text.js";
import { healthOf } from "./topology.js";
import { card, empty, hostPort, link, notice, status, table } from "./widgets.js";

/**
 * @typedef {import("./api_gateways.js").Entry} Entry
 * @typedef {import("./api_gateways.js").Condition} Condition
 * @typedef {import("./api_gateways.js").Backend} Backend
 * @typedef {import("./reach.js").Catalog} Catalog
 * @typedef {{ entries: Entry[], verdicts: Map<string, import("./gateway_backends.js").Verdict>, expiries: string[],
 *   isHidden: boolean }} Facts with `isHidden`, the token gets no routes
 */

const STATUS = t("Status", "状态");

/** @type {Record<string, () => unknown>} what is said of a backend, unless its calls are allowed */
const VERDICTS = {
	deny: () => status("critical", t("denied by intentions", "被意图拒绝")),
	tcp: () => status("critical", EFFECTS.tcp.words),
	http: () => h("span.quiet", EFFECTS.http.words),
	unknown: () => h("span.quiet", EFFECTS.unknown.words),
	unread: () => h("span.quiet", t("intention unknown", "意图未知")),
};

/** @param {unknown[]} parts */
function lines(parts) {
	return parts.map((part) => h("div", part));
}

/**
 * Returns each fault with its message, or else says that there is none.
 * @param {Condition[]} conditions
 * @param {string} obstacle see obstacleOf()
 */
function conditionsCell(conditions, obstacle = "") {
	const faults = conditions.filter(isFault);

	if (faults.length > 0)
		return faults.map((one) => h("div", reasonMark(one), h("div", h("small", { lang: "en" }, one.Message))));
	if (obstacle)
		return status("critical", obstacle);
	return conditions.length > 0 && status("passing", t("Accepted", "已接受"));
}

/** @param {Entry} gateway */
function listenersTable({ Listeners, Status }) {
	return table([t("Listener", "监听器"), t("Port", "端口"), t("Protocol", "协议"), t("Host", "主机名"), t("Certificates", "证书"), STATUS],
		(Listeners ?? []).map(({ Name, Port, Protocol, Hostname, TLS }) => [Name, Port, Protocol,
			Protocol !== "tcp" && (Hostname ? hostPort(Hostname) : h("span.quiet", t("any", "任意"))),
			lines((TLS?.Certificates ?? []).map((certificate) => entryLink(certificate.Name))),
			conditionsCell((Status?.Conditions ?? []).filter(({ Resource }) => Resource?.SectionName === Name))]));
}

/** @param {import("./api_gateways.js").Test} test of a header or a parameter */
function testText({ Name, Match = "", Value }) {
	const key = Match.toLowerCase().replace(/^./, (first) => first.toUpperCase());

	return [h("code", Name), " ", key === "Present" ? t("is present", "存在") : comparison({ [key]: Value })];
}

/** @param {import("./api_gateways.js").Match} match */
function matchText({ Method, Path, Headers, Query }) {
	const words = new Map([["exact", t("exactly ", "精确 ")], ["regex", t("matching ", "正则 ")]]);

	return [Method && Method + " ", words.get(Path?.Match ?? ""), h("code", Path?.Value || "/"),
		(Headers ?? []).map((test) => [t(", header ", "，请求头 "), testText(test)]),
		(Query ?? []).map((test) => [t(", parameter ", "，参数 "), testText(test)])];
}

/**
 * @param {Backend[]} backends those of one rule
 * @param {(name: string) => unknown[]} stateOf
 */
function backendLines(backends, stateOf) {
	const total = backends.reduce((sum, { Weight = 0 }) => sum + Weight, 0);

	if (backends.length === 0)
		return h("span.quiet", "→ ", t("no service", "无服务"));
	return backends.map(({ Name, Weight = 0 }) => h("div.row", h("span", "→ ", link(Name, "services", Name)),
		backends.length > 1 && h("span.tag", Number((100 * (total > 0 ? Weight / total : 1 / backends.length)).toPrecision(3)) + " %"),
		stateOf(Name)));
}

/**
 * @param {Entry} route
 * @param {string} gateway
 * @param {(name: string) => unknown[]} stateOf
 * @param {string} obstacle
 */
function routeRow({ Kind, Name, Parents, Hostnames, Rules, Services, Status }, gateway, stateOf, obstacle) {
	const isOurs = (/** @type {{ Name: string }} */ reference) => isSameName(reference.Name, gateway);
	const isTcp = Kind === "tcp-route";

	return [
		[entryLink(Name), h("div", h("small.address", Kind))],
		lines((Parents ?? []).filter(isOurs).map(({ SectionName }) => SectionName || h("span.quiet", t("all that fit", "所有匹配的")))),
		!isTcp && (Hostnames?.length ? lines(Hostnames.map(hostPort)) : h("span.quiet", t("as the listener", "同监听器"))),
		isTcp ? backendLines(Services ?? [], stateOf) : (Rules ?? []).map((rule) => h("div.rule",
			h("div", lines((rule.Matches?.length ? rule.Matches : [{}]).map(matchText))), h("div", backendLines(rule.Services ?? [], stateOf)))),
		conditionsCell((Status?.Conditions ?? []).filter(({ Resource }) => !Resource || isOurs(Resource)), obstacle),
	];
}

/**
 * Returns what the agent's status says about the gateway's certificates, if the token may read it.
 * @param {string} name
 * @param {AbortSignal} signal
 */
async function expiriesRead(name, signal) {
	const title = `${API_GATEWAY} "${name}": `.toLowerCase();
	/** @type {{ Warnings?: { Kind: string, Cause: string }[] } | null} */
	const own = remote() ? null : await ask("agent/status", { signal }).catch((error) => error.status === 403 ? null : Promise.reject(error));

	return (own?.Warnings ?? []).filter(({ Kind, Cause }) => Kind.startsWith("gateway-certificate-") && Cause.toLowerCase().startsWith(title))
		.map(({ Cause }) => Cause.slice(title.length));
}

/**
 * Returns whether a name is that of an API gateway, or is taken for one by a route.
 * @param {string} name
 * @param {import("./instances.js").Instance[]} instances
 * @param {Entry[]} entries
 */
export function isGateway(name, instances, entries) {
	return instances.some(({ Service }) => Service.Kind === API_GATEWAY) || routesOf(name, entries).length > 0 ||
		entries.some(({ Kind, Name }) => Kind === API_GATEWAY && isSameName(Name, name));
}

/**
 * Follows the entries of a gateway, and calls draw() when they change. cards() returns what is known, and
 * onServices() is to be called when instances have come or gone.
 * @param {string} name
 * @param {AbortSignal} signal
 * @param {() => void} draw
 */
export function gatewayFollow(name, signal, draw) {
	/** @type {Facts | undefined} */
	let facts;
	/** @type {Map<string, import("./reach.js").Proxies> | undefined} */
	let targets;

	const backends = () => [...new Set(routesOf(name, facts?.entries ?? []).flatMap(backendsOf))];
	const targetsLoad = loader(signal, async () => {
		if (facts)
			targets = await targetsRead(backends().map((backend) => ({ name: backend })), signal);
		draw();
	});

	follow(signal, "kind=config&kind=intention", async () => {
		const [entries, isHidden, expiries] = await Promise.all([get("config/", signal), areRoutesHidden(signal), expiriesRead(name, signal)]);

		facts = { entries, isHidden, expiries, verdicts: await verdictsRead(name, entries, signal) };
		targetsLoad();
	});

	/** @param {Catalog} catalog */
	function cards(catalog) {
		if (!facts || !targets)
			return false;
		const { entries, verdicts, isHidden, expiries } = facts, known = targets, routes = routesOf(name, entries);
		const gateway = entries.find(({ Kind, Name }) => Kind === API_GATEWAY && isSameName(Name, name));
		const routing = /** @type {import("./routing.js").Entry[]} */ (entries.filter(({ Kind }) => Kind.startsWith("service-")));
		const stateOf = (/** @type {string} */ backend) => leadsElsewhere(backend, routing) ?
			[h("span.quiet", t("may be routed to other services", "可能被路由到其他服务"))] :
			[h("span", healthOf(upstreamReach(backend, known, catalog))),
				VERDICTS[verdicts.get(backend) ?? "unread"]?.()];

		return [
			card(t("Listeners", "监听器"), expiries.map((text) => notice("warning", h("span", { lang: "en" }, text))),
				gateway ? listenersTable(gateway) : notice("warning", t(
					`${name} has no api-gateway entry that your token can read. Without one, it listens on no port.`,
					`${name} 没有令牌可读取的 api-gateway 条目。没有该条目时，网关不监听任何端口。`))),
			card(t("Routes", "路由"), isHidden ? hiddenNote() : (routes.length === 0 ? empty(t("No route names this gateway.", "没有路由指向此网关。")) :
				table([t("Route", "路由"), t("Listeners", "监听器"), t("Hosts", "主机名"), t("Paths and backends", "路径和后端"), STATUS],
					routes.map((route) => routeRow(route, name, stateOf, obstacleOf(route, gateway, verdicts))))),
			h("p.quiet", t("To check the gateway from end to end, run ", "如需完整检查此网关，请运行 "), h("code", `${PROGRAM} why ${name}`))),
		];
	}

	/** @param {import("./instances.js").Service[] | undefined} changed is undefined if any may have changed */
	function onServices(changed) {
		const names = new Set(backends());

		if (!changed || changed.some(({ Kind, Service, Proxy }) => Kind === TERMINATING || names.has(Proxy?.DestinationServiceName || Service)))
			targetsLoad();
	}

	return { cards, onServices };
}
