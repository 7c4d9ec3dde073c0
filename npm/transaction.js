// A read transaction: see index.d.ts.
import {checkRange} from './error.js';

/** @import {Entry, RangeOptions, Timeout} from './index.js' */

/**
 * @typedef {object} Reader What the client does for one transaction.
 * @property {(map: string, key: any, options: Timeout) => Promise<Entry>} get
 * @property {(map: string, options: RangeOptions) => Promise<import('./client.js').Part>} range
 * @property {() => void} end
 */

const PAGE_MAX = 1000;

/** Each refers to its transaction, which thus outlives it. @type {Set<() => unknown>} */
const reading = new Set();
/** The module keeps a transaction that was never ended until nobody can use it. */
const forgotten = new FinalizationRegistry((/** @type {() => void} */ end) => end());

export class ReadTransaction {
  #reader;

  /** @param {{entry: bigint, timeMs: bigint, proofs: string[]}} moment @param {Reader} reader */
  constructor({entry, timeMs, proofs}, reader) {
    this.entry = entry;
    this.timeMs = timeMs;
    this.proofs = proofs;
    this.#reader = reader;
    forgotten.register(this, reader.end, this);
  }

  /** @param {string} map @param {any} [key] @param {Timeout} [options] */
  get(map, key, options = {}) {
    return this.#use(() => this.#reader.get(map, key, options));
  }

  /** @param {string} map @param {RangeOptions} [options] */
  async range(map, options = {}) {
    return (await this.#use(() => this.#reader.range(map, options))).entries;
  }

  /** @param {string} map @param {RangeOptions} [options] */
  async* scan(map, options = {}) {
    const rest = checkRange(options);
    while (rest.limit > 0) {
      const {entries, more} = await this.#use(() => this.#reader.range(map, {...rest, limit: Math.min(rest.limit, PAGE_MAX)}));
      const last = structuredClone(entries.at(-1)?.key); // the caller may change its entries
      yield* entries;
      if (!more) return;
      rest.limit -= entries.length;
      Object.assign(rest, rest.reverse ? {before: last, through: undefined} : {after: last, from: undefined});
    }
  }

  end() {
    if (forgotten.unregister(this)) this.#reader.end();
  }

  /** @template T @param {() => Promise<T>} read */
  async #use(read) {
    reading.add(read);
    return read().finally(() => reading.delete(read));
  }
}
