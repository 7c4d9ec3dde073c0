// The module's WebSockets, and why they could not be opened.

/** @import {Platform, Problem} from './client.js' */

const MESSAGE_MAX = 32768; // a node accepts frames of up to 64 KiB

export class Sockets {
  /** @type {Map<number, WebSocket>} */
  #sockets = new Map();
  /** @type {Map<string, Problem | undefined>} by URL, until it is next opened */
  #problems = new Map();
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
    try {
      socket = this.#platform.dial(url);
    } catch {
      this.#diagnose(url);
      setTimeout(() => this.#tell('closed', id));
      return;
    }
    this.#sockets.set(id, socket);
    socket.binaryType = 'arraybuffer';
    socket.onerror = () => {}; // `close` follows, and Node would throw without a handler
    socket.onopen = () => {
      opened = true;
      this.#problems.delete(url);
      this.#tell('opened', id);
    };
    socket.onmessage = ({data}) => {
      if (typeof data !== 'string') this.#tell('received', id, new Uint8Array(data));
    };
    socket.onclose = () => {
      this.#sockets.delete(id);
      if (!opened) this.#diagnose(url);
      this.#tell('closed', id);
    };
  }

  /** @param {number} id @param {Uint8Array} bytes */
  send(id, bytes) {
    const socket = this.#sockets.get(id);
    for (let at = 0; socket && socket.readyState === socket.OPEN && at < bytes.length; at += MESSAGE_MAX) {
      socket.send(bytes.slice(at, at + MESSAGE_MAX));
    }
  }

  /** @param {number} id */
  close(id) {
    const socket = this.#sockets.get(id);
    if (!socket) return;
    this.#sockets.delete(id);
    socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close();
  }

  closeAll() {
    for (const id of this.#sockets.keys()) this.close(id);
  }

  /** Adds a known cause to a failure to reach the members. @param {Problem} failure @returns {Problem} */
  explain(failure) {
    const cause = [...this.#problems.values()].find(Boolean);
    if (!cause || !['timedout', 'unreachable', 'stale'].includes(failure.code)) return failure;
    const linked = [...this.#sockets.values()].some((socket) => socket.readyState === socket.OPEN);
    return linked ? {code: failure.code, message: `${failure.message}. Also, ${cause.message}`} : cause;
  }

  /** @param {string} url */
  async #diagnose(url) {
    if (!this.#problems.has(url)) this.#problems.set(url, undefined);
    const problem = await this.#platform.diagnose?.(url);
    if (!this.#problems.has(url)) return;
    if (problem && !this.#problems.get(url)) console.warn(`coalition: ${problem.message}`);
    this.#problems.set(url, problem);
  }
}
