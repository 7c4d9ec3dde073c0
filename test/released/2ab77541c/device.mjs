// What Ann's devices do, in a page and in Node. Each step takes the options of connect().
import {connect} from 'coalition-client';
import {Accounts} from 'coalition-client/accounts';

/** @template T @param {object} options @param {(client: any, accounts: Accounts) => Promise<T>} use */
async function withClient(options, use) {
  const client = await connect({timeoutMs: 60_000, ...options});
  try {
    return await use(client, new Accounts(client, 'club', {page: 'https://club.example/'}));
  } finally {
    client.close();
  }
}

/** @param {any} client */
const readNotes = async (client) => (await client.call('club', 'own_notes', {})).value.entries;

export const visit = (options, text) => withClient(options, async (client, accounts) => {
  const {id, name, devices} = await accounts.current(), notes = await readNotes(client);
  await client.call('club', 'write_note', {text});
  return {found: {peer: client.peer, id, name, devices: devices.map(({key}) => key), notes}, written: (await readNotes(client))[0].value};
});

export const recover = (options, printed) => withClient(options, async (client, accounts) => {
  await accounts.recover({printed, deviceName: 'New phone'});
  return readNotes(client);
});

export const causeOfFailure = (options) => withClient(options, async () => 'none').catch((error) => error.cause);
