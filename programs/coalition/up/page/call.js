// The form for one command or query, and its outcome.
import {CoalitionError} from '/_coalition/client/index.js';
import {parseLayout} from '/_coalition/client/values.js';
import {badge, button, displayText, h, hint, quote, valueView} from './dom.js';
import {fieldOf} from './fields.js';
import {problemView} from './problem.js';

/** @typedef {import('/_coalition/client/index.js').CallAnswer} Answer */

const NOT_SENT = new Set(['not_admitted', 'invalid', 'malformed']);

/** @param {Answer} answer */
const answerView = ({value, certified}) => [
  certified ? badge('good', 'Verified answer') : badge('neutral', 'One host’s answer, without proof'),
  valueView(value === undefined || value === null ? 'Done, with no value.' : displayText(value)),
];

/** @param {CoalitionError} error */
const unknownView = (error) => [
  badge('warning', 'No answer'),
  valueView(error.message),
  hint('The command may still take effect. Retry applies it at most once. If you give up and send it again, it may apply twice.'),
];

/**
 * @param {import('./problem.js').Target} target
 * @param {import('/_coalition/client/index.js').Call} call
 */
export function callCard(target, call) {
  const layout = parseLayout(call.arguments);
  const field = call.arguments ? fieldOf(layout.kind === 'struct' ? '' : 'value', layout, new Map(Object.entries(call.defaults ?? {}))) : undefined;
  const inputs = h('fieldset', {}, field?.element);
  const verb = call.kind === 'query' ? 'Ask' : 'Send';
  const submit = h('button', {class: 'primary'});
  const outcome = h('div', {class: 'outcome', role: 'status'});
  const giveUp = button('Give up', () => settle([]));
  const form = h('form', {class: 'card', 'aria-label': call.name},
    h('div', {class: 'line'}, h('h3', {}, call.name), hint(call.kind)), quote(call.about),
    inputs, h('div', {class: 'line'}, submit, giveUp), outcome);
  /** Set while a command's outcome is unknown. @type {CoalitionError | undefined} */
  let unanswered;

  /** @param {HTMLElement[]} view @param {CoalitionError} [retriable] */
  function settle(view, retriable) {
    if (retriable ? inputs.contains(document.activeElement) : document.activeElement === giveUp) submit.focus();
    unanswered = retriable;
    inputs.disabled = Boolean(retriable);
    giveUp.hidden = !retriable;
    submit.textContent = retriable ? 'Retry' : verb;
    submit.ariaDisabled = 'false';
    outcome.replaceChildren(...view);
  }

  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (submit.ariaDisabled === 'true') return;
    submit.ariaDisabled = 'true';
    giveUp.hidden = true;
    outcome.replaceChildren(hint('Waiting for the hosts…'));
    try {
      settle(answerView(await (unanswered?.retry?.() ?? target.client.call(target.role, call.name, field?.read()))));
    } catch (error) {
      const known = error instanceof CoalitionError ? error : undefined;
      const isFinal = call.kind === 'query' || known?.code === 'refused' || (!unanswered && NOT_SENT.has(known?.code ?? ''));
      if (known?.retry) settle(unknownView(known), known);
      else settle([...problemView(target, error), ...isFinal ? [] : [hint('The command may have taken effect. Check the data before you send it again.')]]);
    }
  });
  // On loopback, the answer can arrive between the two clicks of a double click.
  submit.addEventListener('click', (event) => event.detail > 1 && event.preventDefault());
  form.addEventListener('keydown', (event) => event.repeat && event.key === 'Enter' && event.preventDefault());
  settle([]);
  return form;
}
