// Prints the TypeScript type `Organisms` of a handshake, for connect<Organisms>().
// Types from openapi.json would not do, since its wide integers are strings.
import process from 'node:process';

import {CoalitionError, connect} from './node.js';
import {LOGICAL, UNIT, WIDE, keyLayout, parseLayout} from './values.js';

/** @import {Call, Organism, Surface} from './index.js' */
/** @import {Type} from './values.js' */

const quote = JSON.stringify;

/** The text is a stranger's, and must not end the comment. @param {string | undefined} about */
const comment = (about) => about ? `/** ${about.replaceAll('*/', '*\\/').replaceAll('@', '\\@')} */ ` : '';

/** @param {Type} type */
const hasDefault = (type) => type.kind === 'scalar' ? type.name === 'bool' : 'inner' in type;

/** @param {string} name @param {boolean} input */
function scalar(name, input) {
  if (name === '') return 'unknown';
  if (name === 'bool') return 'boolean';
  if (LOGICAL.test(name)) return input && name === 'datetime' ? 'string | Date' : 'string';
  if (WIDE.test(name)) return input ? 'bigint | number' : 'bigint';
  if (/^[uif]\d/.test(name)) return 'number';
  return input && name !== 'str' ? 'string | Uint8Array' : 'string';
}

/**
 * @param {Type} type @param {boolean} input whether the program gives it
 * @param {Call['defaults']} defaults the author's, by path @param {string} path with a dot at its end @returns {string}
 */
function write(type, input, defaults = {}, path = '') {
  const member = (/** @type {string} */ name, /** @type {Type} */ inner) => write(inner, input, defaults, `${path}${name}.`);
  const isStated = (/** @type {string} */ name) => Object.hasOwn(defaults, path + name) && quote(defaults[path + name]) !== '{}';
  switch (type.kind) {
    case 'scalar':
      return scalar(type.name, input);
    case 'option':
      return `${write(type.inner, input, defaults, path)} | null`;
    case 'list':
      return `Array<${write(type.inner, input, defaults, path)}>`;
    case 'struct':
      return `{${[...type.members].map(([name, inner]) =>
        `${quote(name)}${input && (hasDefault(inner) || type.added.has(name) || isStated(name)) ? '?' : ''}: ${member(name, inner)}`).join('; ')}}`;
    case 'enum':
      return [...type.members].map(([name, inner]) => inner === UNIT ? quote(name) : `{${quote(name)}: ${member(name, inner)}}`).join(' | ');
  }
}

/** `PayIn` is also `pay_in`, unless another call could be meant. @param {Call} call @param {number} _index @param {Call[]} all */
function callLines(call, _index, all) {
  const similar = all.filter(({name}) => name.replaceAll('_', '').toLowerCase() === call.name.replaceAll('_', '').toLowerCase());
  if (similar.find(({name}) => name === call.name) !== call) return [];
  const snake = call.name.replace(/([a-z\d])([A-Z])/g, '$1_$2').toLowerCase();
  const args = call.arguments ? write(parseLayout(call.arguments), true, call.defaults) : 'Record<string, never> | undefined';
  return [...new Set(similar.length > 1 ? [call.name] : [call.name, snake])].map((name) =>
    `      ${comment(call.about)}${quote(name)}: {arguments: ${args}; answer: ${write(parseLayout(call.answer), false)}};`);
}

/** @param {Surface} surface */
function surfaceLine(surface) {
  const {about, name, value} = surface, key = keyLayout(surface);
  return `      ${comment(about)}${quote(name)}: {key: ${key ? write(parseLayout(key), false) : 'undefined'}; value: ${write(parseLayout(value), false)}};`;
}

/** @param {Organism} organism */
const organismLines = ({about, role, calls, surfaces}) => [
  `  ${comment(about)}${quote(role)}: {`,
  '    calls: {', ...calls.flatMap(callLines), '    };',
  '    surfaces: {', ...surfaces.map(surfaceLine), '    };',
  '  };',
];

const [handshake, ...rest] = process.argv.slice(2);
if (!handshake || handshake.startsWith('-') || rest.length > 0) {
  console.error('usage: node node_modules/coalition-client/write-types.js HANDSHAKE > organisms.d.ts');
  process.exit(2);
}
try {
  const client = await connect({handshake});
  client.close();
  console.log(['// Generated from a handshake by write-types.js.', 'export type Organisms = {', ...client.organisms.flatMap(organismLines), '};'].join('\n'));
} catch (error) {
  if (!(error instanceof CoalitionError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
