// A link that the user passes on, by QR code or by copying it.
import {QRCodeSVG} from 'qrcode.react';
import {type ReactNode, useState} from 'react';

import {Failure, useAction} from './action';

export function SharedLink({link, children}: {link: string; children?: ReactNode}) {
  const copying = useAction();
  const [copied, setCopied] = useState(false);
  return (
    <>
      <QRCodeSVG className="qr" value={link} size={232} marginSize={4} level="M" title="The link as a QR code"/>
      <label>Link<input readOnly value={link} onFocus={(event) => event.target.select()}/></label>
      <div className="actions">
        <button className="primary" onClick={() => copying.run(() => navigator.clipboard.writeText(link), () => setCopied(true))}>Copy link</button>
        {children}
        <small role="status">{copied && 'Copied'}</small>
      </div>
      <Failure action={copying}/>
    </>
  );
}
