// What a page keeps in IndexedDB: the visitor's key, and the rosters that it has verified.
import {CoalitionError} from './error.js';

const DATABASE = 'coalition-client', TABLE = 'values';

/**
 * Reads and replaces a value in one transaction, so that two tabs cannot both find it missing.
 * @template T @param {IDBValidKey} name @param {(old: T | undefined) => T} change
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
    throw new CoalitionError('io', `cannot keep a key in IndexedDB (${cause}); allow this site to store data, or give \`key\``, {cause});
  }
}

/**
 * What was verified from one handshake is never used with another. Without storage, each visit is like the first.
 * @param {string} source @param {string} handshake @returns {Promise<import('./client.js').Store>}
 */
export async function openStore(source, handshake) {
  const name = ['rosters', source];
  const empty = {handshake, pairs: /** @type {Record<string, string>} */ ({})};
  const {pairs} = await update(name, (/** @type {typeof empty | undefined} */ old) => old?.handshake === handshake ? old : empty)
    .catch(() => empty);
  return {
    pairs,
    save(key, value) {
      if (value === null) delete pairs[key];
      else pairs[key] = value;
      update(name, () => ({handshake, pairs})).catch(() => {});
    },
  };
}
