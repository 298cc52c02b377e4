/* Says why instances that other machines have registered stay with one server, although the servers share services. */
import { get, remote } from "./api.js";
import { grouped } from "./catalog.js";
import { h, patch } from "./dom.js";
import { poll } from "./live.js";
import { isShared } from "./runners.js";
import { servedFollow } from "./served.js";
import { number, t } from "./text.js";
import { notice } from "./widgets.js";

/**
 * @typedef {import("./instances.js").Instance} Instance
 * @typedef {{ Node: string, ServiceID: string, Reason: string, Text: string, Advice: string }} Unshared
 */

const REFRESH_MS = 15000; // no stream tells who has registered an instance
const NAMES_SHOWN = 5;

/**
 * The servers send each text and advice in English. These are the Chinese ones, by the words of healthd/core/shareable.h.
 * @type {Record<string, [string, string] | undefined>}
 */
const CHINESE = {
	"no-address": ["没有地址", "DNS 会返回服务器的地址。请在注册时提供应用的 Address，或让负载均衡器设置 X-Forwarded-For。"],
	"loopback-address": ["使用回环地址", "请使用其他机器可以访问的 Address 注册。"],
	"loopback-check": ["有针对 localhost 的检查", "该检查探测的是服务器自身，而不是应用所在的机器。请在检查中填写应用的地址。"],
	"portless-check": ["有针对 Unix 套接字或缺少端口的检查", "请在检查中填写应用的地址和端口。"],
	"script-check": ["有脚本或 Docker 检查", "该检查在服务器上运行，而不是在应用所在的机器上。请改用 HTTP、TCP、gRPC 或 TTL 检查。"],
	"alias-check": ["有别名检查", "请改用其他类型的检查，或在实例所在机器的客户端代理上注册。"],
	"followed": ["有别名检查依赖它", "请注销该别名检查。之后可将 alias_node 设为该实例的新节点，重新注册此检查。"],
	"file-check": ["有来自配置文件的检查", "请将该检查从服务器的配置文件移到注册请求中。"],
	"damaged-check": ["有检查的保存文件已损坏", "请重新注册该检查。"],
	"proxy": ["是网格代理或网关", "请在其所在机器的客户端代理上注册。"],
	"sidecar": ["带有边车", "请在其所在机器的客户端代理上注册，或去掉 SidecarService。"],
};

/** @param {Unshared[]} rows all with the same reason */
function reasonNotice(rows) {
	const [{ Reason, Text, Advice }] = rows, [text, advice] = CHINESE[Reason] ?? [Text, Advice];
	const names = rows.slice(0, NAMES_SHOWN).map(({ Node, ServiceID }) => t(`${ServiceID} on ${Node}`, `${Node} 上的 ${ServiceID}`));
	const more = number(rows.length - names.length);

	return notice("warning",
		h("p", h("strong", t("Not shared: ", "未共享：")), names.join(t(", ", "、")),
			rows.length > names.length && t(` and ${more} more`, ` 及另外 ${more} 个`)),
		h("p", t(`${rows.length > 1 ? "Each instance" : "The instance"} has ${Text}, so only the server on which it was registered accepts its heartbeats and its deregistration. `,
			`实例${text}，因此只有注册它的服务器能接收其心跳和注销请求。`), t(Advice, advice)));
}

/**
 * Returns the `notices` for the instances of a service, which keep themselves up to date.
 * They include those of served.js, which depend on the same instances.
 * show() sets the instances that are on the page.
 * @param {string} name
 * @param {AbortSignal} signal
 */
export function unsharedFollow(name, signal) {
	const notices = h("div.stack.unshared"), served = servedFollow(name, signal);
	/** @type {Instance[]} */
	let own = []; // the instances that are not shared

	const refresh = poll(signal, REFRESH_MS, async () => {
		/** @type {{ Unshared: Unshared[], Silent: string[] } | null} */
		const told = own.length > 0 && !remote() ? await get("internal/why/sharing?service=" + encodeURIComponent(name), signal) : null;
		const shown = new Set(own.map(({ Node, Service }) => JSON.stringify([Node.Node, Service.ID])));
		const rows = told?.Unshared.filter(({ Node, ServiceID }) => shown.has(JSON.stringify([Node, ServiceID]))) ?? [];
		const silent = told?.Silent.filter((server) => own.some(({ Node }) => Node.Node === server)).join(", ");

		patch(notices, [...grouped(rows, (/** @type {Unshared} */ row) => row.Reason).values()].map(reasonNotice),
			silent && h("p.quiet", t(`Could not reach ${silent}, so this page might not show every instance that is registered on only one server.`,
				`无法连接 ${silent}，因此本页面可能未显示所有仅注册在一台服务器上的实例。`)));
	});

	/** @param {Instance[]} instances */
	function show(instances) {
		const signature = () => JSON.stringify(own.map(({ Node, Service }) => [Node.Node, Service.ID, Service.ModifyIndex]));
		const before = signature();

		served.show(instances);
		own = instances.filter(({ Checks }) => !isShared(Checks));
		if (signature() !== before)
			refresh();
	}

	const all = document.createDocumentFragment();

	all.append(notices, served.notices);
	return { notices: all, show };
}
