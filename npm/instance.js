// One instance of client.wasm: requests go in and events come out (clients/browser/README.md).
import {CoalitionError} from './error.js';
import {Sockets} from './sockets.js';
import {wasi} from './wasi.js';

/** @import {Platform, Problem} from './client.js' */

/** With the flag `u`, a whole pair is one character, which does not match. */
const HALF_A_PAIR = /\p{Surrogate}/u;

/** @param {string} name @param {unknown} value */
function forModule(name, value) {
  if (HALF_A_PAIR.test(name) || (typeof value === 'string' && HALF_A_PAIR.test(value))) {
    throw new CoalitionError('malformed', 'a text has half of a character, such as slice() leaves of an emoji; cut it with Array.from(text) or Intl.Segmenter');
  }
  return typeof value === 'bigint' ? String(value) : value;
}

export class Instance {
  /** @type {(name: string, value: string | null) => void} */
  onStore = () => {};
  /** @type {any} */
  #exports;
  /** @type {Map<number, (event: any) => void>} */
  #listeners = new Map();
  /** @type {string[]} held until the module has returned, because a listener may call it */
  #events = [];
  /** @type {Problem | undefined} */
  #ended;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #lastId = 0;

  /** @param {Platform} platform */
  constructor(platform) {
    this.sockets = new Sockets(platform, (what, id, bytes) => {
      this.#run(() => this.#exports[`browser_${what}`](id, ...(bytes ? this.#copyIn(bytes) : [])));
    });
  }

  /** @param {WebAssembly.Module} module */
  async start(module) {
    const memory = () => this.#exports.memory.buffer;
    const decoder = new TextDecoder();
    /** @param {number} p @param {number} n */
    const bytes = (p, n) => new Uint8Array(memory(), p >>> 0, n);
    /** @type {Record<string, (...args: number[]) => void>} */
    const host = {
      event: (p, n) => this.#events.push(decoder.decode(bytes(p, n))),
      open: (id, p, n) => this.sockets.open(id, decoder.decode(bytes(p, n))),
      send: (id, p, n) => this.sockets.send(id, bytes(p, n)),
      close: (id) => this.sockets.close(id),
    };
    this.#exports = (await WebAssembly.instantiate(module, {host, wasi_snapshot_preview1: wasi(memory)})).exports;
    this.#exports._initialize();
  }

  /** @param {object} request @param {(event: any) => void} listener @returns {number} the request's id */
  send(request, listener) {
    if (this.#ended) throw new CoalitionError('closed', this.#ended.message);
    const id = ++this.#lastId;
    const json = JSON.stringify({...request, id}, forModule);
    this.#listeners.set(id, listener);
    this.#run(() => this.#exports.browser_request(...this.#copyIn(new TextEncoder().encode(json))), id);
    return id;
  }

  /** @param {number} id */
  cancel(id) {
    this.#listeners.delete(id);
    if (!this.#ended) this.send({op: 'cancel', of: id}, () => {});
  }

  close() {
    if (this.#ended) return;
    this.send({op: 'close'}, () => {});
    this.#end({code: 'canceled', message: 'the client is closed; call connect() again'});
  }

  /** @param {Uint8Array} bytes */
  #copyIn(bytes) {
    const p = this.#exports.browser_alloc(bytes.length) >>> 0;
    new Uint8Array(this.#exports.memory.buffer).set(bytes, p);
    return [p, bytes.length];
  }

  /** @param {() => void} enter @param {number} [request] gets the error if the module cannot even read its id */
  #run(enter, request) {
    if (this.#ended) return;
    clearTimeout(this.#timer);
    try {
      enter();
      const ms = this.#exports.browser_turn();
      if (ms >= 0) this.#timer = setTimeout(() => this.#run(() => {}), ms);
    } catch (error) {
      console.error('coalition:', error); // with its stack, for a report
      this.#end({code: 'crashed', message: `the client has failed (${error}); call connect() again`});
      return;
    }
    for (const text of this.#events.splice(0)) {
      const event = JSON.parse(text);
      if ('store' in event) this.onStore(event.store, event.value);
      else this.#deliver(event.id || request, event);
    }
  }

  /** @param {number} id @param {object} event */
  #deliver(id, event) {
    const listener = this.#listeners.get(id);
    if (!('type' in event)) this.#listeners.delete(id);
    listener?.(event);
  }

  /** @param {Problem} error */
  #end(error) {
    this.#ended = error;
    this.#exports = undefined;
    clearTimeout(this.#timer);
    this.sockets.closeAll();
    for (const id of this.#listeners.keys()) this.#deliver(id, {error});
  }
}
