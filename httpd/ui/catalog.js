/*
 * What the lists of services and of nodes know of the whole catalog: a line for
 * each service, and the checks that fail. A change makes only its part be read again.
 */
import { get } from "./api.js";
import { loader, stream } from "./live.js";

const SINGLE_READS_MAX = 4; // if more services have changed, all are read at once

/* Returns a map from key(item) to the items that have it. */
export function grouped(items, key) {
	const groups = new Map();

	for (const item of items) {
		const name = key(item);

		if (!groups.has(name))
			groups.set(name, []);
		groups.get(name).push(item);
	}
	return groups;
}

/* A check may spell the name of its node in another case. */
export function nodeKey({ Node }) {
	return Node.toLowerCase();
}

/* Removes the copies under Consul's ID of the checks that keep instances out of traffic. */
export function withoutEchoes(checks) {
	return checks.filter(({ CheckID, Name }) => Name !== "Out of Traffic" || !CheckID.startsWith("_service_maintenance:"));
}

async function failingRead(signal) {
	return (await Promise.all(["critical", "warning"]
		.map((state) => get("health/state/" + state, signal)))).flatMap(withoutEchoes);
}

/* The catalog finds a name in any case, but the list has a line for each spelling. */
async function serviceRead(Name, signal) {
	const rows = (await get("catalog/service/" + Name, signal)).filter((row) => row.ServiceName === Name);

	return { Name, Nodes: rows.map((row) => row.Node), Kind: rows.at(-1)?.ServiceKind,
		ProxyFor: [...new Set(rows.map((row) => row.ServiceProxy?.DestinationServiceName).filter(Boolean))],
		Tags: [...new Set(rows.flatMap((row) => row.ServiceTags ?? []))].sort() };
}

async function servicesUpdate(services, names, signal) {
	/* Not every name can be part of a path. */
	if (!services || names.length > SINGLE_READS_MAX || names.some((name) => !/^\w[\w.-]*$/.test(name)))
		return get("internal/ui/services", signal);
	const fresh = await Promise.all(names.map((name) => serviceRead(name, signal)));

	return services.filter(({ Name }) => !names.includes(Name))
		.concat(fresh.filter(({ Nodes }) => Nodes.length > 0))
		.sort((a, b) => a.Name < b.Name ? -1 : 1);
}

/*
 * Call show(services, failing checks, changes or null) now and after each change. A
 * service is { Name, Kind, ProxyFor, Tags, Nodes }, where Nodes has a name for each instance.
 */
export function catalogFollow(signal, show) {
	let services, failing, changes = null; // null if unknown

	const run = loader(signal, async () => {
		const taken = changes;
		const names = new Set(taken?.filter(({ Kind }) => Kind === "service")
			.flatMap(({ Old, New }) => [Old?.Service, New?.Service]).filter(Boolean));

		changes = [];
		try {
			[services, failing] = await Promise.all([
				servicesUpdate(taken && services, [...names], signal),
				taken?.every(({ Kind }) => Kind !== "check") ? failing : failingRead(signal),
			]);
		} catch (error) {
			changes = null;
			throw error;
		}
		show(services, failing, taken);
	});
	const note = (more) => {
		changes = more && changes?.concat(more);
		run();
	};

	run().then(() => stream(signal, "kind=service&kind=check", note, () => note(null)));
}
