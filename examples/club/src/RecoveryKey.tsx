// The printed key that restores an account whose devices are all lost.
import {newRecoveryKey} from 'coalition-client/accounts';
import {useState} from 'react';

import {Failure, useAction} from './action';
import {type Profile, useClub} from './club';
import {Dialog} from './Dialog';

const day = new Intl.DateTimeFormat(undefined, {dateStyle: 'medium'});

export function RecoveryKey({profile: {account}}: {profile: Profile}) {
  const {accounts} = useClub();
  const [printed, setPrinted] = useState<string>();
  const saving = useAction();
  return (
    <section className="card">
      <h2>Recovery key</h2>
      <p className="muted">
        {account.recovery_key ? `You have had one since ${day.format(Number(account.recovery_key_ms))}. A new one replaces it after seven days.` :
          'You have none. If you lose all your devices, nobody can give you your account back.'}
      </p>
      <div className="actions">
        <button onClick={() => setPrinted(newRecoveryKey())}>{account.recovery_key ? 'Replace the key' : 'Create a recovery key'}</button>
      </div>
      {printed &&
        <Dialog title="Your recovery key" onClose={() => setPrinted(undefined)}>
          <p>For <strong><bdi>{account.name}</bdi></strong> at {location.host}. Print it or write it down, and then activate it. Whoever has it can take over your account.</p>
          <p className="secret" translate="no">{printed}</p>
          <Failure action={saving}/>
          <div className="actions">
            <button onClick={() => print()}>Print</button>
            <button className="primary" aria-busy={saving.busy}
              onClick={() => saving.run(() => accounts.setRecoveryKey(printed), () => setPrinted(undefined))}>Activate this key</button>
          </div>
        </Dialog>}
    </section>
  );
}

/** Every view shows it, because a thief may have asked for the new key. */
export function RecoveryWarning({profile: {new_recovery_key: next}}: {profile: Profile}) {
  const {accounts} = useClub();
  const stopping = useAction();
  return next && (
    <>
      <div className="notice error" role="alert">
        <p>On {day.format(Number(next.until_ms))}, a key from <strong><bdi>{next.device_name}</bdi></strong> replaces your recovery key. If that was not you, remove that device.</p>
        <button onClick={() => stopping.run(() => accounts.cancelRecoveryKey())}>Keep the present key</button>
      </div>
      <Failure action={stopping}/>
    </>
  );
}
