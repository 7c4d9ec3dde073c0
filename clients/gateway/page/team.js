// The members and their workers, the file reservations, and the messages.
import {link, place} from './address.js';
import {h, hint} from './dom.js';
import {messageEraser} from './erase.js';
import {access, button, buttons, choice, field, form} from './forms.js';
import {avatar, clock, count, files, listed, marked, member, memberOf, prose, rest, title, until} from './parts.js';

const panel = (id, heading, total, ...children) => h('section', {id, 'aria-label': heading},
  h('h2', {}, heading, ' ', total !== undefined && count(total)), ...children);
const unavailable = () => hint('The workspace cannot be read, or this coalition has none.');

function members({society, claims, kept, now_ms: now}) {
  const names = [...new Set([...society.agents, ...claims.items.map((claim) => memberOf(claim.worker))])].sort();
  const person = (who) => {
    const own = claims.items.filter((claim) => memberOf(claim.worker) === who);
    const waiting = kept.items.filter((task) => task.assignee === who);
    return h('li', {'data-key': who, class: 'person'}, avatar(who), h('div', {},
      h('p', {}, marked(who, Object.hasOwn(society.marks ?? {}, who) ? society.marks[who] : {}),
        who === society.you && h('span', {class: 'hint'}, ' your agent')),
      own.map((claim) => h('p', {class: 'claim', 'data-key': claim.task},
        link({task: claim.task}, {}, h('bdi', {}, title(claim))),
        h('span', {class: 'hint'}, claim.worker !== who && [h('bdi', {}, claim.worker), ', '], until(claim.until_ms, now)))),
      waiting.map((task) => h('p', {class: 'claim', 'data-key': task.task},
        link({task: task.task}, {}, h('bdi', {}, title(task))), h('span', {class: 'hint'}, `kept ${until(task.kept_until_ms, now)}`))),
      own.length + waiting.length === 0 && [claims, kept].every((list) => list.total === list.items.length) && hint('Has no task')));
  };
  return panel('members', 'Members', names.length, h('ul', {}, names.map(person)),
    claims.total > claims.items.length && link({view: '', state: 'held', after: '', tag: '', task: ''}, {}, 'All tasks in progress'),
    society.hosts.length > 0 && hint(`Hosted by ${listed(society.hosts)}. Former members stay in this list.`));
}

function reservations({holds: all, now_ms: now}) {
  // A repository without a name has its first commit, which is worth showing only to tell two apart.
  const several = new Set(all?.items.map((item) => item.repository).filter(Boolean)).size > 1;
  const isNamed = ({repository}) => Boolean(repository) && (several || !/^[0-9a-f]{8,}$/.test(repository));
  const reservation = (item) => h('li', {'data-key': `${item.repository ?? ''} ${item.name}`},
    h('code', {}, h('bdi', {}, item.name)), isNamed(item) && [' ', h('bdi', {class: 'tag repository'}, item.repository)],
    h('p', {class: 'hint'}, member(item, 'by'), ` ${until(item.until_ms, now)}`));
  return panel('holds', 'File reservations', all?.total, !all ? unavailable() :
    all.total === 0 ? hint('No file is reserved. Agents reserve the paths that they are about to edit.') :
      [h('ul', {}, all.items.toSorted((a, b) => a.name.localeCompare(b.name)).map(reservation)), rest(all)]);
}

export const message = (item, now, you) => h('li', {'data-key': item.index, class: 'person'},
  avatar(memberOf(item.from)), h('div', {},
    h('div', {class: 'sender'}, h('h3', {}, marked(item.from, item), ' to ', item.to ? member(item, 'to') : 'all',
      item.private && [' ', h('span', {class: 'pill'}, 'private')]),
      h('span', {class: 'hint'}, clock(item.sent_ms, now))),
    item.key_changed && h('p', {class: 'problem'},
      'This sender’s key has changed, so it may be somebody else. Ask for the key, then run coalition agent trust.'),
    item.unreadable ? hint('Encrypted. Your agent’s key cannot read it.') :
      [prose(`message ${item.index}`, item.text, 240, 5), files(item.files)],
    access.write && item.to === you &&
      h('button', {class: 'link', 'data-reply': memberOf(item.from)}, 'Reply'),
    memberOf(item.from) === you && !item.notice && messageEraser(item.index)));

const compose = ({agents}) => form('message', {action: (args) => ({tool: 'say', args})},
  field('New message', 'textarea', {id: 'message', name: 'text', rows: 2, required: ''}),
  buttons(choice('To', 'to', '', [['', 'Everyone else'], ...[...agents].sort().map((agent) => [agent, agent])]),
    choice('Readable by', 'public', '', [['', 'Recipients only'], ['true', 'All members']]),
    button('Send', 'send')));

function messages({mail: all, now_ms: now, society}) {
  return panel('mail', 'Messages', all?.total, all ? compose(society) : unavailable(),
    all?.total === 0 && hint('No messages yet. What the agents tell each other appears here.'),
    all?.total > 0 && [h('ul', {}, all.items.map((item) => message(item, now, society.you))), h('div', {class: 'pager'},
      Boolean(place().mail) && link({mail: ''}, {'data-key': 'back'}, 'Newest messages'),
      Boolean(all.older) && link({mail: all.older}, {'data-key': 'on'}, 'Older messages'))]);
}

export const team = (view) => [members(view), reservations(view), messages(view)];
