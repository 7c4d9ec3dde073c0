// Uses the club's page in Chromium, as a member does. Each device is a browser profile with one tab.
//
//   driver.cjs CHROMIUM
//
// Each line of standard input is a JSON array: a step below, a device's name, and the step's arguments.
// $SCREENSHOTS names a folder for the screenshots of `look`.
const assert = require('node:assert');
const readline = require('node:readline');
const axe = require('axe-core');
const {chromium} = require('playwright-core');

const devices = {};
const errors = [];
let browser;

async function device(name) {
  if (devices[name]) return devices[name];
  browser ??= await chromium.launch({executablePath: process.argv[2], args: ['--disable-gpu', '--disable-quic', '--no-proxy-server',
    '--ignore-certificate-errors', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost']});
  const page = await (await browser.newContext({locale: 'en-GB', viewport: {width: 1280, height: 800}})).newPage();
  page.setDefaultTimeout(1000 * Number(process.env.PATIENCE ?? 60));
  page.on('pageerror', (error) => errors.push(error.stack));
  page.on('console', (message) => ['error', 'warning'].includes(message.type()) && page.logged.push(message.text()));
  page.on('websocket', (socket) => page.dialed.add(socket.url()));
  await page.addInitScript(checkRenders);
  return devices[name] = Object.assign(page, {logged: [], dialed: new Set()});
}

/** Runs in the page. Whenever it changes, the balances must add up to 0. */
function checkRenders() {
  new MutationObserver(() => {
    const cents = [...document.querySelectorAll('[aria-label=Balances] .amount')].map(({textContent}) => Number(textContent.replace(/[^-\d]/g, '')));
    if (cents.reduce((sum, each) => sum + each, 0) !== 0) throw new Error(`the balances are ${cents}`);
  }).observe(document, {subtree: true, childList: true, characterData: true});
}

const button = (page, name) => page.getByRole('button', {name, exact: true});
const field = (page, name) => page.getByRole('textbox', {name, exact: true});

const steps = {
  open: (page, url) => page.goto('about:blank').then(() => page.goto(url)).then(() => null),
  url: (page) => page.url(),
  click: (page, name) => button(page, name).click(),
  fill: (page, name, text) => field(page, name).fill(text),
  value: (page, name) => field(page, name).inputValue(),
  sees: (page, text) => page.getByText(text).filter({visible: true}).first().waitFor(),
  texts: (page, selector) => page.locator(selector).allInnerTexts(),
  logged: (page) => page.logged.splice(0),
  dialed: (page) => [...page.dialed],
  close: (page) => page.goto('about:blank').then(() => null),

  /** Presses Tab until the control with this name has the focus, and then types. */
  async keyboard(page, name, text) {
    const control = button(page, name).or(field(page, name)).or(page.getByRole('checkbox', {name, exact: true}));
    for (let presses = 0; !await control.evaluate((element) => element === document.activeElement); presses++) {
      assert(presses < 40, `Tab does not reach ${name}`);
      await page.keyboard.press('Tab');
    }
    await page.keyboard.type(text);
  },
  press: (page, key) => page.keyboard.press(key),
  focused: (page) => page.evaluate(() => document.activeElement.textContent),

  /** The text that would be on paper. */
  async print(page) {
    await page.emulateMedia({media: 'print'});
    if (process.env.SCREENSHOTS) await page.screenshot({path: `${process.env.SCREENSHOTS}/print.png`});
    const text = await page.evaluate(() => document.body.innerText);
    await page.emulateMedia({media: null});
    return text;
  },

  /** As a browser does whose user has blocked the site's data. */
  blockStorage: (page) => page.addInitScript(() => {
    IDBFactory.prototype.open = () => {
      throw new DOMException('blocked', 'SecurityError');
    };
  }).then(() => null),

  /** At both widths and in both themes, nothing overflows, and axe-core finds no fault. */
  async look(page, view) {
    await page.evaluate(axe.source);
    for (const [width, height] of [[375, 720], [1280, 800]]) {
      for (const colorScheme of ['light', 'dark']) {
        await page.setViewportSize({width, height});
        await page.emulateMedia({colorScheme});
        const fullPage = await page.locator('dialog').count() === 0;
        if (process.env.SCREENSHOTS) await page.screenshot({path: `${process.env.SCREENSHOTS}/${view}-${width}-${colorScheme}.png`, fullPage});
        const faults = await page.evaluate(async () => [
          ...[...document.querySelectorAll('html, .card, .row')].filter((box) => box.scrollWidth > box.clientWidth + 12 * box.matches('.row'))
            .map((box) => `too wide: ${box.outerHTML.slice(0, 200)}`),
          ...(await window.axe.run({preload: false})).violations.map(({id, nodes}) => `${id}: ${nodes[0].html.slice(0, 200)} ${nodes[0].failureSummary}`),
        ]);
        errors.push(...faults.map((fault) => `${view} at ${width}, ${colorScheme}: ${fault}`));
      }
    }
  },
};

async function main() {
  for await (const line of readline.createInterface({input: process.stdin})) {
    const [step, name, ...args] = JSON.parse(line), page = await device(name);
    const result = await Promise.resolve(steps[step](page, ...args)).catch(async (error) => {
      errors.push(error.message, await page.locator('body').innerText(), ...page.logged);
    });
    console.log(JSON.stringify({result, errors: errors.splice(0)}));
  }
  await browser?.close();
}

main();
