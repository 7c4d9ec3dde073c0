// Calls every price endpoint of the server at argv[2] through Pyth's client, and prints the answers.
const { on, once } = require('node:events');
const { HermesClient } = require('@pythnetwork/hermes-client');

// Talks to /ws by Node's own WebSocket: a bad subscription, a good one, an update, and the end.
async function talk(id) {
  const socket = new WebSocket(process.argv[2].replace('http', 'ws') + '/ws');
  const messages = on(socket, 'message');
  const next = async () => JSON.parse((await messages.next()).value[0].data);
  const ask = (message) => {
    socket.send(JSON.stringify(message));
    return next();
  };
  await once(socket, 'open');
  const heard = [await ask({ type: 'subscribe', ids: [id, '00'.repeat(32)] }), await ask([]),
    await ask({ type: 'subscribe', ids: [id], verbose: true, binary: true }), await next()];
  socket.close();
  const [closed] = await once(socket, 'close');
  return { heard, code: closed.code };
}

async function main() {
  const client = new HermesClient(process.argv[2], { timeout: 60000, httpRetries: 0 });
  const feeds = await client.getPriceFeeds({ query: 'eth', assetType: 'crypto' });
  const ids = ['0x' + feeds[0].id];
  const events = await client.getPriceUpdatesStream(ids, { parsed: true });
  const streamed = await new Promise((resolve, reject) => {
    events.onmessage = (event) => resolve(JSON.parse(event.data));
    events.onerror = reject;
  });
  events.close();
  const latest = await client.getLatestPriceUpdates(ids, { encoding: 'base64' });
  const past = await client.getPriceUpdatesAtTimestamp(streamed.parsed[0].price.publish_time, ids);
  const unknown = await client.getLatestPriceUpdates(['00'.repeat(32)]).catch((error) => error.message);
  return { feeds, streamed, latest, past, unknown, socket: await talk(ids[0]) };
}

main().then((answers) => process.stdout.write(JSON.stringify(answers), () => process.exit(0)));
