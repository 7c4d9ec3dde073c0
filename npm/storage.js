// What a page keeps in IndexedDB: the visitor's key, and the rosters that it has verified.
import {CoalitionError} from './error.js';
import {hex} from './values.js';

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
      if (value === undefined && old.result !== undefined) table.delete(name);
      else if (value !== old.result) table.put(value, name);
      transaction.oncomplete = () => resolve(value);
    };
    transaction.onabort = () => reject(transaction.error);
  }).finally(() => database.close());
}

/** @param {(old: Uint8Array | undefined) => Uint8Array | undefined} change */
const updateKey = (change) => update('key', change).catch((cause) => {
  throw new CoalitionError('io', `cannot keep a key in IndexedDB (${cause}); allow this site to store data, or give \`key\``, {source: cause});
});

/** Only https and localhost have `navigator.storage`, and a worker cannot ask. @param {'persist' | 'persisted'} method */
const askBrowser = async (method) => await navigator.storage?.[method]?.().catch(() => false) ?? false;

/** @type {import('./key.js').KeyStore} */
export const visitorKeys = {
  open: async (fresh) => await updateKey((old) => old ?? fresh) ?? fresh,
  // Another tab may have replaced it, and that key is not this client's to delete.
  forget: async (key) => void await updateKey((old) => old && hex(old) === hex(key) ? undefined : old),
  isPersistent: () => askBrowser('persisted'),
  persist: () => askBrowser('persist'),
};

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
