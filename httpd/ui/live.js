/*
 * Keeps views up to date from /v1/changes, and says at the top of the page
 * when they are not. Everything here ends with the view's signal.
 */
import { cluster, send } from "./api.js";
import { h, patch } from "./dom.js";
import { t } from "./text.js";

const BREATH_MS = 200; // between blocking reads
const RETRY_MS = 1000;
const POLL_MS = 5000; // under servers that have no stream
const SILENCE_MS = 40000; // a stream sends a line every 15 s

const faults = new Map();

/* Returns a function that shows a fault or, without one, takes it back. */
function reporter(signal) {
	const report = (error) => {
		if (error && !signal.aborted)
			faults.set(report, error.message);
		else
			faults.delete(report);
		patch(document.getElementById("faults"),
			!cluster.hasLeader && h("p", t(
				"No cluster leader. This page may be out of date, and changes will fail.",
				"集群没有领导者。内容可能已过时，且无法修改。")),
			[...new Set(faults.values())].map((text) => h("p", text)));
	};

	signal.addEventListener("abort", () => report());
	return report;
}

/* Wait that long, and until the tab is visible. */
async function pause(ms) {
	await new Promise((done) => { setTimeout(done, ms); });
	if (document.hidden)
		await new Promise((done) => {
			document.addEventListener("visibilitychange", done, { once: true });
		});
}

/* Browsers allow six connections to a host, so a hidden tab gives up its own. */
async function streamRead(query, signal, onLines) {
	const own = new AbortController(), end = () => own.abort();
	let rest = "", timer;

	signal.addEventListener("abort", end, { signal: own.signal });
	document.addEventListener("visibilitychange", end, { signal: own.signal });
	try {
		const response = await send("changes?" + query + "&progress", { signal: own.signal });
		const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();

		for (;;) {
			const { value } = await reader.read().catch(() => ({}));

			if (value === undefined)
				return;
			const lines = (rest + value).split("\n");

			clearTimeout(timer);
			timer = setTimeout(end, SILENCE_MS);
			rest = lines.pop();
			onLines(lines.filter(Boolean).map((line) => JSON.parse(line)));
		}
	} catch (error) {
		if (!own.signal.aborted)
			throw error;
	} finally {
		end();
	}
}

/*
 * Pass the changes that `query` selects to onChanges(), several at a time.
 * onGap() is called whenever some may have been missed, so that the view must
 * be read again. `query` may be a function, which is asked at each connection.
 * `isWanted` picks other lines than the changes, for a view that keeps a copy.
 */
export async function stream(signal, query, onChanges, onGap, isWanted = (line) => line.Action && !line.Initial) {
	const report = reporter(signal);
	let isStalled = false;
	const take = (lines) => {
		const changes = lines.filter((line) => line.Kind !== "progress" && line.Kind !== "stalled" && isWanted(line));
		const isReady = lines.some((line) => line.Kind === "ready"), last = lines.at(-1);

		if (changes.length > 0)
			onChanges(changes);
		if (last && (isReady || isStalled || last.Kind === "stalled")) {
			isStalled = last.Kind === "stalled";
			report(isStalled && new Error(t(
				"The agent is not receiving updates from the servers. This page may be out of date.",
				"代理无法从服务器获取变更。内容可能已过时。")));
		}
		if (isReady)
			onGap();
	};

	while (!signal.aborted) {
		try {
			await streamRead(query.call ? query() : query, signal, take);
			await pause(RETRY_MS);
		} catch (error) {
			report(error.status !== 501 && cluster.hasLeader && error);
			await pause(error.status ? POLL_MS : RETRY_MS);
			if (error.status === 501)
				onGap();
		}
	}
}

/*
 * Returns a function that runs load(), and shows its errors. Runs do not
 * overlap, and take at most a third of the time however often they are asked for.
 */
export function loader(signal, load) {
	const report = reporter(signal);
	let isWanted = false, isBusy = false;

	return async function run() {
		isWanted = true;
		while (isWanted && !isBusy && !signal.aborted) {
			const begun = performance.now();

			isWanted = false;
			isBusy = true;
			const error = await load().then(() => null, (failure) => failure);
			const mayPass = error && !(error.status < 500);

			report(error);
			isWanted ||= mayPass;
			if (error?.status === 403)
				addEventListener("login-renewed", run, { once: true, signal });
			await pause(mayPass ? RETRY_MS : Math.min(2 * (performance.now() - begun), POLL_MS));
			isBusy = false;
		}
	};
}

/* Run load() now and after each change that `query` selects. Returns its loader. */
export function follow(signal, query, load) {
	const run = loader(signal, load);

	run().then(() => stream(signal, query, run, run));
	return run;
}

/* Run load() now and then every `ms`, for what no stream tells. Returns its loader. */
export function poll(signal, ms, load) {
	const run = loader(signal, load);
	const again = () => signal.aborted || run().then(() => pause(ms)).then(again);

	again();
	return run;
}

/* Pass the answer for `path` to onAnswer() now and whenever it changes, by blocking reads. */
export async function watch(signal, path, onAnswer) {
	const report = reporter(signal);
	let index = 0;

	while (!signal.aborted) {
		try {
			const response = await send(`${path}?stale&wait=30s&index=${index}`, { signal });
			const fresh = response.headers.get("X-Consul-Index"), answer = await response.json();

			if (fresh !== index)
				onAnswer(answer);
			index = fresh;
			report();
			await pause(BREATH_MS);
		} catch (error) {
			index = 0;
			report(error);
			await pause(error.status ? POLL_MS : RETRY_MS);
		}
	}
}
