/*
 * Reads what the overview shows. Each part is read by itself, so that one which
 * is refused or slow does not hold back the others.
 */
import { checkAges } from "./ages.js";
import { ask, cluster, get, remote } from "./api.js";
import { withoutEchoes } from "./catalog.js";
import { gatewaysAdd } from "./conditions.js";
import { rate } from "./instances.js";
import { poll } from "./live.js";
import { datacenters } from "./place.js";
import { t } from "./text.js";

const INTERVAL_S = 10; // of the agent's metrics
const SELDOM_S = 60;
const SETTLE_MS = 3000; // until the leader has judged its servers anew
const FAILING = 'Status != "passing"';

export const RATES_KEPT = 18;

/* Of a member; one that is leaving still lives. */
const STATUSES = ["alive", "alive", "alive", "left", "failed"];

/* The page's own regular requests do not count as reads. */
const READS = /\b(http\.GET\.v1\.(?!agent\.(metrics|status)|status\.leader|internal\.ui\.servers)|dns\.\w+_query)/;

async function serversRead(signal) {
	if (!cluster.hasLeader)
		return null;
	const health = await ask("internal/ui/servers", { signal });

	health.Servers.sort((a, b) => a.Name.localeCompare(b.Name));
	return { ...health, elected: health.LeaderSeconds && Date.now() - 1000 * health.LeaderSeconds };
}

async function membersRead(signal) {
	return (await ask("agent/members", { signal }))
		.map(({ Name, Status }) => ({ name: Name, status: STATUSES[Status] }));
}

/* Returns the `earlier` rates and those of the last interval. */
async function ratesRead(signal, earlier = []) {
	const { Timestamp: time, Samples } = await ask("agent/metrics", { signal });
	const perSecond = (pattern) => Samples.filter((sample) => pattern.test(sample.Name))
		.reduce((sum, sample) => sum + sample.Count, 0) / INTERVAL_S;

	return [...earlier.filter((rates) => rates.time !== time), {
		time,
		reads: perSecond(READS),
		writes: perSecond(/\bhttp\.(PUT|POST|DELETE)\./),
		commits: perSecond(/\braft\.fsm\.apply$/),
	}].slice(-RATES_KEPT);
}

/*
 * Returns the failing checks, and the services that give them weight. The list of services
 * is read only if a check fails, and kept in `known` until a service changes.
 */
async function healthRead(signal, known) {
	const checks = withoutEchoes(await get("health/state/any?filter=" + encodeURIComponent(FAILING), signal));
	const nodes = new Map(known.services.map(({ Name, Nodes }) => [Name, Nodes]));
	const isListed = ({ ServiceName, Node }) => !ServiceName || nodes.get(ServiceName)?.includes(Node);

	if (checks.length > 0 && (Date.now() - known.time > 1000 * SELDOM_S || !checks.every(isListed))) {
		known.time = Date.now();
		known.services = await get("internal/ui/services", signal).catch((error) => {
			known.time = 0;
			throw error;
		});
	}
	return { checks, services: checks.length > 0 ? rate(known.services, checks) : [] };
}

/* One at a time, since a datacenter that hangs holds one of the browser's few connections. */
async function datacentersRead(signal) {
	const all = [];

	for (const name of (await ask("catalog/datacenters", { signal })).sort()) {
		if (name === datacenters.shown)
			continue;
		all.push({ name, fault: await ask("status/leader?dc=" + encodeURIComponent(name), { signal })
			.then((leader) => !leader && t("No leader", "没有领导者"), (error) => error.message) });
	}
	return all;
}

/*
 * Returns an object that is kept up to date, and calls draw() when it changes.
 * A part is undefined until it has been read, and `errors` says why one could
 * not be. While the agent does not answer, the parts stay as they were.
 * Members, rates, the agent and its status exist only in the agent's datacenter.
 */
export function vitals(signal, draw) {
	const v = { errors: {} };
	const part = (name, seconds, read) => poll(signal, 1000 * seconds, async () => {
		try {
			v[name] = await read(signal, v[name]);
			delete v.errors[name];
		} catch (error) {
			if (!error.isUnanswered)
				delete v[name];
			v.errors[name] = error;
			if (error.status !== 403)
				throw error;
		} finally {
			draw();
		}
	});
	const known = { services: [], time: 0 };
	const health = part("health", SELDOM_S, () => healthRead(signal, known));
	const ofMembers = [part("servers", INTERVAL_S, serversRead)];
	const membersAgain = () => ofMembers.forEach((run) => run());
	let settling;

	part("leader", INTERVAL_S, async () => {
		const leader = await ask("status/leader", { signal });

		/* Without a leader, no change tells of members. */
		cluster.hasLeader = Boolean(leader);
		if (!leader || leader !== (v.leader ?? leader))
			membersAgain();
		return leader;
	});
	if (!remote()) {
		ofMembers.push(part("members", SELDOM_S, membersRead));
		ofMembers.push(part("status", INTERVAL_S, async () => gatewaysAdd(await ask("agent/status", { signal }), signal)));
		part("rates", INTERVAL_S, ratesRead);
		part("agent", SELDOM_S, () => ask("agent/self", { signal }));
	}
	part("datacenters", SELDOM_S, datacentersRead);
	addEventListener("agent-contact", draw, { signal });
	v.ages = checkAges({ filter: FAILING }, signal, health);
	v.onChanges = (changes) => {
		if (changes.some((change) => change.Kind === "service")) {
			known.time = 0;
			health();
		}
		if (!changes.some((change) => change.CheckID === "serfHealth"))
			return;
		membersAgain();
		clearTimeout(settling);
		settling = setTimeout(membersAgain, SETTLE_MS);
	};
	return v;
}
