// The project's web pages in Chromium, for the tests in this folder.
//
//   browser.js CHROMIUM SCREENSHOTS
//
// Each line of standard input is a JSON array: the name of a step below, and its arguments.
const assert = require('node:assert/strict');
const http = require('node:http');
const readline = require('node:readline');
const axe = require('axe-core');
const {chromium} = require('playwright-core');

const [executablePath, screenshots] = process.argv.slice(2);
const DESKTOP = {width: 1360, height: 900};
const errors = [];
const visitors = new Map();
let browser;
let page;

const focused = () => page.evaluate(() => {
  const e = document.activeElement;
  return {name: e.id || e.ariaLabel || e.textContent, outline: getComputedStyle(e).outlineStyle, value: e.ariaValueText};
});

async function refreshed() {
  const before = await page.textContent('#freshness');
  await page.waitForFunction((text) => document.querySelector('#freshness').textContent !== text, before);
}

// A copy that has only the chosen option and no set width shows how much room that option needs.
const narrowChoices = () => [...document.querySelectorAll('select')].filter((select) => {
  if (select.offsetWidth === 0 || select.selectedIndex < 0) return false;
  const copy = select.cloneNode();
  copy.append(select.selectedOptions[0].cloneNode(true));
  Object.assign(copy.style, {position: 'fixed', width: 'auto', maxWidth: 'none'});
  select.after(copy);
  const needed = copy.offsetWidth;
  copy.remove();
  return select.offsetWidth < needed;
}).map((select) => select.name);

const steps = {
  open: (url) => page.goto(url),
  reload: () => page.reload(),
  press: (name, within = 'body') => page.locator(within).getByRole('button', {name}).press('Enter'),
  fill: (label, text) => page.getByLabel(label).fill(text),
  submit: (label) => page.getByLabel(label).press('Enter'),
  attach: (selector, path) => page.setInputFiles(selector, path),
  title: () => page.title(),
  tap: (name) => page.getByRole('link', {name}).tap(),
  tapFirst: (selector) => page.locator(selector).first().tap(),
  choose: (name, label) => page.getByRole('combobox', {name: new RegExp(`^${name}`)}).selectOption({label}),
  sees: (selector, pattern) => page.locator(selector).filter({hasText: new RegExp(pattern)}).first().waitFor(),
  count: (selector) => page.locator(selector).count(),
  texts: (selector) => page.locator(selector).allTextContents(),
  links: (selector) => page.locator(`${selector} a`).evaluateAll((all) => all.map((a) => a.getAttribute('href'))),
  focus: (selector) => page.locator(selector).focus(),
  address: () => page.url(),
  width: () => page.evaluate('document.documentElement.scrollWidth'),
  spoken: () => page.locator('main').ariaSnapshot(),
  // The document, and what its fields hold.
  markup: () => page.evaluate(() => [document.documentElement.outerHTML,
    ...[...document.querySelectorAll('input, textarea')].map((field) => field.value.replaceAll('<', ' '))].join('\n')),
  focused,
  refreshed,
  visitor,
  write: (text) => page.keyboard.insertText(text),
  doubleClick: (selector) => page.locator(selector).dblclick({delay: 150}),

  async type(text) {
    await page.locator('#token:focus').waitFor();
    await page.keyboard.insertText(text);
    await page.keyboard.press('Enter');
  },

  async key(key) {
    await page.keyboard.press(key);
    return focused();
  },

  // Saves what a button downloads, and gives the file's name.
  async save(name, folder) {
    const [download] = await Promise.all([page.waitForEvent('download'), steps.press(name)]);
    await download.saveAs(`${folder}/${download.suggestedFilename()}`);
    return download.suggestedFilename();
  },

  select: (selector) => page.locator(selector).evaluate((e) => {
    e.closest('a').focus();
    e.scrollIntoView({block: 'center'});
    getSelection().selectAllChildren(e);
  }),

  // What a reader would miss after an update.
  reading: () => page.evaluate(() => ({focus: document.activeElement.id, selection: String(getSelection()),
    scrolled: scrollY > 0, top: Math.round(document.activeElement.getBoundingClientRect().top)})),

  async screen(width, colorScheme) {
    await page.setViewportSize({...DESKTOP, width});
    await page.emulateMedia({colorScheme});
  },

  async picture(path, width, height) {
    await page.setViewportSize({width, height});
    await page.screenshot({path});
  },

  // Changes each proposal on its way to the page, since no command makes one with any text.
  async rewriteProposals(changes) {
    await page.route('**/_page/coalition', async (route) => {
      const json = await (await route.fetch()).json();
      await route.fulfill({json: {...json, proposals: json.proposals.map((p) => ({...p, ...changes}))}});
    });
  },

  // The next call of the tool reaches the server, but its answer does not reach the page.
  async loseAnswer(tool) {
    await page.route(`**/${tool}`, async (route) => {
      await route.fetch();
      await route.abort();
    }, {times: 1});
  },

  // Returns the HTTP status.
  async postFromAnotherOrigin(url, body) {
    const server = http.createServer((_, response) => response.end('Another site')).unref();
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    await page.goto(`http://127.0.0.1:${server.address().port}/`);
    const [response] = await Promise.all([page.waitForResponse(url),
      page.evaluate(([to, text]) => fetch(to, {method: 'POST', mode: 'no-cors', body: text}).catch(() => {}), [url, body])]);
    server.close();
    return response.status();
  },

  // No rule of axe is broken, nothing scrolls sideways, and each list of choices has room for its value.
  async audit(name) {
    if (screenshots) await page.screenshot({path: `${screenshots}/${name}.png`, fullPage: true});
    if (!await page.evaluate('"axe" in window')) await page.evaluate(axe.source);
    const {violations} = await page.evaluate(
      'axe.run({preload: false, resultTypes: ["violations"], rules: {"target-size": {enabled: true}}})');
    assert.deepEqual(violations.map((v) => `${v.id}: ${v.nodes[0].html} ${v.nodes[0].failureSummary}`), []);
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), page.viewportSize().width);
    assert.deepEqual(await page.evaluate(narrowChoices), []);
  },

  async tapChart() {
    const plot = page.getByRole('slider').first();
    await plot.tap();
    return Number(await plot.getAttribute('aria-valuenow'));
  },

  // Requests that the page begins in the next minute of its own clock.
  async requestsInAMinute() {
    const before = await page.evaluate('fetches');
    await page.clock.fastForward(60000);
    return await page.evaluate('fetches') - before;
  },

  problems: (node) => page.evaluate(async (data) =>
    (await import('/_page/health.js')).nodeProblems(data).map((p) => `${p.level}: ${p.text}`), node),
};

function countFetches() {
  const original = window.fetch;
  window.fetches = 0;
  window.fetch = (...args) => {
    window.fetches++;
    return original(...args);
  };
}

// Later steps act as this visitor, who has a page and storage of their own.
async function visitor(name) {
  page = visitors.get(name);
  if (page) return;
  page = await browser.newPage({viewport: DESKTOP, hasTouch: true});
  page.setDefaultTimeout(1000 * (process.env.PATIENCE ?? 60));
  page.on('pageerror', (error) => errors.push(error.stack));
  page.on('console', (message) => /Content Security Policy/.test(message.text()) && errors.push(message.text()));
  await page.clock.install();
  await page.addInitScript(countFetches);
  visitors.set(name, page);
}

async function main() {
  browser = await chromium.launch({executablePath, args: ['--disable-gpu', '--disable-quic', '--no-proxy-server',
    '--disable-lcd-text', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']});
  await visitor('first');
  console.log('ready');
  for await (const line of readline.createInterface({input: process.stdin})) {
    const [step, ...args] = JSON.parse(line);
    try {
      const result = await steps[step](...args);
      assert.deepEqual(errors.splice(0), []);
      console.log('ok', JSON.stringify(result ?? null));
    } catch (error) {
      console.log('error', JSON.stringify([error.message, errors.splice(0), await page.locator('#health, #status, #task, #organism, #mark, #answer').allInnerTexts()]));
    }
  }
  await browser.close();
}

main();
