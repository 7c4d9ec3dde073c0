// Live data: see index.d.ts.
//
// It works in rounds. Each begins a read transaction, which the members put off until something has changed, and then gets
// all parts at that moment. So one round can cover many commands, and a slow page never falls behind.
import {CoalitionError, checkOptions} from './error.js';

/** @import {CallAnswer, LiveSnapshot, Timeout} from './index.js' */
/** @import {Moment, Part, Shown, Source} from './live-parts.js' */

/**
 * @typedef {Omit<Moment, 'id' | 'entry'>} Write
 *
 * @typedef {object} Waiter A call of includes().
 * @property {number} round a later one includes the write
 * @property {Write} [write] so does any moment that has these versions
 * @property {(error?: CoalitionError) => void} settle
 */

const WAIT_MS = 5000; // for a change; a round without one shows that the data is still current
const BEGIN_MS = 8000;
const STALE_MS = 15000;
const ROUND_MS = 25;
const RETRY_MS = {least: 100, most: 4000};
const QUERY_PAUSE_MS = {least: 100, most: 1000};
/** Asking again cannot help after these codes. */
const FINAL = ['canceled', 'closed', 'crashed', 'invalid', 'malformed'];
const OUTAGES = ['timedout', 'unreachable', 'stale', 'origin', 'insecure', 'nomajority', 'notleader', 'full'];
/** After an upgrade, a query may have other arguments, or the organism another deployment. */
const UPGRADES = ['outdated', 'unknown_command', 'bad_arguments', 'retired', 'replaced'];

/** The deployment whose versions a command's answer has. @type {WeakMap<object, string>} */
const deployments = new WeakMap();

/** @param {CallAnswer} answer @param {string | undefined} deployment */
export function noteAnswer(answer, deployment) {
  if (deployment) deployments.set(answer, deployment);
  return answer;
}

/** @param {number} ms @param {{least: number, most: number}} limits */
const doubled = (ms, {least, most}) => Math.min(Math.max(2 * ms, least), most);

/** An answer may not name all that its command has changed. But a moment has whole commands, so one change is enough. @param {Moment} moment @param {Write} write */
const covers = (moment, {deployment, versions}) => (
  moment.deployment === deployment && Object.entries(versions).some(([map, version]) => moment.versions[map] >= version));

export class Live {
  #source;
  #parts;
  #maps;
  #hasQueries;
  /** @type {LiveSnapshot<any>} */
  #snapshot = Object.freeze({state: 'loading'});
  /** @type {Set<{listener: () => void}>} */
  #subscribers = new Set();
  /** @type {Set<Waiter>} */
  #waiters = new Set();
  /** Of the snapshot. @type {{moment: Moment, shown: Shown[], data: object} | undefined} */
  #last;
  #rounds = 0;
  #isRunning = false;
  /** Ends a pause, or the wait for a change. */
  #hurry = () => {};
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #staleTimer;
  /** Any change of the organism may concern a query. Where few do, the queries are asked only this often. */
  #queryPause = {ms: 0, isDue: false};

  /** @param {Source} source @param {[string, Part][]} parts */
  constructor(source, parts) {
    this.#source = source;
    this.#parts = parts;
    this.#maps = parts.flatMap(([, {map}]) => map ?? []);
    this.#hasQueries = this.#maps.length < parts.length;
  }

  snapshot = () => this.#snapshot;

  /** @param {() => void} listener */
  subscribe = (listener) => {
    if (typeof listener !== 'function') throw new CoalitionError('invalid', 'subscribe() takes a function');
    const subscriber = {listener};
    this.#subscribers.add(subscriber);
    void this.#run();
    return () => {
      this.#subscribers.delete(subscriber);
      queueMicrotask(() => this.#stopUnlessWanted()); // React subscribes again at once
    };
  };

  /** @param {CallAnswer | PromiseLike<CallAnswer>} [pending] @param {Timeout} [options] @returns {Promise<void>} */
  includes = async (pending, options = {}) => {
    checkOptions(options, []);
    const answer = await pending, {timeoutMs = this.#source.timeoutMs} = options;
    const deployment = answer && deployments.get(answer);
    const write = deployment && answer.versions && !this.#hasQueries ? {deployment, versions: answer.versions} : undefined;
    if (write && this.#last && covers(this.#last.moment, write)) return;
    await new Promise((resolve, reject) => {
      const timer = setTimeout(() => waiter.settle(new CoalitionError('timedout',
        `the live data has not caught up within ${timeoutMs} ms; ${this.#snapshot.error?.message ?? 'allow more time'}`)), timeoutMs);
      /** @type {Waiter} */
      const waiter = {round: this.#rounds, write, settle: (error) => {
        clearTimeout(timer);
        this.#waiters.delete(waiter);
        queueMicrotask(() => this.#stopUnlessWanted());
        // Whatever has failed, the command must not be sent again.
        if (error) reject(new CoalitionError(error.code, error.message, {...error, cause: error.cause, applied: answer ? 'yes' : 'no'}));
        else resolve(undefined);
      }};
      this.#waiters.add(waiter);
      // A write to one of the maps ends the members' wait by itself.
      const endsWait = write?.deployment === this.#last?.moment.deployment && this.#maps.some((map) => Object.hasOwn(write?.versions ?? {}, map));
      if (!endsWait || this.#snapshot.error) this.#hurry();
      void this.#run();
    });
  };

  #isWanted() {
    return this.#subscribers.size + this.#waiters.size > 0;
  }

  #stopUnlessWanted() {
    if (this.#isWanted()) return;
    this.#hurry();
    for (const [, part] of this.#parts) part.stop?.();
  }

  async #run() {
    if (this.#isRunning) return;
    this.#isRunning = true;
    await undefined; // no listener is called from subscribe()
    for (let retryMs = 0, mayWait = false; this.#isWanted();) {
      const began = performance.now();
      try {
        mayWait = await this.#round(mayWait);
        retryMs = 0;
      } catch (error) {
        mayWait = false;
        retryMs = doubled(this.#waiters.size > 0 ? 0 : retryMs, RETRY_MS);
        if (!this.#fail(error)) break;
      }
      await this.#pause(Math.max(retryMs, began + ROUND_MS - performance.now()));
    }
    clearTimeout(this.#staleTimer);
    for (const [, part] of this.#parts) part.stop?.();
    this.#isRunning = false;
    if (this.#snapshot.state === 'current') this.#publish('stale', new CoalitionError('stale', 'nobody has subscribed to this data'));
  }

  /** @param {number} ms */
  async #pause(ms) {
    if (ms <= 0 || !this.#isWanted()) return;
    await new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      if (ms > ROUND_MS) this.#hurry = () => resolve(clearTimeout(timer));
    });
  }

  /** @param {boolean} mayWait @returns {Promise<boolean>} false: it has shown nothing, so the next round begins at once */
  async #round(mayWait) {
    const change = mayWait && this.#waiters.size === 0 ? this.#awaitedChange() : {wait_ms: 0};
    const round = ++this.#rounds, began = Date.now(), before = this.#last?.data;
    const moment = await this.#begin(change);
    if (!moment) return false;
    const waitedMs = Date.now() - began, shown = await this.#read(moment);
    if (!shown) return false;
    this.#show(moment, shown, began);
    for (const waiter of this.#waiters) {
      if (round > waiter.round || (waiter.write && covers(moment, waiter.write))) waiter.settle();
    }
    if (this.#last?.data !== before || waitedMs > QUERY_PAUSE_MS.most + RETRY_MS.least) this.#queryPause = {ms: 0, isDue: false};
    else if ('entry' in change) this.#queryPause = {ms: doubled(this.#queryPause.ms, QUERY_PAUSE_MS), isDue: true};
    else this.#queryPause.isDue = false;
    return true;
  }

  #awaitedChange() {
    const moment = this.#last?.moment, versions = Object.fromEntries(this.#maps.map((map) => [map, moment?.versions[map]]));
    if (!this.#hasQueries) return {versions, wait_ms: WAIT_MS};
    return this.#queryPause.isDue ? {versions, wait_ms: this.#queryPause.ms} : {versions, wait_ms: WAIT_MS, entry: moment?.entry};
  }

  /** @param {{wait_ms: number}} change @returns {Promise<Moment | undefined>} undefined: the wait was ended */
  #begin(change) {
    const {instance, role, timeoutMs} = this.#source;
    return new Promise((resolve, reject) => {
      let isOpen = true;
      const id = instance.send({op: 'read', role, change, timeout_ms: Math.min(timeoutMs, BEGIN_MS)}, (event) => {
        isOpen = false;
        if (event.error) reject(this.#source.error(event.error));
        else resolve(event);
      });
      this.#hurry = () => {
        if (!isOpen || (change.wait_ms === 0 && this.#isWanted())) return;
        isOpen = false;
        instance.cancel(id);
        resolve(undefined);
      };
    });
  }

  /** No part is still at work when it returns. @param {Moment} moment @returns {Promise<Shown[] | undefined>} */
  async #read(moment) {
    const results = await Promise.allSettled(this.#isWanted() ? this.#parts.map(([, part]) => part.at(moment)) : [undefined]);
    this.#source.instance.cancel(moment.id);
    const failure = results.find((result) => result.status === 'rejected' && result.reason.cause !== 'transaction_ended');
    if (failure?.status === 'rejected') throw failure.reason;
    const shown = results.flatMap((result) => result.status === 'fulfilled' && result.value || []);
    return shown.length === this.#parts.length ? shown : undefined;
  }

  /** @param {Moment} moment @param {Shown[]} shown @param {number} began the moment is no earlier */
  #show(moment, shown, began) {
    const data = this.#last?.shown.every((part, i) => part === shown[i]) ? this.#last.data
      : Object.freeze(Object.fromEntries(this.#parts.map(([name], i) => [name, shown[i].value])));
    const unfit = this.#parts.filter((_, i) => !shown[i].fits).map(([name]) => name);
    const leftMs = began + STALE_MS - Date.now(); // none after the page was suspended
    const turnStale = () => this.#publish('stale', this.#source.error({code: 'stale', message: `the members have not confirmed this data for ${STALE_MS / 1000} s`}));
    this.#last = {moment, shown, data};
    clearTimeout(this.#staleTimer);
    if (leftMs <= 0) {
      turnStale();
      return;
    }
    this.#staleTimer = setTimeout(turnStale, leftMs);
    if (unfit.length === 0) this.#publish('current');
    else this.#publish('outdated', new CoalitionError('malformed', `the application was upgraded, and this page cannot read all of ${unfit.join(', ')}; reload it`, {cause: 'outdated'}));
  }

  /** @param {any} error @returns {boolean} whether another round may help */
  #fail(error) {
    const isFinal = !(error instanceof CoalitionError) || FINAL.includes(error.code), isOutage = OUTAGES.includes(error.code);
    clearTimeout(this.#staleTimer);
    this.#publish(UPGRADES.includes(error.cause) ? 'outdated' : isOutage ? 'stale' : 'failed', error);
    for (const waiter of this.#waiters) {
      if (isFinal || (!isOutage && this.#rounds > waiter.round)) waiter.settle(error);
    }
    return !isFinal;
  }

  /** @param {LiveSnapshot<any>['state']} state @param {CoalitionError} [error] */
  #publish(state, error) {
    const old = this.#snapshot, data = this.#last?.data;
    if (state === old.state && data === old.data && error?.message === old.error?.message) return;
    this.#snapshot = /** @type {LiveSnapshot<any>} */ (Object.freeze({state, data, error}));
    for (const subscriber of [...this.#subscribers]) {
      try {
        if (this.#subscribers.has(subscriber)) subscriber.listener();
      } catch (thrown) {
        queueMicrotask(() => { throw thrown; }); // it is reported, and the others still get their call
      }
    }
  }
}
