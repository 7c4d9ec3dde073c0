// Feeds a watch the events that a lagging member would need hours to cause.
import assert from 'node:assert/strict';

import {UNIT} from '../../npm/values.js';
import {Watch} from '../../npm/watch.js';

/** @param {object[]} events */
async function shown(events) {
  /** @type {any} */
  const instance = {
    send: (/** @type {object} */ _, /** @type {(event: object) => void} */ listener) => [...events, {type: 'stale'}].forEach(listener),
    cancel() {},
    sockets: {explain: () => ({})},
  };
  const seen = [];
  for await (const event of new Watch(instance, {}, {key: UNIT, value: UNIT})) {
    if (event.type === 'stale') break;
    if (event.type === 'set') seen.push(event.value);
  }
  return seen;
}

const many = (/** @type {string} */ type) => Array.from({length: 100001}, (_, key) => ({type, key}));
const old = {type: 'set', key: 'k', value: 'old'}, current = {type: 'current'};

assert.deepEqual(await shown([old]), []);
assert.deepEqual(await shown([old, {...old, value: 'new'}, current]), ['new']);
assert.equal((await shown([...many('set'), current])).length, 100001);
await assert.rejects(shown([current, ...many('set')]), {code: 'full'});
await assert.rejects(shown(many('remove')), {code: 'full'});
