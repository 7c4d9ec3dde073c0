import type {Link} from 'coalition-client/accounts';
import {useState} from 'react';

import {Failure, useAction} from './action';
import {useClub} from './club';
import {Dialog} from './Dialog';
import {SharedLink} from './SharedLink';

export function Invite() {
  const {accounts} = useClub();
  const [link, setLink] = useState<Link>();
  const inviting = useAction();
  const withdrawing = useAction();
  return (
    <section className="card">
      <h2>Invite a member</h2>
      <p className="muted">An invitation lets one person join within seven days.</p>
      <Failure action={inviting}/>
      <div className="actions">
        <button className="primary" aria-busy={inviting.busy} onClick={() => inviting.run(() => accounts.invite({days: 7}), setLink)}>Create an invitation</button>
      </div>
      {link &&
        <Dialog title="Invitation" onClose={() => setLink(undefined)}>
          <p>Whoever uses this first joins the club. It is shown only now.</p>
          <SharedLink link={link.url}>
            <button onClick={() => withdrawing.run(() => accounts.withdrawInvitation(link.key), () => setLink(undefined))}>Withdraw</button>
          </SharedLink>
          <Failure action={withdrawing}/>
        </Dialog>}
    </section>
  );
}
