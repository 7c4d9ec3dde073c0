// The package's one kind of error.

export class CoalitionError extends Error {
  /** @type {import('./index.js').CoalitionError['retry']} */
  retry;

  /** @param {string} code @param {string} message @param {ErrorOptions} [options] */
  constructor(code, message, options) {
    super(message, options);
    this.name = 'CoalitionError';
    this.code = code;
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
