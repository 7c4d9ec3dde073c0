// A watch's events as an asynchronous iterator.
import {CoalitionError} from './error.js';
import {fromJson} from './values.js';

/** @import {WatchEvent} from './index.js' */
/** @import {Instance} from './instance.js' */
/** @import {Type} from './values.js' */

const UNREAD_MAX = 100000;

/** The module's events of one turn are queued before any is read. @param {WatchEvent[]} events */
function markLast(events) {
  const event = events.at(-1);
  if (event?.type === 'set' || event?.type === 'remove') event.last = true;
  return events;
}

export class Watch {
  /** @type {WatchEvent[]} */
  #queue = [];
  #unread = 0; // a map's first entries do not count
  /**
   * A member may replay a state that was once true. So until the module says `current`, the last
   * change of each key is held here.
   * @type {Map<string, WatchEvent> | undefined}
   */
  #held = new Map();
  #heldRemovals = 0; // the map's size bounds the other changes
  /** @type {CoalitionError | undefined} */
  #error;
  #closed = false;
  #wake = () => {};
  #iterator = this.#read();
  #instance;
  #types;
  #id = 0;

  /** @param {Instance} instance @param {object} request @param {{key: Type, value: Type}} types */
  constructor(instance, request, types) {
    this.#instance = instance;
    this.#types = types;
    this.#id = instance.send(request, (event) => {
      if (event.error?.code === 'canceled') this.#closed = true;
      else if (event.error) this.#fail(instance.sockets.explain(event.error));
      else if (++this.#unread <= UNREAD_MAX) this.#receive(event);
      else this.#fail({code: 'full', message: `the watch has ${UNREAD_MAX} unread events; read faster, or close it`});
      this.#wake();
    });
  }

  close() {
    if (this.#closed) return;
    this.#closed = true;
    this.#instance.cancel(this.#id);
    this.#wake();
  }

  [Symbol.asyncIterator]() {
    return this.#iterator;
  }

  /** @param {import('./client.js').Problem} problem */
  #fail(problem) {
    this.#error ??= new CoalitionError(problem.code, problem.message, {...problem, applied: 'no'});
    queueMicrotask(() => this.#instance.cancel(this.#id));
  }

  /** @param {any} event */
  #receive(event) {
    const {type} = event;
    const key = fromJson(this.#types.key, event.key), value = fromJson(this.#types.value, event.value);
    if (this.#error) return;
    if (type === 'set') {
      this.#change(event.key, {type, key, value, verified: true, version: Number(event.version), last: false});
    } else if (type === 'remove') {
      this.#change(event.key, {type, key, verified: true, version: Number(event.version), last: false});
    } else if (type === 'whole') {
      this.#unread--;
      if (!this.#held) markLast(this.#queue);
    } else if (type === 'item') {
      this.#queue.push({type, index: BigInt(event.index), value, verified: true});
    } else if (type === 'gap') {
      this.#queue.push({type, first: BigInt(event.first), last: BigInt(event.last)});
    } else if (type === 'current') {
      this.#queue = [...this.#queue, ...markLast([...this.#held?.values() ?? []]), {type}];
      this.#held = undefined;
      this.#heldRemovals = 0;
    } else if (type === 'stale') {
      this.#held ??= new Map();
      this.#queue.push({type, ...this.#instance.sockets.explain({code: 'stale', message: event.message})});
    }
  }

  /** @param {unknown} key as JSON @param {WatchEvent} change */
  #change(key, change) {
    if (this.#held) {
      const name = JSON.stringify(key);
      this.#heldRemovals += Number(change.type === 'remove') - Number(this.#held.get(name)?.type === 'remove');
      this.#held.set(name, change);
      if (this.#heldRemovals > UNREAD_MAX) this.#fail({code: 'full', message: 'the watch is too far behind; open a new one'});
      this.#unread--;
    } else {
      this.#queue.push(change);
    }
  }

  async* #read() {
    try {
      while (!this.#closed) {
        const batch = this.#queue.splice(0);
        this.#unread = 0;
        for (const event of batch) {
          if (!this.#closed) yield event;
        }
        if (batch.length > 0) continue;
        if (this.#error) throw this.#error;
        await new Promise((resolve) => { this.#wake = () => resolve(undefined); });
      }
    } finally {
      this.close();
    }
  }
}
