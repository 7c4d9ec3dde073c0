// The methods of index.d.ts, as requests to the module.
import {CoalitionError, checkOptions} from './error.js';
import {Instance} from './instance.js';
import {loadHandshake, loadModule} from './load.js';
import {fromJson, hex, keyLayout, parseLayout, toJson} from './values.js';
import {Watch} from './watch.js';

/** @import {Answer, ConnectOptions, Entry, Organism, RangeOptions, Timeout, WatchOptions} from './index.js' */
/** @import {Type} from './values.js' */

/**
 * @typedef {{code: string, message: string} & import('./index.js').ErrorDetails} Problem
 * @typedef {{pairs: Record<string, string>, save: Instance['onStore']}} Store
 *
 * @typedef {object} Platform What differs between a page and Node.
 * @property {(place: string | URL) => URL} locate
 * @property {(url: URL) => Promise<Uint8Array<ArrayBuffer>>} read
 * @property {(url: string) => WebSocket} dial
 * @property {(url: string) => Promise<Problem | undefined>} [diagnose] why a WebSocket did not open
 * @property {() => boolean} [isHttps] a host is then dialed only at its wss:// addresses, if it has any
 * @property {() => Promise<Uint8Array>} [key]
 * @property {(trusted: string) => Promise<Store>} [store]
 */

const BOUNDS = /** @type {const} */ (['from', 'after', 'through', 'before']);
const PAGE_MAX = 1000;

/** The module keeps a command for retry() until nobody can call that. */
const retries = new FinalizationRegistry((/** @type {[Instance, number]} */ [instance, id]) => instance.cancel(id));

/** @param {string} name */
const loose = (name) => String(name).toLowerCase().replace(/[-_]/g, '');

/** @template T @param {T[]} all @param {(item: T) => string} nameOf @param {string} name @param {string} what */
function choose(all, nameOf, name, what) {
  const found = all.find((item) => nameOf(item) === name) ?? all.find((item) => loose(nameOf(item)) === loose(name));
  if (found) return found;
  throw new CoalitionError('notfound', `the handshake has no ${what} "${name}"; it has ${all.map(nameOf).join(', ') || 'none'}`);
}

/** @param {unknown} key */
function keyDigits(key) {
  if (key === undefined) return undefined;
  const digits = /^(?:mosaik-ed25519\S* )?([0-9a-f]{64})\s*$/i.exec(key instanceof Uint8Array ? hex(key) : String(key));
  if (digits) return digits[1].toLowerCase();
  throw new CoalitionError('invalid', '`key` must be a Uint8Array of 32 secret bytes, their hex digits, or the text of a key file');
}

export class Client {
  peer = '';
  name = '';
  /** @type {Organism[]} */
  organisms = [];
  #instance;
  #timeoutMs;

  /** @param {Instance} instance @param {number | undefined} timeoutMs */
  constructor(instance, timeoutMs) {
    this.#instance = instance;
    this.#timeoutMs = timeoutMs;
  }

  /** @param {Platform} platform @param {ConnectOptions} options @returns {Promise<import('./index.js').Client>} */
  static async connect(platform, options) {
    checkOptions(options, ['handshake', 'expect', 'key', 'tickets', 'wasm']);
    const {expect, tickets, timeoutMs} = options;
    if (expect !== undefined && (typeof expect !== 'string' || expect === '')) {
      throw new CoalitionError('invalid', '`expect` must be the client fingerprint, which the handshake states as `client_fingerprint`');
    }
    const [handshake, module, key] = await Promise.all([
      loadHandshake(platform, options.handshake), loadModule(platform, options.wasm), options.key ?? platform.key?.()]);
    const store = await platform.store?.(expect ?? handshake);
    const instance = new Instance(platform), client = new Client(instance, timeoutMs);
    if (store) instance.onStore = store.save;
    await instance.start(module);
    try {
      const request = {op: 'connect', handshake, expect, key: keyDigits(key), tickets: tickets?.map(hex), stored: store?.pairs,
        https: platform.isHttps?.()};
      const {peer} = await client.#ask(request, {});
      const {name, organisms} = await client.#ask({op: 'describe'}, {});
      return Object.assign(client, {peer, name, organisms});
    } catch (error) {
      client.close();
      throw error;
    }
  }

  /** @param {string} role @param {string} name @param {any} [args] @param {Timeout} [options] */
  async call(role, name, args, options = {}) {
    checkOptions(options, []);
    const organism = this.#organism(role), call = choose(organism.calls, (c) => c.name, name, 'call');
    const request = {op: 'call', role: organism.role, name: call.name, arguments: toJson(parseLayout(call.arguments), args)};
    return this.#call(request, parseLayout(call.answer), options);
  }

  /** @param {string} role @param {string} map @param {any} [key] @param {Timeout} [options] @returns {Promise<Entry>} */
  async get(role, map, key, options = {}) {
    checkOptions(options, []);
    const {target, types} = this.#surface(role, map);
    const {present, value} = await this.#ask({op: 'get', ...target, key: toJson(types.key, key)}, options);
    return {key, value: present ? fromJson(types.value, value ?? null) : undefined, verified: true};
  }

  /** @param {string} role @param {string} map @param {RangeOptions} [options] @returns {Promise<Entry[]>} */
  async range(role, map, options = {}) {
    checkOptions(options, ['prefix', 'limit', 'reverse', ...BOUNDS]);
    const {prefix, reverse, timeoutMs, limit = Infinity} = options;
    if (limit < 0 || limit !== Math.floor(limit)) throw new CoalitionError('invalid', '`limit` must be a whole number');
    const {target, types, kind} = this.#surface(role, map);
    if (kind === 'stream') throw new CoalitionError('invalid', `"${map}" is a stream; read it with watch()`);
    if (!kind.startsWith('ordered') && !reverse && BOUNDS.every((name) => options[name] === undefined)) {
      return (await firstEntries(this.watch(role, map, {prefix, timeoutMs}))).slice(0, limit);
    }
    const bounds = Object.fromEntries(BOUNDS.map((name) => [name, toJson(types.key, options[name])]));
    /** @type {Entry[]} */
    const entries = [];
    while (entries.length < limit) {
      const page = await this.#ask({op: 'range', ...target, ...bounds, prefix, reverse, limit: Math.min(limit - entries.length, PAGE_MAX)}, options);
      for (const {key, value} of page.entries) {
        entries.push({key: fromJson(types.key, key), value: fromJson(types.value, value), verified: true});
      }
      if (!page.more) break;
      const last = page.entries.at(-1).key;
      Object.assign(bounds, reverse ? {before: last, through: undefined} : {after: last, from: undefined});
    }
    return entries;
  }

  /** @param {string} role @param {string} surface @param {WatchOptions} [options] */
  watch(role, surface, options = {}) {
    checkOptions(options, ['key', 'prefix', 'from']);
    const {key, prefix, from, timeoutMs = this.#timeoutMs} = options;
    const {target, types} = this.#surface(role, surface);
    return new Watch(this.#instance, {op: 'watch', ...target, key: toJson(types.key, key), prefix, from, timeout_ms: timeoutMs}, types);
  }

  close() {
    this.#instance.close();
  }

  /** @param {string} role */
  #organism(role) {
    return choose(this.organisms, (o) => o.role, role, 'organism');
  }

  /** @param {string} role @param {string} name */
  #surface(role, name) {
    const organism = this.#organism(role), surface = choose(organism.surfaces, (s) => s.name, name, 'map or stream');
    return {
      kind: surface.kind,
      target: {role: organism.role, surface: surface.name},
      types: {key: parseLayout(keyLayout(surface)), value: parseLayout(surface.value)},
    };
  }

  /** @param {object} request @param {Timeout} options @returns {Promise<any>} its last event */
  #send(request, {timeoutMs = this.#timeoutMs}) {
    return new Promise((resolve) => this.#instance.send({...request, timeout_ms: timeoutMs}, resolve));
  }

  /** @param {Problem} failure */
  #error(failure) {
    const problem = this.#instance.sockets.explain(failure);
    return new CoalitionError(problem.code, problem.message, problem);
  }

  /** @param {object} request @param {Timeout} options */
  async #ask(request, options) {
    const {result, error} = await this.#send(request, options);
    if (error) throw this.#error(error);
    return result;
  }

  /** @param {object} request @param {Type} answer @param {Timeout} options @returns {Promise<Answer>} */
  async #call(request, answer, options) {
    const {id, result, error} = await this.#send(request, options);
    if (!error) return {value: fromJson(answer, result.value), verified: result.certified === true};
    const failure = this.#error(error);
    if (error.retry) {
      /** @type {Promise<Answer> | undefined} */
      let attempt;
      // Calling it again gives the same answer, or continues from the last attempt.
      failure.retry = (next = options) => attempt = attempt
        ? attempt.catch((last) => last.retry?.(next) ?? Promise.reject(last))
        : this.#call({op: 'retry', of: id}, answer, next);
      retries.register(failure.retry, [this.#instance, id]);
    }
    throw failure;
  }
}

/** Only a whole copy proves that no entry of an unordered map is missing. @param {Watch} watch */
async function firstEntries(watch) {
  /** @type {Entry[]} */
  const entries = [];
  for await (const event of watch) {
    if (event.type === 'current') return entries;
    if (event.type === 'stale') throw new CoalitionError(event.code, event.message);
    if (event.type === 'set') entries.push({key: event.key, value: event.value, verified: true});
  }
  throw new CoalitionError('canceled', 'the client was closed');
}
