// Calls every price endpoint of the server at argv[2] through Pyth's client, and prints the answers.
const { HermesClient } = require('@pythnetwork/hermes-client');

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
  return { feeds, streamed, latest, past, unknown };
}

main().then((answers) => process.stdout.write(JSON.stringify(answers), () => process.exit(0)));
