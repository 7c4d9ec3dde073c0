// What a device without an account can do: learn how to join, or recover an account.
import {useState} from 'react';

import {Failure, useAction} from './action';
import {useClub} from './club';
import {DeviceName} from './DeviceName';
import {Dialog} from './Dialog';
import {submitted} from './form';

export function Visitor() {
  const {accounts, client} = useClub();
  const [isOpen, setOpen] = useState(false);
  const recovering = useAction();
  const submit = submitted((field) => recovering.run(
    () => accounts.recover({printed: field('printed'), deviceName: field('device'), keepOthers: !field('remove')}), () => setOpen(false)));

  return (
    <section className="card">
      <h2>This device has no account</h2>
      <p className="muted">To join, ask a member for an invitation. If you are a member, choose <em>Add a device</em> on one of your others.</p>
      {client.storage !== 'none' && <div className="actions"><button onClick={() => setOpen(true)}>Use a recovery key</button></div>}
      {isOpen &&
        <Dialog title="Recover your account" onClose={() => setOpen(false)}>
          <form onSubmit={submit}>
            <label>Recovery key<textarea name="printed" required rows={2} autoComplete="off" autoCapitalize="characters" spellCheck={false}/></label>
            <DeviceName/>
            <label className="check"><input type="checkbox" name="remove" defaultChecked/>Remove all my other devices</label>
            <Failure action={recovering}/>
            <button className="primary" aria-busy={recovering.busy}>Recover</button>
          </form>
        </Dialog>}
    </section>
  );
}
