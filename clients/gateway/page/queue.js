// Changes that wait for the hosts, or that could not be delivered.
import {link} from './address.js';
import {h} from './dom.js';
import {button, buttons, form} from './forms.js';
import {clock, rest} from './parts.js';

const KINDS = {
  post_task: 'New task', update_task: 'Change to', finish_task: 'Result for', review_task: 'Verdict on', say: 'Message', write: 'Shared note',
};
const STATES = {queued: ['held', 'Queued'], noted: ['blocked', 'Became a comment'], undelivered: ['failed', 'Not delivered']};

function change({change: id, state, tool, task, queued_at: at, why, untrusted = {}}) {
  const [tone, label] = STATES[state] ?? STATES.undelivered;
  const text = [untrusted.question, untrusted.answer, untrusted.note, untrusted.text, untrusted.result, untrusted.value].find((value) => typeof value === 'string');
  const action = () => ({tool: 'queue_drop', args: {changes: [id]}});
  return h('li', {'data-key': id, class: 'approval'},
    h('p', {class: 'sender'},
      h('span', {}, h('span', {class: `pill ${tone}`}, label), ` ${KINDS[tool] ?? 'Change'} `, Boolean(task) && link({task}, {}, task)),
      Boolean(at) && h('span', {class: 'hint'}, clock(Date.parse(at), Date.now()))),
    h('p', {class: 'prose', dir: 'auto'}, text ?? Object.entries(untrusted).map(([key, value]) => `${key}: ${JSON.stringify(value)}`).join(', ')),
    Boolean(why) && h('p', {class: 'problem'}, why),
    state === 'undelivered' && form(id, {action}, buttons(button('Discard this change', 'drop'))));
}

export const queuedFor = ({queue}, task) => queue?.items.filter((item) => item.task === task) ?? [];
export const changes = (items) => h('ul', {class: 'card'}, items.map(change));

export const queued = ({queue}) => queue?.total > 0 && [
  h('h2', {}, 'Changes not yet on the board ', h('span', {class: 'count'}, queue.total)), changes(queue.items), rest(queue)];
