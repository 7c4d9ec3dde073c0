// Past commands and changes, page by page. The module verifies them.
import {CoalitionError} from './error.js';
import {fromJson, parseLayout} from './values.js';

/** @import {HistoryOptions, HistoryRecord, Organism} from './index.js' */

const WAIT_MS = 5000;
const RETRY_MS = 1000;
const PASSING_ERRORS = ['timedout', 'unreachable'];

/** @param {string | undefined} layout @param {string} name @param {any} from */
const typed = (layout, name, from) => name in from ? {[name]: fromJson(parseLayout(layout), from[name])} : {};

/** @param {Organism} organism @param {any} change */
function changeOf(organism, change) {
  const surface = organism.surfaces.find(({name}) => name === change.surface);
  return {...change, ...typed(surface?.key, 'key', change), ...typed(surface?.value, 'value', change), version: BigInt(change.version)};
}

/** @param {Organism} organism @param {any} json @returns {HistoryRecord} */
function recordOf(organism, json) {
  const {time_ms: timeMs, applied_ms: appliedMs, command_id: commandId, command_hex: commandHex, changes, ...rest} = json;
  const call = organism.calls.find(({kind, name}) => kind === 'command' && name === json.command);
  return {...rest, ...commandId && {commandId}, ...commandHex !== undefined && {commandHex},
    ...typed(call?.arguments, 'arguments', json), ...typed(call?.answer, 'answer', json),
    timeMs: BigInt(timeMs), appliedMs: BigInt(appliedMs), changes: changes.map((/** @type {any} */ c) => changeOf(organism, c))};
}

export class History {
  cursor;
  behind = 0n;
  complete = false;
  #organism;
  #options;
  #client;
  #hadGap = false;

  /**
   * @param {Organism} organism @param {HistoryOptions} options
   * @param {{fetch: (fields: object) => Promise<any>, warn: (text: string) => void}} client
   */
  constructor(organism, options, client) {
    if (options.follow && options.complete) throw new CoalitionError('invalid', '`complete` reads to the end, so leave out `follow`');
    this.cursor = options.after ?? '';
    this.#organism = organism;
    this.#options = options;
    this.#client = client;
  }

  async *[Symbol.asyncIterator]() {
    let page;
    do {
      page = await this.#fetch(page !== undefined);
      if (page.warning) this.#client.warn(page.warning);
      if (page.missing !== '0') this.#passGap(page);
      for (const record of page.records) {
        this.cursor = record.cursor;
        yield recordOf(this.#organism, record);
      }
      this.cursor = page.cursor || this.cursor;
      this.behind = BigInt(page.behind);
    } while (page.more || this.#options.follow);
    this.#conclude(page);
  }

  /** @param {boolean} hasBegun */
  async #fetch(hasBegun) {
    const {follow, complete, runtime} = this.#options;
    for (;;) {
      try {
        return await this.#client.fetch({after: this.cursor, complete, runtime, wait_ms: follow && hasBegun ? WAIT_MS : 0});
      } catch (error) {
        if (!(follow && hasBegun && error instanceof CoalitionError && PASSING_ERRORS.includes(error.code))) throw error;
        this.#client.warn(`the history of ${this.#organism.role} is still being tried: ${error.message}`);
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
  }

  /** @param {any} page */
  #passGap({missing, resumes_ms: resumesMs}) {
    if (!this.#options.onGap) {
      throw new CoalitionError('stale', `about ${missing} commands, changes and reads are in no journal; to read on, give the option \`onGap\``);
    }
    this.#hadGap = true;
    this.#options.onGap({missing: BigInt(missing), resumesMs: BigInt(resumesMs)});
  }

  /** @param {any} page */
  #conclude(page) {
    this.complete = page.complete && !this.#hadGap;
    if (this.#options.complete && !page.complete && (this.behind > 0n || !this.#hadGap)) {
      throw new CoalitionError('stale', 'the history is not complete: its newest records are in no journal yet; try again');
    }
    if (this.behind > 0n) this.#client.warn(`the newest records of ${this.#organism.role} are in no journal yet`);
  }
}
