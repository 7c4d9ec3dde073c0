// A user of the package, in a page or in Node. In its JSON, a bigint is written as "1n".
import {CoalitionError, connect} from 'coalition-client';
import {bank} from './bank.js';
import {club} from './club.js';

/** @param {import('coalition-client').CallAnswer} [answer] */
const brief = (answer) => answer && {value: answer.value, certified: answer.certified};

export function visitor() {
  /** @type {import('coalition-client').Client} */
  let client;
  /** @type {CoalitionError} */
  let failure;
  /** @type {unknown[][]} */
  const watches = [];

  /** @param {AsyncIterable<unknown>} watch @param {unknown[]} seen */
  async function record(watch, seen) {
    try {
      for await (const event of watch) seen.push(event);
      seen.push({type: 'ended'});
    } catch (error) {
      seen.push({type: 'failed', message: String(error)});
    }
  }

  /** @type {Record<string, (...args: any[]) => unknown>} */
  const steps = {
    connect: async (options) => ({peer: (client = await connect(options)).peer}),
    call: async (name, args, options) => brief(await client.call('poll', name, args, options)),
    get: (map, key, options) => client.get('poll', map, key, options),
    range: (map, options) => client.range('poll', map, options),
    retry: async (options) => brief(await failure.retry?.(options)),
    close: () => client.close(),
    bank: (step, ...args) => bank(client)[step](...args),
    club: (step, ...args) => club(client)[step](...args),
    refusal: (options) => connect(options).catch(({code, cause}) => ({code, cause})),
    key: () => ({storage: client.storage, secret: client.exportKey()}),
    forgetKey: () => client.forgetKey(),
    async withKey(key) {
      const other = await client.withKey(key);
      other.close();
      return {peer: other.peer, storage: other.storage};
    },
    seen: (watch) => watches[watch],
    watch(surface, options) {
      const id = watches.push([]) - 1;
      record(client.watch('poll', surface, options), watches[id]);
      return id;
    },
  };

  return async (/** @type {string} */ json) => {
    const [step, ...args] = JSON.parse(json, (_, v) => typeof v === 'string' && /^\d+n$/.test(v) ? BigInt(v.slice(0, -1)) : v);
    try {
      return JSON.stringify(await steps[step](...args) ?? null, (_, v) => typeof v === 'bigint' ? `${v}n` : v);
    } catch (error) {
      if (!(error instanceof CoalitionError)) throw error;
      if (step === 'call') failure = error;
      return JSON.stringify({code: error.code, message: error.message});
    }
  };
}
