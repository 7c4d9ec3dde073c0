// A client's key, and where it is kept.
import {CoalitionError} from './error.js';
import {hex} from './values.js';

/**
 * @typedef {object} KeyStore
 * @property {(fresh: Uint8Array) => Promise<Uint8Array>} open gives the stored key, which is `fresh` if there was none
 * @property {(key: Uint8Array) => Promise<void>} forget
 * @property {() => Promise<boolean>} isPersistent
 * @property {() => Promise<boolean>} persist
 */

export const randomSecret = () => crypto.getRandomValues(new Uint8Array(32));

/** @param {unknown} key */
function parseSecret(key) {
  const digits = /^(?:mosaik-ed25519\S* )?([0-9a-f]{64})\s*$/i.exec(key instanceof Uint8Array ? hex(key) : String(key));
  if (digits) return Uint8Array.from(digits[1].match(/../g) ?? [], (pair) => parseInt(pair, 16));
  throw new CoalitionError('invalid', '`key` must be a Uint8Array of 32 secret bytes, their hex digits, or the text of a key file');
}

export class Key {
  /** @type {import('./index.js').KeyStorage} */
  storage = 'given';
  /** @type {Uint8Array} */
  #secret = randomSecret();
  /** @type {KeyStore | undefined} */
  #store;
  /** @type {unknown} */
  #whyNotStored;
  #hasAsked = false;

  /** @param {unknown} given @param {KeyStore | undefined} store */
  static async open(given, store) {
    const key = new Key();
    if (given !== undefined && given !== null) key.#secret = parseSecret(given);
    else if (store) await key.#load(store);
    return key;
  }

  export() {
    return hex(this.#secret);
  }

  async forget() {
    await this.#store?.forget(this.#secret);
  }

  async persist() {
    this.#hasAsked = true;
    if (this.storage === 'evictable' && await this.#store?.persist()) this.storage = 'persistent';
    return this.storage === 'persistent';
  }

  /** What a temporary key writes would be nobody's after a reload. */
  checkMayWrite() {
    if (this.storage === 'none') throw this.#whyNotStored;
  }

  /** The key is worth keeping from now on. Firefox asks the visitor, so nothing waits for the answer. */
  noteWrite() {
    if (!this.#hasAsked) void this.persist();
  }

  /** @param {KeyStore} store */
  async #load(store) {
    try {
      this.#secret = await store.open(this.#secret);
    } catch (error) {
      this.#whyNotStored = error;
      this.storage = 'none';
      return;
    }
    this.#store = store;
    this.storage = await store.isPersistent() ? 'persistent' : 'evictable';
  }
}
