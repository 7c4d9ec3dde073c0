// A user's program on the npm package: bank_user.mjs HANDSHAKE KEY_FILE. Each line of JSON is a request, and gets one as its reply.
import {readFileSync} from 'node:fs';
import {createInterface} from 'node:readline';
import {CoalitionError, connect} from 'coalition-client';
import {Accounts, newRecoveryKey} from 'coalition-client/accounts';

const [handshake, keyFile] = process.argv.slice(2);
const client = await connect({handshake, key: readFileSync(keyFile, 'utf8')});
let calls = [], unknown;

const describe = (error) => ({cause: error.cause, applied: error.applied, words: error.words, message: error.message});

// The test must know of each command that `Accounts` sends, also under a link's key.
const recording = (inner) => ({
  peer: inner.peer,
  exportKey: () => inner.exportKey(),
  close: () => inner.close(),
  persist: () => inner.persist(),
  withKey: async (key) => recording(await inner.withKey(key)),
  async call(role, name, ...rest) {
    const call = {sender: inner.peer, name};
    calls.push(call);
    try {
      return await inner.call(role, name, ...rest);
    } catch (error) {
      call.error = describe(error);
      throw error;
    }
  },
});
const accounts = new Accounts(recording(client), 'bank', {page: 'https://bank.example/'});

const operations = {
  call: ({name, args, seconds}) => client.call('bank', name, args, {timeoutMs: 1000 * seconds}),
  retry: () => unknown.retry(),
  get: ({map, key}) => client.get('bank', map, key),
  range: ({map}) => client.range('bank', map),
  read: ({map, key}) => client.read('bank', (transaction) => transaction.get(map, key)),
  watch: ({map}) => client.watch('bank', map)[Symbol.asyncIterator]().next(),
  history: () => client.history('bank')[Symbol.asyncIterator]().next(),
  recovery_key: () => ({value: newRecoveryKey()}),
  accounts: async ({method, args}) => ({value: await accounts[method](method === 'acceptLink' ? {...args, confirm: () => true} : args)}),
};

for await (const line of createInterface({input: process.stdin})) {
  const request = JSON.parse(line);
  let reply;
  calls = [];
  try {
    reply = await operations[request.operation](request);
  } catch (error) {
    if (!(error instanceof CoalitionError)) throw error;
    unknown = error;
    reply = {error: {...describe(error), can_retry: Boolean(error.retry)}};
  }
  console.log(JSON.stringify({...reply, calls}, (_, value) => (typeof value === 'bigint' ? String(value) : value)));
}
client.close();
