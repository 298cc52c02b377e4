/*
 * Makes and updates elements. Strings always become text nodes, so nothing
 * that users have written can turn into markup.
 */

const SVG_NAMES = new Set(["svg", "g", "path"]);

const handlers = new WeakMap(); // element -> { onclick: function, ... }

function nodesOf(children) {
	return children.flat(Infinity)
		.filter((child) => child || child === 0)
		.map((child) => child instanceof Node ? child : new Text(child));
}

/*
 * h("a.quiet", { href, onclick }, "text", ...) returns an element. Attributes
 * are optional. Attributes and children that are false, null or undefined are
 * left out, and lists of children may be nested.
 */
export function h(selector, ...children) {
	const [name, ...classes] = selector.split(".");
	const node = SVG_NAMES.has(name) ? document.createElementNS("http://www.w3.org/2000/svg", name) :
		document.createElement(name);
	const own = {};
	const attributes = children[0]?.constructor === Object ? children.shift() : {};

	for (const [key, value] of Object.entries(attributes)) {
		if (key.startsWith("on"))
			node[key] = own[key] = value;
		else if ((value ?? false) !== false)
			node.setAttribute(key, value === true ? "" : value);
	}
	if (classes.length > 0)
		node.classList.add(...classes);
	handlers.set(node, own);
	for (const child of nodesOf(children))
		node.append(child);
	return node;
}

function morph(old, fresh) {
	if (old instanceof Text) {
		if (old.data !== fresh.data)
			old.data = fresh.data;
		return;
	}
	for (const name of old.getAttributeNames())
		if (!fresh.hasAttribute(name) && name !== "open")
			old.removeAttribute(name);
	for (const { name, value } of fresh.attributes) {
		if (name === "style")
			old.style.cssText = value; // the CSP forbids the attribute
		else if (old.getAttribute(name) !== value)
			old.setAttribute(name, value);
	}
	for (const key in { ...handlers.get(old), ...handlers.get(fresh) })
		old[key] = fresh[key];
	handlers.set(old, handlers.get(fresh));
	if (old.type === "checkbox")
		old.checked = fresh.checked;
	patch(old, [...fresh.childNodes]);
}

/* Returns nodes by identity: tag, data-key, and the number of equals before. */
function identify(nodes) {
	const counts = new Map();

	return new Map(nodes.map((node) => {
		const kind = node.nodeName + " " + node.dataset?.key;

		counts.set(kind, (counts.get(kind) ?? 0) + 1);
		return [kind + " " + counts.get(kind), node];
	}));
}

/*
 * Make the children of `parent` look like these, and keep the elements that
 * are there, with their focus and selection. The given elements may be thrown
 * away, so a list, an editor or a search field belongs outside of `parent`.
 */
export function patch(parent, ...children) {
	const olds = identify([...parent.childNodes]);
	const wanted = identify(nodesOf(children));

	for (const [id, old] of olds)
		if (!wanted.has(id))
			old.remove();
	let next = parent.firstChild;

	for (const [id, fresh] of wanted) {
		const node = olds.get(id) ?? fresh;

		if (node !== fresh)
			morph(node, fresh);
		if (node === next)
			next = next.nextSibling;
		else
			parent.insertBefore(node, next);
	}
}
