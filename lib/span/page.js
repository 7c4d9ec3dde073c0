// Draws /society from the items that page.c gathers. What peers wrote only ever becomes text nodes.
// page.c puts 'use strict' and UNSAFE, a pattern of the characters that must not be shown, first.

const REFRESH_MS = 2000, TIMEOUT_MS = 20000;
const ITEMS_KEPT = 4096, ROUNDS_DRAWN = 120, ROWS_SHOWN = 12, MEMBERS_DRAWN = 40;
const BPS = 10000, ID_DIGITS = 6, BODY_BYTES = 80;
const WIDTH = 340;  // of a drawing, in its own units
const SVG_TAGS = new Set(['svg', 'g', 'path', 'circle', 'text', 'marker']);

let streams = [], citations = [], chosen = null;  // chosen: the member that is highlighted

const shown = text => text.replace(UNSAFE, c => `\\u{${c.codePointAt(0).toString(16)}}`);

function el(tag, attributes, ...children) {
  const node = SVG_TAGS.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag)
                                 : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== null) node.setAttribute(name, value);
  }
  node.append(...children.flat().filter(child => (child ?? false) !== false)
    .map(child => typeof child === 'string' ? shown(child) : child));
  return node;
}

const variant = value => typeof value === 'string' ? [value, {}] : Object.entries(value)[0];
const sum = numbers => numbers.reduce((total, n) => total + Number(n), 0);
const colour = id => `hsl(${parseInt(id.slice(0, 4), 16) % 360} 60% 48%)`;
const shortId = id => el('code', {title: id}, id.slice(0, ID_DIGITS));
const badge = (state, text = state) => el('span', {class: state}, text);
const opacity = (...members) => chosen === null || members.includes(chosen) ? 0.9 : 0.12;
const dollars = micro => (micro / 1e6).toLocaleString('en', {
  style: 'currency', currency: 'USD', maximumFractionDigits: micro < 1e6 ? 6 : 2});
const drawing = (height, label, ...parts) =>
  el('svg', {viewBox: `0 0 ${WIDTH} ${height}`, role: 'img', 'aria-label': label}, ...parts);
const section = (title, note, parts) =>
  el('section', {}, el('header', {}, el('h2', {}, title), el('small', {}, note)), ...parts);

function table(heads, rows) {
  return el('table', {}, el('tr', {}, heads.map(head => el('th', {}, head))),
            rows.map(cells => el('tr', {}, cells.map(cell => el('td', {}, cell)))));
}

// A bar of how many things are in each state, with its legend. The organism's summary counts all of them; without
// one, only those of the items at hand are counted.
function tally(things, states, summary) {
  const count = state => Number(summary?.counts.find(c => c.state === state)?.n ?? things.filter(t => t.state === state).length);
  const counts = states.map(state => [state, count(state)]).filter(([, n]) => n > 0);
  return [el('div', {class: 'bar'}, counts.map(([state, n]) => el('span', {class: state, style: `flex:${n}`}))),
          el('p', {}, counts.flatMap(([state, n], i) => [i > 0 ? ' · ' : '', badge(state, `${n} ${state}`)]))];
}

// --- scores ---

function scoreChart(rounds) {
  const left = 38, right = WIDTH - 6, top = 8, bottom = 190, step = 1000;
  const all = rounds.flatMap(round => round.entries.map(entry => entry.score_bps));
  const low = Math.floor(Math.min(BPS / 2 - 1, ...all) / step), high = Math.ceil(Math.max(BPS / 2 + 1, ...all) / step);
  const x = i => right - (right - left) * (rounds.length - 1 - i) / Math.max(rounds.length - 1, 1);
  const y = score => bottom - (bottom - top) * (score / step - low) / (high - low);
  const grid = Array.from({length: high - low + 1}, (_, i) => (low + i) * step).flatMap(score => [
    el('path', {d: `M${left},${y(score)}H${right}`, stroke: score === BPS / 2 ? 'var(--dim)' : 'var(--rule)'}),
    el('text', {x: left - 4, y: y(score) + 4, 'text-anchor': 'end'}, score)]);
  const lines = rounds.at(-1).entries.map(({member, score_bps}) => {
    const points = rounds.flatMap((round, i) =>
      round.entries.filter(entry => entry.member === member).map(entry => `${x(i)},${y(entry.score_bps)}`));
    return el('g', {opacity: opacity(member)},
              el('path', {d: 'M' + points.join('L'), stroke: colour(member), 'stroke-width': 1.5}),
              el('circle', {cx: right, cy: y(score_bps), r: 2.5, fill: colour(member)}));
  });
  return drawing(bottom + 24, 'Scores over the rounds', grid, lines,
                 el('text', {x: left, y: bottom + 16}, rounds.length > 1 ? `round ${rounds[0].seq}` : ''),
                 el('text', {x: right, y: bottom + 16, 'text-anchor': 'end'}, `round ${rounds.at(-1).seq}`));
}

function memberButton(member, organism) {
  const button = el('button', {id: organism + member, 'aria-pressed': member === chosen},
                    el('span', {style: `color:${colour(member)}`}, '● '), shortId(member));
  button.onclick = () => {
    chosen = member === chosen ? null : member;
    draw();
  };
  return button;
}

function scores(rounds, organism) {
  const entries = [...rounds.at(-1).entries].sort((a, b) => !a.rank - !b.rank || b.score_bps - a.score_bps);
  return [scoreChart(rounds.slice(-ROUNDS_DRAWN)), el('p', {}, 'Select a member to follow its line.'),
          table(['Member', 'Rank', 'Score', 'Samples'],
                entries.map(e => [memberButton(e.member, organism), e.rank || '–', e.score_bps, e.samples]))];
}

// --- forecasts, lots and tasks ---

function forecasts(items) {
  const shades = ['--busy', '--rule', '--good', '--wait', '--dim', '--bad'];
  const bar = p => el('div', {class: 'bar'}, p.map((part, i) =>
    el('span', {style: `flex:${part};color:var(${shades[i % shades.length]})`, title: `outcome ${i}: ${part / 100}%`})));
  return [table(['Question', 'Outcomes', 'First', 'Participants'], items.slice(-ROWS_SHOWN).reverse().map(({question, p, of}) =>
    [shortId(question), ...(p.length > 0 ? [bar(p), `${Math.round(p[0] / 100)}%`, of.length] : ['no quorum', '–', '–'])]))];
}

// A market's clock is Unix time in ms, or the ticks of an Almanac, which stay far below any date.
const closing = when => when > Date.UTC(2001, 0) ? new Date(Number(when)).toISOString().slice(0, 19).replace('T', ' ') : `tick ${when}`;

function lots(events) {
  const byId = new Map();
  for (const {lot: id, event} of events) {
    const [kind, data] = variant(event), lot = byId.get(id);
    if (kind === 'Posted') {
      byId.set(id, {id, state: 'open', closes: closing(data.closes), bids: '–', total: '–'});
    } else if (kind === 'Cleared') {
      const amounts = data.awards.length > 0 ? data.awards.map(award => award.pays) : data.matched;
      byId.set(id, {id, state: amounts.length > 0 ? 'cleared' : 'unsold', bids: data.bids.length,
                    total: dollars(sum(amounts)), unpaid: data.awards.length});
    } else if (lot && (kind === 'Failed' || --lot.unpaid === 0)) {
      lot.state = kind.toLowerCase();
    }
  }
  const all = [...byId.values()];
  return [tally(all, ['settled', 'cleared', 'open', 'failed', 'unsold']),
          table(['Lot', 'State', 'Closes (UTC)', 'Bids', 'Awarded'], all.slice(-ROWS_SHOWN).reverse().map(lot =>
            [shortId(lot.id), badge(lot.state), lot.state === 'open' ? lot.closes : '–', lot.bids, lot.total]))];
}

function bodyText(hex) {
  const bytes = Uint8Array.from(hex.slice(0, 2 * BODY_BYTES).match(/../g) ?? [], pair => parseInt(pair, 16));
  const cut = hex.length > 2 * BODY_BYTES;
  try {
    return new TextDecoder('utf-8', {fatal: true}).decode(bytes, {stream: cut}) + (cut ? '…' : '');
  } catch {
    return `${hex.length / 2} bytes, not UTF-8`;
  }
}

function tasks(traces, _, summary) {
  const states = {Posted: 'open', Lapsed: 'open', Released: 'open', Claimed: 'held', Done: 'done', Parked: 'parked'};
  const byId = new Map();
  for (const trace of traces.filter(t => t.event in states)) {
    const body = ['Posted', 'Claimed'].includes(trace.event) && trace.body || byId.get(trace.task)?.body;
    const overdue = trace.event === 'Claimed' && summary?.overdue.includes(trace.task);
    byId.set(trace.task, {...trace, body, state: overdue ? 'lapsed' : states[trace.event]});
  }
  const all = [...byId.values()].sort((a, b) => b.seq - a.seq);
  return [tally(all, ['done', 'review', 'held', 'open', 'blocked', 'parked', 'cancelled'], summary),
          table(['Latest', 'State', 'By', 'Claims'], all.slice(0, ROWS_SHOWN).map(t =>
            [t.body ? bodyText(t.body) : shortId(t.task), badge(t.state), shortId(t.author), t.fence]))];
}

// --- who cites whom ---

// What this node saw its members cite, and the pointers in the items of each stream.
function citationEdges() {
  const edges = new Map(citations.map(edge => [edge.from + edge.to, {...edge}]));
  for (const stream of streams) {
    for (const item of stream.items) {
      const from = item.author ?? stream.member;
      for (const pointer of [item.ranks, item.of, item.cites, item.entries?.map(e => e.last)].flat().filter(Boolean)) {
        const to = pointer.member;
        edges.set(from + to, {from, to, count: 1 + (edges.get(from + to)?.count ?? 0)});
      }
    }
  }
  return [...edges.values()].filter(edge => edge.from !== edge.to).sort((a, b) => b.count - a.count);
}

function citationGraph(edges) {
  const all = [...new Set(edges.flatMap(edge => [edge.from, edge.to]))], members = all.slice(0, MEMBERS_DRAWN).sort();
  const centre = WIDTH / 2, radius = 94, labelLetters = 10;
  const degrees = member => 360 * members.indexOf(member) / members.length;
  const at = member => [Math.cos, Math.sin].map(f => (radius - 5) * f(degrees(member) * Math.PI / 180));
  const arrows = edges.filter(e => members.includes(e.from) && members.includes(e.to)).map(({from, to, count}) =>
    el('path', {d: `M${at(from)}Q0,0 ${at(to)}`, stroke: colour(from), opacity: opacity(from, to),
                'stroke-width': 0.3 + count / edges[0].count, 'marker-end': 'url(#arrow)'}));
  const dots = members.map(member => {
    const onLeft = at(member)[0] < 0;
    const name = streams.find(s => s.member === member)?.organism.slice(-labelLetters) ?? member.slice(0, ID_DIGITS);
    return el('g', {transform: `rotate(${degrees(member)}) translate(${radius}) rotate(${onLeft ? 180 : 0})`},
              el('circle', {r: 4, fill: colour(member)}),
              el('text', {x: onLeft ? -7 : 7, y: 4, 'text-anchor': onLeft ? 'end' : 'start'}, name));
  });
  const head = el('marker', {id: 'arrow', markerUnits: 'userSpaceOnUse', markerWidth: 7, markerHeight: 6,
                             refX: 7, refY: 3, orient: 'auto'}, el('path', {d: 'M0,0L7,3L0,6', fill: 'var(--dim)'}));
  return section('Who cites whom', members.length < all.length ? `${members.length} of ${all.length} members` : '', [
    drawing(WIDTH, 'Citations between members', head, el('g', {transform: `translate(${centre},${centre})`}, arrows, dots)),
    el('p', {}, 'An arrow points to the member that is cited. Thicker means more often.')]);
}

// --- the page ---

const VIEWS = {ranks: ['Scores', scores], swarm: ['Forecasts', forecasts], rounds: ['Lots', lots], traces: ['Tasks', tasks]};

function streamSection({stream, organism, member, items, last, reached, summary}) {
  const [title, view] = VIEWS[stream], parts = items.length > 0 ? view(items, member, summary) : [];
  if (!reached) parts.unshift(el('p', {}, 'Connecting to its committee…'));
  else if (items.length === 0) parts.push(el('p', {}, 'Nothing has been published yet.'));
  else if (items.length < last) parts.push(el('p', {}, `${summary ? 'The list is' : 'This is'} from the last ${items.length} of ${last} items.`));
  return section(title, organism, parts);
}

function draw() {
  const focused = document.activeElement.id, edges = citationEdges();
  const sections = Object.keys(VIEWS).flatMap(name => streams.filter(s => s.stream === name)).map(streamSection);
  if (edges.length > 0) sections.push(citationGraph(edges));
  if (sections.length === 0) sections.push(el('p', {}, 'This coalition has no open reputation, swarm, market or board.'));
  document.querySelector('main').replaceChildren(...sections);
  document.getElementById(focused)?.focus({preventScroll: true});
}

// A stream that went backwards, or is another one now, is fetched again from its start.
function merge(old, fresh) {
  if (old && (old.member !== fresh.member || fresh.last < old.last)) return {...fresh, last: 0, items: []};
  return {...fresh, items: [...old?.items ?? [], ...fresh.items].slice(-ITEMS_KEPT)};
}

async function refresh(previous) {
  const status = document.querySelector('[role=status]');
  let answer = previous;
  try {
    if (document.hidden && previous) return;
    const url = `${location.pathname}.json?after=${streams.map(stream => stream.last)}`;
    answer = await (await fetch(url, {signal: AbortSignal.timeout(TIMEOUT_MS)})).text();
    const data = JSON.parse(answer);
    streams = data.streams.map((fresh, i) => merge(streams[i], fresh));
    citations = data.citations;
    if (answer !== previous) draw();
    status.replaceChildren(badge('done', '● Live'));
  } catch (error) {
    status.replaceChildren(badge('failed', `Not up to date (${error.message}). Retrying…`));
  } finally {
    setTimeout(refresh, REFRESH_MS, answer);
  }
}

refresh();
