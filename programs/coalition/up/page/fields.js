// The controls for a value of any layout. Each reports a wrong input through the browser's own validation.
import {LOGICAL, UNIT} from '/_coalition/client/values.js';
import {button, h} from './dom.js';

/** @typedef {import('/_coalition/client/values.js').Type} Layout */
/** @typedef {{element: HTMLElement, read: () => unknown}} Field */
/** @typedef {{expected: string, parse: (text: string) => unknown}} Syntax `parse` gives undefined for a wrong text. */

/** @param {string} type @returns {Syntax} */
function integerSyntax(type) {
  const bits = BigInt(type.slice(1));
  const least = type.startsWith('i') ? -(2n ** (bits - 1n)) : 0n;
  const most = least + 2n ** bits - 1n;
  return {
    expected: `a whole number from ${least} to ${most}`,
    parse(text) {
      if (!/^\s*-?\d+\s*$/.test(text) || BigInt(text) < least || BigInt(text) > most) return undefined;
      return bits < 64n ? Number(text) : BigInt(text);
    },
  };
}

/** @param {string} type @returns {Syntax} */
function hexSyntax(type) {
  const size = type.startsWith('[') ? parseInt(type.slice(1), 10) : 32;
  const pattern = new RegExp(`^(?:0x)?((?:[0-9a-f]{2})${type === 'bytes' ? '*' : `{${size}}`})$`);
  return {
    expected: type === 'bytes' ? 'pairs of hex digits' : `${2 * size} hex digits`,
    parse: (text) => pattern.exec(text.trim().toLowerCase())?.[1],
  };
}

/** Does the text begin with a day of the calendar? `Date` would turn 30 February into a day of March. @param {string} text */
function beginsWithDay(text) {
  const day = text.slice(0, 10);
  return day >= '0001' && new Date(day).toJSON()?.startsWith(day);
}

/** The client checks the range. @param {string} type @returns {Syntax} */
function logicalSyntax(type) {
  /** @param {string} expected @param {string} pattern @returns {Syntax} */
  const syntax = (expected, pattern) => ({expected, parse(text) {
    const found = new RegExp(`^${pattern}$`, 'i').exec(text.trim())?.[0];
    return found && type.startsWith('date') && !beginsWithDay(found) ? undefined : found;
  }});
  const minute = '([01]\\d|2[0-3]):[0-5]\\d';
  const day = '\\d{4}-\\d\\d-\\d\\d';
  if (type === 'date') return syntax('a date like 2027-01-05', day);
  if (type === 'datetime') return syntax('a time like 2027-01-05T09:30:00Z', `${day}[T ]${minute}:[0-5]\\d(\\.\\d{1,6})?(Z|[+-]${minute})`);
  if (type === 'uuid') return syntax('a UUID, with its hyphens', '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}');
  const places = Number(type.slice('decimal'.length));
  return syntax(`a decimal of at most ${places} places`, places > 0 ? `-?\\d+(\\.\\d{1,${places}})?` : '-?\\d+');
}

/** @param {string} type @returns {Syntax} */
function syntaxOf(type) {
  if (LOGICAL.test(type)) return logicalSyntax(type);
  if (type === 'str') return {expected: 'text', parse: (text) => text};
  if (/^f\d/.test(type)) {
    return {expected: 'a number', parse: (text) => text.trim() && Number.isFinite(Number(text)) ? Number(text) : undefined};
  }
  return /^[ui]\d/.test(type) ? integerSyntax(type) : hexSyntax(type);
}

/** @param {string} label @param {string} type @param {unknown} initial @returns {Field} */
function textField(label, type, initial) {
  const {expected, parse} = syntaxOf(type);
  const input = h('input', {autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false',
    inputmode: /^u\d/.test(type) ? 'numeric' : 'text'});
  const validate = () => input.setCustomValidity(parse(input.value) === undefined ? `Enter ${expected}.` : '');
  if (typeof initial === 'string' || typeof initial === 'bigint' || Number.isSafeInteger(initial)) input.value = String(initial);
  input.addEventListener('input', validate);
  validate();
  const caption = h('span', {}, `${label} `, h('span', {class: 'hint'}, /^[uif]\d/.test(type) ? type : expected));
  return {element: h('label', {class: 'field'}, caption, input), read: () => parse(input.value)};
}

/** @param {string} label @param {unknown} [initial] @returns {Field} */
function checkbox(label, initial) {
  const input = h('input', {type: 'checkbox'});
  input.checked = initial === true;
  return {element: h('label', {class: 'check'}, input, label), read: () => input.checked};
}

/** @param {string} label @param {HTMLElement[]} children */
const group = (label, ...children) => h('fieldset', {}, label && h('legend', {}, label), ...children);

/** @param {string} label @param {Layout} inner @returns {Field} */
function optionField(label, inner) {
  const present = checkbox(`Set ${label}`);
  const value = fieldOf(label, inner);
  present.element.addEventListener('change', () => present.read() ? present.element.after(value.element) : value.element.remove());
  return {element: h('div', {class: 'field'}, present.element), read: () => present.read() ? value.read() : null};
}

/** @param {string} label @param {Layout} inner @returns {Field} */
function listField(label, inner) {
  /** @type {Set<Field>} */
  const items = new Set();
  let added = 0;
  const add = button(`Add to ${label}`, () => {
    const name = `${label} ${++added}`;
    const item = fieldOf(name, inner);
    const row = h('div', {class: 'field'}, item.element, button(`Remove ${name}`, () => {
      items.delete(item);
      row.remove();
      add.focus();
    }));
    items.add(item);
    add.before(row);
    /** @type {HTMLElement} */ (row.querySelector('input, select, button')).focus();
  });
  return {element: group(label, add), read: () => [...items].map((item) => item.read())};
}

/** @param {string} label @param {[string, Layout][]} variants @returns {Field} */
function enumField(label, variants) {
  const select = h('select', {}, ...variants.map(([name]) => h('option', {}, name)));
  const payloads = variants.map(([name, layout]) => layout === UNIT ? undefined : fieldOf(name, layout));
  const chosen = h('div', {class: 'items'}, payloads[0]?.element);
  select.addEventListener('change', () => chosen.replaceChildren(payloads[select.selectedIndex]?.element ?? ''));
  return {
    element: h('div', {class: 'items'}, h('label', {class: 'field'}, label, select), chosen),
    read() {
      const payload = payloads[select.selectedIndex];
      return payload ? {[select.value]: payload.read()} : select.value;
    },
  };
}

/** @param {string} label @param {[string, Layout][]} members @param {Map<string, unknown>} [defaults] @returns {Field} */
function structField(label, members, defaults) {
  const fields = members.filter(([, layout]) => layout !== UNIT).map(([name, layout]) => ({name, ...fieldOf(name, layout, defaults?.get(name))}));
  return {
    element: group(label, ...fields.map(({element}) => element)),
    read: () => Object.fromEntries(fields.map(({name, read}) => [name, read()])),
  };
}

/**
 * @param {string} label Only a struct's may be empty.
 * @param {Layout} layout
 * @param {unknown} [initial] A scalar's first value; for a struct, a Map of its fields' values.
 * @returns {Field}
 */
export function fieldOf(label, layout, initial) {
  switch (layout.kind) {
    case 'scalar': return layout.name === 'bool' ? checkbox(label, initial) : textField(label, layout.name, initial);
    case 'option': return optionField(label, layout.inner);
    case 'list': return listField(label, layout.inner);
    case 'enum': return enumField(label, [...layout.members]);
    case 'struct': return structField(label, [...layout.members], initial instanceof Map ? initial : undefined);
  }
}
