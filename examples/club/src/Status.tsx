// Says whether the page's data is current, and whether this browser keeps its key.
import {type ReactNode, useState} from 'react';

import {type Snapshot, useClub} from './club';

type Status = {state: Snapshot['state']; error?: {message: string}};

const LABELS = {loading: 'Connecting', current: 'Verified', stale: 'Offline', outdated: 'Outdated', failed: 'Stopped'};

export function Header({state, children}: Status & {children?: ReactNode}) {
  return (
    <header className="top">
      <h1><img src="/icon.svg" width={32} height={32} alt=""/>Club expenses</h1>
      <p className={`state ${state}`} role="status">{LABELS[state]}</p>
      {children}
    </header>
  );
}

export function Trouble({state, error}: Status) {
  if (state === 'current' || state === 'loading') return null;
  return (
    <div className={state === 'failed' ? 'notice error' : 'notice'} role="alert">
      {state === 'stale' && <p>The club’s hosts do not answer, so this may be out of date. The page catches up by itself.</p>}
      {state === 'outdated' && <p>There is a newer version of this page. Reload it to see everything.</p>}
      {state === 'failed' && <p>This page cannot read the club’s data.<br/><small>{error?.message}</small></p>}
      {state !== 'stale' && <button onClick={() => location.reload()}>Reload</button>}
    </div>
  );
}

/** In the place of a view, until the first snapshot. */
export function Waiting({state, error}: Status) {
  return (
    <main>
      {state !== 'loading' ? <Trouble state={state} error={error}/> :
        <div className="card alone"><p className="muted">Asking the club’s hosts…</p><progress aria-label="Loading"/></div>}
    </main>
  );
}

export function StorageWarning({onAccount}: {onAccount?: () => void}) {
  const {client, data: {profile}} = useClub();
  const [isGranted, setGranted] = useState<boolean>();
  if (client.storage === 'none') {
    return <div className="notice"><p>This browser does not let the site store a key, so you can only read. Allow site data to take part.</p></div>;
  }
  if (client.storage !== 'evictable' || !profile) return null;
  // With a recovery key, a lost device no longer loses the account, so only the account's view mentions it.
  if (profile.account.recovery_key && onAccount) return null;
  return (
    <div className="notice">
      <p>This browser may delete your key to free space. {profile.account.recovery_key ? 'You would then need your recovery key.' : 'Print a recovery key to keep your account.'}</p>
      {onAccount ? <button onClick={onAccount}>Go to account</button> : <>
        <small role="status">{isGranted === false && 'It has declined.'}</small>
        <button onClick={() => client.persist().then(setGranted)}>Ask it to keep the key</button>
      </>}
    </div>
  );
}
