/* Finds services by the addresses of their instances. The list of services has no addresses, so the servers are asked. */
import { get } from "./api.js";
import { h } from "./dom.js";
import { loader } from "./live.js";
import { href, parameter } from "./place.js";
import { count, t } from "./text.js";

/** @typedef {import("./instances.js").Rated} Rated */

/** Returns the words of the search that may be addresses. They have no character that is special in a filter's strings. */
function addressWords() {
	return parameter("search").split(/\s+/).filter((word) => /^[\w.:[\]-]{2,}$/.test(word) && /[.:]/.test(word));
}

/**
 * Returns a filter for the instances at HOST, HOST:PORT, [HOST]:PORT or :PORT. A whole IPv4 address must be equal,
 * so that 10.0.0.1 does not find 10.0.0.12. An instance without an address has that of its node.
 * @param {string} word
 */
function filterOf(word) {
	const [, host = word, port] = word.match(/^\[([^\]]*)\]?:?(\d{0,5})$/) ?? word.match(/^([^:]*):(\d{0,5})$/) ?? [];
	const test = `${/^\d+(\.\d+){3}$/.test(host) ? "==" : "contains"} "${host}"`;

	return [host && `(Service.Address ${test} or (Service.Address == "" and Node.Address ${test}))`,
		port && "Service.Port == " + Number(port)].filter(Boolean).join(" and ");
}

/**
 * Returns the number of instances at an address, by the name of their service.
 * @param {string} word
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, number>>}
 */
async function countsRead(word, signal) {
	const filter = filterOf(word);
	/** @type {import("./instances.js").Summary[] | "" | null} */
	const services = filter && await get("internal/ui/services?filter=" + encodeURIComponent(filter), signal);

	return new Map((services || []).map(({ Name, Nodes }) => [Name, Nodes.length]));
}

/**
 * renew() is to be called when the search or the services change, and calls redraw() once the servers have answered.
 * @param {AbortSignal} signal
 * @param {() => void} redraw
 */
export function addressSearch(signal, redraw) {
	/** @type {Map<string, Map<string, number>>} */
	let found = new Map();

	const load = loader(signal, async () => {
		found = new Map(await Promise.all(addressWords().map(async (word) =>
			/** @type {const} */ ([word, await countsRead(word, signal)]))));
		redraw();
	});
	/** Returns the words of the search at which a service or one of its sidecars runs. */
	const wordsOf = (/** @type {Rated} */ { Name, sidecars }) =>
		addressWords().filter((word) => [Name, ...sidecars].some((name) => found.get(word)?.has(name)));

	/**
	 * Says why a service was found, with a link to its instances at that address.
	 * @param {Rated} service
	 */
	function reasons(service) {
		return wordsOf(service).map((word) => {
			const size = found.get(word)?.get(service.Name), instances = count(size ?? 0, "instance", "个实例");

			return h("div", h("small", size ? h("a", { href: href("services", service.Name) + "?search=" + encodeURIComponent(word) },
				t(`${instances} at ${word}`, `${word} 上有 ${instances}`)) : t(`a sidecar at ${word}`, `${word} 上有边车`)));
		});
	}

	return { wordsOf, reasons, renew: () => addressWords().length > 0 && load(),
		isPending: () => addressWords().some((word) => !found.has(word)) };
}
