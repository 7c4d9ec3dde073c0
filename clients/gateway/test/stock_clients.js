// The official MCP and A2A clients against a door. Ends with 0 when all of them work.
//
//   node stock_clients.js URL COMMAND...     with the token in DOOR_TOKEN
const assert = require('node:assert');
const { randomUUID } = require('node:crypto');

const [url, command, ...args] = process.argv.slice(2);
const headers = { Authorization: `Bearer ${process.env.DOOR_TOKEN}` };
const load = (...names) => Object.assign({}, ...names.map(name => require(`@modelcontextprotocol/${name}`)));

// Reads the directory and a feed, says something that cites a tick, and walks back to that tick.
async function visit(client) {
  async function tool(name, input) {
    const result = await client.callTool({ name: `coalition_${name}`, arguments: input });
    assert(!result.isError, result.content[0].text);
    return result.structuredContent;
  }
  await client.listTools(); // from now on the client checks results against their schemas
  assert((await tool('read', { surface: 'atlas:cards' })).items.length > 0);
  const [tick] = (await tool('read', { surface: 'prices:EUR/USD', limit: 1, wait_s: 50 })).items;
  const { ref } = await tool('say', { once: randomUUID(), text: 'Seen.', cites: [tick.ref] });
  const [source] = (await tool('verify', { ref })).items[0].cites;
  assert.deepStrictEqual((await tool('verify', { ref: source })).items[0].untrusted, tick.untrusted);
}

async function mcp(sdk, options) {
  for (const transport of [new sdk.StdioClientTransport({ command, args }),
    new sdk.StreamableHTTPClientTransport(new URL(`${url}/mcp`), { requestInit: { headers } })]) {
    const client = new sdk.Client({ name: 'test', version: '1' }, options);
    await client.connect(transport);
    await visit(client);
    await client.close();
  }
}

async function a2a() {
  const { SendMessageRequest, Task } = require('@a2a-js/sdk');
  const { ClientFactory, JsonRpcTransportFactory } = require('@a2a-js/sdk/client');
  const fetchImpl = (to, init) => fetch(to, { ...init, headers: { ...init.headers, ...headers } });
  const client = await new ClientFactory({ transports: [new JsonRpcTransportFactory({ fetchImpl })] }).createFromUrl(url);
  const message = { messageId: randomUUID(), role: 'ROLE_USER', parts: [{ text: 'count these three' }] };
  const task = Task.toJSON(await client.sendMessage(SendMessageRequest.fromJSON({ message })));
  assert.strictEqual(task.artifacts[0].parts[0].text, '3 words');
}

async function main() {
  await mcp(load('sdk/client/index.js', 'sdk/client/stdio.js', 'sdk/client/streamableHttp.js'));
  await mcp(load('client', 'client/stdio'), { versionNegotiation: { mode: { pin: '2026-07-28' } } });
  await a2a();
}

main();
