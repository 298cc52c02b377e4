/*
 * The fields of a form that edits an object of the API. A write replaces the whole object, so
 * the form sends back all that was not edited: members that it does not know, and the exact
 * values of untouched fields, which a control may have shown only roughly.
 */
import { h } from "./dom.js";

/* The servers set these members themselves. A secret must also stay out of the curl call that the dialog shows. */
const DERIVED = ["SecretID", "Hash", "Precedence", "CreateIndex", "ModifyIndex", "CreateTime", "CreatedAt", "UpdatedAt"];

/**
 * Returns the text of the controls with this name, one on each line. A checkbox counts if it is ticked.
 * @param {Element} element
 * @param {string} name
 */
function textOf(element, name) {
	const controls = /** @type {NodeListOf<HTMLInputElement>} */ (element.querySelectorAll(`[name="${name}"]`));

	return [...controls].filter(({ type, checked }) => type !== "checkbox" || checked).map(({ value }) => value).join("\n");
}

/**
 * Set the member at a path such as "Service.Tags", or remove it if the value is empty.
 * @param {Record<string, any>} object
 * @param {string} path
 * @param {any} value
 */
function memberSet(object, path, value) {
	const names = path.split("."), [last] = names.splice(-1);

	if (value && value.length !== 0)
		names.reduce((part, name) => part[name] ??= {}, object)[last] = value;
	else
		delete names.reduce((part, name) => part?.[name], object)?.[last];
}

/**
 * Returns the `element` that holds the controls, and read(), which returns the object to send.
 * @param {object | undefined} old the stored object, unless a new one is being made
 * @param {unknown} content the controls, each with the path of its member as its name
 * @param {Record<string, (text: string) => unknown>} readers for each path, turns the text into the member, or throws
 */
export function objectForm(old, content, readers) {
	const element = h("div.stack", content);
	const shown = new Map(Object.keys(readers).map((path) => [path, textOf(element, path)]));

	function read() {
		/** @type {Record<string, any>} */
		const object = structuredClone(old ?? {});

		for (const name of DERIVED)
			delete object[name];
		for (const [path, reader] of Object.entries(readers)) {
			const text = textOf(element, path);

			if (!old || text !== shown.get(path))
				memberSet(object, path, text && reader(text));
		}
		return object;
	}

	return { element, read };
}
