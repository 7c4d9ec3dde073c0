// The package's one kind of error.

/**
 * The causes of the errors that these scripts make. The module gives those of all others.
 * @type {Record<string, string>}
 */
export const OWN_CAUSES = {
  invalid: 'invalid', malformed: 'invalid', notfound: 'not_found', full: 'limit', stale: 'stale',
  timedout: 'timeout', origin: 'unreachable', insecure: 'unreachable', canceled: 'canceled', closed: 'canceled',
};
/** These end a client, whatever it has sent. */
const ENDINGS = ['canceled', 'closed', 'crashed'];

export class CoalitionError extends Error {
  /** @type {import('./index.js').CoalitionError['retry']} */
  retry;

  /** @param {string} code @param {string} message @param {import('./index.js').ErrorDetails} [options] */
  constructor(code, message, options) {
    super(message, {cause: options?.cause ?? OWN_CAUSES[code] ?? 'other'});
    this.name = 'CoalitionError';
    this.code = code;
    this.applied = options?.applied ?? (ENDINGS.includes(code) ? 'maybe' : 'no');
    if (options?.words !== undefined) this.words = options.words;
    if (options?.source !== undefined) this.source = options.source;
    if (options?.vouched !== undefined) Object.assign(this, {certified: options.certified, vouched: options.vouched});
    if (options?.proof !== undefined) this.proof = options.proof;
  }
}

/**
 * A misspelt option, such as `expects`, must not silently turn a check off.
 * @param {unknown} options @param {string[]} names those besides timeoutMs
 */
export function checkOptions(options, names) {
  const known = [...names, 'timeoutMs'];
  if (typeof options !== 'object' || options === null) {
    throw new CoalitionError('invalid', `expected an object of options: {${known.join(', ')}}`);
  }
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new CoalitionError('invalid', `unknown option "${unknown}"; expected ${known.join(', ')}`);
}

export const BOUNDS = /** @type {const} */ (['from', 'after', 'through', 'before']);

/** Returns the options with their limit, which may be Infinity. @param {import('./index.js').RangeOptions} options */
export function checkRange(options) {
  checkOptions(options, ['prefix', 'limit', 'reverse', ...BOUNDS]);
  const {limit = Infinity} = options;
  if (limit < 0 || limit !== Math.floor(limit)) throw new CoalitionError('invalid', '`limit` must be a whole number');
  return {...options, limit};
}
