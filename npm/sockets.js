// The module's WebSockets, and why they could not be opened.

/** @import {Platform, Problem} from './client.js' */

const MESSAGE_MAX = 32768; // a node accepts frames of up to 64 KiB
const FORGET_MS = 60000; // an address that is still in use is dialed again sooner

export class Sockets {
  /** @type {Map<number, {socket: WebSocket, url: string}>} */
  #sockets = new Map();
  /** @type {Map<string, {usedAt: number, problem?: Problem}>} by URL; a problem lasts until it is next opened */
  #addresses = new Map();
  #platform;
  #tell;

  /**
   * @param {Platform} platform
   * @param {(what: 'opened' | 'received' | 'closed', id: number, bytes?: Uint8Array) => void} tell never called from a method
   */
  constructor(platform, tell) {
    this.#platform = platform;
    this.#tell = tell;
  }

  /** @param {number} id @param {string} url */
  open(id, url) {
    let socket, opened = false;
    this.#use(url);
    try {
      socket = this.#platform.dial(url);
    } catch {
      this.#diagnose(url);
      setTimeout(() => this.#tell('closed', id));
      return;
    }
    this.#sockets.set(id, {socket, url});
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => {
      opened = true;
      this.#addresses.set(url, {usedAt: Date.now()});
      this.#tell('opened', id);
    };
    socket.onmessage = ({data}) => {
      if (typeof data !== 'string') this.#tell('received', id, new Uint8Array(data));
    };
    // `close` follows an error, except in Chromium if the page's Content Security Policy forbids the address.
    socket.onerror = socket.onclose = () => {
      if (!this.#sockets.delete(id)) return;
      this.#use(url);
      if (!opened) this.#diagnose(url);
      this.#tell('closed', id);
    };
  }

  /** @param {number} id @param {Uint8Array} bytes */
  send(id, bytes) {
    const socket = this.#sockets.get(id)?.socket;
    for (let at = 0; socket && socket.readyState === socket.OPEN && at < bytes.length; at += MESSAGE_MAX) {
      socket.send(bytes.slice(at, at + MESSAGE_MAX));
    }
  }

  /** @param {number} id */
  close(id) {
    const entry = this.#sockets.get(id);
    if (!entry) return;
    const {socket, url} = entry;
    this.#use(url);
    this.#sockets.delete(id);
    socket.onopen = socket.onmessage = socket.onclose = null;
    this.#platform.hangUp(socket);
  }

  closeAll() {
    for (const id of this.#sockets.keys()) this.close(id);
  }

  /** Adds a known cause to a failure to reach the members. @param {Problem} failure @returns {Problem} */
  explain(failure) {
    if (!['timedout', 'unreachable', 'stale'].includes(failure.code)) return failure;
    this.#forgetUnused();
    const problems = [...this.#addresses.values()].map(({problem}) => problem);
    const cause = problems.find((problem) => problem?.code === 'origin') ?? problems.find(Boolean);
    if (!cause) return failure;
    // A host without a wss:// address does not explain why those that have one fail.
    const isWholeCause = cause.code === 'origin' ? ![...this.#sockets.values()].some(({socket}) => socket.readyState === socket.OPEN)
      : problems.every((problem) => problem?.code === cause.code);
    return isWholeCause ? {...failure, ...cause} : {...failure, message: `${failure.message}. Also, ${cause.message}`};
  }

  /** @param {string} url */
  #use(url) {
    const address = this.#addresses.get(url) ?? {usedAt: 0};
    address.usedAt = Date.now();
    this.#addresses.set(url, address);
    this.#forgetUnused();
    return address;
  }

  #forgetUnused() {
    const held = new Set([...this.#sockets.values()].map(({url}) => url));
    for (const [url, {usedAt}] of this.#addresses) {
      if (!held.has(url) && Date.now() - usedAt > FORGET_MS) this.#addresses.delete(url);
    }
  }

  /** @param {string} url */
  async #diagnose(url) {
    const address = this.#use(url);
    const problem = await this.#platform.diagnose?.(url);
    if (this.#addresses.get(url) !== address) return; // it has opened meanwhile
    if (problem && !address.problem) console.warn(`coalition: ${problem.message}`);
    address.problem = problem;
  }
}
