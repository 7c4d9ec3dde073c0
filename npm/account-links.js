// Invitations and device links as URLs. The secret is in the fragment, which a browser sends to no server.
import {CoalitionError} from './error.js';

const FRAGMENT = /#(?:invite=([0-9a-f]{64})|device=([0-9a-f]{64})\.([0-9a-f]{64}))$/;

/** @typedef {{kind: 'invitation' | 'device', secret: string, account?: string}} Parsed */

/** @param {unknown} url @returns {Parsed | undefined} */
function match(url) {
  const found = FRAGMENT.exec(String(url).trim());
  return found ? {kind: found[1] ? 'invitation' : 'device', secret: found[1] ?? found[2], account: found[3]} : undefined;
}

/** No message repeats the link, since a page may report its errors. @param {unknown} link @param {Parsed['kind']} [kind] */
export function parseLink(link, kind) {
  const parsed = match(link);
  if (!parsed) throw new CoalitionError('invalid', 'this is not a whole invitation or device link; copy all of it, up to its end');
  if (kind && parsed.kind !== kind) {
    throw new CoalitionError('invalid', kind === 'device' ? 'this is an invitation; give it to join()' : 'this is a device link; give it to acceptLink()');
  }
  return parsed;
}

/** Returns the address without its fragment. @param {string | URL | undefined} page */
export function pageAddress(page) {
  const here = globalThis.location?.href;
  try {
    const url = new URL(page ?? location.pathname, here);
    url.hash = '';
    return url.href;
  } catch {
    throw new CoalitionError('invalid', 'give the option `page`: the whole URL that links should open');
  }
}

/** @param {string} page @param {string} secret @param {string} [account] of a device link */
export const formatLink = (page, secret, account) => account ? `${page}#device=${secret}.${account}` : `${page}#invite=${secret}`;

/** @param {string | URL} [url] */
export function findLink(url = globalThis.location?.href) {
  const link = String(url).trim(), parsed = match(link);
  if (!parsed && /#(invite|device)=/.test(link)) return {kind: link.includes('#invite=') ? 'invitation' : 'device', link}; // its use says what is wrong
  return parsed && {kind: parsed.kind, link};
}

export function dismissLink() {
  if (findLink()) globalThis.history?.replaceState(history.state, '', location.href.split('#')[0]);
}

/** Leaves any other link in the address bar. @param {Parsed} link */
export function dismissIfShown(link) {
  if (match(globalThis.location?.href)?.secret === link.secret) dismissLink();
}
