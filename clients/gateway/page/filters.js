// The views, and the filters of the backlog. Counts are the gateway's, never those of the rows that are here.
import {UNFILTERED, isFiltered, link, place, toList} from './address.js';
import {h} from './dom.js';
import {PRIORITIES, STATES, count, dot, plural, rest} from './parts.js';

export const UNASSIGNED = '-'; // no member's name begins with it

export const sum = (counts) => Object.values(counts).reduce((a, b) => a + b, 0);

export function views() {
  const {view: current = ''} = place();
  const keepsQuery = (view) => (view === 'notes') === (current === 'notes');
  return [['', 'List'], ['board', 'Board'], ['notes', 'Notes']].map(([view, label]) =>
    link(toList({view, state: '', ...!keepsQuery(view) && {query: ''}}), {'aria-current': view === current}, label));
}

export function sidebar({counts, tags: frequent}) {
  const {state = '', tag} = place();
  const byState = (key, label, n) => h('li', {},
    link(toList({state: key}), {'aria-current': key === state}, dot(key), h('span', {}, label), ' ', count(n)));
  const byTag = (item) => h('li', {'data-key': item.tag},
    link(toList({tag: item.tag === tag ? '' : item.tag}), {'aria-current': item.tag === tag},
      h('bdi', {}, item.tag), ' ', count(item.count)));
  return [
    h('ul', {id: 'states'}, byState('', 'All tasks', sum(counts)),
      Object.entries(STATES).map(([key, label]) => byState(key, label, counts[key]))),
    frequent.total > 0 && h('div', {},
      h('h2', {}, 'Tags of open tasks'), h('ul', {id: 'tags'}, frequent.items.map(byTag)), rest(frequent)),
  ];
}

function menu(key, any, options) {
  const chosen = place()[key];
  const all = [['', any], ...options, ...chosen && !options.some(([value]) => value === chosen) ? [[chosen, chosen]] : []];
  return (all.length > 1) && h('select', {'data-key': key, name: key, 'aria-label': `Filter by ${key}`, class: chosen && 'chosen'},
    all.map(([value, text]) => h('option', {value, 'data-key': value}, text)));
}

export function menus({society, tags, repositories}) {
  const named = ({items}) => items.map(({tag}) => [tag, tag]);
  return [
    menu('assignee', 'Any assignee', [[UNASSIGNED, 'Unassigned'], ...[...society.agents].sort().map((name) => [name, name])]),
    menu('priority', 'Any priority', PRIORITIES.map((label, i) => [String(i), `P${i} ${label}`])),
    menu('repository', 'Any repository', named(repositories)),
    place().view === 'board' && menu('tag', 'Any tag', named(tags)), // the list has them in its sidebar
  ];
}

export function summary({counts}) {
  const {state, tag, query, parent, assignee, priority, repository} = place();
  return isFiltered() && h('p', {class: 'filter', 'data-key': 'filter', role: 'status'},
    plural(counts[state] ?? sum(counts), 'task'),
    Boolean(query) && [' matching ', h('bdi', {class: 'quoted'}, query)],
    Boolean(tag) && [' with the tag ', h('bdi', {class: 'tag'}, tag)],
    Boolean(priority) && ` of priority P${priority}`,
    Boolean(repository) && [' in ', h('bdi', {}, repository)],
    Boolean(assignee) && (assignee === UNASSIGNED ? ' without an assignee' : [' assigned to or taken by ', h('bdi', {}, assignee)]),
    Boolean(parent) && [' under ', link({task: parent}, {}, parent)], ' · ',
    link(toList(UNFILTERED), {}, 'Clear filters'));
}
