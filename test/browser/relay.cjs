// A WebSocket relay between a page and the hosts. It counts the bytes, and can lie.
const {createRequire} = require('node:module');

const {WebSocket, WebSocketServer} = createRequire(`${process.cwd()}/`)('ws'); // the project has installed it

const LIES = /** @type {const} */ (['alters', 'repeats', 'drops', 'reorders', 'delays', 'closes']);
const DELAY_MS = 700;

/** A page asks for a host with the path /HOST:PORT. @param {number} port @param {string[]} hosts the only ones that it dials */
exports.startRelay = (port, hosts) => {
  /** `every`: it lies about each so many messages to the page; 0: never. `mute`: it passes none on. */
  const relay = {bytes: 0, every: 0, mute: false, told: /** @type {Record<string, number>} */ ({})};
  let messages = 0, lies = 0;
  new WebSocketServer({port, host: '127.0.0.1'}).on('connection', (/** @type {any} */ page, /** @type {any} */ request) => {
    const target = hosts.find((host) => request.url === `/${host}`);
    if (!target) return page.terminate();
    const host = new WebSocket(`ws://${target}/`, {origin: request.headers.origin});
    const opened = new Promise((resolve) => host.once('open', resolve));
    /** @type {Buffer | undefined} */
    let overtaken;
    /** @type {Promise<unknown>} */
    let line = Promise.resolve();
    for (const [one, other] of [[page, host], [host, page]]) one.on('close', () => other.terminate()).on('error', () => other.terminate());
    page.on('message', (/** @type {Buffer} */ data) => {
      relay.bytes += data.length;
      opened.then(() => host.send(data));
    });
    return host.on('message', (/** @type {Buffer} */ data) => {
      const lie = relay.every > 0 && ++messages % relay.every === 0 ? LIES[lies++ % LIES.length] : undefined;
      const sent = relay.mute || lie === 'drops' || lie === 'reorders' ? [] : lie === 'repeats' ? [data, data] : [data, overtaken];
      relay.bytes += data.length;
      overtaken = lie === 'reorders' ? data : undefined;
      if (lie) relay.told[lie] = (relay.told[lie] ?? 0) + 1;
      if (lie === 'alters') data[data.length >> 1] ^= 1;
      if (lie === 'closes') page.terminate();
      if (lie === 'delays') line = line.then(() => new Promise((resolve) => setTimeout(resolve, DELAY_MS)));
      line = line.then(() => sent.forEach((message) => message && page.send(message)));
    });
  });
  return relay;
};
