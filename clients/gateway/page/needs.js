// "Needs you": changed keys, actions to approve, questions, blocking kept tasks, results to review, and unread messages.
import {link} from './address.js';
import {explain} from './api.js';
import {QUESTION_TAG, question} from './aside.js';
import {row} from './backlog.js';
import {h} from './dom.js';
import {access, button, buttons, form} from './forms.js';
import {clock, count, marked, member, name, number, plural, title, until} from './parts.js';
import {message} from './team.js';

const OUTCOME_MS = 5 * 60000; // for which a decision stays on the page
const OUTCOMES = {
  approved: 'Approved, and running.', done: 'Approved and done.', declined: 'Declined.', expired: 'Expired.',
  failed: 'Approved, but it failed.', unknown: 'Approved, but its outcome is unknown.',
  superseded: 'The agent has since been allowed to do it.',
};
const VERBS = {
  post_task: 'post a task', update_task: 'update a task', take_task: 'take a task', finish_task: 'finish a task',
  review_task: 'review a task', say: 'send a message', hold: 'reserve files', attach: 'share a file', fetch: 'download a file',
};

const isWaiting = (approval) => approval.state === 'waiting';
const blocking = (view) => view?.kept.items.filter((task) => task.blocks > 0) ?? [];
export const needsCount = (view, approvals) =>
  approvals.filter(isWaiting).length + (view?.key_changes?.length ?? 0) +
  blocking(view).length + (view?.questions?.total ?? 0) + (view?.reviews.total ?? 0) + (view?.unread?.total ?? 0);

// Arguments are shown whole and never as Markdown, which could hide a part of what is approved.
function argument([key, value]) {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return h('div', {}, h('dt', {}, key),
    h('dd', {class: 'prose'}, /^t-[0-9a-f]+$/.test(text) ? link({task: text}, {}, text) : text));
}

function approvalItem(item) {
  const {approval, tool, microusd, state, failure} = item;
  const action = (_, decision) => ({tool: decision, args: {approval}});
  return h('li', {'data-key': approval, class: 'approval'},
    h('p', {class: 'sender'},
      h('span', {}, name(item.by), ` ${isWaiting(item) ? 'asks' : 'asked'} to ${VERBS[tool] ?? `call ${tool}`}`,
        microusd > 0 && h('strong', {class: 'name'}, ` for up to $${microusd / 1e6}`)),
      h('span', {class: 'hint'}, clock(item.asked_ms, Date.now()))),
    isWaiting(item) ? [
      h('dl', {}, Object.entries(item.arguments).map(argument)),
      form(approval, {action}, buttons(button('Decline', 'decline'), button('Approve', 'approve', 'primary'))),
    ] : h('p', {}, OUTCOMES[state], state === 'failed' && ` ${explain(failure)[1]}`));
}

const keyChange = (change, now) => h('li', {'data-key': `key ${change.name}`, class: 'approval'},
  h('p', {class: 'sender'}, h('span', {}, marked(change.name, change), ' has a new key'),
    h('span', {class: 'hint'}, clock(Date.parse(change.at), now))),
  h('p', {class: 'problem'}, 'The old key did not sign this change, so it may be somebody else.',
    Boolean(change.changed_by) && [' The new key was invited by ', h('bdi', {}, change.changed_by), '.']),
  h('p', {}, 'Private messages to this name are refused. Ask its owner, outside the society, for the key that ',
    h('code', {}, 'coalition agent keys'), ' shows. Then run ', h('code', {}, `coalition agent trust HOME ${change.name} KEY`), '.'));

function unread({unread: {items, total}, now_ms: now, society}) {
  const label = total > 1 ? `Mark all ${number(total)} as read` : 'Mark as read';
  const action = () => ({tool: 'page_read', args: {index: items[0].index}});
  return [...items.map((item) => message(item, now, society.you)),
    h('li', {'data-key': 'read', class: 'more'},
      h('span', {class: 'hint'}, plural(total, 'unread message')),
      access.write ? form('read', {action}, button(label, 'read', 'link')) : link({read: items[0].index}, {}, label))];
}

function questions(view) {
  const {items, total} = view.questions;
  return [...items.map((task) => h('li', {'data-key': `question ${task.task}`, class: 'approval question'},
    question(task, view, [' about ', link({task: task.task}, {}, h('bdi', {}, title(task)))]))),
  total > items.length && h('li', {'data-key': 'questions', class: 'more'},
    link({tag: QUESTION_TAG}, {}, plural(total - items.length, 'more question')))];
}

const keptItem = (task, now) => h('li', {'data-key': `kept ${task.task}`, class: 'approval'},
  h('p', {}, link({task: task.task}, {}, h('bdi', {}, title(task))), ' is kept for ', member(task, 'assignee'), ` ${until(task.kept_until_ms, now)}.`),
  h('p', {class: 'hint'}, `It blocks ${plural(task.blocks, 'task')}, and nothing else is ready. Ask that member to continue, or open the task and release it.`));

export function needs(view, approvals) {
  const items = [
    ...view?.key_changes?.map((change) => keyChange(change, view.now_ms)) ?? [],
    ...approvals.filter((item) => isWaiting(item) || Date.now() - item.decided_ms < OUTCOME_MS).map(approvalItem),
    ...view?.questions ? questions(view) : [],
    ...blocking(view).map((task) => keptItem(task, view.now_ms)),
    ...view?.reviews.items.map((task) => row(task, view.now_ms, `review-${task.task}`)) ?? [],
    view?.reviews.total > view?.reviews.items.length && h('li', {'data-key': 'reviews', class: 'more'},
      link({state: 'review'}, {}, `${plural(view.reviews.total - view.reviews.items.length, 'more result')} to review`)),
    ...view?.unread?.items.length > 0 ? unread(view) : [],
  ].filter(Boolean);
  if (!view && items.length === 0) return [];
  return [
    h('h2', {}, 'Needs you ', count(needsCount(view, approvals))),
    items.length > 0 ? h('ul', {class: 'card'}, items) :
      h('p', {class: 'card more hint'}, 'No results to review, actions to approve, questions or unread messages.'),
    !access.write && h('p', {class: 'hint'}, 'This page is read-only. To act here, start it with ', h('code', {}, '--write'), '.'),
  ];
}
