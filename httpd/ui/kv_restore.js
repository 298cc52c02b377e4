/* Brings back the keys of a deleted folder, and changes no other key. */
import { readingButton } from "./action.js";
import { foldersAbove, namesRead } from "./kv.js";
import { pastRead, versionRead } from "./kv_past.js";
import { previewAsk } from "./kv_preview.js";
import { t } from "./text.js";

/** @typedef {import("./kv_latest.js").Version & { Action: string }} Version */

const BATCH_GAP_MS = 10000; // the longest time between two batches of one deletion

/**
 * Returns the index at which a deletion began. Many keys are deleted in batches, which follow each other at once.
 * @param {import("./kv_latest.js").Item} item
 * @param {Version} version
 * @returns {Promise<number>}
 */
export async function deletionStart(item, version) {
	/** @type {Version | undefined} */
	const earlier = version.Action === "delete" ? await versionRead(item, undefined, version.Index - 1) : undefined;

	return earlier?.Action === "delete" && earlier.Accessor === version.Accessor && earlier.ClaimedAddress === version.ClaimedAddress &&
		Date.parse(version.Time ?? "") - Date.parse(earlier.Time ?? "") <= BATCH_GAP_MS ? deletionStart(item, earlier) : version.Index;
}

/**
 * Keys that exist again are left as they are.
 * @param {string} key of the folder
 * @param {Version} version
 */
async function restoreAsk(key, version) {
	const folder = { key, isFolder: true };
	const [past] = await pastRead(folder, await deletionStart(folder, version) - 1), present = new Set(await namesRead(key));
	const entries = [...past.values()].filter(({ Key }) => !present.has(Key)).map(({ Key, Value, Flags }) => ({ Key, Value, Flags }));

	await previewAsk({ read: () => entries, verb: t("Restore", "恢复"), done: t("Restored", "已恢复"), nothing: t("Nothing to restore", "无需恢复") });
}

/**
 * Returns a button for each folder above a deleted key, from the folder that is shown downwards.
 * @param {string} shown
 * @param {Version} version
 */
export function restoreButtons(shown, version) {
	return foldersAbove(version.Key + "/").filter((/** @type {string} */ key) => key.startsWith(shown))
		.map((/** @type {string} */ key) => readingButton(t(`Restore ${key}…`, `恢复 ${key}…`), () => restoreAsk(key, version), "primary"));
}
