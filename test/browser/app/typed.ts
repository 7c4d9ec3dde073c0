// Compiles only if each marked line is an error.
import {connect} from 'coalition-client';
import type {Organisms} from './organisms.js';

const client = await connect<Organisms>({handshake: 'site'});
export const count: bigint = (await client.call('poll', 'vote', {option: 'tea'})).value;
export const read: bigint | undefined = (await client.get('poll', 'votes', 'tea')).value;
export const wide: bigint[] = (await client.call('poll', 'echo', {sample: {narrow: 1, text: '', data: new Uint8Array()}})).value.wide;
// @ts-expect-error: the argument
await client.call('poll', 'vote', {opton: 'tea'});
// @ts-expect-error: its type
await client.call('poll', 'vote', {option: 3});
// @ts-expect-error: no arguments
await client.call('poll', 'vote');
// @ts-expect-error: the call
await client.call('poll', 'vot', {option: 'tea'});
for await (const event of client.watch('poll', 'votes')) {
  // @ts-expect-error: a bigint
  if (event.type === 'set') event.value.toFixed();
}
export const proof: string | undefined = (await client.call('poll', 'echo', {sample: {narrow: 1, text: '', data: ''}}, {proof: true})).proof;
export const held: bigint | undefined = await client.read('poll', async (read) => (await read.get('votes', 'tea')).value);
const transaction = await client.read('poll', {proof: true});
for await (const {value} of transaction.scan('notes', {prefix: 'a'})) value.trim();
// @ts-expect-error: the map
await transaction.range('nots');
transaction.end();
const live = client.live('poll', {votes: {}, tea: {map: 'votes', key: 'tea'}, newest: {map: 'notes', reverse: true, limit: 3}});
const {state, data} = live.snapshot();
if (state === 'current') [data.votes[0].value + 1n, (data.tea ?? 0n) + 1n, data.newest[0].key.trim()].join();
// @ts-expect-error: there may be no data yet
data.votes.at(0);
await live.includes(await client.call('poll', 'vote', {option: 'tea'}));
// @ts-expect-error: the map
client.live('poll', {vote: {}});
// @ts-expect-error: the key's type
client.live('poll', {tea: {map: 'votes', key: 3}});
(await connect({handshake: 'site'})).live('any', {thing: {}, asked: {query: 'what'}}).snapshot().data?.thing.at(0);
await (await connect({handshake: 'site'})).call('any', 'thing');
