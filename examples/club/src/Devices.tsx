// Lists the account's devices, adds one by a link, and removes one.
import {useState} from 'react';

import {Failure, useAction} from './action';
import {type Profile, useClub} from './club';
import {Dialog} from './Dialog';
import {SharedLink} from './SharedLink';

type Device = Profile['account']['devices'][number];
const day = new Intl.DateTimeFormat(undefined, {dateStyle: 'medium'});

export function Devices({profile: {account: {name, devices}}}: {profile: Profile}) {
  const {accounts, client} = useClub();
  const [link, setLink] = useState<{url: string; known: string[]}>();
  const [leaving, setLeaving] = useState<Device>();
  const linking = useAction();
  const add = () => linking.run(() => accounts.linkDevice(), ({url}) => setLink({url, known: devices.map(({key}) => key)}));
  const added = link && devices.find(({key}) => !link.known.includes(key));

  return (
    <section className="card" aria-label="Devices">
      <div><h2>Your devices</h2><p className="muted">Each can act as <bdi>{name}</bdi>.</p></div>
      <ul className="rows">
        {devices.map((device) => (
          <li key={device.key} className="row">
            <div className="grow">
              <strong><bdi>{device.name}</bdi></strong>
              <small>{device.key === client.peer ? 'This device, added' : 'Added'} {day.format(Number(device.added_ms))}</small>
            </div>
            <button className="quiet" aria-label={`Remove ${device.name}`} onClick={() => setLeaving(device)}>Remove</button>
          </li>
        ))}
      </ul>
      <Failure action={linking}/>
      <div className="actions"><button aria-busy={linking.busy} onClick={add}>Add a device</button></div>
      {link &&
        <Dialog title="Add a device" onClose={() => setLink(undefined)}>
          <p role="status">
            {added ? <><strong><bdi>{added.name}</bdi></strong> now belongs to your account.</> :
              'Open this on your other device within ten minutes. Show it to nobody else: it gives access to your account.'}
          </p>
          {!added && <SharedLink link={link.url}/>}
        </Dialog>}
      {leaving && <Removal device={leaving} onClose={() => setLeaving(undefined)}/>}
    </section>
  );
}

function Removal({device, onClose}: {device: Device; onClose: () => void}) {
  const {accounts, client} = useClub();
  const removing = useAction();
  return (
    <Dialog title="Remove a device" onClose={onClose}>
      <p>
        <strong><bdi>{device.name}</bdi></strong> will no longer be able to add expenses or read your note.
        {device.key === client.peer && ' You are using it now.'}
      </p>
      <Failure action={removing}/>
      <button className="danger" aria-busy={removing.busy} onClick={() => removing.run(() => accounts.removeDevice(device.key), onClose)}>Remove it</button>
    </Dialog>
  );
}
