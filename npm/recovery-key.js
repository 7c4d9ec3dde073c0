// The printed form of a recovery key: 160 random bits in Crockford's base 32, as 8 groups of 4 characters and a check character.
//
// A group, read as a polynomial over GF(32), gives the group's number. So one wrong character, two neighbours
// that are swapped, and a group in the wrong place are always noticed.
import {CoalitionError} from './error.js';

const ALPHABET = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const GROUPS = 8, GROUP_LENGTH = 5;
const MODULUS = 0b100101; // x^5 + x^2 + 1

/** @param {number[]} digits */
const remainder = (digits) => digits.reduce((sum, digit) => (sum << 1) ^ (sum & 16 ? MODULUS : 0) ^ digit, 0);

/** @param {number[][]} groups */
const print = (groups) => groups.map((group) => group.map((digit) => ALPHABET[digit]).join('')).join('-');

/** @param {string} typed */
function parse(typed) {
  if (typeof typed !== 'string') throw new CoalitionError('invalid', 'give the recovery key as a text');
  const text = [...typed.toUpperCase().replace(/[\s\p{Pd}\p{Cf}\u2212]/gu, '').replace(/O/g, '0').replace(/[IL]/g, '1')];
  const length = GROUPS * GROUP_LENGTH;
  const count = text.length === length ? '' : `; you gave ${text.length} characters, and the key has ${length}`;
  /** @param {string} problem */
  const typo = (problem) => new CoalitionError('typo', `${problem}${count}. Compare it with the printed key`, {cause: 'invalid'});
  const groups = Array.from({length: GROUPS}, (_, place) => {
    const group = text.slice(place * GROUP_LENGTH, (place + 1) * GROUP_LENGTH).map((character) => ALPHABET.indexOf(character));
    if (group.length < GROUP_LENGTH) throw typo(`group ${place + 1} of the recovery key is incomplete`);
    if (group.includes(-1) || remainder(group) !== place + 1) throw typo(`group ${place + 1} of the recovery key has a typo`);
    return group;
  });
  if (count) throw typo('the recovery key is too long');
  return groups;
}

export function newRecoveryKey() {
  return print(Array.from({length: GROUPS}, (_, place) => {
    const digits = Array.from(crypto.getRandomValues(new Uint8Array(GROUP_LENGTH - 1)), (byte) => byte & 31);
    return [...digits, remainder([...digits, 0]) ^ (place + 1)];
  }));
}

/** @param {string} typed */
export const checkRecoveryKey = (typed) => print(parse(typed));

/** The secret key is the 32 digits, one in each byte. Ed25519 hashes it before use. @param {string} typed */
export const recoverySecret = (typed) => Uint8Array.from(parse(typed).flatMap((group) => group.slice(0, -1)));
