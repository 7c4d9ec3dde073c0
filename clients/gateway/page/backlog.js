// The list of tasks. Counts are the gateway's, never those of the rows that are here.
import {isFiltered, link, place, toList} from './address.js';
import {h} from './dom.js';
import {sum, summary} from './filters.js';
import {access} from './forms.js';
import {STATES, clock, count, dot, identity, marks, member, memberOf, number, plural, title, until, words} from './parts.js';

const EMPTY = {
  review: 'No result awaits review.',
  held: 'Nobody is working on a task.',
  ready: 'No task waits for a worker.',
  blocked: 'No task is postponed or waits for another.',
  failed: 'No task has failed.',
  done: 'No task is done yet.',
  cancelled: 'No task was cancelled.',
};
const CAUSES = {
  given_back: 'Released by', failed: 'Failed attempt by', lapsed: 'Claim expired for', cancelled: 'Cancelled by',
  accepted: 'Accepted by',
};
const FATES = {failed: 'has failed', cancelled: 'was cancelled', forgotten: 'is no longer kept'};

export function outcome({last}) {
  const who = last.cause === 'expired' ? ['Expired, since nobody took it'] : [`${CAUSES[last.cause] ?? 'Updated by'} `, member(last, 'by')];
  return [...who, ...last.untrusted ? [': ', h('bdi', {}, words(last.untrusted))] : []];
}

// An import withholds work that somebody has started or was given.
function inSource({status, assignee}) {
  const started = status === 'in_progress';
  return (started || Boolean(assignee)) && ['; in its source it is ', started && 'in progress',
    Boolean(assignee) && [started && ' and ', 'assigned to ', h('bdi', {}, words(assignee))]];
}

// The gateway's reason has no text of others: "postponed until 2027-01-05", "epic t-1234abcd is blocked".
function withholding({withheld, parent, source}) {
  const [, epic, reason] = /^epic (\S+) is (.*)$/.exec(withheld) ?? [];
  if (!epic) return [withheld[0].toUpperCase() + withheld.slice(1), inSource(source?.untrusted ?? source ?? {})];
  return ['Withheld: its epic ', epic === parent?.task ? h('bdi', {class: 'quoted'}, title(parent)) : epic, ` is ${reason}`];
}

function obstacle({after}) {
  const first = after.find((task) => task.stuck) ?? after.find((task) => task.state !== 'done');
  if (!first) return ['Waits for other tasks'];
  return [first.stuck ? h('strong', {class: 'stuck'}, 'Stuck: ') : 'Waits for ',
    h('bdi', {class: 'quoted'}, first.title || first.task),
    first.stuck && ` ${FATES[first.state] ?? 'is stuck too'}`,
    after.length > 1 && (first.stuck ? `; it waits for ${after.length - 1} more` : ` and ${after.length - 1} more`)];
}

const isKept = (task) => task.state === 'ready' && task.kept_until_ms > 0 && Boolean(task.assignee);

// Where a task stands, in one sentence.
export function standing(task, now) {
  if (task.question && task.state === 'blocked') return ['Waits for an answer'];
  if (isKept(task)) return ['Kept for ', member(task, 'assignee'), ` ${until(task.kept_until_ms, now)}`];
  switch (task.state) {
    case 'held': return [member(task, 'worker'), ` is working on it ${until(task.until_ms, now)}`];
    case 'review': return [member(task, 'worker'), ' submitted a result; ', task.reviewer ? member(task, 'reviewer') : member(task, 'by', memberOf(task.by)),
      task.until_ms === null ? ' has yet to review it' : ` can review it until ${clock(task.until_ms, now)}`];
    case 'done': return task.worker && (task.was_taken || !task.source) ? ['Done by ', member(task, 'worker')] : ['Done'];
    case 'blocked': return task.withheld ? withholding(task) : obstacle(task);
    default:
      if (task.state === 'ready' && task.open_children) return [`Epic with ${plural(task.open_children, 'open subtask')}`];
      if (task.last) return outcome(task);
      return task.redo ? ['Changes requested: ', h('bdi', {}, words(task.redo.untrusted))] :
        [task.source ? 'Imported by ' : 'Posted by ', member(task, 'by')];
  }
}

export const row = (task, now, id = task.task) => h('li', {'data-key': task.task},
  link({task: task.task}, {id, class: 'row', 'aria-current': place().task === task.task},
    dot(task.state),
    h('span', {class: 'what'},
      h('bdi', {class: 'title'}, title(task)), h('span', {class: 'standing'}, standing(task, now),
        Boolean(task.assignee) && !isKept(task) && ['ready', 'blocked'].includes(task.state) && [' · assigned to ', member(task, 'assignee')],
        Boolean(task.parent) && !task.withheld?.includes(task.parent.task) && [' · part of ', h('bdi', {class: 'quoted'}, title(task.parent))])),
    marks(task), identity(task, now)));

export function pager({next}) {
  const trail = place().after?.split(',') ?? [];
  return (trail.length > 0 || Boolean(next)) && h('div', {class: 'pager'},
    trail.length > 0 && link({after: trail.slice(0, -1).join()}, {'data-key': 'back'}, 'Previous page'),
    h('span', {class: 'hint'}, `Page ${trail.length + 1}`),
    Boolean(next) && link({after: [...trail, next].join()}, {'data-key': 'on'}, 'Next page'));
}

function group(state, {counts, groups, now_ms: now}) {
  const page = groups[state];
  const {state: chosen} = place();
  const nothing = counts[state] > 0 ? 'The tasks on this page have changed state.' :
    isFiltered() ? 'No task in this state matches.' : EMPTY[state];
  return h('div', {class: 'group', 'data-key': state},
    h('h2', {}, STATES[state], ' ', count(counts[state])),
    page.items.length > 0 ? h('ul', {class: 'card'}, page.items.map((task) => row(task, now))) :
      h('p', {class: 'card empty'}, nothing),
    chosen === state ? pager(page) : Boolean(page.next) && h('div', {class: 'pager'},
      link(toList({state}), {'aria-label': `Show all ${number(counts[state])}: ${STATES[state]}`},
        `Show all ${number(counts[state])}`)));
}

const welcome = () => h('div', {class: 'card empty'},
  h('h2', {}, 'No tasks yet'),
  h('p', {}, `${access.write ? 'Choose “New task”, ask' : 'Ask'} your agent to post one, or use a terminal:`),
  h('code', {class: 'command'}, 'coalition agent do AGENT_DIR post_task \'Write the tests\''));

export const notices = (view) => [
  summary(view),
  view.left_out > 0 && h('p', {class: 'filter', 'data-key': 'left-out'},
    `The ${number(view.left_out)} oldest archived tasks were not searched. `,
    link(toList({archive: 'all'}), {}, 'Search them too')),
  view.unavailable > 0 && h('p', {class: 'problem', 'data-key': 'unavailable'},
    `${plural(view.unavailable, 'archived task')} cannot be shown: no host that answers has the file.`),
];

export function backlog(view) {
  const {state} = place();
  const inNeeds = (key) => key === 'review' && !isFiltered() && view.counts.review === view.reviews.items.length;
  const shown = Object.keys(STATES).filter((key) =>
    view.groups[key] && (key === state || (view.counts[key] > 0 && !inNeeds(key))));
  return [
    notices(view),
    view.matches?.items.length > 0 && h('div', {class: 'group', 'data-key': 'matches'},
      h('ul', {class: 'card'}, view.matches.items.map((task) => row(task, view.now_ms))), pager(view.matches)),
    ...shown.map((key) => group(key, view)),
    shown.length === 0 && sum(view.counts) === 0 && !isFiltered() && welcome(),
  ];
}
