// Subscribes to the live data, and chooses the view.
import {dismissLink, findLink} from 'coalition-client/accounts';
import {useState, useSyncExternalStore} from 'react';

import {ClubContext, type Connection} from './club';
import {Devices} from './Devices';
import {Expenses} from './Expenses';
import {Invite} from './Invite';
import {Note} from './Note';
import {OpenLink} from './OpenLink';
import {RecoveryKey, RecoveryWarning} from './RecoveryKey';
import {Header, StorageWarning, Trouble, Waiting} from './Status';

export function App({connection}: {connection: Connection}) {
  const {state, data, error} = useSyncExternalStore(connection.live.subscribe, connection.live.snapshot);
  const [link, setLink] = useState(() => findLink()?.link);
  const [tab, setTab] = useState('Expenses');
  if (!data) return <><Header state={state}/><Waiting state={state} error={error}/></>;

  const {profile} = data;
  const names = new Map(data.members.map(({key, value}) => [key, value] as const).sort((a, b) => a[1].localeCompare(b[1])));
  const onAccount = profile && !link && tab === 'Account';
  function closeLink() {
    dismissLink();
    setLink(undefined);
  }

  return (
    <ClubContext value={{...connection, data, names, me: profile?.id}}>
      <Header state={state}>
        {profile && !link &&
          <nav>{['Expenses', 'Account'].map((name) => <button key={name} aria-current={name === tab} onClick={() => setTab(name)}>{name}</button>)}</nav>}
      </Header>
      <main>
        <Trouble state={state} error={error}/>
        {profile && <RecoveryWarning profile={profile}/>}
        {!link && <StorageWarning onAccount={onAccount ? undefined : () => setTab('Account')}/>}
        {link && <OpenLink link={link} onDone={closeLink}/>}
        {/* It stays mounted, so that a command whose outcome is unknown keeps its retry. */}
        <div hidden={Boolean(link || onAccount)}><Expenses/></div>
        {onAccount &&
          <div className="columns even">
            <div className="stack"><Devices profile={profile}/><RecoveryKey profile={profile}/></div>
            <div className="stack"><Invite/><Note/></div>
          </div>}
      </main>
    </ClubContext>
  );
}
