/* Finds services by the addresses of their instances. The list of services has no addresses, so the servers are asked. */
import { get } from "./api.js";
import { h } from "./dom.js";
import { loader } from "./live.js";
import { href, parameter } from "./place.js";
import { count, t } from "./text.js";

/** @typedef {import("./instances.js").Rated} Rated */

/**
 * Reads a word such as HOST, HOST:PORT, [HOST]:PORT, :PORT, PORT or a URL. Returns the port and a regular expression
 * for the host, either of which may be empty, or undefined if the word is no address. A whole IP address must be equal,
 * so that 10.0.0.1 does not find 10.0.0.12. The expression has no character that is special in a filter's strings.
 * @param {string} word
 */
function addressOf(word) {
	const text = word.replace(/^\w+:\/\/([^/]*).*/, "$1").replace(/^\d{2,5}$/, ":$&");
	const [, host = "", port = ""] = text.match(/^\[([\w.:-]*)\]?:?(\d{0,5})$/) ?? text.match(/^([\w.-]*):(\d{0,5})$/) ??
		text.match(/^(?=.*[.:])([\w.:-]{2,})$/) ?? [];
	const part = host.replaceAll(".", "[.]"), isWhole = /^\d+(\.\d+){3}$/.test(host) || text.includes("]");

	return host || port ? { pattern: host && isWhole ? `^${part}$` : part, port } : undefined;
}

/** Returns the words of the search that may be addresses. */
function addressWords() {
	return parameter("search").split(/\s+/).filter(addressOf);
}

/*
 * The next two functions must agree, since the first counts the instances that the second lists.
 * An instance without an address has that of its node.
 */

/** @param {string} word */
function filterOf(word) {
	const { pattern, port } = addressOf(word) ?? {}, test = `matches "(?i)${pattern}"`;

	return [pattern && `(Service.Address ${test} or (Service.Address == "" and Node.Address ${test}))`,
		port && "Service.Port == " + Number(port)].filter(Boolean).join(" and ");
}

/**
 * Returns whether an instance is at an address, or undefined if the word is no address.
 * @param {string} word
 * @param {import("./instances.js").Instance} instance
 */
export function isAt(word, { Node, Service }) {
	const address = addressOf(word);

	return address && new RegExp(address.pattern, "i").test(Service.Address || Node.Address || "") &&
		(!address.port || Service.Port === Number(address.port));
}

/**
 * Returns the number of instances at an address, by the name of their service.
 * @param {string} word
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, number>>}
 */
async function countsRead(word, signal) {
	/** @type {import("./instances.js").Summary[] | null} */
	const services = await get("internal/ui/services?filter=" + encodeURIComponent(filterOf(word)), signal);

	return new Map(services?.map(({ Name, Nodes }) => [Name, Nodes.length]));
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

			return h("div", h("small", size ? h("a", { href: href("services", service.Name) + "?address=" + encodeURIComponent(word) },
				t(`${instances} at ${word}`, `${word} 上有 ${instances}`)) : t(`a sidecar at ${word}`, `${word} 上有边车`)));
		});
	}

	return { wordsOf, reasons, renew: () => addressWords().length > 0 && load(),
		isPending: () => addressWords().some((word) => !found.has(word)) };
}
