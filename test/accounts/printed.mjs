// The printed form of a recovery key, and the parser of links, under every small mistake and under random texts.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {parseLink} from '../../npm/account-links.js';
import {checkRecoveryKey, findLink, newRecoveryKey} from '../../npm/accounts.js';
import {recoverySecret} from '../../npm/recovery-key.js';

const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const KEY = '01237-4567K-89ABE-CDEFY-GHJKN-MNPQ1-RSTVW-WXYZ4';

/** @param {string} typed @param {number} group */
const hasTypo = (typed, group) => assert.throws(() => checkRecoveryKey(typed), {code: 'typo', message: new RegExp(`^group ${group} `)}, typed);

test('a printed key keeps its secret in every release', () => {
  assert.deepEqual([...recoverySecret(KEY)], [...Array(32).keys()]);
});

test('new keys are valid, and each character of the secret takes every value', () => {
  const secrets = Array.from({length: 2000}, () => recoverySecret(newRecoveryKey()));
  for (let i = 0; i < 32; i++) assert.equal(new Set(secrets.map((secret) => secret[i])).size, 32);
});

test('case, spaces, line breaks, dashes and letters that look like digits do not matter', () => {
  for (const typed of [KEY.toLowerCase(), ` ${KEY.replaceAll('-', ' \r\n\t')}\n`, KEY.replaceAll('-', ''), KEY.replaceAll('-', '\u00a0\u2013\u200b'),
    KEY.replaceAll('0', 'o').replaceAll('1', 'l'), KEY.replaceAll('1', 'I')]) {
    assert.equal(checkRecoveryKey(typed), KEY);
  }
});

test('each wrong character, swap of neighbours and swap of groups names its group', () => {
  const text = KEY.replaceAll('-', ''), groups = KEY.split('-');
  for (let i = 0; i < text.length; i++) {
    const group = Math.floor(i / 5) + 1;
    for (const other of `${ALPHABET}U?é😀`.replace(text[i], '')) hasTypo(text.slice(0, i) + other + text.slice(i + 1), group);
    if (text[i + 1] && text[i + 1] !== text[i]) hasTypo(text.slice(0, i) + text[i + 1] + text[i] + text.slice(i + 2), group);
    assert.throws(() => checkRecoveryKey(text.slice(0, i) + text.slice(i + 1)), {code: 'typo', message: /39 characters/});
    assert.throws(() => checkRecoveryKey(`${text.slice(0, i + 1)}7${text.slice(i + 1)}`), {code: 'typo', message: /41 characters/});
  }
  hasTypo([groups[1], groups[0], ...groups.slice(2)].join('-'), 1);
});

test('a damaged link or key is accepted or refused with advice, and no message repeats a secret', () => {
  const secret = 'ab'.repeat(32), valid = [`https://a.example/#invite=${secret}`, `https://a.example/x?y#device=${secret}.${'cd'.repeat(32)}`, KEY];
  let seed = 1;
  const below = (/** @type {number} */ n) => (seed = seed * 48271 % 2147483647) % n;
  for (let i = 0; i < 20000; i++) {
    const whole = valid[below(3)], at = below(whole.length);
    const text = whole.slice(0, at) + String.fromCharCode(below(below(2) ? 128 : 65536)).repeat(below(3)) + whole.slice(at + below(4));
    for (const parse of [parseLink, checkRecoveryKey, findLink]) {
      try {
        parse(text);
      } catch (/** @type {any} */ error) {
        assert.ok(parse !== findLink && ['invalid', 'typo'].includes(error.code) && !/abab|[0-9A-Z]{5}/.test(error.message), error);
      }
    }
  }
  assert.equal(findLink('https://a.example/#about'), undefined);
  assert.equal(findLink(valid[1].slice(0, -1))?.kind, 'device');
  assert.throws(() => parseLink(valid[1].slice(0, -1)), /copy all of it/);
});
