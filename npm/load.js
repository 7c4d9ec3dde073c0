// Loads the handshake and the module.
import {CoalitionError} from './error.js';

/** @import {Platform} from './client.js' */

const DOWNLOAD_MS = 120000;

/** @type {Map<string, Promise<WebAssembly.Module>>} */
const modules = new Map();

/** @param {URL} url */
export async function download(url) {
  const response = await fetch(url, {cache: 'no-cache', signal: AbortSignal.timeout(DOWNLOAD_MS)});
  if (!response.ok) throw new Error(`HTTP status ${response.status}`);
  return new Uint8Array(await response.arrayBuffer());
}

/** @param {Platform} platform @param {import('./index.js').ConnectOptions['handshake']} handshake */
export async function loadHandshake(platform, handshake) {
  if (typeof handshake !== 'string' && !(handshake instanceof URL)) {
    if (typeof handshake?.text === 'string') return handshake.text;
    throw new CoalitionError('invalid', '`handshake` must be the URL of handshake.json or its folder, or {text} with that file\'s text');
  }
  const url = platform.locate(handshake);
  if (!url.pathname.endsWith('.json')) url.pathname = url.pathname.replace(/\/?$/, '/handshake.json');
  try {
    const text = new TextDecoder().decode(await platform.read(url));
    if (text.trimStart().startsWith('<')) throw new Error('it is a web page'); // a development server's answer to any path
    return text;
  } catch (cause) {
    throw new CoalitionError('io', `cannot load the handshake ${url.host}${url.pathname} (${cause}); write it with ` +
      '`coalition handshake`, and serve it from the page\'s origin or with CORS; `coalition up --web` needs --origin for that', {source: cause});
  }
}

function defaultModule() {
  const url = new URL('./client.wasm', import.meta.url); // bundlers look for this expression
  // Before version 8, Vite's development server moves the scripts and leaves the module behind.
  url.pathname = url.pathname.replace(/\/\.vite\/deps\/client\.wasm$/, '/coalition-client/client.wasm');
  return url;
}

/** Clients share the compiled code. @param {Platform} platform @param {string | URL | undefined} place */
export async function loadModule(platform, place) {
  const url = place === undefined ? defaultModule() : platform.locate(place);
  const module = modules.get(url.href) ?? platform.read(url).then((bytes) => WebAssembly.compile(bytes));
  modules.set(url.href, module);
  try {
    return await module;
  } catch (cause) {
    modules.delete(url.href);
    throw new CoalitionError('io', `cannot load ${url.pathname} (${cause}); serve the package's client.wasm there, or give its URL as \`wasm\``, {source: cause});
  }
}
