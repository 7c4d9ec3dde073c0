// A member's name is a stranger's text. React escapes it, and <bdi> isolates its direction.
import type {CSSProperties} from 'react';

import {useClub} from './club';

export function Name({account}: {account: string}) {
  return <bdi>{useClub().names.get(account)}</bdi>;
}

export function Avatar({account}: {account: string}) {
  const initial = useClub().names.get(account)?.match(/[\p{L}\p{N}]/u)?.[0].toUpperCase() ?? '?';
  const colour = {'--hue': parseInt(account.slice(0, 4), 16) % 360} as CSSProperties;
  return <span className="avatar" style={colour} aria-hidden>{initial}</span>;
}
