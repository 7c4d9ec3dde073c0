// What a page keeps in IndexedDB: the visitor's key, and the rosters that it has verified.
import {CoalitionError} from './error.js';

const DATABASE = 'coalition-client', TABLE = 'values';

/**
 * Reads and replaces a value in one transaction, so that two tabs cannot both find it missing.
 * @template T @param {IDBValidKey} name @param {(old: any) => T} change
 * @returns {Promise<T>} once it is on disk
 */
async function update(name, change) {
  /** @type {IDBDatabase} */
  const database = await new Promise((resolve, reject) => {
    const request = indexedDB.open(DATABASE, 1);
    request.onupgradeneeded = () => request.result.createObjectStore(TABLE);
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
  return new Promise((resolve, reject) => {
    const transaction = database.transaction(TABLE, 'readwrite', {durability: 'strict'});
    const table = transaction.objectStore(TABLE), old = table.get(name);
    old.onsuccess = () => {
      const value = change(old.result);
      if (value !== old.result) table.put(value, name);
      transaction.oncomplete = () => resolve(value);
    };
    transaction.onabort = () => reject(transaction.error);
  }).finally(() => database.close());
}

/** @returns {Promise<Uint8Array>} */
export async function visitorKey() {
  try {
    return await update('key', (/** @type {Uint8Array | undefined} */ old) => old ?? crypto.getRandomValues(new Uint8Array(32)));
  } catch (cause) {
    throw new CoalitionError('io', `cannot keep a key in IndexedDB (${cause}); allow this site to store data, or give \`key\``, {source: cause});
  }
}

/**
 * Without storage, each visit is like the first.
 * @param {string} trusted what the rosters were verified from: the pin, or else the handshake's text
 * @returns {Promise<import('./client.js').Store>}
 */
export async function openStore(trusted) {
  /** @typedef {Record<string, string> | undefined} Pairs */
  const name = ['rosters', trusted];
  const stored = await update(name, (/** @type {Pairs} */ old) => old).catch(() => undefined);
  return {
    pairs: stored ?? {},
    save(key, value) {
      update(name, (/** @type {Pairs} */ old) => {
        const pairs = {...old};
        if (value === null) delete pairs[key];
        else pairs[key] = value;
        return pairs;
      }).catch(() => {});
    },
  };
}
