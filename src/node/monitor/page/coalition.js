// The sections on the coalition, its hosts and its open proposals.
import {badge, h, hint, table} from './dom.js';
import {NONE, nameOf, number, short} from './format.js';

const HOST_LEVELS = {'this node': 'good', 'answers': 'good', 'does not answer': 'critical', 'not contacted': 'neutral'};
// Controls, direction marks and invisible characters, with which a text could pass for another.
const UNSAFE = /[\p{C}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;

const shown = (text) => text.replace(UNSAFE, (c) => `\\u{${c.codePointAt(0).toString(16)}}`);
const hostName = (outline, peer) => outline.hosts[peer]?.name ?? short(peer);
const hostNames = (outline, peers) => peers.map((peer) => hostName(outline, peer)).sort().join(', ');

function partName(outline, part) {
  const unique = outline.parts.every((other) => other === part || other.name !== part.name);
  return shown(unique ? part.name : `${part.name}@${short(part.deployment)}`);
}

function operator(outline, part) {
  if (!part.operator) return NONE;
  const name = part.operator_name ?? outline.hosts[part.operator]?.name;
  return [name && `${shown(name)} `, h('code', {class: name && 'hint', title: part.operator}, short(part.operator))];
}

function partHosts(outline, part) {
  if (part.hosts.length === 0) return 'not stated';
  return [hostNames(outline, part.hosts), !part.present && h('span', {class: 'hint'}, ' (first roster)')];
}

function address(host) {
  const moved = host.advertised && host.advertised !== host.address;
  if (!host.address) return moved ? shown(host.advertised) : NONE;
  return [shown(host.address), moved && h('div', {class: 'hint'}, `advertises ${shown(host.advertised)}`)];
}

export function coalition({outline}) {
  return [
    outline.name && h('p', {class: 'title'}, h('b', {}, shown(outline.name)),
      h('span', {class: 'hint'}, 'Fingerprint ', h('code', {}, outline.fingerprint))),
    table('Members and modules', outline.parts, {
      'Name': (part) => partName(outline, part),
      'Kind': (part) => part.kind,
      'Operator': (part) => operator(outline, part),
      'Hosted by': (part) => partHosts(outline, part),
    }, 'This node’s files name no coalition.'),
  ];
}

const VERDICTS = {not_signing: 'does not sign', floods: 'floods the others', silent: 'is silent', slow: 'is slow'};

function conduct(c, {peer, failing}) {
  const seen = c.conduct?.find((row) => row.peer === peer && row.linked);
  if (c.conflicting.includes(peer)) return badge('critical', 'signed conflicting statements');
  if (seen && seen.verdict in VERDICTS) return badge('warning', VERDICTS[seen.verdict]);
  return failing ? badge('warning', 'misses its turns') : NONE;
}

// On Simplex every member has a row. On Raft only those do that need attention.
function turns(node, outline, c) {
  const listed = c.turns ?? [];
  const rows = [...listed, ...c.conflicting.filter((peer) => !listed.some((m) => m.peer === peer)).map((peer) => ({peer}))];
  const share = (part, all) => all ? `${number(part)} of ${number(all)}` : NONE;
  const view = c.view ? `Simplex, view ${number(c.view)}, led by ${hostName(outline, c.view_leader)}` : '';
  rows.sort((a, b) => hostName(outline, a.peer).localeCompare(hostName(outline, b.peer)));
  return rows.length > 0 && h('div', {'data-key': c.id, 'class': 'turns'},
    h('p', {class: 'title'}, h('b', {}, nameOf(node, c.id)), h('span', {class: 'hint'}, c.ordering === 'raft' ? 'Raft' : view)),
    table(`Members of ${nameOf(node, c.id)}`, rows, {
      'Member': (m) => hostName(outline, m.peer),
      'Missed turns': (m) => share(m.missed, m.total),
      'Recently': (m) => share(m.recent_missed, m.recent),
      'Problem': (m) => conduct(c, m),
    }));
}

function hostTable(outline) {
  const rows = Object.entries(outline.hosts).filter(([, host]) => host.state).map(([peer, host]) => ({...host, peer}));
  rows.sort((a, b) => hostName(outline, a.peer).localeCompare(hostName(outline, b.peer)));
  return table('Hosts', rows, {
    'Host': (host) => [host.name && `${host.name} `, h('code', {class: host.name && 'hint', title: host.peer}, short(host.peer))],
    'Address': address,
    'State': (host) => badge(HOST_LEVELS[host.state], host.state),
    'Runs': (host) => outline.parts.filter((part) => part.hosts.includes(host.peer)).map((part) => partName(outline, part)).join(', '),
  }, 'No host is known.');
}

export function hosts({node, outline}) {
  return [hostTable(outline), outline.committees.map((c) => turns(node, outline, c))];
}

function proposal(outline, p) {
  const agreed = p.agreed.length > 0 ? `: ${hostNames(outline, p.agreed)}` : '';
  return h('li', {'data-key': p.hash},
    h('blockquote', {}, shown(p.summary)),
    h('p', {}, badge(p.agreed.length >= p.needed ? 'good' : 'warning', `${p.agreed.length} of ${p.needed} have agreed`), agreed),
    p.note ? hint(shown(p.note)) : null,
    h('p', {class: 'hint'}, 'Hash ', h('code', {}, p.hash)),
    p.agreed.includes(outline.self) ? hint('You have agreed.') :
      h('p', {}, 'To agree, run ', h('code', {class: 'command'}, `${outline.agree_command} ${p.hash}`)));
}

export function proposals({outline}) {
  if (outline.proposals.length === 0) return hint('No proposal is open.');
  return [
    h('ul', {}, outline.proposals.map((p) => proposal(outline, p))),
    hint('Anybody can propose a change. Confirm the hash with the proposer before you agree.'),
  ];
}
