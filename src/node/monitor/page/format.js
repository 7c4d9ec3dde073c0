// Numbers, times and ids as people read them.

export const NONE = '–';
export const DAY_MS = 86400000;
const TIME_UNITS = [[2 * DAY_MS, DAY_MS, 'days'], [3600000, 3600000, 'h'], [60000, 60000, 'min'], [1000, 1000, 's']];
const whole = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
const small = new Intl.NumberFormat('en', {maximumSignificantDigits: 2});

export function number(n) {
  if (n === undefined || n === null) return NONE;
  return (n < 10 ? small : whole).format(n);
}

export function duration(ms) {
  const [, size, unit] = TIME_UNITS.find(([from]) => ms >= from) ?? [0, 1, 'ms'];
  return `${number(Math.max(ms, 0) / size)} ${unit}`;
}

export function bytes(n) {
  if (n >= 1e6) return `${number(n / 1e6)} MB`;
  return n >= 1e3 ? `${number(n / 1e3)} kB` : `${number(n)} B`;
}

export const plural = (n, one, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;
export const utcTime = (ms) => `${new Date(ms).toISOString().slice(11, 19)} UTC`;
export const utcDate = (ms) => new Date(ms).toJSON()?.slice(0, 16).replace('T', ' ') ?? 'never';
export const short = (id) => id.slice(0, 8);

// The name of a component or a spanned member, with its id where the name alone is ambiguous.
export function nameOf(node, id) {
  const component = node.components.find((c) => c.id === id || c.stable_id === id);
  if (component) {
    const unique = node.components.every((c) => c === component || c.name !== component.name);
    return unique ? component.name : `${component.name}@${short(component.id)}`;
  }
  return `${node.bonds.find((b) => b.id === id)?.name ?? 'member'} ${short(id)}`;
}
