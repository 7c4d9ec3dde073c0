// The package's entry for a page or a worker.
import {Client} from './client.js';
import {download} from './load.js';
import {openStore, visitorKeys} from './storage.js';

export {CoalitionError} from './error.js';

const DIAGNOSE_MS = 5000, CONNECTING_MS = 5000;
const CLOSE_NORMAL = 1000;

/** @param {string} address */
const insecure = (address) => ({code: 'insecure', message: `an https page cannot connect to ${address}; its owner must put the node behind an ` +
  'HTTPS proxy, give that address to `coalition host address NODE`, and run `coalition handshake NODE` again'});

/** The hosts that the page's Content Security Policy has kept it from dialing. @type {Set<string>} */
const forbidden = new Set();
globalThis.addEventListener?.('securitypolicyviolation', ({blockedURI, disposition}) => {
  if (disposition === 'enforce' && /^wss?:\/\//.test(blockedURI)) forbidden.add(new URL(blockedURI).origin);
});

/** A browser hides why a WebSocket failed, but a node lets a page fetch the refusal of its origin. @param {string} address */
async function diagnose(address) {
  const {origin, protocol} = location;
  if (protocol === 'file:') return {code: 'origin', message: 'no node accepts a page that was opened from a file; serve it over HTTP'};
  if (protocol === 'https:' && /^ws:\/\/(?!(127\.[\d.]+|localhost|\[::1\]):)/.test(address)) return insecure(address);
  const response = await fetch(address.replace(/^ws/, 'http'), {credentials: 'omit', redirect: 'error', signal: AbortSignal.timeout(DIAGNOSE_MS)})
    .catch(() => undefined);
  if (forbidden.has(new URL(address).origin)) {
    return protocol === 'https:' && address.startsWith('ws:') ? insecure(address)
      : {code: 'unreachable', message: `this page's Content Security Policy forbids ${address}; add it to \`connect-src\``};
  }
  // A GET to the page's own server names no origin. There, 426 shows that the node runs, so it was the WebSocket that it refused.
  if (response?.status !== (response?.type === 'basic' ? 426 : 403)) return undefined;
  return {code: 'origin', message: `the node at ${address} does not accept pages from ${origin}; its owner must run ` +
    `\`coalition host origins NODE ${origin}\`, or start \`coalition up\` with \`--origin ${origin}\``};
}

/** A browser logs an error for a socket that is closed while it connects, so that one gets some time. @param {WebSocket} socket */
function hangUp(socket) {
  socket.onopen = () => socket.close(CLOSE_NORMAL);
  if (socket.readyState === socket.CONNECTING) setTimeout(socket.onopen, CONNECTING_MS);
  else socket.close(CLOSE_NORMAL);
}

/** @type {import('./client.js').Platform} */
const page = {
  locate: (place) => new URL(place, globalThis.document?.baseURI ?? location.href),
  read: download,
  dial: (url) => new WebSocket(url),
  hangUp,
  diagnose,
  isHttps: () => location.protocol === 'https:',
  keys: visitorKeys,
  store: openStore,
};

/** @param {import('./index.js').ConnectOptions} options */
export const connect = (options) => Client.connect(page, options);
