// The parts of live data. Each gives its value at a moment that a read transaction has fixed.
import {BOUNDS, CoalitionError, checkOptions, checkRange} from './error.js';
import {fromJson, parseLayout, toJson} from './values.js';

/** @import {Type} from './values.js' */

/**
 * @typedef {{kind: string, target: {role: string, surface: string}, types: {key: Type, value: Type}}} Surface
 *
 * @typedef {object} Source What the client does for live data.
 * @property {string} role
 * @property {number} timeoutMs
 * @property {import('./instance.js').Instance} instance
 * @property {(name: string) => Surface} surface
 * @property {(name: string) => import('./index.js').Call} query
 * @property {(name: string, args: unknown) => Promise<import('./index.js').CallAnswer>} call
 * @property {(problem: import('./client.js').Problem) => CoalitionError} error
 *
 * @typedef {{id: number, entry: string, deployment: string, versions: Record<string, number>}} Moment
 * @typedef {{value: unknown, fits: boolean}} Shown The same object for as long as the data is the same.
 * @typedef {{key: unknown, value: unknown}} Row
 *
 * @typedef {object} Part
 * @property {string} [map] whose version decides the value; a query has none
 * @property {(moment: Moment) => Promise<Shown | undefined>} at undefined: it needs a later moment
 * @property {() => void} [stop]
 */

const UNSHOWN_MAX = 100000;

/** @param {Surface} surface @param {Row} json @returns {Row} */
const toRow = ({types}, {key, value}) => Object.freeze({key: fromJson(types.key, key), value: fromJson(types.value, value)});

/** @param {Surface} surface @param {Moment} moment */
function versionOf({target}, {versions}) {
  if (Object.hasOwn(versions, target.surface)) return versions[target.surface];
  throw new CoalitionError('refused', `the members offer no map "${target.surface}"; if it is closed, follow one of the organism's queries instead`,
    {cause: 'no_surface'});
}

/** A key, or a range with a limit. It is proven anew when its map has changed, which costs its own size. @implements {Part} */
class Proven {
  #source;
  #surface;
  #request;
  #known = '';
  #text = '';
  /** @type {Shown | undefined} */
  #shown;
  /** By their JSON, so that a row which stays is the same object. @type {Map<string, Row>} */
  #rows = new Map();

  /** @param {Source} source @param {Surface} surface @param {{op: string} & Record<string, unknown>} request */
  constructor(source, surface, request) {
    this.map = surface.target.surface;
    this.#source = source;
    this.#surface = surface;
    this.#request = {...request, ...surface.target, lenient: true, timeout_ms: source.timeoutMs};
  }

  /** @param {Moment} moment */
  async at(moment) {
    const version = `${moment.deployment}/${versionOf(this.#surface, moment)}`;
    if (version === this.#known) return this.#shown;
    const events = await this.#read(moment.id), {result} = events.pop();
    const json = this.#request.op === 'get' ? result.value : events.flatMap(({entries}) => entries);
    const fits = ![result, ...events].some(({unfit}) => unfit > 0), text = JSON.stringify([fits, json === undefined, json]);
    if (text !== this.#text) this.#shown = {value: this.#convert(json), fits};
    this.#text = text;
    this.#known = version;
    return this.#shown;
  }

  /** @param {number} transaction @returns {Promise<any[]>} the pages, and then the result */
  #read(transaction) {
    /** @type {any[]} */
    const events = [];
    return new Promise((resolve, reject) => this.#source.instance.send({...this.#request, transaction}, (event) => {
      events.push(event);
      if (event.error) reject(this.#source.error(event.error));
      else if (event.result) resolve(events);
    }));
  }

  /** @param {any} json */
  #convert(json) {
    if (this.#request.op === 'get') return fromJson(this.#surface.types.value, json);
    this.#rows = new Map(json.map((/** @type {Row} */ row) => {
      const text = JSON.stringify(row);
      return [text, this.#rows.get(text) ?? toRow(this.#surface, row)];
    }));
    return Object.freeze([...this.#rows.values()]);
  }
}

/** A map or a range without a limit. It follows the map's changes, and holds back those that are later than the moment. @implements {Part} */
class Copied {
  #source;
  #surface;
  #request;
  #reverse;
  #id = 0;
  /** By their places, which sort as the keys of an ordered map do. A row that does not fit is undefined. @type {Map<string, Row | undefined>} */
  #rows = new Map();
  /** @type {string[] | undefined} sorted; undefined after a place has come or gone */
  #places;
  /** @type {any[]} */
  #unshown = [];
  /** The rows are of the version `from`, and the changes lead to `to`. @type {{deployment: string, from: number, to: number} | undefined} */
  #reach;
  /** @type {Shown | undefined} */
  #shown;
  /** @type {CoalitionError | undefined} */
  #error;
  #wake = () => {};

  /** @param {Source} source @param {Surface} surface @param {object} bounds @param {boolean} reverse */
  constructor(source, surface, bounds, reverse) {
    this.map = surface.target.surface;
    this.#source = source;
    this.#surface = surface;
    this.#request = {op: 'copy', ...surface.target, ...bounds};
    this.#reverse = reverse;
  }

  /** @param {Moment} moment */
  async at(moment) {
    const version = versionOf(this.#surface, moment);
    if (this.#id === 0) this.#id = this.#source.instance.send(this.#request, (event) => this.#receive(event));
    await this.#arrive(moment.deployment, version);
    const error = this.#error, reach = this.#reach;
    if (error) {
      this.stop();
      throw error;
    }
    if (reach?.deployment !== moment.deployment || version < reach.from || version > reach.to) return undefined;
    this.#apply(version);
    reach.from = version;
    return this.#shown ??= this.#show();
  }

  stop() {
    if (this.#id !== 0) this.#source.instance.cancel(this.#id);
    this.#id = 0;
    this.#rows = new Map();
    this.#unshown = [];
    this.#reach = this.#places = this.#shown = this.#error = undefined;
    this.#wake();
  }

  /** A large map may load for longer than the timeout, so that is no error. @param {string} deployment @param {number} version */
  #arrive(deployment, version) {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, this.#source.timeoutMs);
      this.#wake = () => {
        if (this.#id !== 0 && !this.#error && (this.#reach?.deployment !== deployment || this.#reach.to < version)) return;
        clearTimeout(timer);
        resolve(undefined);
      };
      this.#wake();
    });
  }

  /** @param {any} event */
  #receive(event) {
    if (event.error) {
      this.#error = this.#source.error(event.error);
    } else if (event.type !== 'whole') {
      this.#unshown.push(event);
      return;
    } else if (event.loaded || !this.#reach || this.#unshown.length > UNSHOWN_MAX) {
      // After a gap, the changes are only what differs, so no version in between can be shown.
      this.#apply(Infinity);
      this.#reach = {deployment: event.deployment, from: event.version, to: event.version};
    } else {
      this.#reach.to = event.version;
    }
    this.#wake();
  }

  /** @param {number} version */
  #apply(version) {
    const later = this.#unshown.findIndex((change) => change.version > version);
    for (const change of this.#unshown.splice(0, later < 0 ? Infinity : later)) {
      if (change.type === 'remove' || !this.#rows.has(change.place)) this.#places = undefined;
      if (change.type === 'remove') this.#rows.delete(change.place);
      else this.#rows.set(change.place, change.unfit ? undefined : toRow(this.#surface, change));
      this.#shown = undefined;
    }
  }

  /** @returns {Shown} */
  #show() {
    this.#places ??= [...this.#rows.keys()].sort();
    const rows = this.#places.flatMap((place) => this.#rows.get(place) ?? []);
    return {value: Object.freeze(this.#reverse ? rows.reverse() : rows), fits: rows.length === this.#rows.size};
  }
}

/** The module gives an answer that does not fit its layout as `{hex}`. @param {Type} type @param {any} value @returns {boolean} */
function answerFits(type, value) {
  if (type.kind === 'option') return answerFits(type.inner, value);
  return typeof value?.hex !== 'string' || ('members' in type && type.members.has('hex'));
}

/** A query is asked after the moment was fixed, so its answer is of that moment or a later one. @implements {Part} */
class Asked {
  #ask;
  #type;
  #text = '';
  /** @type {Shown | undefined} */
  #shown;

  /** @param {Source} source @param {import('./index.js').Call} query @param {unknown} args */
  constructor(source, query, args) {
    const kept = structuredClone(args);
    this.#ask = () => source.call(query.name, kept);
    this.#type = parseLayout(query.answer);
  }

  async at() {
    const {value} = await this.#ask(), fits = answerFits(this.#type, value);
    const text = JSON.stringify([value], (_, item) => typeof item === 'bigint' || typeof item === 'number' ? String(item) : item);
    if (text !== this.#text) this.#shown = {value: fits ? value : undefined, fits};
    this.#text = text;
    return this.#shown;
  }
}

/** @param {Source} source @param {Surface} surface @param {import('./index.js').RangeOptions} options @returns {Part} */
function createRange(source, surface, options) {
  const {prefix, reverse = false, limit} = checkRange(options), {kind, target, types} = surface;
  const bounds = {prefix, ...Object.fromEntries(BOUNDS.map((name) => [name, toJson(types.key, options[name])]))};
  if (kind !== 'ordered' && kind !== 'map') {
    throw new CoalitionError('invalid', `"${target.surface}" is a ${kind}; ${kind === 'stream' ? 'follow it with watch()' : 'give a key'}`);
  }
  if (kind !== 'ordered' && (reverse || limit !== Infinity || BOUNDS.some((name) => options[name] !== undefined))) {
    throw new CoalitionError('invalid', `"${target.surface}" has no order, so it takes no limit, bounds or \`reverse\`; make it an OrderedMap`);
  }
  if (limit === 0) throw new CoalitionError('invalid', '`limit` must be at least 1');
  return limit === Infinity ? new Copied(source, surface, bounds, reverse) : new Proven(source, surface, {op: 'range', ...bounds, reverse, limit});
}

/** @param {Source} source @param {string} name @param {any} options @returns {Part} */
export function createPart(source, name, options) {
  if (options?.query !== undefined) {
    checkOptions(options, ['query', 'arguments']);
    return new Asked(source, source.query(options.query), options.arguments);
  }
  checkOptions(options, ['map', 'key', 'prefix', 'limit', 'reverse', ...BOUNDS]);
  const {map = name, ...rest} = options, surface = source.surface(map);
  // A key that is undefined by mistake must not download the whole map.
  if (!('key' in rest) && surface.kind !== 'cell' && surface.kind !== 'once') return createRange(source, surface, rest);
  checkOptions(rest, ['key']);
  if ('key' in rest && rest.key === undefined) throw new CoalitionError('invalid', `the key of "${name}" is undefined; leave this part out until you know it`);
  return new Proven(source, surface, {op: 'get', key: toJson(surface.types.key, rest.key)});
}
