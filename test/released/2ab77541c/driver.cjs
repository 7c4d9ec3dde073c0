// Runs the steps of device.mjs, which must be in the present directory, in Node or in Chromium with the stored profile.
//
//   driver.cjs [CHROMIUM URL]
//
// Each line of standard input is a JSON array: the name of a step, and its arguments.
const readline = require('node:readline');
const {pathToFileURL} = require('node:url');

/** @param {string} module @param {string} line */
async function step(module, line) {
  const [name, ...args] = JSON.parse(line);
  return JSON.stringify(await (await import(module))[name](...args).then((result) => ({result}), (error) => ({error: error.stack})));
}

async function main() {
  const [executablePath, url] = process.argv.slice(2);
  let run = (line) => step(pathToFileURL('device.mjs').href, line), profile;
  if (executablePath) {
    profile = await require('playwright-core').chromium.launchPersistentContext('profile', {executablePath,
      args: ['--disable-gpu', '--disable-quic', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']});
    const page = await profile.newPage();
    await page.goto(url);
    run = (line) => page.evaluate(`(${step})('/device.mjs', ${JSON.stringify(line)})`);
  }
  for await (const line of readline.createInterface({input: process.stdin})) console.log(await run(line));
  await profile?.close();
}

main();
