// The main view. It shows a new entry at once, and drops that optimistic row when the verified one arrives.
import {useState} from 'react';

import {type Action, attempt, Failure} from './action';
import {Balances} from './Balances';
import {type Draft, useClub} from './club';
import {Entries, Line} from './Entries';
import {NewExpense} from './NewExpense';
import {Visitor} from './Visitor';

type Pending = Draft & {payer: string; ref: string; state?: Action};
const PROGRESS = {sending: 'Saving…', yes: 'Saved', maybe: 'Not confirmed', no: 'Not saved'};

export function Expenses() {
  const {client, live, data, me} = useClub();
  const [pending, setPending] = useState<Pending[]>([]);
  const drop = (ref: string) => setPending((all) => all.filter((row) => row.ref !== ref));

  function send(draft: Draft) {
    const {kind, what, cents, among} = draft, ref = crypto.randomUUID();
    setPending((all) => [{...draft, payer: me!, ref}, ...all]);
    attempt(
      () => kind === 'PAYMENT' ? client.call('club', 'settle', {ref, cents, to: among[0]}) : client.call('club', 'spend', {ref, cents, what, among}),
      (answer) => live.includes(answer).then(() => drop(ref)),
      (state) => setPending((all) => all.map((row) => row.ref === ref ? {...row, state} : row)));
  }

  // The snapshot can have the entry before its answer arrives, and even if the answer is lost.
  const saved = pending.find(({ref, payer}) => data.latest.some(({value}) => value.ref === ref && value.payer === payer));
  if (saved) drop(saved.ref);

  return (
    <div className="columns">
      <Balances onSend={send}/>
      <div className="stack">
        {me ? <NewExpense onSend={send}/> : <Visitor/>}
        <Entries>
          {pending.map(({ref, state, ...draft}) => (
            <li key={ref} className="pending">
              <Line entry={draft} when={PROGRESS[state?.error?.applied ?? 'sending']}/>
              {state && <Failure action={state} onDismiss={() => drop(ref)}/>}
            </li>
          ))}
        </Entries>
      </div>
    </div>
  );
}
