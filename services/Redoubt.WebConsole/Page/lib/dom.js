// Builds and updates elements. A string always becomes a text node: nothing here, or anywhere in the page, parses markup.

/**
 * @param {string} kind A tag with its classes, such as "p.muted.small".
 * @param {Record<string, string | number | boolean | undefined>} [attributes] One that is false or undefined is left out.
 * @param {Child[]} children
 */
export function h(kind, attributes = {}, ...children) {
  const [tag, ...classes] = kind.split(".");
  const element = document.createElement(tag);
  if (classes.length > 0) element.className = classes.join(" ");
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== false) setAttribute(element, name, value === true ? "" : String(value));
  }
  element.append(...nodes(children));
  return element;
}

/**
 * Gives an element these children by changing only what differs, so that focus, selection and scrolling outlast a refresh.
 * Listeners of the new children are lost, so they belong on the element itself.
 * A child with a data-key is only ever updated from one with that key, so that what is open or has the focus stays with its subject.
 * @param {Element} element
 * @param {Child[]} children
 */
export function render(element, ...children) {
  const wanted = nodes(children);
  wanted.forEach((node, index) => {
    if (keyOf(node) !== undefined) align(element, index, node);
    const present = element.childNodes[index];
    if (present === node) return;
    if (!present) element.append(node);
    else if (present.nodeName !== node.nodeName || keyOf(present) !== keyOf(node)) present.replaceWith(node);
    else if (present instanceof HTMLElement && node instanceof HTMLElement) update(present, node);
    else if (present.nodeValue !== node.nodeValue) present.nodeValue = node.nodeValue;
  });
  while (element.childNodes.length > wanted.length) element.lastChild?.remove();
}

/** @param {string} selector Of an element that index.html has. */
export function find(selector) {
  return /** @type {HTMLElement} */ (document.querySelector(selector));
}

/**
 * The link to a page.
 * @param {string} page
 * @param {URLSearchParams} [query]
 * @param {Record<string, string | number | undefined>} [changes] Undefined or empty removes a value.
 */
export function link(page, query, changes = {}) {
  const text = search({ ...Object.fromEntries(query ?? []), ...changes });
  return `#/${page}${text}`;
}

/** @param {Record<string, string | number | null | undefined>} values */
export function search(values) {
  const given = Object.entries(values).flatMap(([name, value]) => ((value ?? "") === "" ? [] : [[name, String(value)]]));
  return given.length > 0 ? `?${new URLSearchParams(given)}` : "";
}

/** @param {Node} node */
function keyOf(node) {
  return node instanceof HTMLElement ? node.dataset.key : undefined;
}

/**
 * Brings the child that has a node's key to an index, or else the node itself. Moving that child would take its focus.
 * @param {Element} element
 * @param {number} index
 * @param {Node} node
 */
function align(element, index, node) {
  const rest = [...element.childNodes].slice(index);
  const found = rest.findIndex((child) => keyOf(child) === keyOf(node));
  if (found < 0) element.insertBefore(node, rest[0] ?? null);
  else for (const child of rest.slice(0, found)) child.remove();
}

/**
 * @param {HTMLElement} present
 * @param {HTMLElement} wanted
 */
function update(present, wanted) {
  for (const name of present.getAttributeNames()) {
    if (!wanted.hasAttribute(name) && name !== "open") present.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) {
    if (present.getAttribute(name) !== value) setAttribute(present, name, value);
  }
  render(present, ...wanted.childNodes);
}

/**
 * The content security policy allows a style only through the object model.
 * @param {HTMLElement} element
 * @param {string} name
 * @param {string} value
 */
function setAttribute(element, name, value) {
  if (name === "style") element.style.cssText = value;
  else element.setAttribute(name, value);

  // Once the user has chosen, the attribute alone selects nothing.
  if (name === "selected" && element instanceof HTMLOptionElement) element.selected = true;
}

/**
 * @param {Child[]} children
 * @returns {Node[]}
 */
function nodes(children) {
  return children.flatMap((child) => {
    if (Array.isArray(child)) return nodes(child);
    if (child === null || child === undefined || child === false || child === "") return [];
    return [child instanceof Node ? child : document.createTextNode(String(child))];
  });
}
