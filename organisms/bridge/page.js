// Fills page.html from /state.json and /events. Every value goes in as text.
'use strict';

const EVENTS_SHOWN = 50;
const REFRESH_MS = 2000;
const events = [];

function fill(id, rows) {
  const body = document.getElementById(id);
  body.replaceChildren();
  for (const cells of rows.length > 0 ? rows : [['none']]) {
    const row = body.insertRow();
    for (const cell of cells) row.insertCell().textContent = cell ?? '-';
  }
}

function dollars(micro) {
  return micro === undefined ? undefined :
    (micro / 1e6).toLocaleString('en', {style: 'currency', currency: 'USD', maximumFractionDigits: 4});
}

function announce(state) {
  Object.assign(document.getElementById('state'), {textContent: state, className: state === 'selling' ? '' : 'red'});
}

function show(s) {
  announce(s.state);
  fill('stalls', s.stalls.map(x => [x.region + (x.tdx ? ' with TDX' : ''), dollars(x.price_microusd), x.rank,
    x.score_bps === undefined ? undefined : x.score_bps / 10000,
    x.free_millicores / 1000, x.granted_millicores / 1000, `${x.busy_bps / 100} %`]));
  fill('places', s.places.map(x => [x.backend, x.type, x.state, x.machines, `${x.clock_off_s} s`, x.trouble]));
  fill('money', [
    ['today', `${dollars(s.spent_day_microusd)} of ${dollars(s.cap_day_microusd)}`],
    ['this month', `${dollars(s.spent_month_microusd)} of ${dollars(s.cap_month_microusd)}`],
    ['spent in all', dollars(s.spent_microusd)],
    ['sold for', dollars(s.earned_microusd)],
    ['claimed on the rail', dollars(s.revenue_microusd)]]);
  fill('readers', [['of receipts', s.receipt_readers]]);
  fill('grants', Object.entries(s.grants));
  fill('use', [['core-seconds', s.core_seconds], ['MiB-seconds', s.mib_seconds], ['bytes', s.net_bytes],
    ['orphans ended', s.orphans]]);
  fill('refused', Object.entries(s.refused));
}

async function refresh() {
  try {
    const answer = await fetch('/state.json');
    if (answer.ok) show(await answer.json());
    else announce('restarted; open the new URL in its log');
  } catch {
    announce('the node does not answer');
  }
  setTimeout(refresh, REFRESH_MS);
}

const source = new EventSource('/events');
for (const kind of ['stall', 'grant', 'log', 'spend', 'backend', 'refused']) {
  source.addEventListener(kind, message => {
    const event = JSON.parse(message.data);
    events.unshift([new Date(event.at_ms).toLocaleTimeString(), kind, event.text]);
    events.splice(EVENTS_SHOWN);
    fill('events', events);
  });
}
refresh();
