// Draws one slot on its way through the six organisms, from what page.c serves. #N picks slot N.
'use strict';

const PAUSE_MS = 400;
const WEI = 10n ** 18n;
const ORGANISMS = {
  zipnet: 'what was sent',
  unseal: 'what it says',
  offer: 'who stands behind it',
  atelier: 'the block',
  relay: "the proposer's acceptance",
  tally: 'who is paid what',
};
const NAMES = Object.keys(ORGANISMS);
const byId = id => document.getElementById(id);

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children.filter(child => (child ?? false) !== false));
  return made;
}

// An unchanged part stays in place, and with it the reader's selection and focus.
function show(id, children) {
  const fresh = element('div', {}, ...children);
  if (fresh.innerHTML !== byId(id).innerHTML) byId(id).replaceChildren(...fresh.childNodes);
}

function table(title, head, rows) {
  const row = (tag, cells) => element('tr', {}, ...cells.map(cell => element(tag, {}, cell)));
  return [element('h2', {}, title), element('table', {}, row('th', head), ...rows.map(cells => row('td', cells)))];
}

function ether(wei) {
  return `${BigInt(wei) / WEI}.${String(BigInt(wei) % WEI).padStart(18, '0')}`.replace(/\.?0*$/, '');
}

function station(all, name, slot) {
  const reportOf = organism => all[organism]?.reports.find(report => report.slot === slot);
  const report = reportOf(name);
  const built = reportOf('atelier')?.cause ?? 'Done';
  if (!report) return {label: 'unknown', tone: '', text: 'This node does not run it, or it is closed to readers.'};
  if (['relay', 'tally'].includes(name) && built !== 'Done') return {label: '-', tone: '', text: 'no block'};
  const [label, tone] = {
    Done: ['done', 'done'], NoInput: ['no input', ''], TooFew: ['too few', 'lost'],
    Late: ['late', 'lost'], Overtaken: ['overtaken', 'lost'],
  }[report.cause] ?? ['waits', 'waits'];
  return {label, tone, text: report.text.replace(/(0x\w{6})\w{30}(\w{4})/g, '$1\u2026$2')};
}

function badge({label, tone, text}) {
  return element('strong', {className: tone, title: text}, label);
}

function drawPayments(refund) {
  const reason = why => why.Order ? `Order 0x${why.Order.tx.slice(0, 12)}\u2026` : why.Searcher ? 'Searcher' : why;
  const row = payment => [reason(payment.why), element('code', {}, `0x${payment.to}`), ether(payment.amount)];
  show('payments', refund ? table(`Payments for block ${refund.number}`, ['for', 'to', 'ether'], refund.payments.map(row)) : []);
}

function draw(all, {lattice, slot, clock, now_ms, reports}) {
  const due = clock.genesis_ms + slot * clock.slot_ms;
  byId('title').textContent = document.title = `${lattice}: slot ${slot}`;
  byId('status').textContent = due > now_ms ? `Its block is due in ${((due - now_ms) / 1000).toFixed(1)} s.`
    : `Its block was due at ${new Date(due).toLocaleTimeString()}.`;
  byId('progress').value = 1 - (due - now_ms) / clock.slot_ms;
  show('stations', NAMES.map((name, i) => {
    const state = station(all, name, slot);
    return element('li', {className: state.tone}, element('h3', {}, `${i + 1}. ${name}`),
      ...[element('small', {}, ORGANISMS[name]), badge(state), state.text].map(line => element('p', {}, line)));
  }));
  drawPayments(all.tally?.commits.refunds);
  show('history', table('Slots', ['slot', ...NAMES], reports.map(report => [
    element('a', {href: `#${report.slot}`}, report.slot), ...NAMES.map(name => badge(station(all, name, report.slot)))])));
}

async function refresh() {
  const chosen = /^#(\d+)$/.exec(location.hash);
  const ask = name => fetch(`${name}.json${chosen ? `?slot=${chosen[1]}` : ''}`).then(r => r.json()).catch(() => null);
  const answers = await Promise.all(NAMES.map(ask));
  const first = answers.find(Boolean);
  setTimeout(refresh, PAUSE_MS);
  byId('follow').hidden = !chosen;
  if (first) draw(Object.fromEntries(NAMES.map((name, i) => [name, answers[i]])), first);
  else byId('status').textContent = 'This node does not answer, or is in no committee of a lattice.';
}

refresh();
