/* The dialog of every action. It shows the same as curl and as a command. */
import { ask, encode, remote, token, urlOf } from "./api.js";
import { h, patch } from "./dom.js";
import { failureText, renewalOffer } from "./login.js";
import { PROGRAM, t } from "./text.js";
import { announce, button, copyable, notice } from "./widgets.js";

/* Returns a word as the shell needs it. Control characters would act when they are pasted, so they are escaped. */
export function quote(word) {
	const octal = (text) => Array.from(new TextEncoder().encode(text), (byte) => "\\" + byte.toString(8).padStart(3, "0")).join("");

	if (/[^\P{Cc}\t\n\r]/u.test(word))
		return `$'${String(word).replaceAll("\0", "\\x00").replace(/[\p{Cc}'\\]/gu, octal)}'`;
	return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${String(word).replaceAll("'", "'\\''")}'`;
}

export function base64(bytes) {
	return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

/* `url` may stand for `path`, if another agent is meant. The token is never shown. */
export function curl({ method = "GET", path, url = urlOf(path), body }) {
	const isBytes = body instanceof Uint8Array;

	return [isBytes && `echo ${quote(base64(body))} | base64 -d |`, "curl",
		method !== "GET" && "-X " + method,
		token() && '-H "X-Consul-Token: $CONSUL_HTTP_TOKEN"', quote(url),
		isBytes ? "--data-binary @-" : body && "--data-raw " + quote(encode(body)),
	].filter(Boolean).join(" ");
}

/* cli("kv delete", "-recurse", key) leaves out words that are false or undefined. */
export function cli(command, ...words) {
	return [PROGRAM, command, ...[remote() ? "-datacenter=" + remote() : false, ...words.flat()]
		.filter((word) => (word ?? false) !== false).map(quote)].join(" ");
}

/* Returns one or several requests, and a command line, ready to copy. A secret would stay in the shell's history. */
export function equivalents(requests, command) {
	if ([requests].flat().some((request) => request.hasSecret))
		return [];
	return [copyable("curl", [requests].flat().map(curl).join("\n")),
		command && copyable(t("Command line", "命令行"), command)];
}

/* Open a dialog, which Escape closes. Returns its element. */
export function dialog(title, ...children) {
	const box = h("dialog", { "aria-label": title, onclose: () => box.remove() },
		h("h2", title), renewalOffer(), children);
	let hasHadClick = false;

	/* The dialog may have opened between the two halves of a double click, and the second is not meant for it. */
	box.addEventListener("click", (event) => {
		hasHadClick ||= event.detail <= 1;
		if (!hasHadClick) {
			event.preventDefault();
			event.stopPropagation();
		}
	}, { capture: true });
	/* In a checkbox or a search field, Enter would submit the form. */
	box.addEventListener("keydown", (event) => {
		if (event.key === "Enter" && event.target.matches("[type=checkbox], [type=search]"))
			event.preventDefault();
	});
	document.body.append(box);
	box.showModal();
	return box;
}

/* Open a dialog that asks nothing. */
export function tell(title, ...content) {
	const box = dialog(title, h("div.stack", content,
		h("div.row.end", button(t("Close", "关闭"), () => box.close()))));
}

/* A button for an action that must read before it can ask. It shows what open() throws. */
export function readingButton(text, open, look) {
	let isBusy = false;

	return button(text, async () => {
		if (isBusy)
			return;
		isBusy = true;
		await open().catch(async (error) => tell(text, notice("critical", await failureText(error))));
		isBusy = false;
	}, look);
}

async function askInTurn(requests) {
	let answer;

	for (const request of [requests].flat())
		answer = await ask(request.path, request);
	return answer;
}

/*
 * Ask before acting. An error and its `details` stay in the dialog, with what was typed.
 * `values` are those of the named controls in `content`.
 *
 * request(values)        returns { method, path, body, hasSecret } or a list of
 *                        them, or throws what is wrong
 * command(values)        returns the command line, if there is one
 * run(requests, values)  replaces sending the requests one after another
 * then(answer, values)   is called after a success, and `done` is announced
 */
export function action({ title, content, verb, isDangerous, request, command, run = askInTurn, done, then }) {
	const same = h("div.stack"), fault = h("div.stack", { role: "alert" });
	const submit = h("button", { class: isDangerous ? "primary danger" : "primary" }, verb);
	const form = h("form.stack", content, fault,
		h("div.row.end", button(t("Cancel", "取消"), () => form.parentNode.close()), submit), same);
	const box = dialog(title, form);
	const read = () => Object.fromEntries(new FormData(form));

	form.oninput = () => {
		try {
			patch(same, equivalents(request(read()), command?.(read())));
		} catch {
			patch(same); // submitting shows the error
		}
	};
	form.onsubmit = async (event) => {
		const values = read();
		let answer;

		event.preventDefault();
		submit.disabled = true;
		try {
			answer = await run(request(values), values);
		} catch (error) {
			const failure = notice("critical", await failureText(error));

			if (box.open)
				fault.replaceChildren(failure, error.details ?? "");
			else
				tell(title, failure, error.details);
			if (error.details)
				fault.scrollIntoView({ block: "nearest" });
			return;
		} finally {
			submit.disabled = false;
		}
		box.close();
		if (done)
			announce(done);
		then?.(answer, values);
	};
	form.oninput();
	return box;
}
