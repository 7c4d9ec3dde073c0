// Reads the history of books.py for test_history_page.py, and shows what it got as JSON.
import {connect} from '/_coalition/client/index.js';

const client = await connect({handshake: '/_coalition/handshake.json', timeoutMs: 30000});

async function all(history) {
  const records = [];
  for await (const record of history) records.push(record);
  return records;
}

async function read() {
  const gaps = [], onGap = ({missing}) => gaps.push(missing > 0n);
  const unaccepted = await all(client.history('books')).catch((error) => error.code);
  const [first] = await all(client.history('books', {onGap}));
  const rest = client.history('books', {after: first.cursor, complete: true});
  const amounts = (await all(rest)).map((record) => record.arguments.amount);
  const next = client.history('books', {surface: 'balances', key: 'dee', after: rest.cursor, follow: true})[Symbol.asyncIterator]().next();
  await client.call('books', 'transfer', {source: 'cy', target: 'dee', amount: 4n, memo: ''});
  return {unaccepted, gaps, answer: first.answer, amounts: amounts.slice(0, 2), complete: rest.complete, followed: (await next).value.changes[0].value};
}

document.getElementById('result').textContent = JSON.stringify(await read().catch(String), (_, v) => typeof v === 'bigint' ? `${v}n` : v);
