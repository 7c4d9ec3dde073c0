// Runs app/visitor.js in Node and in Chromium, from the project in the present directory.
//
//   driver.cjs CHROMIUM
//
// Each line of standard input is a JSON array: the name of a step below, and its arguments.
const fs = require('node:fs');
const net = require('node:net');
const readline = require('node:readline');
const tls = require('node:tls');
const {pathToFileURL} = require('node:url');
const {chromium} = require('playwright-core');

/** @type {((json: string) => Promise<string>)[]} */
const visitors = [];
/** @type {Record<string, import('playwright-core').BrowserContext>} */
const profiles = {};
/** @type {Record<number, string[]>} the WebSockets that each tab has opened */
const dialed = {};
/** @type {unknown[]} */
const errors = [];
/** @type {import('playwright-core').Browser | undefined} */
let browser;
/** @type {object} */
let relay;

/** @type {Record<string, (...args: any[]) => unknown>} */
const steps = {
  node: async () => visitors.push((await import(pathToFileURL('visitor.js').href)).visitor()) - 1,

  async tab(profile, url) {
    browser ??= await chromium.launch({executablePath: process.argv[2], args: ['--disable-gpu', '--disable-quic', '--no-proxy-server',
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']});
    profiles[profile] ??= await browser.newContext({ignoreHTTPSErrors: true});
    const page = await profiles[profile].newPage();
    page.setDefaultTimeout(1000 * Number(process.env.PATIENCE ?? 60));
    page.on('pageerror', (error) => errors.push(error.stack));
    page.on('console', (message) => message.type() === 'error' && message.args().length > 0 && errors.push(message.text()));
    /** @type {string[]} */
    const urls = [];
    page.on('websocket', (socket) => urls.push(socket.url()));
    await page.goto(url);
    await page.waitForFunction('"step" in window');
    dialed[visitors.length] = urls;
    return visitors.push((json) => page.evaluate(`step(${JSON.stringify(json)})`)) - 1;
  },

  dialed: (tab) => dialed[tab],

  // Each is a visitor's number and one of its steps.
  together: (...all) => Promise.all(all.map(async ([id, ...step]) => JSON.parse(await visitors[id](JSON.stringify(step))))),

  relay(port, hosts) {
    relay = require('./relay.cjs').startRelay(port, hosts);
    return port;
  },

  setRelay: (settings) => Object.assign(relay, settings),

  // Adds TLS to a port, as an HTTPS reverse proxy does.
  proxy: (port, target) => new Promise((resolve) => {
    tls.createServer({key: fs.readFileSync('web.key'), cert: fs.readFileSync('web.pem')}, (outer) => {
      const inner = net.connect(target, '127.0.0.1').on('error', () => outer.destroy());
      outer.on('error', () => inner.destroy()).pipe(inner).pipe(outer);
    }).listen(port, '127.0.0.1', () => resolve(port));
  }),
};

async function main() {
  for await (const line of readline.createInterface({input: process.stdin})) {
    const [step, ...args] = JSON.parse(line);
    const result = await Promise.resolve(steps[step](...args)).catch((error) => errors.push(error.stack));
    console.log(JSON.stringify({result, errors: errors.splice(0)}));
  }
  await browser?.close();
  process.exit();
}

main();
