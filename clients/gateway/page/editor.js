// The forms that post, edit, postpone, comment on and review a task.
import {href, link} from './address.js';
import {h} from './dom.js';
import {button, buttons, choice, discardButton, field, form} from './forms.js';
import {DEFAULT_PRIORITY, PRIORITIES, isKeptTag, isPostponed, toggle, unfolded} from './parts.js';

const NOBODY = 'none'; // clears a field; an empty argument would leave it unchanged

const hasEnded = ({state}) => ['done', 'failed', 'cancelled'].includes(state);

// The edit form neither shows nor removes a postponement that still applies; its own buttons do that.
function postpones(tag) {
  const day = /^deferred:(\d{4}-\d\d-\d\d)$/i.exec(tag)?.[1];
  return /^deferred(:|$)/i.test(tag) && !(Date.parse(day) <= Date.now());
}

const editableTags = (task) => task.untrusted?.tags?.filter((tag) => !postpones(tag) && !isKeptTag(tag)).join(', ');

function fields(task, {agents}) {
  const members = (nobody, current) =>
    [['', nobody], ...[...new Set([...agents, current ?? []].flat())].sort().map((agent) => [agent, agent])];
  const whole = task.may_edit !== false; // an editor changes neither the text nor the reviewer
  return [
    whole && typeof task.text === 'string' && !hasEnded(task) && field('Task (Markdown; the first line is the title)', 'textarea',
      {name: 'text', rows: 8, required: '', initial: task.text}),
    h('div', {class: 'fields'},
      choice('Priority', 'priority', task.priority ?? DEFAULT_PRIORITY, PRIORITIES.map((label, i) => [i, `P${i} ${label}`])),
      choice('Assignee', 'assignee', task.assignee ?? '', members('Anyone', task.assignee)),
      whole && choice('Reviewer', 'reviewer', task.reviewer ?? '', members(task.review ? 'The author' : 'No review', task.reviewer)),
      field('Parent task', 'input', {name: 'parent', placeholder: 't-1a2b3c4d', initial: task.parent?.task}),
      field('Tags, separated by commas', 'input', {name: 'tags', initial: editableTags(task)})),
  ];
}

function toArguments({text, priority, tags, ...names}, cleared) {
  const list = tags?.split(',').map((tag) => tag.trim()).filter(Boolean);
  return {
    text, priority: priority && Number(priority), tags: list,
    ...Object.fromEntries(Object.entries(names).map(([key, value]) => [key, value.trim() || cleared])),
  };
}

export function newTask(society) {
  const action = (values) => ({tool: 'post_task', args: {...toArguments(values), review: true},
    done: ({task}) => location.replace(href({task}))});
  return h('article', {'data-key': 'new'},
    h('div', {class: 'head'}, h('h2', {}, 'New task'), link({task: ''}, {class: 'close'}, 'Close')),
    form('new', {action}, fields({text: '', review: true}, society), buttons(button('Post task', 'post', 'primary'))));
}

export const editKey = (task) => `${task.task} edit`;

// Only changed fields are sent, so only a new text or new tags can overwrite somebody else's work unseen.
export function editTask(task, society) {
  const key = editKey(task);
  const action = (values, _, version) => {
    if (Object.keys(values).length === 0) return {problem: 'You have not changed anything.'};
    if ('text' in values && version !== task.version) {
      return {problem: 'The task changed while you were editing. Compare with the description below, then save again.'};
    }
    if ('tags' in values && version !== task.version) {
      return {problem: `The task changed while you were editing. Its tags are now: ${editableTags(task) || 'none'}. Compare them, then save again.`};
    }
    const changes = toArguments(values, NOBODY);
    if (changes.tags && !changes.tags.some(postpones)) changes.tags.push(...(task.untrusted.tags ?? []).filter(postpones));
    return {tool: 'update_task', done: () => unfolded.delete(key),
      args: {task: task.task, ...changes, ...'text' in values && {if_version: version}}};
  };
  return form(key, {action, version: task.version}, fields(task, society),
    buttons(button('Save', 'save', 'primary'), discardButton(key)));
}

const postponeKey = (task) => `${task.task} postpone`;
const isWaiting = ({state}) => ['ready', 'blocked'].includes(state);

export function postponeButtons(task) {
  const resume = () => ({tool: 'update_task', args: {task: task.task, postpone: 'no'}});
  const postponed = isPostponed(task) && task.withheld;
  return isWaiting(task) && !task.question && !unfolded.has(postponeKey(task)) && [
    toggle(postponeKey(task), postponed ? 'Change the date' : 'Postpone', '', 'secondary edit'),
    Boolean(postponed) && form(`${task.task} resume`, {action: resume}, button('Resume', 'resume', 'secondary edit')),
  ];
}

export function postponeForm(task) {
  const key = postponeKey(task);
  const tomorrow = new Date(Date.now() + 86400000).toISOString().slice(0, 10);
  const action = ({until}) => ({tool: 'update_task', args: {task: task.task, postpone: until || 'yes'}, done: () => unfolded.delete(key)});
  return isWaiting(task) && unfolded.has(key) && form(key, {action},
    field('Until (UTC); leave it empty for no date', 'input', {name: 'until', type: 'date', min: tomorrow, max: '9999-12-31'}),
    h('p', {class: 'hint'}, 'Agents are offered neither this task nor its subtasks meanwhile.'),
    buttons(discardButton(key), button('Postpone', 'postpone', 'primary')));
}

// One text serves as a comment, or as the reason for a verdict.
export function respond({task, state, may_review: mayReview, may_triage: isEditor}) {
  const mayTriage = mayReview || isEditor;
  const ended = hasEnded({state});
  const action = ({text = ''}, verdict) => {
    if (!['accept', 'close'].includes(verdict) && !text.trim()) return {problem: `Write a ${verdict === 'note' ? 'comment' : 'reason'} first.`};
    return verdict === 'note' ? {tool: 'update_task', args: {task, note: text}} :
      {tool: 'review_task', args: {task, verdict, text}};
  };
  return form(`${task} respond`, {action},
    field(mayTriage ? 'Comment or reason' : 'Comment', 'textarea', {name: 'text', rows: 3}),
    buttons(button('Comment', 'note'),
      mayTriage && !ended && button('Cancel task', 'cancel'),
      mayTriage && ['ready', 'blocked', 'failed'].includes(state) && button('Mark done', 'close'),
      mayTriage && ended && button('Reopen', 'redo'),
      mayReview && state === 'review' && [button('Request changes', 'redo'), button('Accept', 'accept', 'primary')]));
}
