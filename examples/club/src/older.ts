// Extends the live list of the newest entries with older ones, on request.
import {useState} from 'react';

import {PAGE, type Row, useClub} from './club';

/** Entries are numbered from 1 and never change, so one that has left the live range is still right. */
function extend(newest: readonly Row[], known: readonly Row[]) {
  const start = known.findIndex(({key}) => key + 1n === newest.at(-1)?.key);
  return start < 0 ? newest : [...newest, ...known.slice(start)];
}

export function useRows() {
  const {client, data: {latest}} = useClub();
  const [{rows, basis}, setList] = useState({rows: latest as readonly Row[], basis: latest});
  // React renders again before it shows anything, so the list stays in step with the balances.
  if (basis !== latest) setList({rows: extend(latest, rows), basis: latest});

  const before = rows.at(-1)?.key ?? 1n;
  async function loadOlder() {
    // Unlike `client.range`, a read transaction adds no entry to the hosts' log.
    const older = await client.read('club', (read) => read.range('entries', {before, reverse: true, limit: PAGE}));
    setList((list) => ({...list, rows: extend(list.rows, older)}));
  }
  return {rows, loadOlder: before > 1n ? loadOlder : undefined};
}
