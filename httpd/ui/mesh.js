/* What the two views of the service mesh share. */
import { h } from "./dom.js";
import { list } from "./list.js";
import { follow } from "./live.js";
import { href, parameter } from "./place.js";
import { t } from "./text.js";
import { heading, search, tabs } from "./widgets.js";

const TITLES = { intention: t("Intentions", "意图"), config: t("Configuration entries", "配置条目") };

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
	/* Intentions are shown as entries too. */
	follow(signal, kind === "config" ? "kind=config&kind=intention" : "kind=intention", async () => {
		all = await load() ?? [];
		draw();
	});
}
