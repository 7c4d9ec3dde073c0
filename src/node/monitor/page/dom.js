// Building and updating elements. Strings only ever become text nodes, so no name can become markup.

const SVG_TAGS = new Set(['svg', 'path']);

// An absent value adds nothing, so `item.optional && h(...)` is safe. An attribute may be false, as in aria-expanded.
const isPresent = (value) => value !== undefined && value !== null;

export function h(tag, attributes, ...children) {
  const element = SVG_TAGS.has(tag) ?
    document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (isPresent(value)) element.setAttribute(name, value);
  }
  element.append(...children.flat(Infinity).filter((child) => isPresent(child) && child !== false));
  return element;
}

function patchNode(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (old.nodeName !== fresh.nodeName || old.nodeType === Node.TEXT_NODE) {
    old.replaceWith(fresh);
    return;
  }
  for (const name of old.getAttributeNames()) {
    if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const {name, value} of fresh.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  patch(old, [...fresh.childNodes]);
}

const keyOf = (node) => node.dataset?.key;

// Changes only what differs, so that focus, selection and a screen reader's position survive updates.
// Children are paired by `data-key`, and those without one by their order.
export function patch(parent, children) {
  const wanted = [...h('div', {}, children).childNodes];
  const spare = [...parent.childNodes];
  const partners = wanted.map((node) => {
    const i = spare.findIndex((old) => keyOf(old) === keyOf(node));
    return i < 0 ? node : spare.splice(i, 1)[0];
  });
  spare.forEach((node) => node.remove());
  partners.forEach((node, i) => {
    if (parent.childNodes[i] !== node) parent.insertBefore(node, parent.childNodes[i] ?? null);
    patchNode(node, wanted[i]);
  });
}

export const badge = (level, text) => h('span', {class: `badge ${level}`}, text);
export const hint = (text) => h('p', {class: 'hint'}, text);

// `columns` maps each heading to a function from a row to its cell. The roles are explicit because
// some browsers drop them from a table that a narrow screen lays out as blocks.
export function table(name, rows, columns, whenEmpty) {
  if (rows.length === 0) return hint(whenEmpty);
  const headings = Object.keys(columns);
  const cells = (row) => headings.map((heading, i) => i === 0 ?
    h('th', {role: 'rowheader', scope: 'row'}, columns[heading](row)) :
    h('td', {role: 'cell', 'data-label': heading}, columns[heading](row)));
  return h('table', {role: 'table', 'aria-label': name},
    h('thead', {}, h('tr', {role: 'row'}, headings.map((text) => h('th', {role: 'columnheader', scope: 'col'}, text)))),
    h('tbody', {}, rows.map((row) => h('tr', {role: 'row'}, cells(row)))));
}
