/*
 * Keeps views up to date from /v1/changes, and says at the top of the page
 * when they are not. Everything here ends with the view's signal.
 */
import { NO_ANSWER, cluster, send } from "./api.js";
import { h, patch } from "./dom.js";
import { t } from "./text.js";

const BREATH_MS = 200; // between blocking reads
const RETRY_MS = 1000;
const POLL_MS = 5000; // under servers that have no stream
const PROBE_S = 5; // of silence, after which the agent is asked
const LOST_S = 13;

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
				"集群没有领导者。本页面的内容可能已过时，且修改将会失败。")),
			[...new Set(faults.values())].map((text) => h("p", text)));
	};

	signal.addEventListener("abort", () => report());
	addEventListener("login-renewed", () => report(), { signal });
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

/*
 * Say so when nothing at all has come from the agent for too long, and fire the event "agent-contact" when that
 * changes. This counts seconds instead of reading the clock, so a hidden tab or a browser that stood still adds none.
 */
export async function agentWatch() {
	const report = reporter(new AbortController().signal);
	let probe;

	for (;;) {
		await pause(1000);
		const seconds = ++cluster.quietSeconds;

		/* The empty name is the agent's own datacenter, whichever is shown. */
		if (seconds >= PROBE_S)
			probe ??= send("status/leader?dc=").catch(() => {}).then(() => { probe = undefined; });
		if (cluster.isLost !== (seconds >= LOST_S)) {
			cluster.isLost = !cluster.isLost;
			report(cluster.isLost && new Error(NO_ANSWER));
			dispatchEvent(new Event("agent-contact"));
		}
	}
}

/*
 * Browsers allow six connections to a host, so a hidden tab gives up its own.
 * A stream that breaks off is no fault, since proxies cut long requests.
 */
async function streamRead(query, signal, onLines) {
	const own = new AbortController(), end = () => own.abort(), decoder = new TextDecoder();
	let rest = "", hasBegun = false;
	const onBytes = (bytes) => {
		const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");

		hasBegun = true;
		rest = lines.pop();
		onLines(lines.filter(Boolean).map((line) => JSON.parse(line)));
	};

	signal.addEventListener("abort", end, { signal: own.signal });
	document.addEventListener("visibilitychange", end, { signal: own.signal });
	try {
		await send("changes?" + query + "&progress", { signal: own.signal, onBytes });
	} catch (error) {
		if (!own.signal.aborted && !(hasBegun && error.isUnanswered))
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
				"代理未收到服务器的更新。本页面的内容可能已过时。")));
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
