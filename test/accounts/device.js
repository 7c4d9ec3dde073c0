// One device of story.py, in a page or in Node. It asks the test's server for each step, and sends the last result with that request.
import {connect} from 'coalition-client';
import * as library from 'coalition-client/accounts';

/** @param {string} origin @param {number} timeoutMs @param {string} [page] only in Node */
export async function runDevice(origin, timeoutMs, page) {
  /** @type {import('coalition-client').Client} */
  let client;
  /** @type {string[]} */
  let events = [];
  /** @type {unknown[]} */
  const asked = [];

  /** @param {import('coalition-client').Client} [through] @param {string} name @param {any[]} args */
  function use(name, args, through = client, ms = timeoutMs) {
    const answer = args[0]?.confirm;
    const given = answer === undefined ? args : [{...args[0], confirm: (/** @type {unknown} */ offer) => asked.push(offer) && answer}];
    return /** @type {any} */ (new library.Accounts(through, 'club', {page, timeoutMs: ms}))[name](...given);
  }

  /**
   * The real client, whose caller learns nothing after some calls, as when a tab is closed.
   * @param {any} real @param {{calls: number}} left @returns {any}
   */
  const cutOff = (real, left) => ({
    peer: real.peer,
    close: () => real.close(),
    withKey: async (/** @type {any} */ key) => cutOff(await real.withKey(key), left),
    async call(/** @type {any[]} */ ...args) {
      const answer = await real.call(...args);
      if (--left.calls <= 0) throw new Error('cut off');
      return answer;
    },
  });

  /** @type {Record<string, (...args: any[]) => unknown>} */
  const steps = {
    async connect(site) {
      client?.close();
      client = await connect({handshake: `${origin}/${site}`, timeoutMs, key: page && client?.exportKey()});
      return client.peer;
    },
    async forget(site) {
      if (!page) await client.forgetKey();
      client.close();
      client = await connect({handshake: `${origin}/${site}`, timeoutMs});
      return client.peer;
    },
    open: (fragment) => new Promise(() => {
      history.pushState(null, '', `#${fragment}`);
      location.reload();
    }),
    address: () => location.href,
    library: (name, ...args) => /** @type {any} */ (library)[name](...args),
    accounts: (name, ...args) => use(name, args),
    hurried: (name, ...args) => use(name, args, client, 1),
    cutOff: (calls, name, ...args) => use(name, args, cutOff(client, {calls})),
    asked: () => asked.splice(0),
    call: async (name, args) => (await client.call('club', name, args)).value,
    get: async (map, key) => (await client.get('club', map, key)).value,
    range: (map) => client.range('club', map),
    watch(map) {
      /** @type {string[]} */
      const mine = events = [];
      (async () => {
        for await (const event of client.watch('club', map)) mine.push(event.type === 'set' ? event.key : event.type);
      })().catch((error) => mine.push(`ended: ${error.cause}`));
    },
    events: () => events,
  };

  /** @type {unknown} */
  let result = {value: 'loaded'};
  for (;;) {
    const body = JSON.stringify(result, (_, value) => typeof value === 'bigint' ? Number(value) : value);
    const [step, ...args] = await (await fetch(`${origin}/next`, {method: 'POST', body})).json();
    try {
      result = step === 'wait' ? {} : {value: await steps[step](...args) ?? null};
    } catch (/** @type {any} */ error) {
      result = {error: {code: error.code, cause: error.cause, message: error.message}};
    }
  }
}
