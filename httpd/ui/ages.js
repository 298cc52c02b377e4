/* Finds out from the kept changes since when each check has had its status. */
import { stream } from "./live.js";

function idOf(check) {
	return JSON.stringify([check.Node, check.CheckID]).toLowerCase();
}

/*
 * Follow the checks that `selection` picks, such as { service: "web" }. The
 * result's since(check) returns a time, or undefined if it is no longer kept.
 * A `timeline` (timeline.js) gets the same lines, and those of the instances.
 */
export function checkAges(selection, signal, onChange, timeline) {
	const turns = new Map();
	let isReady = false;

	const query = () => {
		isReady = false;
		timeline?.restart();
		return "kind=check&past&" + (timeline ? "kind=service&writers&" : "") + new URLSearchParams(selection);
	};

	stream(signal, query, (changes) => {
		timeline?.take(changes);
		/* A node's check is told as new with each new instance on the node. */
		for (const { Kind, Old, New, Index, Time } of changes)
			if (Kind === "check" && New && (Old ? Old.Status !== New.Status : New.CreateIndex === Index))
				turns.set(idOf(New), { status: New.Status, time: Time });
		if (isReady)
			onChange();
	}, () => {
		isReady = true;
		onChange();
	}, (line) => line.Kind === "ready" || line.Action && !line.Initial);
	return {
		since(check) {
			const turn = turns.get(idOf(check));

			return turn?.status === check.Status ? turn.time : undefined;
		},
	};
}
