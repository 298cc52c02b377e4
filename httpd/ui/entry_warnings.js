/* Warns of what a write of a configuration entry does to the mesh, although the servers accept it. */
import { tell } from "./action.js";
import { isFault } from "./api_gateways.js";
import { h, patch } from "./dom.js";
import { INTENTIONS, entriesRead } from "./mesh.js";
import { protocolsRead } from "./permissions.js";
import { t } from "./text.js";
import { notice } from "./widgets.js";

/**
 * @typedef {import("./api_gateways.js").Entry & import("./permissions.js").Defaults &
 *   { Sources?: { Name: string, Permissions?: unknown[] }[] }} Entry
 */

/**
 * Returns a warning for each TCP service that would have HTTP permissions, of those that an entry concerns.
 * @param {Entry[]} stored
 * @param {Entry} entry
 * @param {boolean} isDeleted
 */
async function tcpWarnings(stored, entry, isDeleted) {
	if (![INTENTIONS, "service-defaults", "proxy-defaults"].includes(entry.Kind))
		return [];
	const entries = [...stored.filter(({ Kind, Name }) => Kind !== entry.Kind || Name !== entry.Name), ...isDeleted ? [] : [entry]];
	const intentions = entries.filter(({ Name }) => Name === entry.Name || entry.Kind === "proxy-defaults")
		.flatMap(({ Name, Sources = [] }) => Sources.map(({ Permissions }) => ({ DestinationName: Name, Permissions })));

	return [...await protocolsRead(intentions, entries)].filter(([, protocol]) => protocol === "tcp").map(([name]) => notice("warning", t(
		`With the protocol tcp, ${name} denies every connection from a source that has HTTP permissions. ` +
			"They need the protocol http, http2 or grpc, which a service-defaults entry sets.",
		`协议为 tcp 时，${name} 会拒绝带有 HTTP 权限的来源的所有连接。HTTP 权限需要 http、http2 或 grpc 协议，可通过 service-defaults 条目设置。`)));
}

/** @param {Entry[]} entries */
function faultsOf(entries) {
	return entries.flatMap(({ Kind, Name, Status }) => (Status?.Conditions ?? []).filter(isFault)
		.map(({ Resource, Message }) => `${Kind}/${Name}${Resource?.SectionName ? ` (${Resource.SectionName})` : ""}: ${Message}`));
}

/**
 * Returns the `element` of a dialog, which foresee() fills before the write. After the
 * write, recheck() shows the faults that the servers have newly derived for any entry.
 */
export function entryWarnings() {
	const element = h("div.stack", { role: "status" });
	/** @type {Promise<Entry[] | null>} */
	const before = entriesRead().catch(() => null);
	let turns = 0;

	/**
	 * A draft that cannot be judged gets no warning, since saving it shows the error.
	 * @param {() => Entry} read
	 */
	async function foresee(read, isDeleted = false) {
		const turn = ++turns;
		const warnings = await before.then((stored) => stored && turn === turns ? tcpWarnings(stored, read(), isDeleted) : []).catch(() => []);

		if (turn === turns)
			patch(element, warnings);
	}

	async function recheck() {
		const known = new Set(faultsOf(await before ?? []));
		const fresh = faultsOf(await entriesRead().catch(() => [])).filter((text) => !known.has(text));

		if (fresh.length > 0)
			tell(t("The change is made, with warnings", "更改已生效，但有警告"), fresh.map((text) => notice("warning", h("span", { lang: "en" }, text))));
	}

	return { element, foresee, recheck };
}
