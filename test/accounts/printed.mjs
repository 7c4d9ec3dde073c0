// The printed form of a recovery key, and the parser of links, under every small mistake and under random texts.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {formatLink, parseLink} from '../../npm/account-links.js';
import {checkRecoveryKey, findLink, newRecoveryKey} from '../../npm/accounts.js';
import {recoverySecret} from '../../npm/recovery-key.js';

const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const KEY = '01237-4567K-89ABE-CDEFY-GHJKN-MNPQ1-RSTVW-WXYZ4';

/** @param {string} typed @param {number} group */
const hasTypo = (typed, group) => assert.throws(() => checkRecoveryKey(typed), {code: 'typo', message: new RegExp(`^group ${group} `)}, typed);

let seed = 1;
const below = (/** @type {number} */ n) => (seed = seed * 48271 % 2147483647) % n;
/** @param {string} alphabet @param {number} n */
const pick = (alphabet, n) => Array.from({length: n}, () => alphabet[below(alphabet.length)]).join('');

/** Up to three edits, with characters that are often valid there. @param {string} text @param {string} alphabet */
function damage(text, alphabet) {
  for (let edits = below(4); edits > 0; edits--) {
    const at = below(text.length + 1);
    text = text.slice(0, at) + pick(alphabet, below(3)) + text.slice(at + below(3));
  }
  return text;
}

/** What it returns, or undefined if it refuses with that code. @template T @param {() => T} parse @param {string} code */
function accepted(parse, code) {
  try {
    return parse();
  } catch (/** @type {any} */ error) {
    assert.equal(error.code, code);
    return undefined;
  }
}

/** By long division, which the product does not use. @param {string} group */
function groupNumber(group) {
  let bits = [...group].reduce((sum, character, i) => sum ^ ALPHABET.indexOf(character) << 4 - i, 0);
  for (let shift = 3; shift >= 0; shift--) if (bits & 32 << shift) bits ^= 0b100101 << shift;
  return bits;
}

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

test('a random text is a key exactly if its eight groups check, and the secret is what was typed', () => {
  const outcomes = new Set();
  for (let i = 0; i < 5000; i++) {
    const whole = Array.from({length: 8}, (_, place) => {
      const start = pick(ALPHABET, 4);
      return start + [...ALPHABET].find((last) => groupNumber(start + last) === place + 1);
    }).join('-');
    const typed = damage(whole, `${ALPHABET}U-- `), groups = [...typed.replace(/[- ]/g, '').match(/.{1,5}/g) ?? []];
    const valid = groups.length === 8 && groups.every((group, place) => /^[^U]{5}$/.test(group) && groupNumber(group) === place + 1);
    assert.equal(accepted(() => checkRecoveryKey(typed), 'typo'), valid ? groups.join('-') : undefined, typed);
    if (valid) assert.equal([...recoverySecret(typed)].map((digit) => ALPHABET[digit]).join(''), groups.map((group) => group.slice(0, 4)).join(''));
    outcomes.add(`${valid} ${typed === whole}`);
  }
  assert.deepEqual([...outcomes].sort(), ['false false', 'true false', 'true true']);
});

test('a random text is a link exactly if it ends with a whole fragment, and its parts are those of that fragment', () => {
  const hex = '0123456789abcdef', outcomes = new Set();
  const isId = (/** @type {string} */ part) => part.length === 64 && [...part].every((digit) => hex.includes(digit));
  for (let i = 0; i < 20000; i++) {
    const page = ['https://a.example/', `https://a.example/?invite=${pick(hex, 64)}`, `https://a.example/#invite=${pick(hex, 64)}`][below(3)];
    const text = damage(formatLink(page, pick(hex, 64), below(2) ? pick(hex, 64) : undefined), `${hex}${hex}Ag#=.& \n`);
    const fragment = text.includes('#') ? text.slice(text.lastIndexOf('#')).trimEnd() : '', parts = fragment.slice('#invite='.length).split('.');
    const kind = {'1#invite=': 'invitation', '2#device=': 'device'}[parts.length + fragment.slice(0, '#invite='.length)];
    const expected = kind && parts.every(isId) ? {kind, secret: parts[0], account: parts[1]} : undefined;
    assert.deepEqual(accepted(() => parseLink(text), 'invalid'), expected, text);
    if (expected) {
      assert.deepEqual(findLink(text), {kind, link: text.trim()});
      assert.equal(accepted(() => parseLink(text, kind === 'device' ? 'invitation' : 'device'), 'invalid'), undefined);
    }
    outcomes.add(expected?.kind);
  }
  assert.equal(outcomes.size, 3);
});

test('a damaged link or key is accepted or refused with advice, and no message repeats a secret', () => {
  const secret = 'ab'.repeat(32), valid = [`https://a.example/#invite=${secret}`, `https://a.example/x?y#device=${secret}.${'cd'.repeat(32)}`, KEY];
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
