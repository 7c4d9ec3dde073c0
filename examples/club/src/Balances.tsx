// Who owes and who is owed, and the dialog that settles a debt.
import {useState} from 'react';

import {type Draft, useClub} from './club';
import {Dialog} from './Dialog';
import {magnitude, money, signedMoney} from './money';
import {Avatar, Name} from './Person';

const tone = (cents: bigint) => cents < 0n ? 'debt' : cents > 0n ? 'credit' : '';

export function Balances({onSend}: {onSend: (draft: Draft) => void}) {
  const {data, me, names} = useClub();
  const [payment, setPayment] = useState<{to: string; cents: bigint}>();
  const balances = new Map(data.balances.map(({key, value}) => [key, value]));
  const rows = [...names.keys()].map((account) => ({account, cents: balances.get(account) ?? 0n}))
    .sort((a, b) => Number(b.cents - a.cents) || a.account.localeCompare(b.account));
  const largest = Math.max(1, ...rows.map(({cents}) => Number(magnitude(cents))));
  const mine = balances.get(me ?? '') ?? 0n;

  function settle({to, cents}: {to: string; cents: bigint}) {
    onSend({kind: 'PAYMENT', what: '', cents, among: [to]});
    setPayment(undefined);
  }

  return (
    <section className="card" aria-label="Balances">
      {!me ? <h2>Balances</h2> :
        <div>
          <h2 className="muted">{mine < 0n ? 'You owe' : mine > 0n ? 'You are owed' : 'You are settled up'}</h2>
          <p className={`total ${tone(mine)}`}>{money(magnitude(mine))}</p>
        </div>}
      {rows.length === 0 && <p className="muted">Nobody has joined yet.</p>}
      <ul className="rows">
        {rows.map(({account, cents}) => (
          <li key={account} className="row balance">
            <Avatar account={account}/>
            <div className="grow">
              <strong><Name account={account}/>{account === me && <small> (you)</small>}</strong>
              <div className={`bar ${tone(cents)}`} style={{width: `${100 * Number(magnitude(cents)) / largest}%`}}/>
            </div>
            <div className="end">
              <span className={`amount ${tone(cents)}`}>{signedMoney(cents)}</span>
              {mine < 0n && cents > 0n &&
                <button className="quiet" aria-label={`Settle up with ${names.get(account)}`}
                  onClick={() => setPayment({to: account, cents: cents < -mine ? cents : -mine})}>Settle up</button>}
            </div>
          </li>
        ))}
      </ul>
      {payment &&
        <Dialog title="Settle up" onClose={() => setPayment(undefined)}>
          <p>Pay <strong><Name account={payment.to}/></strong> {money(payment.cents)}, and then record it here. This page moves no money.</p>
          <button className="primary" onClick={() => settle(payment)}>I have paid</button>
        </Dialog>}
    </section>
  );
}
