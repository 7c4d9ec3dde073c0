// What needs the operator's attention, and what to do about it. The limits are those of alerts.yml.
import {DAY_MS, duration, nameOf, number, plural} from './format.js';

const UNCERTIFIED_MS = 10000;
const BEHIND_ENTRIES = 10000;
const SPAN_LAG_MS = 30000;
const TICKET_NOTICE_MS = 21 * DAY_MS;
const ASK_STATUS = '“coalition status” says why.';
const REPLACE = 'a new host runs “coalition host join”, and the other owners “coalition host agree”. For a society, see “coalition doctor”.';

const critical = (text, advice) => ({level: 'critical', text, advice});
const warning = (text, advice) => ({level: 'warning', text, advice});
const sentence = (clause) => `${clause[0].toUpperCase()}${clause.slice(1)}.`;

const STATES = {
  'blank': warning('is not initialized', 'A new committee needs all its members running, with --found.'),
  'damaged': critical('has a damaged log', 'It waits for a majority of the others to restore it.'),
  'lost disk': warning('has lost its data', 'It rejoins automatically while a majority of the other members is running.'),
  'outside': warning('is not on the roster', 'Add this node with “coalition committee --add”, or stop it.'),
  'joining': warning('is catching up', 'It votes when it has the whole log.'),
  'failed': critical('has stopped', 'The node’s log names the cause.'),
};

function availability(c) {
  if (c.state === 'replica') return c.shut_out && critical('is refused by its committee', 'Check this node’s tickets.');
  if (c.state in STATES) return STATES[c.state];
  if (2 * c.linked <= c.members || c.linked < c.trust?.quorum) return critical('has no majority', 'Start or reconnect the other members.');
  if (!c.has_leader) return critical('has no leader', ASK_STATUS);
  return c.linked < c.members && warning(`cannot reach ${plural(c.members - c.linked, 'member')}`, 'Do not stop another member.');
}

export function capProblems(cap) {
  const problem = cap.verdict === 'full' ? critical : warning;
  const text = `is ${cap.verdict}: ${number(cap.used)} of ${number(cap.allowed)} ${cap.name}`;
  const holders = (cap.holders ?? []).map((holder) => ` ${number(holder.held)} are held by ${holder.key}.`).join('');
  return cap.verdict === 'ok' ? [] : [problem(text, `To make room: ${cap.remedy}.${holders}`)];
}

export function componentProblems(c) {
  if (c.retired) return [];
  return [
    availability(c),
    c.members_refused > 0 && warning(`refuses ${plural(c.members_refused, 'member')}`, ASK_STATUS),
    c.stall && critical(`is blocked: ${c.stall.cause}`, sentence(c.stall.advice.replace(/`(.*?)`/g, '“$1”'))),
    !c.stall && c.uncertified_ms > UNCERTIFIED_MS && warning('has uncertified commits', 'Run “coalition committee --check”.'),
    c.members_conflicting > 0 && critical(`has evidence of conflicting signatures by ${plural(c.members_conflicting, 'member')}`,
      `See Hosts. Fetch it with “coalition conflicts”. To replace a host, ${REPLACE}`),
    c.members_failing > 0 && warning(`has ${plural(c.members_failing, 'member')} missing turns`,
      `See Hosts, and ask the owner to check the disk, load and links. To replace a host, ${REPLACE}`),
    c.members_faulty > 0 && warning(`has ${plural(c.members_faulty, 'member')} not signing or flooding`,
      `See Hosts, and ask the owner to run “coalition doctor”. To replace a host, ${REPLACE}`),
    c.members_slow > 0 && warning(`has ${plural(c.members_slow, 'slow member')}`, 'See Hosts, and ask the owner to check the disk, load and links.'),
    c.awaits_switch && warning('is still on Raft, where one dishonest leader can stop it', 'If this lasts, run “coalition doctor”.'),
    c.behind > BEHIND_ENTRIES && warning('has a member far behind', 'Check that member’s disk and link.'),
    c.damages > 0 && warning('found damaged data', 'Replace this disk.'),
    c.warning && !c.members_conflicting && warning(`sees a wrong clock, a copied key or failing ${c.view ? 'views' : 'elections'}`, '“coalition status” names it.'),
    ...(c.caps ?? []).flatMap(capProblems),
  ].filter(Boolean);
}

export function codeProblems(code) {
  const problem = code.lasts ? critical : warning;
  return code.problem ? [problem(code.problem, sentence(code.advice))] : [];
}

// One row for each member that a component observes, and one for each other bond.
export function spannedMembers(node) {
  const bonds = new Map(node.bonds.map((bond) => [bond.id, bond]));
  const observed = node.components.flatMap((c) => (c.spanned ?? []).map((m) => ({...m, by: c.id, bond: bonds.get(m.id)})));
  const others = [...bonds.values()].filter((bond) => !observed.some((m) => m.id === bond.id));
  return [...observed, ...others.map((bond) => ({id: bond.id, bond}))];
}

export const hasLeft = (member) => member.state === 'retired' || member.state === 'dismissed';

export function spannedProblems(m) {
  if (hasLeft(m)) return [];
  return [
    m.state === 'forked' && critical('certified two histories', 'It is no longer trusted. Tell its operator.'),
    m.bond && m.bond.state !== 'ready' && warning('is unreachable', 'Ask its operator whether it runs.'),
    m.lag_ms > SPAN_LAG_MS && warning('is observed late', 'Check the observing committee’s majority and load.'),
  ].filter(Boolean);
}

// A short-lived ticket is due after two thirds of its life, when the node replaces it.
export function ticketProblems(ticket, now) {
  const left = ticket.expires_ms - now;
  const advice = 'Issue another and replace its file.';
  if (left <= 0) return [critical('has expired', advice)];
  const notice = Math.min(TICKET_NOTICE_MS, (ticket.expires_ms - ticket.issued_ms) / 3);
  return left < notice ? [warning(`expires in ${duration(left)}`, advice)] : [];
}

export function levelOf(problems) {
  return ['critical', 'warning'].find((level) => problems.some((p) => p.level === level)) ?? 'good';
}

// All of them, the critical ones first.
export function nodeProblems(node) {
  const about = (subject, problems) => problems.map((p) => ({...p, text: `${subject} ${p.text}`}));
  const problems = [
    !node.store_healthy && critical('The disk is full, or a write to the log has failed', 'Free space or replace the disk.'),
    node.stale_lists > 0 && warning('A revocation list is over a day old', 'It stays in force; a newer one may be missing.'),
    ...node.components.flatMap((c) => about(nameOf(node, c.id), componentProblems(c))),
    ...(node.wasm ?? []).flatMap((code) => about(`For ${code.component}, this node`, codeProblems(code))),
    ...spannedMembers(node).flatMap((m) => about(nameOf(node, m.id), spannedProblems(m))),
    ...node.tickets.flatMap((t) => about(`The ticket for ${nameOf(node, t.audience)}`, ticketProblems(t, node.unix_ms))),
  ].filter(Boolean);
  if (!node.ready && problems.length === 0) problems.push(warning('The node is not ready', ASK_STATUS));
  return problems.sort((a, b) => (b.level === 'critical') - (a.level === 'critical'));
}
