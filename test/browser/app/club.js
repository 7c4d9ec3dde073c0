// Steps of a visitor who follows test/browser/club.py with live data.

/** @import {Client, CoalitionError, Live, LiveSnapshot, Row} from 'coalition-client' */

const MEMBERS = ['ann', 'bob', 'cem', 'dee'];
const LEDGER = {
  balances: {},
  all: {map: 'expenses'},
  latest: {map: 'expenses', reverse: true, limit: 20},
  count: {map: 'counts', key: 'expenses'},
};

/** @param {unknown} value */
const text = (value) => JSON.stringify(value, (_, v) => typeof v === 'bigint' ? String(v) : v);

/** What is wrong with the data of LEDGER. @param {Record<string, any>} data @param {bigint} earlier the count of the render before */
function contradiction({balances, all, latest, count = 0n}, earlier) {
  const owed = new Map(all.length > 0 ? MEMBERS.map((name) => [name, 0]) : []);
  for (const {value: {payer, cents}} of all) {
    for (const [name, sum] of owed) owed.set(name, sum + cents * (name === payer ? MEMBERS.length - 1 : -1));
  }
  if (balances.length !== owed.size || balances.some((/** @type {Row} */ {key, value}) => Number(value) !== owed.get(key))) return 'the balances';
  if (count < earlier || BigInt(all.length) !== count) return 'the count';
  if (all.some((/** @type {Row} */ {key, value}, /** @type {number} */ i) => key !== BigInt(i + 1) || value.text !== 'genuine')) return 'the list';
  return text(latest) === text(all.slice(-20).reverse()) ? undefined : 'the latest rows';
}

/** @type {{live: Live, leave: () => void, renders: number, states: string[], wrong: string[]}[]} */
const followed = [];

/** @param {Live} live @param {(snapshot: LiveSnapshot<any>) => string | undefined} [check] */
function follow(live, check) {
  /** @type {typeof followed[number]} */
  const own = {live, renders: 0, states: [], wrong: [], leave: live.subscribe(() => {
    const snapshot = live.snapshot(), wrong = snapshot === live.snapshot() ? check?.(snapshot) : 'the identity';
    if (snapshot.state !== own.states.at(-1)) own.states.push(snapshot.state);
    if (wrong) own.wrong.push(wrong);
    own.renders += Number(snapshot.state === 'current');
  })};
  return followed.push(own) - 1;
}

/** @param {() => unknown} act */
async function caught(act) {
  try {
    return await act();
  } catch (thrown) {
    const {code, cause, applied, message} = /** @type {CoalitionError} */ (thrown);
    return {code, cause, applied, message};
  }
}

/** @param {Client} client @returns {Record<string, (...args: any[]) => unknown>} */
export const club = (client) => ({
  call: (name, args) => caught(() => client.call('club', name, args)),
  range: (map) => caught(() => client.range('club', map)),
  follow: (parts, options) => follow(client.live('club', parts, options)),
  followKey: (map) => caught(() => client.live('club', {part: {map, key: undefined}})),
  followLedger() {
    let count = 0n;
    return follow(client.live('club', LEDGER), ({data}) => {
      const wrong = data && contradiction(data, count);
      count = data?.count ?? 0n;
      return wrong;
    });
  },
  leave: (id) => followed[id].leave(),
  again: (id) => follow(followed[id].live),
  report: (id) => ({renders: followed[id].renders, states: followed[id].states, wrong: followed[id].wrong}),
  snapshot(id) {
    const {state, data, error} = followed[id].live.snapshot();
    return {state, data, code: error?.code, cause: error?.cause};
  },
  includes: (id, options) => caught(() => followed[id].live.includes(undefined, options)),
  // The snapshot right after includes(), and which parts and rows are still the same objects.
  async write(id, name, args) {
    const {live} = followed[id], before = live.snapshot().data ?? {}, answer = await client.call('club', name, args);
    await live.includes(answer);
    const data = live.snapshot().data ?? {};
    const kept = Object.entries(data).map(([part, value]) => [part, value === before[part] || value?.filter?.((/** @type {Row} */ row) => before[part].includes(row)).length]);
    return {answer, data, kept: Object.fromEntries(kept)};
  },
  // The sum of the balances at each event that ends whole commands, and at each other.
  async sums(commands) {
    /** @type {Record<string, Set<bigint>>} */
    const sums = {true: new Set(), false: new Set()};
    const rows = new Map();
    let version = Infinity;
    for await (const event of client.watch('club', 'balances')) {
      if (event.type === 'current') {
        const answers = await Promise.all(Array.from({length: commands}, (_, payer) => client.call('club', 'spend', {payer, cents: 7})));
        version = Math.max(...answers.map(({versions}) => versions?.balances ?? Infinity));
      }
      if (event.type !== 'set') continue;
      rows.set(event.key, event.value);
      sums[String(event.last)].add([...rows.values()].reduce((a, b) => a + b));
      if (event.last && event.version >= version) break;
    }
    return {last: [...sums.true], other: [...sums.false]};
  },
});
