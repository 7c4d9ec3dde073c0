// Builds elements. A string only ever becomes a text node, so nobody's text can become markup.

/** @typedef {Node | string | false | undefined} Child */

const SUMMARY_LENGTH = 300;

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string>} attributes
 * @param {Child[]} children
 */
export function h(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  for (const child of children) {
    if (child) element.append(child);
  }
  return element;
}

/** @param {string} text @param {() => void} action */
export function button(text, action) {
  const element = h('button', {type: 'button'}, text);
  element.addEventListener('click', action);
  return element;
}

/** @param {'good' | 'warning' | 'critical' | 'neutral'} level @param {string} text */
export const badge = (level, text) => h('span', {class: `badge ${level}`}, text);

/** @param {string} text */
export const hint = (text) => h('p', {class: 'hint'}, text);

/** An author's description, set apart from the page's own words. @param {string | undefined} text */
export const quote = (text) => text ? h('blockquote', {}, text) : '';

/** JSON in which large integers keep all their digits. @param {unknown} value @returns {string} */
export function exactText(value) {
  if (typeof value === 'bigint' || typeof value === 'number') return String(value);
  if (Array.isArray(value)) return `[${value.map(exactText).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? '';
  return `{${Object.entries(value).map(([name, field]) => `${JSON.stringify(name)}: ${exactText(field)}`).join(', ')}}`;
}

/**
 * A string needs no quotes, unless it could be mistaken for another value.
 * @param {unknown} value
 */
export function displayText(value) {
  const plain = typeof value === 'string' && !/^$|^null$|^["\s]|\s$|[\p{Cc}\p{Bidi_Control}]/u.test(value);
  return plain ? value : exactText(value).replace(/\p{Bidi_Control}/gu,
    (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** A long text is folded. @param {string} text */
export function valueView(text) {
  if (text.length <= SUMMARY_LENGTH) return h('div', {class: 'value'}, text);
  return h('details', {class: 'value'}, h('summary', {}, `${text.slice(0, SUMMARY_LENGTH)}…`), text);
}
