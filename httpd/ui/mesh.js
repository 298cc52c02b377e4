/* What the two views of the service mesh share. */
import { get } from "./api.js";
import { h } from "./dom.js";
import { list } from "./list.js";
import { follow } from "./live.js";
import { href, parameter } from "./place.js";
import { t } from "./text.js";
import { heading, search, tabs } from "./widgets.js";

export const INTENTIONS = "service-intentions";

const TITLES = { intention: t("Intentions", "意图"), config: t("Configuration entries", "配置条目") };

/* The list of all kinds lacks the intentions, and the servers of Consul 1.8 do not know them as a kind. */
export async function entriesRead(signal) {
	const [entries, intentions] = await Promise.all([get("config/", signal), get("config/" + INTENTIONS, signal)
		.catch((error) => /invalid config entry kind|needs proconsul/.test(error.message) ? [] : Promise.reject(error))]);

	return [...entries.filter(({ Kind }) => Kind !== INTENTIONS), ...intentions];
}

/* Show the things of one kind of /v1/changes, live. words() returns what is searched. */
export function meshShow({ main, signal }, { kind, load, actions, columns, key, words, none }) {
	let all = [];
	const rows = list({ label: TITLES[kind], columns, key, signal,
		empty: () => all.length > 0 ? t("Nothing matches.", "没有匹配项。") : none });
	const draw = () => rows.show(all.filter((row) =>
		words(row).join(" ").toLowerCase().includes(parameter("search").toLowerCase())));

	main.append(heading(t("Service mesh", "服务网格"), { actions }),
		tabs([[TITLES.intention, href("intentions"), kind === "intention"],
			[TITLES.config, href("intentions", "entries"), kind === "config"]]),
		h("div.row", search(t("Search", "搜索"), draw)), rows);
	/* Intentions are shown as entries too, and the protocols of entries decide what their permissions do. */
	follow(signal, "kind=config&kind=intention", async () => {
		all = await load() ?? [];
		draw();
	});
}
