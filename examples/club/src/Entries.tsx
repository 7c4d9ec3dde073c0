// The list of expenses and payments.
import type {ReactNode} from 'react';

import {Failure, useAction} from './action';
import {type Entry, useClub} from './club';
import {money} from './money';
import {useRows} from './older';
import {Avatar, Name} from './Person';

const day = new Intl.DateTimeFormat(undefined, {day: 'numeric', month: 'short'});

export function Line({entry: {kind, what, payer, cents, among}, when}: {entry: Omit<Entry, 'at' | 'ref'>; when: string}) {
  return (
    <div className="row">
      <Avatar account={payer}/>
      <div className="grow">
        <strong>{kind === 'PAYMENT' ? 'Settled up' : <bdi>{what}</bdi>}</strong>
        <small>
          <Name account={payer}/> paid {kind !== 'PAYMENT' && 'for '}
          {among.length === 1 ? <Name account={among[0]}/> : among.length}
        </small>
      </div>
      <div className="end"><span className="amount">{money(cents)}</span><small>{when}</small></div>
    </div>
  );
}

/** `children` are the rows that are still being sent. */
export function Entries({children}: {children: ReactNode[]}) {
  const {data} = useClub();
  const {rows, loadOlder} = useRows();
  const loading = useAction();
  return (
    <section className="card" aria-label="Activity">
      <h2>Activity</h2>
      {data.latest.length + children.length === 0 ? <p className="muted">Nothing yet. Expenses appear here as soon as any member adds one.</p> :
        <ul className="rows">
          {children}
          {rows.map(({key, value}) => <li key={key}><Line entry={value} when={day.format(new Date(value.at))}/></li>)}
        </ul>}
      <Failure action={loading}/>
      {loadOlder && <button aria-busy={loading.busy} onClick={() => loading.run(loadOlder)}>Show older</button>}
    </section>
  );
}
