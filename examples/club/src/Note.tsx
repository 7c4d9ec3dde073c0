// The account's private note. Its map is closed, so it comes from a query that knows the caller.
import {useState, useSyncExternalStore} from 'react';

import {Failure, useAction} from './action';
import {useClub} from './club';
import {submitted} from './form';

export function Note() {
  const {client} = useClub();
  // It has a subscription of its own, since the query refuses a device without an account.
  const [live] = useState(() => client.live('club', {own: {query: 'own_notes', arguments: {}}}));
  const {data, error} = useSyncExternalStore(live.subscribe, live.snapshot);
  const [draft, setDraft] = useState<string>();
  const saving = useAction();
  const saved = data?.own?.entries[0]?.value ?? '';
  const text = draft ?? saved;

  const save = submitted(() => data && saving.run(() => client.call('club', 'write_note', {text}), (answer) =>
    live.includes(answer).then(() => setDraft((typed) => typed === text ? undefined : typed))));

  return (
    <form className="card" onSubmit={save}>
      <div><h2>Private note</h2><p className="muted">Your devices share it. Other members cannot read it, but the hosts can.</p></div>
      <textarea aria-label="Private note" rows={5} maxLength={2000} dir="auto" readOnly={!data} placeholder={data ? undefined : 'Loading…'}
        value={text} onChange={(event) => setDraft(event.target.value)}/>
      <Failure action={data ? saving : {busy: false, error}}/>
      <div className="actions">
        <button aria-busy={saving.busy}>Save the note</button>
        <small role="status">{text !== saved ? 'Not saved yet' : saved && 'Saved'}</small>
      </div>
    </form>
  );
}
