/* The address of the page: /ui/DATACENTER/SECTION/PATH...?QUERY. */

/* httpd links the files in a folder ~HASH/ below the root, to have them cached. */
export const root = new URL(".", import.meta.url).pathname.replace(/~\w+\/$/, "");

/* `home` is the agent's datacenter, and `shown` that of the address. */
export const datacenters = { home: "", shown: "", all: [] };

/* href("services", name) returns the address of a view. */
export function href(...path) {
	return root + [datacenters.shown, ...path].map(encodeURIComponent).join("/");
}

/* Show another view or, without an address, the same one anew. */
export function go(address) {
	if (address)
		history.pushState(null, "", address);
	dispatchEvent(new Event("popstate"));
}

export function parameter(name) {
	return new URLSearchParams(location.search).get(name) ?? "";
}

/* Note a part of the view's state in the address. */
export function setParameter(name, value) {
	const address = new URL(location);

	if (value)
		address.searchParams.set(name, value);
	else
		address.searchParams.delete(name);
	history.replaceState(null, "", address);
}
