/* Commands under the name by which the agent was started, as in common/base/called.h. */

export const PROGRAM = document.querySelector("meta[name=program]")?.getAttribute("content") ?? "proconsul";

const QUOTED = /(?<=^|[ =$])'(?:'\\''|[^'])*'?/;
const COMMAND = /(?<=^|[ \n`"(])(proconsul)(?= (?!servers\b|for\b)[a-z])/;
const PAGE = /(?<=^|[ \n`"(])(?:proconsul[-.]([a-z.-]+)|(gossipd|raftd|catalogd|healthd|httpd|dnsd))\([1578]\)/;
const ANY = new RegExp([QUOTED, COMMAND, PAGE].map(({ source }) => source).join("|"), "g");

/**
 * Returns the Advice of a status with the name in it. Words in a shell's quotes are the names of users, and stay.
 * Manual pages always become `help`, since the reader's machine may have no manual.
 * @param {string} advice
 */
export function reword(advice) {
	return advice.replace(ANY, (whole, command, page, daemon) =>
		command ? PROGRAM : page ?? daemon ? `\`${PROGRAM} help ${page ?? daemon}\`` : whole);
}
