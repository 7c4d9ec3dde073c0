// Converts between JavaScript's values and the module's JSON, in which wide integers are strings.
// The module has checked each layout, and checks each value.
import {CoalitionError} from './error.js';

/**
 * @typedef {{kind: 'scalar', name: string}
 *   | {kind: 'option' | 'list', inner: Type}
 *   | {kind: 'struct' | 'enum', members: Map<string, Type>, added: Set<string>}} Type
 */

export const WIDE = /^[ui](64|128)$/;
/** @type {Type} */
export const UNIT = {kind: 'scalar', name: ''};
/** The structs of one field that the module writes as texts (docs/spec/identity.md#logical-types). @type {[string, RegExp][]} */
const LOGICAL_LAYOUTS = [
  ['decimal', /^\w*\{decimal__times_1e([12]?\d|3[0-8]):i128\}/],
  ['date', /^\w*\{date__days_since_1970:i32\}/],
  ['datetime', /^\w*\{utc__microseconds_since_1970:i64\}/],
  ['uuid', /^\w*\{uuid__bytes:\[16\]u8\}/],
];
/** Their names as scalars. A decimal's ends with its number of places. */
export const LOGICAL = /^(decimal\d+|date|datetime|uuid)$/;
const FLOATS = new Map([['nan', NaN], ['inf', Infinity], ['-inf', -Infinity]]);

/** @param {Uint8Array} bytes */
export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');

/** A set is read by its elements. @param {import('./index.js').Surface} surface */
export const keyLayout = ({kind, key, value}) => kind === 'set' ? value : key;

/** @param {string | undefined} layout @returns {Type} */
export function parseLayout(layout) {
  let rest = layout ?? '';

  /** @param {RegExp} pattern */
  function take(pattern) {
    const found = pattern.exec(rest)?.[0] ?? '';
    rest = rest.slice(found.length);
    return found;
  }

  /** @param {'struct' | 'enum'} kind @returns {Type} */
  function compound(kind) {
    const members = new Map(), added = new Set();
    do {
      const name = take(/^\w+/);
      if (take(/^@\d+/)) added.add(name);
      take(/^(:|=\d+)/);
      members.set(name, type());
    } while (take(/^,/));
    take(/^[})]/);
    return {kind, members, added};
  }

  /** @returns {Type} */
  function type() {
    if (take(/^\?/)) return {kind: 'option', inner: type()};
    if (take(/^\*/)) return {kind: 'list', inner: type()};
    for (const [name, pattern] of LOGICAL_LAYOUTS) {
      const places = pattern.exec(rest)?.[1] ?? '';
      if (take(pattern)) return {kind: 'scalar', name: name + places};
    }
    if (take(/^\w*\{/)) return compound('struct');
    if (take(/^\w*\(/)) return compound('enum');
    const name = take(/^(\[\d+\])?\w+/);
    return name ? {kind: 'scalar', name} : UNIT;
  }

  return type();
}

/**
 * What does not fit the type is left for the module to refuse.
 * @param {Type} type @param {any} value @param {(name: string, value: any) => any} convert
 * @returns {any}
 */
function mapScalars(type, value, convert) {
  if (value === null || value === undefined) return value;
  switch (type.kind) {
    case 'scalar':
      return convert(type.name, value);
    case 'option':
      return mapScalars(type.inner, value, convert);
    case 'list':
      return Array.isArray(value) ? value.map((item) => mapScalars(type.inner, item, convert)) : value;
    default:
      if (typeof value !== 'object' || Array.isArray(value)) return value;
      return Object.fromEntries(Object.entries(value).map(
        ([name, member]) => [name, mapScalars(type.members.get(name) ?? UNIT, member, convert)]));
  }
}

/** @param {Type} type @param {unknown} json */
export const fromJson = (type, json) => mapScalars(type, json, (name, value) => {
  if (typeof value === 'object') return value; // an answer that fits no layout: {hex}
  if (WIDE.test(name)) return BigInt(value);
  return name.startsWith('f') ? FLOATS.get(value) ?? value : value;
});

/** @param {Type} type @param {unknown} given */
export const toJson = (type, given) => mapScalars(type, given, (name, value) => {
  if (value instanceof Uint8Array && /^(bytes|id|peer|\[)/.test(name)) return hex(value);
  if (name === 'datetime' && value instanceof Date) {
    if (Number.isNaN(value.getTime())) throw new CoalitionError('malformed', 'the Date is invalid');
    return value.toISOString();
  }
  if (LOGICAL.test(name) && (typeof value === 'number' || typeof value === 'bigint')) {
    throw new CoalitionError('malformed', `${value} is a number; give a decimal, date, time or UUID as a string, such as '12.50'`);
  }
  if (typeof value !== 'number') return value;
  if (name.startsWith('f')) return [...FLOATS].find(([, float]) => Object.is(float, value))?.[0] ?? value;
  if (!Number.isFinite(value) || (WIDE.test(name) && !Number.isSafeInteger(value))) {
    throw new CoalitionError('malformed', `${value} is not an exact ${name || 'value'}; give a large integer as a bigint`);
  }
  return value;
});
