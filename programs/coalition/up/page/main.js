// The explorer: connects, and shows the organism that `?role=` names.
import {connect} from '/_coalition/client/index.js';
import {callCard} from './call.js';
import {badge, h, hint, quote, valueView} from './dom.js';
import {HistoryCard} from './history.js';
import {messageOf} from './problem.js';
import {SurfaceCard} from './surface.js';

/** @param {string} id */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {string} title @param {HTMLElement[]} cards */
const column = (title, cards) =>
  h('div', {class: 'column'}, h('h2', {}, title), ...cards, cards.length === 0 && hint('The handshake lists none.'));

async function show() {
  const client = await connect({handshake: '/_coalition/handshake.json'});
  const wanted = new URLSearchParams(location.search).get('role');
  const organism = client.organisms.find(({role}) => wanted === null || role === wanted);
  byId('peer').textContent = client.peer;
  byId('visitor').hidden = false;
  byId('organisms').append(...client.organisms.map(({role}) =>
    h('a', {href: `?${new URLSearchParams({role})}`, ...role === organism?.role && {'aria-current': 'page'}}, role)));
  if (!organism) throw new Error('The handshake lists no such organism.');

  const target = {client, role: organism.role};
  document.title = `${organism.role} · Explorer`;
  byId('organism').append(quote(organism.about),
    column('Calls', organism.calls.map((call) => callCard(target, call))),
    column('Live data', organism.surfaces.map((surface) => new SurfaceCard(target, surface).element)),
    column('History', [new HistoryCard(target, organism).element]));
}

show().then(() => byId('status').replaceChildren(),
  (error) => byId('status').replaceChildren(badge('critical', 'Cannot show the organism'), valueView(messageOf(error))));
