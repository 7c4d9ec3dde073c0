// What an invitation or a device's link opens. It says what the link would do, and asks first.
import {newRecoveryKey, type Offer} from 'coalition-client/accounts';
import {useCallback, useEffect, useState} from 'react';

import {type Action, attempt, Failure, useAction} from './action';
import {useClub} from './club';
import {DeviceName} from './DeviceName';
import {submitted} from './form';
import {StorageWarning} from './Status';

export function OpenLink({link, onDone}: {link: string; onDone: () => void}) {
  const {accounts, client, live} = useClub();
  const [offer, setOffer] = useState<Offer>();
  const [inspecting, setInspecting] = useState<Action>({busy: true});
  const [printed] = useState(newRecoveryKey);
  const using = useAction();
  const inspect = useCallback(() => void attempt(() => accounts.inspect(link), setOffer, setInspecting), [accounts, link]);
  useEffect(inspect, [inspect]);
  const isUseless = ['link_ended', 'invalid'].includes(inspecting.error?.code ?? '');
  const mayRepeat = inspecting.error && !isUseless;

  // The form has shown the account, so submitting it confirms that one.
  const enter = (name: string, deviceName: string) => offer?.kind === 'device'
    ? accounts.acceptLink({link, deviceName, confirm: ({account}) => account === offer.account})
    : accounts.join({link, name, deviceName, printed});
  const submit = submitted((field) => using.run(() => enter(field('name'), field('device')), () => live.includes().then(onDone)));

  return (
    <form className="card alone" onSubmit={submit}>
      {!offer && <h2>{isUseless ? 'This link does not work' : mayRepeat ? 'The link could not be checked' : 'Checking the link…'}</h2>}
      {offer?.kind === 'invitation' && <>
        <h2>Join the club</h2>
        <p>{offer.invitedBy ? <><strong><bdi>{offer.invitedBy}</bdi></strong> has invited you.</> : 'You are invited.'} Your name and expenses will be public.</p>
        <label>Your name<input name="name" required maxLength={50} dir="auto" autoComplete="name" autoFocus/></label>
      </>}
      {offer?.kind === 'device' && <>
        <h2>Add this device</h2>
        <p>
          It will belong to the account of <strong><bdi>{offer.name}</bdi></strong>.
          Go on only if that is you, and you made this link on <strong><bdi>{offer.deviceName}</bdi></strong>.
        </p>
      </>}
      {offer && <DeviceName/>}
      {offer?.kind === 'invitation' && client.storage !== 'none' && <>
        <p>This recovery key for {location.host} restores your account if you lose this device. Whoever has it can take over your account.</p>
        <p className="secret" translate="no">{printed}</p>
        <label className="check"><input type="checkbox" required/>I have printed it or written it down</label>
      </>}
      {client.storage === 'none' && <StorageWarning/>}
      <Failure action={offer ? using : inspecting}/>
      <div className="actions">
        {offer && client.storage !== 'none' && <button className="primary" aria-busy={using.busy}>{offer.kind === 'invitation' ? 'Join' : 'Add this device'}</button>}
        {mayRepeat && <button type="button" className="primary" onClick={inspect}>Try again</button>}
        <button type="button" onClick={onDone}>{isUseless ? 'Go to the club' : 'Cancel'}</button>
      </div>
    </form>
  );
}
