// The backlog in columns, one for each state.
import {link, place, toList} from './address.js';
import {notices, standing} from './backlog.js';
import {h} from './dom.js';
import {STATES, avatar, count, dot, identity, marks, memberOf, number, title} from './parts.js';

export const BOARD_ROWS = 20;
const COLUMNS = ['ready', 'held', 'review', 'blocked', 'done'];
const ARROWS = {ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1]};

function card(task, now) {
  const who = task.was_taken && task.worker || task.assignee;
  const needsWords = task.state !== 'done' && (task.state !== 'ready' || task.last || task.redo || task.open_children || task.kept_until_ms);
  return h('li', {'data-key': task.task},
    link({task: task.task}, {id: task.task, class: 'tile', 'aria-current': place().task === task.task},
      h('bdi', {class: 'title'}, title(task)),
      Boolean(needsWords) && h('span', {class: 'standing'}, standing(task, now)),
      marks(task),
      h('span', {class: 'foot'}, identity(task, now),
        Boolean(who) && h('span', {role: 'img', 'aria-label': who, title: who}, avatar(memberOf(who))))));
}

// A search gives one list for all states.
function column(state, {counts, groups, matches, now_ms: now}) {
  const items = groups[state]?.items ?? matches?.items.filter((task) => task.state === state) ?? [];
  return h('section', {class: `column ${state}`, 'data-key': state, 'aria-label': STATES[state]},
    h('h2', {}, dot(state), STATES[state], ' ', count(counts[state])),
    counts[state] === 0 ? h('p', {class: 'hint'}, 'No tasks') : h('ul', {}, items.map((task) => card(task, now))),
    counts[state] > items.length && h('p', {class: 'pager'},
      link(toList({view: '', state}), {'aria-label': `Show all ${number(counts[state])}: ${STATES[state]}`},
        `Show all ${number(counts[state])}`)));
}

export const board = (view) => [
  notices(view),
  h('div', {class: 'columns', 'data-key': 'columns', tabindex: 0, role: 'group', 'aria-label': 'Columns'},
    [...COLUMNS, ...view.counts.failed > 0 ? ['failed'] : []].map((state) => column(state, view))),
];

// Moves the focus from a card with an arrow key. False: it is another key.
export function moveOnBoard(from, key) {
  if (!from.matches('.tile') || !Object.hasOwn(ARROWS, key)) return false;
  const grid = [...document.querySelectorAll('.column ul')].map((list) => [...list.querySelectorAll('.tile')])
    .filter((cards) => cards.length > 0);
  const x = grid.findIndex((cards) => cards.includes(from));
  const [right, down] = ARROWS[key];
  const cards = grid[x + right] ?? grid[x];
  cards[Math.min(grid[x].indexOf(from) + down, cards.length - 1)]?.focus();
  return true;
}
