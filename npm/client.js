// The methods of index.d.ts, as requests to the module.
import {BOUNDS, CoalitionError, checkOptions, checkRange} from './error.js';
import {History} from './history.js';
import {Instance} from './instance.js';
import {Key, randomSecret} from './key.js';
import {Live, noteAnswer} from './live.js';
import {createPart} from './live-parts.js';
import {loadHandshake, loadModule} from './load.js';
import {ReadTransaction} from './transaction.js';
import {fromJson, hex, keyLayout, parseLayout, toJson} from './values.js';
import {Watch} from './watch.js';

/** @import {CallAnswer, CallOptions, ConnectOptions, Entry, HistoryOptions, Organism, RangeOptions, ReadOptions, Timeout, WatchOptions} from './index.js' */
/** @import {Type} from './values.js' */

/**
 * @typedef {{code: string, message: string} & import('./index.js').ErrorDetails} Problem
 * @typedef {{pairs: Record<string, string>, save: Instance['onStore']}} Store
 *
 * @typedef {{id: number, proofs: string[]}} Held A read transaction's request, and the proofs that it has collected.
 * @typedef {{entries: Entry[], more: boolean}} Part Of a range.
 *
 * @typedef {object} Platform What differs between a page and Node.
 * @property {(place: string | URL) => URL} locate
 * @property {(url: URL) => Promise<Uint8Array<ArrayBuffer>>} read
 * @property {(url: string) => WebSocket} dial
 * @property {(socket: WebSocket) => void} hangUp
 * @property {(url: string) => Promise<Problem | undefined>} [diagnose] why a WebSocket did not open
 * @property {() => boolean} [isHttps] a host is then dialed only at its wss:// addresses, if it has any
 * @property {import('./key.js').KeyStore} [keys]
 * @property {(trusted: string) => Promise<Store>} [store]
 */

const TIMEOUT_MS = 10000;
/** Where the stored pairs have the trust fingerprint of the last handshake that `expect` has accepted. */
const TRUST = 'trust_fingerprint';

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

export class Client {
  peer = '';
  name = '';
  /** @type {Organism[]} */
  organisms = [];
  #instance;
  #key;
  #reconnect;
  #timeoutMs;
  /** @type {Set<string>} */
  #warned = new Set();

  /**
   * @param {Instance} instance @param {Key} key @param {number | undefined} timeoutMs
   * @param {(key: Uint8Array | string) => Promise<import('./index.js').Client>} reconnect
   */
  constructor(instance, key, timeoutMs, reconnect) {
    this.#instance = instance;
    this.#key = key;
    this.#reconnect = reconnect;
    this.#timeoutMs = timeoutMs;
  }

  /** @param {Platform} platform @param {ConnectOptions} options @returns {Promise<import('./index.js').Client>} */
  static async connect(platform, options) {
    checkOptions(options, ['handshake', 'expect', 'trust', 'key', 'tickets', 'wasm']);
    const {expect, tickets, timeoutMs} = options;
    if (options.trust !== undefined && expect === undefined) {
      throw new CoalitionError('invalid', '`trust` pins nothing, and only explains a handshake that `expect` refuses; give `expect` too');
    }
    if (expect !== undefined && (typeof expect !== 'string' || expect === '')) {
      throw new CoalitionError('invalid', '`expect` must be the pin that the operator gives you, as 64 hex digits');
    }
    const [handshake, module, key] = await Promise.all([
      loadHandshake(platform, options.handshake), loadModule(platform, options.wasm), Key.open(options.key, platform.keys)]);
    const store = await platform.store?.(expect ?? handshake);
    const instance = new Instance(platform);
    const client = new Client(instance, key, timeoutMs, (other) => Client.connect(platform, {...options, handshake: {text: handshake}, key: other}));
    if (store) instance.onStore = store.save;
    await instance.start(module);
    try {
      const request = {op: 'connect', handshake, expect, trust: options.trust ?? store?.pairs[TRUST], key: key.export(),
        tickets: tickets?.map(hex), stored: store?.pairs, https: platform.isHttps?.()};
      const {peer, trust} = await client.#ask(request, {});
      if (trust && trust !== store?.pairs[TRUST]) store?.save(TRUST, trust);
      const {name, organisms} = await client.#ask({op: 'describe'}, {});
      return Object.assign(client, {peer, name, organisms});
    } catch (error) {
      client.close();
      throw error;
    }
  }

  /** @param {string} role @param {string} name @param {any} [args] @param {CallOptions} [options] */
  async call(role, name, args, options = {}) {
    checkOptions(options, ['certified', 'oneMember', 'proof']);
    const organism = this.#organism(role), call = choose(organism.calls, (c) => c.name, name, 'call');
    const request = {op: 'call', role: organism.role, name: call.name, arguments: toJson(parseLayout(call.arguments), args),
      certified: options.certified, one_member: options.oneMember, proof: options.proof};
    const isCommand = call.kind === 'command';
    if (isCommand) this.#key.checkMayWrite();
    return this.#call(request, {title: `${organism.role}.${call.name}`, answer: parseLayout(call.answer), isCommand}, options);
  }

  /** @param {string} role @param {string} map @param {any} [key] @param {Timeout} [options] */
  get(role, map, key, options = {}) {
    return this.#get(role, map, key, options);
  }

  /** @param {string} role @param {string} map @param {RangeOptions} [options] @returns {Promise<Entry[]>} */
  async range(role, map, options = {}) {
    const {prefix, reverse, timeoutMs, limit} = checkRange(options);
    const {kind} = this.#surface(role, map);
    if (kind !== 'stream' && !kind.startsWith('ordered') && !reverse && BOUNDS.every((name) => options[name] === undefined)) {
      return (await firstEntries(this.watch(role, map, {prefix, timeoutMs}))).slice(0, limit);
    }
    return (await this.#range(role, map, options)).entries;
  }

  /**
   * @param {string} role
   * @param {ReadOptions | ((transaction: ReadTransaction) => any)} [first] the function that uses it, or the options
   * @param {ReadOptions} [second] the options, after a function
   * @returns {Promise<any>}
   */
  async read(role, first = {}, second = {}) {
    if (typeof first !== 'function') return this.#begin(role, first);
    const transaction = await this.#begin(role, second);
    try {
      return await first(transaction);
    } finally {
      transaction.end();
    }
  }

  /** @param {string} role @param {string} surface @param {WatchOptions} [options] */
  watch(role, surface, options = {}) {
    checkOptions(options, ['key', 'prefix', 'from']);
    const {key, prefix, from, timeoutMs = this.#timeoutMs} = options;
    const {target, types} = this.#surface(role, surface);
    return new Watch(this.#instance, {op: 'watch', ...target, key: toJson(types.key, key), prefix, from, timeout_ms: timeoutMs}, types);
  }

  /** @param {string} role @param {Record<string, import('./index.js').LivePart>} parts @param {Timeout} [options] */
  live(role, parts, options = {}) {
    checkOptions(options, []);
    if (typeof parts !== 'object' || parts === null || Array.isArray(parts) || Object.keys(parts).length === 0) {
      throw new CoalitionError('invalid', 'expected an object that names what to follow, such as {balances: {}}');
    }
    const organism = this.#organism(role), {timeoutMs = this.#timeoutMs ?? TIMEOUT_MS} = options;
    /** @type {import('./live-parts.js').Source} */
    const source = {
      role: organism.role, timeoutMs, instance: this.#instance,
      surface: (name) => this.#surface(role, name),
      query: (name) => choose(organism.calls.filter(({kind}) => kind === 'query'), (c) => c.name, name, 'query'),
      call: (name, args) => this.call(role, name, args, {timeoutMs}),
      error: (problem) => this.#error(problem),
    };
    return new Live(source, Object.entries(parts).map(([name, part]) => [name, createPart(source, name, part)]));
  }

  /** @param {string} role @param {HistoryOptions} [options] */
  history(role, options = {}) {
    checkOptions(options, ['surface', 'key', 'after', 'follow', 'complete', 'runtime', 'onGap']);
    const organism = this.#organism(role), {surface, key} = options;
    const found = surface === undefined ? undefined : this.#surface(role, surface);
    const request = {op: 'history', role: organism.role, ...found?.target, key: found ? toJson(found.types.key, key) : key};
    return new History(organism, options, {fetch: (fields) => this.#ask({...request, ...fields}, options), warn: (text) => this.#warn(text)});
  }

  get storage() {
    return this.#key.storage;
  }

  persist() {
    return this.#key.persist();
  }

  exportKey() {
    return this.#key.export();
  }

  async forgetKey() {
    await this.#key.forget();
    this.close();
  }

  /** @param {Uint8Array | string} [key] */
  withKey(key) {
    return this.#reconnect(key ?? randomSecret());
  }

  close() {
    this.#instance.close();
  }

  /** @param {string} role @param {ReadOptions} options */
  async #begin(role, options) {
    checkOptions(options, ['proof']);
    const {id, error, entry, time_ms: timeMs, proof} = await this.#send({op: 'read', role: this.#organism(role).role, proof: options.proof}, options);
    if (error) throw this.#error(error);
    const held = {id, proofs: proof ? [proof] : []};
    return new ReadTransaction({entry: BigInt(entry), timeMs: BigInt(timeMs), proofs: held.proofs}, {
      get: (map, key, own) => this.#get(role, map, key, own, held),
      range: (map, own) => this.#range(role, map, own, held),
      end: () => this.#instance.cancel(id),
    });
  }

  /** @param {string} role @param {string} map @param {any} key @param {Timeout} options @param {Held} [held] @returns {Promise<Entry>} */
  async #get(role, map, key, options, held) {
    checkOptions(options, []);
    const {target, types} = this.#surface(role, map);
    const {present, value, proof} = await this.#ask({op: 'get', ...target, key: toJson(types.key, key), transaction: held?.id}, options);
    if (proof) held?.proofs.push(proof);
    return {key, value: present ? fromJson(types.value, value ?? null) : undefined, verified: true};
  }

  /** @param {string} role @param {string} map @param {RangeOptions} options @param {Held} [held] @returns {Promise<Part>} */
  async #range(role, map, options, held) {
    const {prefix, reverse, limit} = checkRange(options);
    const {target, types, kind} = this.#surface(role, map);
    if (kind === 'stream') throw new CoalitionError('invalid', `"${map}" is a stream; read it with watch()`);
    const bounds = Object.fromEntries(BOUNDS.map((name) => [name, toJson(types.key, options[name])]));
    if (limit === 0) return {entries: [], more: false};
    /** @type {{entries: {key: any, value: any}[], changed?: string, proof?: string}[]} */
    const pages = [];
    const request = {op: 'range', ...target, ...bounds, prefix, reverse, limit: Math.min(limit, Number.MAX_SAFE_INTEGER), transaction: held?.id};
    const {result, error} = await this.#send(request, options, (event) => event.type === 'page' && pages.push(event) > 0);
    if (error) throw this.#error(error);
    held?.proofs.push(...pages.flatMap(({proof}) => proof ?? []));
    const why = pages.find(({changed}) => changed)?.changed;
    if (why) console.warn(`coalition: ${target.role}.${target.surface} changed while it was read, so its entries are not of one moment: ${why}`);
    return {more: result.more, entries: pages.flatMap(({entries}) => entries).map(({key, value}) => (
      {key: fromJson(types.key, key), value: fromJson(types.value, value), verified: true}))};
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

  /**
   * @param {object} request @param {Timeout} options
   * @param {(event: any) => boolean} [take] gets each event first, and returns true if more are awaited
   * @returns {Promise<any>} the first other event
   */
  #send(request, {timeoutMs = this.#timeoutMs}, take) {
    return new Promise((resolve) => this.#instance.send({...request, timeout_ms: timeoutMs}, (event) => take?.(event) || resolve(event)));
  }

  /** Says it once, since a page may ask every second. @param {string} text */
  #warn(text) {
    if (!this.#warned.has(text)) console.warn(`coalition: ${text}`);
    this.#warned.add(text);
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

  /** @param {object} request @param {{title: string, answer: Type, isCommand: boolean}} call @param {Timeout} options @returns {Promise<CallAnswer>} */
  async #call(request, call, options) {
    const {id, result, error} = await this.#send(request, options);
    const {value, deployment, ...vouching} = result ?? error;
    if (call.isCommand && !error) this.#key.noteWrite();
    if (!error) return noteAnswer({value: fromJson(call.answer, value), ...vouching}, deployment);
    const failure = this.#error(error);
    if (error.retry) {
      /** @type {Promise<CallAnswer> | undefined} */
      let attempt;
      // Calling it again gives the same answer, or continues from the last attempt.
      failure.retry = (next = options) => attempt = attempt
        ? attempt.catch((last) => last.retry?.(next) ?? Promise.reject(last))
        : this.#call({op: 'retry', of: id}, call, next);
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
