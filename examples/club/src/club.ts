// The connection to the hosts, and the live data that all views share.
import {connect} from 'coalition-client';
import {Accounts} from 'coalition-client/accounts';
import {createContext, use} from 'react';

import type {Organisms} from './organisms';

declare const PIN: string; // from vite.config.js
export const PAGE = 20;

export async function open() {
  const client = await connect<Organisms>({handshake: '/site', expect: PIN});
  // One snapshot has all three maps as of one moment, so a balance never contradicts the list.
  const live = client.live('club', {
    members: {},
    balances: {},
    latest: {map: 'entries', reverse: true, limit: PAGE},
    profile: {query: 'my_account'},
  });
  return {client, live, accounts: new Accounts(client, 'club')};
}

export type Connection = Awaited<ReturnType<typeof open>>;
export type Snapshot = ReturnType<Connection['live']['snapshot']>;
export type Profile = NonNullable<Organisms['club']['calls']['my_account']['answer']>;
export type Entry = Organisms['club']['surfaces']['entries']['value'];
export type Row = {key: bigint; value: Entry};
export type Draft = Pick<Entry, 'kind' | 'what' | 'cents' | 'among'>;

export type Club = Connection & {
  data: NonNullable<Snapshot['data']>;
  /** By account, in alphabetical order. */
  names: Map<string, string>;
  /** This device's account, if it has one. */
  me?: string;
};
export const ClubContext = createContext<Club | null>(null);
export const useClub = () => use(ClubContext)!;
