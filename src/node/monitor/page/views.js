// The sections of the page. Each is a function from the node's data to elements.
import {badge, h, hint, table} from './dom.js';
import {NONE, bytes, duration, nameOf, number, plural, short, utcDate} from './format.js';
import {
  capProblems, codeProblems, componentProblems, hasLeft, levelOf, nodeProblems, spannedMembers, spannedProblems, ticketProblems,
} from './health.js';

const RATE_POINTS = 5; // ten seconds

const sum = (values) => values.reduce((total, value) => total + (value ?? 0), 0);
const linked = (committee) => committee?.members ? `${committee.linked} of ${committee.members}` : NONE;
const roundTrip = (path) => `${duration(path.rtt_us / 1000)} ${path.path}`;

function commitRate(recent, component) {
  const points = (recent.series[`commits/${component.id}`] ?? []).slice(-RATE_POINTS).filter((p) => p !== null);
  return points.length > 0 ? sum(points) / points.length : null;
}

export function health({node, recent}) {
  const total = (of) => number(sum(node.components.map(of)));
  const facts = {
    'Components': number(node.components.length),
    'Commits/s': total((c) => commitRate(recent, c)),
    'Clients': total((c) => c.clients),
    'Readers': total((c) => c.readers),
    'Connections': number(node.links),
    'Uptime': duration(node.up_ms),
  };
  return [
    h('ul', {}, nodeProblems(node).map((p) => h('li', {}, badge(p.level, `${p.text}.`), ` ${p.advice}`))),
    h('dl', {}, Object.entries(facts).map(([name, value]) =>
      h('div', {}, h('dt', {class: 'hint'}, name), h('dd', {}, value)))),
  ];
}

function componentState(c) {
  if (c.retired) return badge('neutral', 'retired');
  return badge(levelOf(componentProblems(c)), c.state === 'following' && !c.has_leader ? 'no leader' : c.state);
}

// Committees of the same size and trust share a paragraph.
function tolerances(node) {
  const names = new Map();
  for (const c of node.components.filter((c) => c.tolerance && !c.retired)) {
    names.set(c.tolerance, [...names.get(c.tolerance) ?? [], nameOf(node, c.id)]);
  }
  return h('div', {}, ...[...names].map(([text, all]) => hint(`${all.join(', ')}: ${text}`)));
}

export function components({node, recent}) {
  return [
    table('Components', node.components, {
      'Component': (c) => nameOf(node, c.id),
      'State': componentState,
      'Members': linked,
      'Round trips': (c) => (c.paths ?? []).map(roundTrip).join(', ') || NONE,
      'Ordering': (c) => ({simplex: 'Simplex', raft: 'Raft'})[c.ordering] ?? NONE,
      'Election timeout': (c) => c.election_timeout_ms ? duration(c.election_timeout_ms) : NONE,
      'Term': (c) => number(c.term),
      'Epoch': (c) => number(c.epoch),
      'Members to forge': (c) => number(c.trust?.to_forge),
      'Members to fork': (c) => number(c.trust?.to_fork),
      'Protocol': (c) => number(c.protocol),
      'Commits': (c) => number(c.commits),
      'Commits/s': (c) => number(commitRate(recent, c)),
      'Clients': (c) => number(c.clients),
      'Readers': (c) => number(c.readers),
    }, 'This node runs no component.'),
    tolerances(node),
    node.wasm && table('WebAssembly modules', node.wasm, {
      'Component': (code) => code.component,
      'Code': (code) => h('code', {}, short(code.module)),
      'Revision': (code) => number(code.revision),
      'State': (code) => badge(levelOf(codeProblems(code)), code.state),
    }),
    node.not_shown > 0 && hint(`${number(node.not_shown)} more components and connections are only in /metrics.`),
  ];
}

export function caps({node}) {
  const rows = node.components.flatMap((c) => (c.caps ?? []).map((cap) => ({...cap, id: c.id})));
  return table('Limits', rows, {
    'Component': (cap) => nameOf(node, cap.id),
    'Limit': (cap) => h('code', {}, cap.name),
    'State': (cap) => badge(levelOf(capProblems(cap)), cap.verdict),
    'Used': (cap) => `${number(cap.used)} of ${number(cap.allowed)}`,
    'At the limit': (cap) => cap.rolls ? 'the oldest are deleted' : 'writers are refused',
  }, 'No component here has a limit.');
}

function spannedState(m) {
  if (hasLeft(m)) return badge('neutral', m.state);
  const state = m.bond && m.bond.state !== 'ready' ? m.bond.state : m.state ?? 'ready';
  return badge(state === 'silent' ? 'neutral' : levelOf(spannedProblems(m)), state);
}

function timeLeft(ticket, now) {
  const left = ticket.expires_ms - now;
  return badge(levelOf(ticketProblems(ticket, now)), left > 0 ? duration(left) : 'expired');
}

export function spanned({node}) {
  return table('Observed components', spannedMembers(node), {
    'Component': (m) => nameOf(node, m.id),
    'Observed by': (m) => m.by ? nameOf(node, m.by) : 'this node',
    'State': spannedState,
    'Connected': (m) => linked(m.bond),
    'Lag': (m) => m.by ? `${plural(m.lag_commits, 'commit')}, ${duration(m.lag_ms)}` : NONE,
    'Certificate age': (m) => m.bond?.certified_ms ? duration(node.unix_ms - m.bond.certified_ms) : NONE,
    'Ticket': (m) => {
      const ticket = node.tickets.find((t) => t.audience === m.id);
      return ticket ? timeLeft(ticket, node.unix_ms) : 'none';
    },
  }, 'Nothing on this node reads another component.');
}

export function tickets({node}) {
  const now = node.unix_ms;
  const share = (t) => ((t.expires_ms - now) / (t.expires_ms - t.issued_ms)).toFixed(2);
  return [
    table('Ticket expiry', [...node.tickets].sort((a, b) => a.expires_ms - b.expires_ms), {
      'Ticket for': (t) => nameOf(node, t.audience),
      'Time left': (t) => [timeLeft(t, now), h('meter', {value: share(t), 'aria-label': 'Remaining share of its lifetime'})],
      'Expires (UTC)': (t) => utcDate(t.expires_ms),
    }, 'This node has no tickets from an issuer.'),
    ...node.components.filter((c) => c.admission_ends_ms).map((c) =>
      hint(`The next admission of a peer to ${nameOf(node, c.id)} ends in ${duration(c.admission_ends_ms - now)}.`)),
  ];
}

export function refusals({node}) {
  const rows = node.components.flatMap((c) => (c.refusals ?? []).map((r) => ({...r, id: c.id})));
  return table('Refusals by ACL clause', rows, {
    'Component': (r) => nameOf(node, r.id),
    'Rule': (r) => h('code', {}, r.rule),
    'Clause': (r) => number(r.clause),
    'Refusals': (r) => number(r.count),
  }, 'Nobody was refused admission since the node started.');
}

function certificate({surface, index}) {
  if (index > (surface.certified_index ?? 0)) return badge('neutral', 'pending');
  return badge('good', surface.signatures ? `${surface.signatures} signed` : 'verified');
}

function evidence(node, commit) {
  if (commit.marker) return 'retirement marker';
  if (commit.evidence.length === 0) return NONE;
  return h('ul', {},
    commit.evidence.map((p) => h('li', {}, `${nameOf(node, p.member)} at ${p.clock} `, h('code', {class: 'hint'}, short(p.commit)))),
    commit.more_evidence && h('li', {}, 'and more'));
}

export function commits({node, surfaces}) {
  const rows = surfaces.flatMap((surface) => surface.commits.map((commit) => ({...commit, surface})));
  return table('Recent commits', rows, {
    'Commit': (c) => [`${c.surface.name} #${c.index} `, h('code', {class: 'hint'}, short(c.hash))],
    'Size': (c) => bytes(c.bytes),
    'Certificate': certificate,
    'Evidence': (c) => evidence(node, c),
  }, 'There are no commits to show.');
}
