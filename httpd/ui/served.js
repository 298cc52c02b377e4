/* Says which servers configure the proxies that have no agent, and what is wrong with these proxies. */
import { get, remote } from "./api.js";
import { grouped } from "./catalog.js";
import { h, patch } from "./dom.js";
import { poll } from "./live.js";
import { gossipCheck } from "./runners.js";
import { number, t } from "./text.js";
import { notice } from "./widgets.js";

/**
 * @typedef {import("./instances.js").Instance} Instance
 * @typedef {{ Node: string, ID: string, Server: string, Connected: boolean, Troubles: { Kind: string, Text: string }[] }} Served
 */

const REFRESH_MS = 10000; // no stream tells where a proxy connects
const NAMES_SHOWN = 5;
const TROUBLES_SHOWN = 5;

/** @param {Served[]} rows */
function names(rows) {
	const shown = rows.slice(0, NAMES_SHOWN).map(({ Node, ID }) => t(`${ID} on ${Node}`, `${Node} 上的 ${ID}`));
	const more = number(rows.length - shown.length);

	return shown.join(t(", ", "、")) + (rows.length > shown.length ? t(` and ${more} more`, ` 及另外 ${more} 个`) : "");
}

/** @param {Served[]} rows */
function serversLine(rows) {
	const servers = [...grouped(rows, (/** @type {Served} */ row) => row.Server)]
		.map(([server, own]) => `${server} (${number(own.length)})`).sort();

	return rows.length > 0 && h("p.quiet",
		t("Proxies without an agent are configured by ", "所在节点未运行代理的网格代理由以下服务器配置："), servers.join(t(", ", "、")));
}

/**
 * @param {Served[]} rows
 * @param {string} silent the servers that have not answered
 */
function unservedNotice(rows, silent) {
	return rows.length > 0 && notice("warning",
		h("p", h("strong", silent ? t("These proxies are not connected to any server that responded: ", "以下网格代理未连接到任何已响应的服务器：") :
			t("These proxies are not connected to any server: ", "以下网格代理未连接到任何服务器：")), names(rows)),
		h("p", silent ? t(`Could not ask ${silent} which proxies are connected there.`, `无法向 ${silent} 查询有哪些网格代理与其连接。`) :
			t("A proxy that is not connected gets no updates of instances, intentions or certificates. Check the log of its consul-dataplane.",
				"未连接的网格代理收不到实例、意图和证书的更新。请查看其 consul-dataplane 的日志。")));
}

/** @param {Served[]} rows */
function troubleNotices(rows) {
	const troubles = rows.flatMap((row) => row.Troubles.map(({ Kind, Text }) => ({ ...row, text: `${Kind}: ${Text}` })));

	return [...grouped(troubles, (/** @type {{ text: string }} */ row) => row.text)].slice(0, TROUBLES_SHOWN)
		.map(([text, own]) => notice("warning", h("p", h("strong", names(own))), h("p", text)));
}

/**
 * Returns the `notices` for the proxies of a service, which keep themselves up to date.
 * show() sets the instances that are on the page.
 * @param {string} name
 * @param {AbortSignal} signal
 */
export function servedFollow(name, signal) {
	const notices = h("div.stack.served");
	/** @type {Set<string>} */
	let shown = new Set(); // the nodes and IDs of the proxies that have no agent

	const refresh = poll(signal, REFRESH_MS, async () => {
		/** @type {{ Proxies: Served[], Silent: string[] } | null} */
		const told = shown.size > 0 && !remote() ? await get("internal/why/proxies?service=" + encodeURIComponent(name), signal) : null;
		const rows = told?.Proxies.filter(({ Node, ID }) => shown.has(JSON.stringify([Node, ID]))) ?? [];

		patch(notices, serversLine(rows.filter((row) => row.Connected)),
			unservedNotice(rows.filter((row) => !row.Connected), told?.Silent.join(", ") ?? ""), troubleNotices(rows));
	});

	/** @param {Instance[]} instances */
	function show(instances) {
		const before = [...shown].join();

		shown = new Set(instances.flatMap((row) => [row, ...row.Sidecars ?? []])
			.filter(({ Service, Checks }) => Service.Kind && !gossipCheck(Checks))
			.map(({ Node, Service }) => JSON.stringify([Node.Node, Service.ID])));
		if ([...shown].join() !== before)
			refresh();
	}

	return { notices, show };
}
