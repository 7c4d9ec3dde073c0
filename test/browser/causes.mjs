// Gives the sockets mixes of hosts, and an hour of time, which a live test cannot.
import assert from 'node:assert/strict';
import {setImmediate as turn} from 'node:timers/promises';

import {Sockets} from '../../npm/sockets.js';

const PLAIN = 'ws://plain.example:7700/', SECURE = 'wss://secure.example/', UNLISTED = 'wss://unlisted.example/';
const timedOut = {code: 'timedout', message: 'no answer'};
/** @type {Record<string, {code: string, message: string}>} */
const problems = {[PLAIN]: {code: 'insecure', message: 'add an address'}, [UNLISTED]: {code: 'origin', message: 'list the origin'}};
let now = 0;
Date.now = () => now;
console.warn = () => {};

/** @type {any} */
let last;
/** @type {any} */
const platform = {dial: () => last = {OPEN: 1}, diagnose: async (/** @type {string} */ url) => problems[url]};

/** @param {Sockets} sockets @param {string} url */
async function fail(sockets, url) {
  sockets.open(1, url);
  last.onclose();
  await turn();
  return sockets.explain(timedOut);
}

const sockets = new Sockets(platform, () => {});
assert.equal((await fail(sockets, PLAIN)).code, 'insecure');
assert.deepEqual(await fail(sockets, SECURE), {code: 'timedout', message: 'no answer. Also, add an address'});
assert.equal((await fail(sockets, UNLISTED)).code, 'origin');
now += 3600000;
assert.deepEqual(await fail(sockets, SECURE), timedOut);
