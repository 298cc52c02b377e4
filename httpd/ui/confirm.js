/*
 * The dialog of every destructive action. It lists all that the action changes, and reads all of it
 * again before the first write. If anything differs, it shows the difference and writes nothing.
 * Otherwise it writes in batches, and stops at the first that fails or when it is closed.
 */
import { action, readingButton, tell } from "./action.js";
import { ask } from "./api.js";
import { mark, rowList } from "./confirm_list.js";
import { difference } from "./diff.js";
import { h, patch } from "./dom.js";
import { number, t } from "./text.js";
import { announce } from "./widgets.js";

/**
 * A row's `state` must be the same at the confirmation as when it was shown. A row that `isBulky` fits no command line.
 * @typedef {import("./confirm_list.js").Row & { state: string, isBulky?: boolean }} Row
 * @typedef {{ method: string, path: string, body?: unknown }} Write
 * @typedef {Record<string, string>} Values those of the named controls in the dialog
 * @typedef {{ request: Write, rows: Row[], send?: () => Promise<unknown> }} Batch its `rows` are done once it has succeeded
 * @typedef {{ nothing: string, why?: unknown }} Nothing the title and the text if there is nothing to do
 */

/**
 * The functions get the rows that are not left out.
 * @template {Row} R
 * @typedef {object} Plan
 * @property {R[]} rows
 * @property {string} verb
 * @property {(rows: R[]) => string} title
 * @property {(rows: R[]) => unknown} content
 * @property {(rows: R[], values: Values) => Batch[]} batches
 * @property {(rows: R[], values: Values) => string | false} [command]
 * @property {(shown: R, fresh: R) => unknown} [difference] replaces the difference of the two states
 * @property {(rows: R[]) => string} done is announced after a success
 * @property {(rows: R[]) => void} [onDone]
 * @property {boolean} [mayOmit] gives each row a checkbox
 * @property {boolean} [isHarmless] if nothing is lost
 */

/**
 * @template {Row} R
 * @typedef {() => Promise<Plan<R> | Nothing>} PlanRead
 */

const COMMAND_ROWS = 256;
/* These members of an object are not compared. The first change by themselves, and the others are secret, and hidden in some answers. */
const UNCOMPARED = ["CreateIndex", "ModifyIndex", "Hash", "Status", "UpdatedAt", "SecretID", "Token", "PrivateKey"];

/**
 * Returns a row for each thing that differs between the two lists.
 * @template {Row} R
 * @param {Plan<R>} plan
 * @param {R[]} shown
 * @param {R[]} fresh
 */
function differences(plan, shown, fresh) {
	const [before, after] = [shown, fresh].map((rows) => new Map(rows.map((row) => [row.name, row])));

	return [...new Set([...before.keys(), ...after.keys()])].flatMap((name) => {
		const old = before.get(name), now = after.get(name);

		if (!old || !now)
			return { name, marks: () => old ? mark(t("no longer affected", "不再涉及")) : mark(t("now affected too", "新涉及"), "warning") };
		return old.state === now.state ? [] : { name, marks: () => mark(t("changed", "已更改"), "warning"),
			detail: () => plan.difference?.(old, now) ?? difference(old.state, now.state) };
	});
}

/**
 * Returns an error whose `details` list these rows.
 * @param {string} message
 * @param {import("./confirm_list.js").Row[]} rows
 */
function listingError(message, rows) {
	return Object.assign(new Error(message), { details: rowList(rows, message) });
}

/** @template {Row} R */
class Confirmation {
	/**
	 * @param {Plan<R>} plan
	 * @param {PlanRead<R>} planRead
	 * @param {Set<string>} omitted the names of the rows that are left out, which stay so at the next comparison
	 */
	constructor(plan, planRead, omitted) {
		this.plan = plan;
		this.planRead = planRead;
		this.omitted = omitted;
		/** @type {Set<string>} the names of the rows that are written. After a failure, confirming again goes on with the rest. */
		this.written = new Set();
		this.hasSent = false;
		this.about = h("div.stack");
		this.remark = h("p.quiet");
		this.progress = h("progress", { hidden: true, "aria-label": t("Progress", "进度") });
		this.again = readingButton(t("Compare again", "重新比较"), () => confirmAsk(planRead, this.box, omitted), "small");
		this.again.hidden = !plan.mayOmit;
		this.list = rowList(plan.rows, t("What will be changed", "将被更改的内容"), plan.mayOmit ? omitted : undefined);
		this.list.addEventListener("change", () => plan.mayOmit && this.draw());
		this.hint = h("p.quiet", { role: "status" });
		this.box = this.open();
		this.draw();
	}

	/** @returns {HTMLDialogElement} */
	open() {
		const { plan } = this;

		return action({ title: plan.title(plan.rows), verb: plan.verb, isDangerous: !plan.isHarmless,
			content: [this.about, this.list, h("div.row.again", this.hint, this.again), this.remark, this.progress],
			request: (/** @type {Values} */ values) => this.requestsShow(values),
			command: (/** @type {Values} */ values) => plan.command?.(this.commanded(), values),
			run: (/** @type {unknown} */ _, /** @type {Values} */ values = {}) => this.run(values).finally(() => {
				this.again.hidden = this.list.inert = false;
				this.progress.hidden = true;
			}),
			done: undefined,
			then: () => {
				const rows = plan.rows.filter(({ name }) => this.written.has(name));

				announce(plan.done(rows));
				plan.onDone?.(rows);
			} });
	}

	/** @param {R[]} rows */
	chosen(rows = this.plan.rows) {
		return rows.filter(({ name, isBarred }) => !isBarred && !this.omitted.has(name));
	}

	/** @param {R[]} rows */
	pending(rows = this.plan.rows) {
		return this.chosen(rows).filter(({ name }) => !this.written.has(name));
	}

	commanded() {
		return this.pending().slice(0, COMMAND_ROWS).filter(({ isBulky }) => !isBulky);
	}

	draw() {
		const { plan } = this, rows = this.chosen();
		const [left, all] = [plan.rows.length - rows.length, plan.rows.length].map(number);

		patch(this.box.querySelector("h2"), this.box.ariaLabel = plan.title(rows));
		patch(this.about, plan.content(rows));
		patch(this.hint, rows.length < plan.rows.length ? t(`Left out: ${left} of ${all}.`, `已排除 ${left} 个，共 ${all} 个。`) :
			plan.mayOmit && rows.length > 1 && t("To leave one out, clear its checkbox.", "如需排除某一项，请取消勾选。"));
	}

	/**
	 * Returns the requests that are shown as commands.
	 * @param {Values} values
	 */
	requestsShow(values) {
		const rows = this.commanded(), total = this.pending().length, isShort = rows.length < total;
		const requests = this.plan.batches(rows, values).map(({ request }) => request);

		patch(this.remark, requests.length > 1 &&
			t("This takes several requests. If one fails, the rest are not sent. ", "此操作需要多个请求，遇到失败即停止。"),
		isShort && t(`To stay short, the commands below cover only ${rows.length} of the ${number(total)} changes.`,
			`下方命令仅包含 ${number(total)} 项更改中的 ${rows.length} 项。`));
		return requests;
	}

	/** @param {Values} values */
	async run(values) {
		const rows = this.pending();

		if (rows.length === 0)
			throw new Error(t("Nothing was changed, because everything is left out.", "未做任何更改，因为所有项都已被排除。"));
		this.list.inert = true;
		const batches = this.plan.batches(rows, values), fresh = await this.planRead();
		const changed = differences(this.plan, rows, "rows" in fresh ? this.pending(fresh.rows) : []);

		if (changed.length > 0)
			throw listingError(this.nothing() + t(", because these have changed since the dialog opened. To go on, press “Compare again”.",
				"，因为以下各项在对话框打开后发生了变化。如需继续，请点击“重新比较”。"), changed);
		for (const [i, { request, rows: own, send = () => ask(request.path, request) }] of batches.entries()) {
			if (!this.box.open)
				throw this.stopError(new Error(this.nothing() + t(", because the dialog was closed.", "，因为对话框已关闭。")));
			this.hasSent = true;
			Object.assign(this.progress, { hidden: i === 0, max: batches.length, value: i });
			await send().catch((error) => Promise.reject(this.stopError(error)));
			own.forEach(({ name }) => this.written.add(name));
		}
	}

	/** An earlier request may have been carried out, even if its answer was lost. */
	nothing() {
		return this.hasSent ? t("Nothing more was written", "未继续写入") : t("Nothing was written", "未写入任何内容");
	}

	/** @param {Error} error */
	stopError(error) {
		const rows = this.plan.rows.filter(({ name }) => this.written.has(name));
		const [done, all] = [rows.length, rows.length + this.pending().length].map(number);

		return rows.length === 0 ? error : listingError(error.message + "\n" +
			t(`Stopped after ${done} of ${all}. These were done:`, `已在完成 ${done}/${all} 后停止。已完成的有：`),
		rows.map(({ name, note }) => ({ name, note })));
	}
}

/**
 * @template {Row} R
 * @param {Plan<R> | Nothing} plan
 * @param {PlanRead<R>} planRead
 * @param {Set<string>} omitted
 */
function planShow(plan, planRead, omitted = new Set()) {
	return "rows" in plan ? new Confirmation(plan, planRead, omitted).box : tell(plan.nothing, plan.why);
}

/**
 * Read a plan, and ask whether to carry it out. planRead() is called again for each comparison.
 * @template {Row} R
 * @param {PlanRead<R>} planRead
 * @param {HTMLDialogElement} [previous] is replaced. If the user closes it first, nothing is asked.
 * @param {Set<string>} [omitted]
 */
export async function confirmAsk(planRead, previous, omitted) {
	const plan = await planRead();

	if (previous && !previous.open)
		return;
	previous?.close();
	planShow(plan, planRead, omitted);
}

/** @type {Nothing} */
export const GONE = { nothing: t("Nothing to remove", "无需移除"),
	why: t("It no longer exists, or your token is not allowed to read it.", "它已不存在，或令牌无权读取。") };

/** @param {object} object */
function stateOf(object) {
	return JSON.stringify(Object.fromEntries(Object.entries(object).filter(([key]) => !UNCOMPARED.includes(key))), null, 2);
}

/**
 * An action of one request. The rows that are `affected` change with the object.
 * @typedef {{ name: string, affected?: Row[], title: string, verb: string, content: unknown, request: Write,
 *   command?: string | false, done: string, onDone?: () => void }} Removal
 */

/**
 * Ask whether to remove an object that the page shows.
 * @template {object} T
 * @param {T} object
 * @param {() => Promise<T | null | undefined>} read returns the object as it is now
 * @param {(object: T) => Removal} describe
 */
export function removalAsk(object, read, describe) {
	/**
	 * @param {T} one
	 * @returns {Plan<Row>}
	 */
	function planOf(one) {
		const { name, affected = [], title, verb, content, request, command = false, done, onDone } = describe(one);

		return { rows: [{ name, state: stateOf(one) }, ...affected], batches: (rows) => [{ request, rows }],
			verb, title: () => title, content: () => content, command: () => command, done: () => done, onDone };
	}

	planShow(planOf(object), () => read().then((fresh) => fresh ? planOf(fresh) : GONE));
}
