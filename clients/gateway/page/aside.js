// Tasks that are put aside: a worker's question with its answer box, and work that is kept for a member.
import {h, hint} from './dom.js';
import {ERASED} from './erase.js';
import {button, buttons, field, form} from './forms.js';
import {clock, member, plainText} from './parts.js';
import {queuedFor} from './queue.js';

export const QUESTION_TAG = 'deferred:question';
const CHARACTERS = 1200;
const LINES = 12;
const CHANGED = 'The task changed while you were writing. Read the question, then answer again.';

// `about` follows the asker's name. The text is never Markdown, which could hide a part of what is decided.
export function question({task, version, question: asked}, view, about = []) {
  const {now_ms: now, questions} = view;
  const isQueued = queuedFor(view, task).some(({state, untrusted}) => state === 'queued' && untrusted?.answer);
  const askedMs = Date.parse(asked.at) || 0;
  const action = ({answer = ''}, _, seen) => {
    if (!answer.trim()) return {problem: 'Write an answer first.'};
    if (seen !== version) return {problem: CHANGED};
    return {tool: 'update_task', args: {task, answer, if_version: version}, stale: CHANGED};
  };
  return [
    h('p', {class: 'sender'}, h('span', {}, asked.by ? member(asked, 'by') : 'Somebody', ' asks', about),
      askedMs > 0 && h('span', {class: 'hint'}, clock(askedMs, now))),
    asked.untrusted && asked.untrusted !== ERASED ? plainText(`${task} question`, asked.untrusted, CHARACTERS, LINES) :
      hint('The question\'s text is not available. See the task\'s history.'),
    isQueued ? hint('Your answer is queued.') : questions.may_answer && form(`${task} answer`, {action, version},
      field('Your answer', 'textarea', {name: 'answer', rows: 2}), buttons(button('Answer and resume', 'answer', 'primary'))),
  ];
}

export function releaseButton({task, state, assignee, version, question: asked}) {
  const action = () => ({tool: 'update_task', args: {task, assignee: 'none', if_version: version},
    stale: 'The task has changed. Look at it, then try again.'});
  return Boolean(assignee) && !asked && ['ready', 'blocked'].includes(state) &&
    form(`${task} release`, {action}, button('Release to anyone', 'release', 'secondary edit'));
}
