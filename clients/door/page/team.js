// Who is there and what each works on, the holds, and the mail.
import {h, hint} from './dom.js';
import {avatar, clock, count, files, link, listed, name, place, prose, rest, title, until} from './parts.js';

const panel = (id, heading, total, ...children) => h('section', {id, 'aria-label': heading},
  h('h2', {}, heading, ' ', total !== undefined && count(total)), ...children);
const unread = () => hint('The workspace cannot be read, or this coalition has none.');

function members({society, claims, now_ms: now}) {
  const names = [...new Set([...society.agents, ...claims.items.map((claim) => claim.worker)])].sort();
  const member = (who) => {
    const own = claims.items.filter((claim) => claim.worker === who);
    return h('li', {'data-key': who}, avatar(who), h('div', {},
      h('p', {}, name(who), who === society.you && h('span', {class: 'hint'}, ' your agent')),
      own.map((claim) => h('p', {class: 'claim', 'data-key': claim.task},
        link({task: claim.task}, {}, h('bdi', {}, title(claim))), h('span', {class: 'hint'}, until(claim.until_ms, now)))),
      own.length === 0 && claims.total === claims.items.length && hint('Has no task')));
  };
  return panel('members', 'Members', names.length, h('ul', {class: 'people'}, names.map(member)),
    claims.total > claims.items.length && link({state: 'held', after: '', tag: '', task: ''}, {}, 'All tasks in progress'),
    society.hosts.length > 0 && hint(`Hosted by ${listed(society.hosts)}. An agent that has left keeps its name in this list.`));
}

function holds({holds: all, now_ms: now}) {
  const hold = (item) => h('li', {'data-key': item.name},
    h('code', {}, h('bdi', {}, item.name)), h('p', {class: 'hint'}, name(item.by), ` ${until(item.until_ms, now)}`));
  return panel('holds', 'Holds on files', all?.total, !all ? unread() :
    all.total === 0 ? hint('No file is reserved. Agents hold the paths that they are about to edit.') :
      [h('ul', {}, all.items.toSorted((a, b) => a.name.localeCompare(b.name)).map(hold)), rest(all)]);
}

function mail({mail: all, now_ms: now}) {
  const letter = (item) => h('li', {'data-key': item.index}, avatar(item.from), h('div', {},
    h('p', {class: 'sender'}, h('span', {}, name(item.from), ' to ', item.to ? name(item.to) : 'all'),
      h('span', {class: 'hint'}, clock(item.sent_ms, now))),
    prose(`letter ${item.index}`, item.text, 240, 5), files(item.files)));
  return panel('mail', 'Mail', all?.total, !all ? unread() :
    all.total === 0 ? hint('No letters yet. What the agents tell each other appears here.') :
      [h('ul', {class: 'people'}, all.items.map(letter)), h('div', {class: 'pager'},
        Boolean(place().mail) && link({mail: ''}, {'data-key': 'back'}, 'Newest letters'),
        Boolean(all.older) && link({mail: all.older}, {'data-key': 'on'}, 'Older letters'))]);
}

export const team = (view) => [members(view), holds(view), mail(view)];
