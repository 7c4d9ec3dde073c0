// Forms that act as the owner. What is typed survives updates, errors and reloads, and is sent at most once.
import {TIMEOUT_MS, ask, explain} from './api.js';
import {h} from './dom.js';

// After these errors the action has certainly not happened, so the next attempt needs a new idempotency key.
const FINAL = ['argument', 'mandate', 'not_found', 'refused', 'retired', 'stale'];

export const access = {write: false};

const actions = new Map(); // by the form's key
const notices = new Map();
const busy = new Set();
let drafts = {}; // by the form's key: {values, version, sent, once}

function withStorage(use) {
  try {
    use(sessionStorage);
  } catch {
    // Storage is disabled or full. The drafts are still in memory.
  }
}
const store = () => withStorage((storage) => storage.setItem('drafts', JSON.stringify(drafts)));
withStorage((storage) => {
  drafts = JSON.parse(storage.getItem('drafts')) ?? {};
});

const draftOf = (element) => drafts[element.dataset.key] ??= {values: {}, version: Number(element.dataset.version)};
export const hasDraft = (key) => key in drafts;

export function discard(key) {
  delete drafts[key];
  notices.delete(key);
  store();
}

export function setField(control, value) {
  draftOf(control.form).values[control.name] = value;
  store();
}

// action(values, button, version) gets the fields that were changed, and the version at the first change.
// It returns {tool, args, done?, stale?} or {problem}. `stale` is what to say if somebody else was first.
export function form(key, {action, version = 0}, ...children) {
  actions.set(key, action);
  return access.write && h('form', {'data-key': key, 'data-version': version, 'aria-busy': busy.has(key)}, ...children,
    h('p', {class: 'problem', 'aria-live': 'assertive', 'data-key': 'problem'}, notices.get(key) ?? ''));
}

export const field = (label, tag, {initial = '', ...attributes}, ...children) =>
  h('label', {}, h('span', {}, label), h(tag, {'data-initial': initial, dir: 'auto', ...attributes}, ...children));
export const choice = (label, name, initial, options) => field(label, 'select', {name, initial},
  options.map(([value, text]) => h('option', {value, 'data-key': value}, text)));
export const button = (label, value, kind = 'secondary') => h('button', {class: kind, value, 'data-key': value}, label);
export const discardButton = (key, label = 'Discard') => h('button', {type: 'button', class: 'secondary', 'data-discard': key}, label);
export const buttons = (...children) => h('div', {class: 'buttons'}, ...children);

// Call it after each rendering.
export function fillFields() {
  for (const control of document.querySelectorAll('[data-initial]')) {
    const {key} = control.form.dataset;
    const value = drafts[key]?.values[control.name] ?? control.dataset.initial;
    if (control.value !== value) control.value = value;
    control.readOnly = busy.has(key);
  }
}

async function send(key, draft, {tool, args, done, stale}) {
  const sent = JSON.stringify([tool, args]);
  if (draft.sent !== sent) Object.assign(draft, {sent, once: crypto.randomUUID()});
  store();
  const answer = await ask(tool, {...args, once: draft.once}, AbortSignal.timeout(2 * TIMEOUT_MS));
  if (answer.error) {
    if (FINAL.includes(answer.error.code) || answer.error.final) delete draft.sent;
    const lost = stale && answer.error.code === 'stale';
    if (lost) draft.version = answer.error.version; // the owner has now been told of it
    notices.set(key, lost ? stale : explain(answer.error)[1].replaceAll('`', ''));
    store();
  } else {
    discard(key);
    done?.(answer);
  }
}

export async function submit(element, pressed, render) {
  const {key, version} = element.dataset;
  if (busy.has(key)) return;
  const draft = draftOf(element);
  const request = actions.get(key)(draft.values, pressed, draft.version);
  notices.set(key, request.problem);
  if (request.problem) {
    draft.version = Number(version); // the owner has now been told of any newer version
  } else {
    busy.add(key);
    render();
    await send(key, draft, request);
    busy.delete(key);
  }
  render();
}
