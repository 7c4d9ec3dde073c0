// Steps of a visitor who uses clients/gateway/test/bank_organism.py.

/** @import {Client, CoalitionError, Entry, ReadTransaction} from 'coalition-client' */

/** @type {ReadTransaction} */
let open;

/** @param {Entry[]} entries */
const total = (entries) => entries.reduce((sum, {value}) => sum + value, 0n);

/** The result or the error, with what was logged meanwhile. @param {() => Promise<object>} act */
async function observe(act) {
  const {warn} = console, /** @type {string[]} */ warnings = [];
  console.warn = (text) => warnings.push(text);
  try {
    return {...await act(), warnings};
  } catch (caught) {
    const error = /** @type {CoalitionError} */ (caught);
    return {...error, cause: error.cause, message: error.message, warnings};
  } finally {
    console.warn = warn;
  }
}

/** @param {ReadTransaction} read */
async function both(read) {
  let sum = 0n;
  for await (const {value} of read.scan('checking')) sum += value;
  for await (const {value} of read.scan('savings', {reverse: true})) sum += value;
  return {sum, entry: read.entry};
}

/** @param {Client} client @returns {Record<string, (...args: any[]) => unknown>} */
export const bank = (client) => ({
  call: (name, args, options) => observe(() => client.call('bank', name, args, options)),
  sum: (map, options) => observe(async () => ({sum: total(await client.range('bank', map, options))})),
  sumApart: async () => total(await client.range('bank', 'checking')) + total(await client.range('bank', 'savings')),
  sumTogether: () => client.read('bank', both),
  begin: (options) => observe(async () => ({entry: (open = await client.read('bank', options)).entry})),
  get: (map, key) => observe(() => open.get(map, key)),
  range: (map, options) => observe(async () => ({entries: await open.range(map, options)})),
  proofs: () => open.proofs,
  end: () => open.end(),
  throwInside: () => observe(() => client.read('bank', (read) => {
    open = read;
    throw new Error('mine');
  })),
});
