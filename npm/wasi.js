// The system calls that the module needs: clocks, entropy, and the text of a failed assertion.

const EBADF = 8;
const RANDOM_MAX = 65536; // bytes that getRandomValues gives at once

/** @param {() => ArrayBuffer} memory @returns {WebAssembly.ModuleImports} */
export function wasi(memory) {
  const view = () => new DataView(memory());
  /** @type {Record<string | symbol, (...args: number[]) => number>} */
  const calls = {
    clock_time_get(clock, _precision, result) {
      const ms = clock === 0 ? Date.now() : performance.now();
      view().setBigUint64(result, BigInt(Math.round(ms * 1000)) * 1000n, true);
      return 0;
    },
    random_get(p, n) {
      for (let at = 0; at < n; at += RANDOM_MAX) {
        crypto.getRandomValues(new Uint8Array(memory(), p + at, Math.min(n - at, RANDOM_MAX)));
      }
      return 0;
    },
    environ_sizes_get(count, size) {
      view().setUint32(count, 0, true);
      view().setUint32(size, 0, true);
      return 0;
    },
    fd_write(_fd, vectors, count, result) {
      const parts = Array.from({length: count}, (_, i) =>
        new Uint8Array(memory(), view().getUint32(vectors + 8 * i, true), view().getUint32(vectors + 8 * i + 4, true)));
      console.error(parts.map((part) => new TextDecoder().decode(part)).join(''));
      view().setUint32(result, parts.reduce((sum, part) => sum + part.length, 0), true);
      return 0;
    },
  };
  return new Proxy(calls, {get: (known, name) => known[name] ?? (() => EBADF)});
}
