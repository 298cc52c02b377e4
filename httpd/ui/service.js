/* A service with its instances, or one of them: NAME/instances/NODE/ID. */
import { checkAges } from "./ages.js";
import { ask, get, remote } from "./api.js";
import { catalogFollow, grouped, nodeKey } from "./catalog.js";
import { h, patch } from "./dom.js";
import { floorFollow } from "./floor.js";
import { gatewayFollow, isGateway } from "./gateway.js";
import { NO_MATCH, allChecks, checksCard, endpoint, instanceFilters, instanceList, instancesFiltered, outputNote,
	pairs, sidecarStates, stateOf, tally } from "./health.js";
import { SIDECAR, instancesRead, rate } from "./instances.js";
import { intentionsCard } from "./intentions.js";
import { follow, loader } from "./live.js";
import { meshRead, peerOf, topologyRead } from "./neighbours.js";
import { TERMINATING, targetsRead } from "./reach.js";
import { readersPanel } from "./readers.js";
import { routingCard } from "./routing.js";
import { givenID, isShared, nameOf, notRun, realChecks } from "./runners.js";
import { instanceSelection } from "./selection.js";
import { count, t } from "./text.js";
import { serviceTimeline } from "./timeline.js";
import { topologyCard } from "./topology.js";
import { unsharedFollow } from "./unshared.js";
import { instanceButtons, trafficButton } from "./upkeep.js";
import { STATES, card, empty, facts, heading, hostPort, link, status, table, tags } from "./widgets.js";

function destinationLink({ Proxy }) {
	return Proxy?.DestinationServiceName && link(Proxy.DestinationServiceName, "services", Proxy.DestinationServiceName);
}

/* --- One instance. --- */

function upstreamLine(upstream) {
	const { name, isQuery, datacenter } = peerOf(upstream);

	return h("p", hostPort(endpoint({ Address: upstream.LocalBindAddress, Port: upstream.LocalBindPort },
		{ Address: "127.0.0.1" })), " → ", isQuery || datacenter ? name : link(name, "services", name), " ",
	tags([isQuery && t("prepared query", "预设查询"), datacenter].filter(Boolean)));
}

function instanceFacts(instance) {
	const { Node, Service, Sidecars = [] } = instance;

	return card(null, h("div.columns", facts([
		[t("State", "状态"), status(stateOf(allChecks(instance)))],
		[t("Sidecar", "边车"), sidecarStates(instance)],
		[t("Sidecar of", "所属服务"), destinationLink(Service)],
		[t("Registered as", "注册时的 ID"), givenID(instance) && [h("code", givenID(instance)), h("p.quiet",
			t("Several instances registered with the same ID, so the servers appended each instance's address to keep the IDs unique.", "多个实例使用同一 ID 注册，因此服务器在 ID 后附加了各实例的地址，以保持其唯一。"))]],
		[t("Node", "节点"), link(Node.Node, "nodes", Node.Node)],
		[t("Address", "地址"), hostPort(endpoint(Service, Node))],
		...Object.entries(Service.TaggedAddresses ?? {})
			.filter(([, address]) => endpoint(address, Node) !== endpoint(Service, Node))
			.map(([name, address]) => [name, hostPort(endpoint(address, Node))]),
	]), facts([
		[t("Kind", "类型"), Service.Kind],
		[t("Upstreams", "上游"), [instance, ...Sidecars].flatMap((row) => row.Service.Proxy?.Upstreams ?? []).map(upstreamLine)],
		[t("Tags", "标签"), tags(Service.Tags)],
		[t("Metadata", "元数据"), tags(pairs(Service.Meta))],
		[t("Weights", "权重"), Service.Weights &&
			`${STATES.passing} ${Service.Weights.Passing} · ${STATES.warning} ${Service.Weights.Warning}`],
	])));
}

function instanceView(main, signal, name, node, id) {
	let instances = null;

	const ages = checkAges({ node }, signal, draw), unshared = unsharedFollow(name, signal);
	const top = h("div.parts"), rest = h("div.parts");

	function draw() {
		const here = instances?.filter((row) => row.Node.Node === node);
		const found = here?.find((row) => row.Service.ID === id) ?? here?.find((row) => nameOf(row) === id);

		unshared.show(found ? [found] : []);
		patch(top, heading(found?.Service.ID ?? id, { actions: found && instanceButtons(found),
			above: [link(t("Services", "服务"), "services"), link(name, "services", name)] }));
		patch(rest, found ? [instanceFacts(found),
			checksCard(t("Checks", "健康检查"), realChecks(found.Checks), ages, notRun(found.Checks, found.Node)),
			found.Sidecars?.map(({ Service, Checks }) => checksCard(t(`Checks of ${Service.ID}`, `${Service.ID} 的健康检查`),
				Checks.filter((check) => check.ServiceID), ages))] : instances && empty(t(
			"This instance is not registered, or your token is not allowed to read it.",
			"此实例未注册，或令牌无权读取。")));
	}

	main.append(top, unshared.notices, rest);
	draw();
	follow(signal, `node=${encodeURIComponent(node)}&output`, async () => {
		[instances] = await instancesRead(name, signal);
		draw();
	});
}

/* --- All instances. --- */

let domain; // the agent's, once it has told it

/* Returns an element with the name under which DNS finds a service. It stays empty if there is none. */
function dnsName(name, signal) {
	const element = h("p.quiet.dns");

	if (/^[\w-]{1,63}$/.test(name))
		loader(signal, async () => {
			domain ??= await ask("agent/self", { signal }).then((self) => self.DebugConfig.DNSDomain.replace(/\.$/, ""),
				(error) => error.status === 403 ? undefined : Promise.reject(error));
			patch(element, t("DNS name ", "DNS 名称 "),
				h("code", [name, "service", remote(), domain ?? "consul"].filter(Boolean).join(".")),
				!domain && t(", unless the agent uses a different DNS domain", "（若代理未设置其他域名）"));
		})();
	return element;
}

function queriesCard(name, queries) {
	const users = queries.filter(({ Service }) => Service.Service.toLowerCase() === name.toLowerCase());

	return users.length > 0 && card(t("Prepared queries that use this service", "使用此服务的预设查询"),
		table([t("Query", "查询"), t("Tags", "标签"), t("Accepts", "接受的状态")], users.map((query) => [
			link(query.Name || query.ID, "queries", query.ID), tags(query.Service.Tags),
			STATES.passing + (query.Service.OnlyPassing ? "" : t(", ", "、") + STATES.warning),
		])));
}

/*
 * Returns an object that is kept up to date, and calls draw() when it changes. One stream
 * tells of the service, and that of the whole catalog of its neighbours and other sidecars.
 */
function serviceFollow(name, signal, draw, onInstances) {
	const s = { name }, usual = [["service", name], ["service", name + "-sidecar-proxy"]];
	const kinds = ["service", "check", "node", "query", "intention", "config"].map((kind) => ["kind", kind]);
	const own = follow(signal, new URLSearchParams([...usual, ...kinds]) + "&output", async () => {
		const before = JSON.stringify(s.mesh?.entries);

		[s.instances, s.proxies] = await instancesRead(name, signal);
		onInstances();
		draw();
		neighbours();
		[s.queries, s.mesh] = await Promise.all([get("query", signal), meshRead(name, signal)]);
		if (isGateway(name, s.instances, s.mesh.entries))
			s.gateway ??= gatewayFollow(name, signal, draw);
		if (s.topology && JSON.stringify(s.mesh.entries) !== before)
			targets();
		draw();
	});
	const targets = loader(signal, async () => {
		s.targets = await targetsRead([{ name }, ...s.topology.upstreams], signal);
		draw();
	});
	const neighbours = loader(signal, async () => {
		const before = JSON.stringify(s.topology?.upstreams);

		s.topology = await topologyRead(name, s.proxies, signal);
		if (JSON.stringify(s.topology.upstreams) !== before)
			targets();
		draw();
	});

	s.ages = checkAges(usual, signal, draw, s.timeline = serviceTimeline(name));
	catalogFollow(signal, (services, failing, changes) => {
		const changed = changes?.filter(({ Kind }) => Kind === "service").flatMap(({ Old, New }) => [Old, New]).filter(Boolean);
		const sidecars = changed?.filter(({ Kind }) => Kind === SIDECAR);

		s.catalog = { rated: new Map(rate(services, failing).map((service) => [service.Name, service])),
			failing: grouped(failing, nodeKey), sidecars: services.filter(({ Kind }) => Kind === SIDECAR) };
		if (s.topology && (!changed || changed.some(({ Kind, Service, Proxy }) => Kind === TERMINATING ||
		    [{ name }, ...s.topology.upstreams].some((peer) => peer.name === (Proxy?.DestinationServiceName || Service)))))
			targets();
		s.gateway?.onServices(changed);
		if (s.proxies && (!changed || changed.some(({ Kind, Connect }) => Kind || Connect?.Native)))
			neighbours();
		if (!changes || sidecars.some(({ Proxy }) => Proxy?.DestinationServiceName === name) ||
		    changes.some((change) => s.proxies?.some(({ Service }) => Service.Service === change.Service)))
			own();
		draw();
	});
	return s;
}

/* Narrow screens have no column for the address. It tells shared instances apart, and their node does not. */
function nodeCell({ Node, Service, Checks }) {
	const node = link(Node.Node, "nodes", Node.Node);

	return isShared(Checks) ? [h("span.minor", node), h("code.narrow", endpoint(Service, Node))] : node;
}

function serviceView(main, signal, name) {
	const floor = floorFollow(name, signal), readers = readersPanel("service", name, signal);
	const s = serviceFollow(name, signal, draw, () => {
		floor.recheck();
		readers.noteVersion(s.instances.flatMap(({ Node, Service, Checks }) => [Node, Service, ...Checks])
			.map((row) => row.ModifyIndex).join());
	});
	const total = h("p.total"), drawing = h("div.stack"), note = h("div"), users = h("div.columns");
	const selection = instanceSelection(draw), unshared = unsharedFollow(name, signal);
	const grid = instanceList({ signal, selection, ages: s.ages, action: trafficButton,
		second: { title: t("Node", "节点"), cell: nodeCell },
		empty: () => s.instances.length > 0 ? NO_MATCH :
			t("This service has no instances, or your token is not allowed to read them.", "此服务没有实例，或令牌无权读取。") });

	function draw() {
		if (!s.instances || signal.aborted)
			return;
		const rows = instancesFiltered(s.instances, (row) => row.Node.Node);
		const destination = s.instances.length > 0 && destinationLink(s.instances[0].Service);

		patch(total, h("span", count(rows.length, "instance", "个实例")),
			tally(rows.map((row) => stateOf(allChecks(row)))),
			destination && h("span", t("Upstreams and callers are shown on the page of this proxy's service, ", "上游和调用方见此网格代理所属服务的页面："), destination));
		/* A route may take an ordinary service for a gateway by mistake, and that service keeps its diagram. */
		patch(drawing, s.mesh && s.catalog && [s.gateway?.cards(s.catalog),
			s.targets && (!s.gateway || s.instances.some((row) => !row.Service.Kind)) && topologyCard(s, draw)]);
		grid.classList.toggle("meshed", s.instances.some((row) => row.Sidecars?.length > 0));
		unshared.show(s.instances);
		selection.show(rows);
		grid.show(rows);
		patch(note, outputNote(rows.flatMap(allChecks)));
		patch(users, s.mesh && [routingCard(name, s.mesh.entries), intentionsCard(s.mesh, s.topology?.upstreams ?? [])],
			queriesCard(name, s.queries ?? []));
	}

	main.append(heading(name, { above: [link(t("Services", "服务"), "services")], actions: [readers.opener, floor.controls] }),
		h("div.row.summary", total, dnsName(name, signal)), floor.mark, unshared.notices, readers.panel, drawing,
		instanceFilters(() => s.instances ?? [], selection, draw), grid, selection.bar, note, s.timeline.card, users);
}

export default function ({ main, signal, path: [name, , node, id] }) {
	if (id)
		instanceView(main, signal, name, node, id);
	else
		serviceView(main, signal, name);
}
