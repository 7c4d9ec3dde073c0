// What the views share: how states, names, times and files look.
import {h, hint} from './dom.js';
import {markdown} from './markdown.js';

export const STATES = {
  review: 'In review', held: 'In progress', ready: 'Ready', blocked: 'Blocked', failed: 'Failed', done: 'Done',
  cancelled: 'Cancelled',
};

export const PRIORITIES = ['Critical', 'High', 'Normal', 'Low', 'Someday'];
export const DEFAULT_PRIORITY = 2;

// What the reader has unfolded, and what came of downloads; both by the key of the button.
export const unfolded = new Set();
export const notes = new Map();

export const number = (n) => n.toLocaleString('en');
export const plural = (n, word) => `${number(n)} ${word}${n === 1 ? '' : 's'}`;
export const listed = (names) => new Intl.ListFormat('en').format(names);

// Bytes that are no UTF-8 come as hex.
export const words = (value) => typeof value === 'string' ? value : `Not text. In hex: ${value.hex}`;
export const memberOf = (worker) => worker.split('/')[0];
export const name = (text) => h('bdi', {class: 'name'},
  text === `${memberOf(text)}/owner` ? [memberOf(text), ' ', h('span', {class: 'pill review'}, 'owner')] : text);
const FORMER = {removed: 'removed', left: 'has left', ended: 'membership ended', replaced: 'earlier key'};
// A name, with whose agent it is, whether it is still a member, and whether its key has changed.
export const marked = (text, {sponsor, state, key_changed: changed} = {}) => [name(text),
  Boolean(sponsor) && h('span', {class: 'hint'}, ' (agent of ', h('bdi', {}, sponsor), ')'),
  Boolean(state) && [' ', h('span', {class: `pill ${state === 'removed' ? 'failed' : 'cancelled'}`}, FORMER[state] ?? state)],
  Boolean(changed) && [' ', h('span', {class: 'pill failed'}, 'key changed')]];
// The member that a field of a row names.
export const member = (row, field, text = row[field]) => marked(text,
  {sponsor: row[`${field}_sponsor`], state: row[`${field}_state`], key_changed: row[`${field}_key_changed`]});
export const priority = ({priority: p = DEFAULT_PRIORITY}) => p !== DEFAULT_PRIORITY &&
  h('span', {class: `pill p${p}`, title: `${PRIORITIES[p]} priority`}, `P${p}`);
export const title = (task) => task.title || 'Untitled task';
export const dot = (state) => h('span', {class: `dot ${state}`, 'aria-hidden': 'true'});
export const pill = (state) => h('span', {class: `pill ${state}`}, STATES[state] ?? 'No longer kept');
export const count = (n) => h('span', {class: 'count'}, number(n));
export const isPostponed = (task) => (task.untrusted.tags ?? []).some((tag) => /^deferred(:|$)/i.test(words(tag)));
export const isKeptTag = (tag) => /^kept:\d{4}-\d\d-\d\dT\d\dZ$/.test(tag);
export function tags(task) {
  const isSaid = (tag) => isKeptTag(tag) || ((task.question || task.withheld?.startsWith('postponed')) && /^deferred(:|$)/i.test(tag));
  return (task.untrusted.tags ?? []).map(words).filter((tag) => !isSaid(tag)).map((tag) => {
    const repository = /^repo:(.+?)(@[0-9a-f]{8})?$/i.exec(tag)?.[1];
    return h('bdi', repository ? {class: 'tag repository', title: 'Repository'} : {class: 'tag'}, repository ?? tag);
  });
}
export const progress = ({checklist}) => Boolean(checklist) &&
  h('span', {class: `checklist ${checklist.checked === checklist.total ? 'done' : ''}`, title: 'Checklist'},
    h('progress', {max: checklist.total, value: checklist.checked, 'aria-hidden': 'true'}), `${checklist.checked}/${checklist.total}`);
export const marks = (task) => h('span', {class: 'marks'},
  task.files > 0 && h('span', {class: 'hint'}, plural(task.files, 'file')), progress(task), tags(task), priority(task));
export const rest = ({items, total}) => total > items.length && hint(`And ${number(total - items.length)} more.`);

export function avatar(text) {
  const hue = [...text].reduce((sum, c) => (sum * 31 + c.codePointAt(0)) % 65521, 0) % 6;
  return h('span', {class: `avatar hue-${hue}`, 'aria-hidden': 'true'}, [...text][0].toUpperCase());
}

export function span(ms) {
  const minutes = Math.round(ms / 60000);
  if (minutes < 1) return 'under a minute';
  if (minutes < 120) return `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} days`;
}

export function clock(ms, now) {
  const day = new Date(ms).toDateString() === new Date(now).toDateString() ? {} : {month: 'short', day: 'numeric'};
  if (new Date(ms).getFullYear() !== new Date(now).getFullYear()) day.year = 'numeric';
  return new Date(ms).toLocaleString(undefined, {...day, hour: 'numeric', minute: '2-digit'});
}
export const day = (ms, now) => new Date(ms).toLocaleDateString(undefined,
  {month: 'short', day: 'numeric', ...new Date(ms).getFullYear() !== new Date(now).getFullYear() && {year: 'numeric'}});

// A row's ids, and the day on which the task was posted or ended, here or in its source.
export function identity(task, now) {
  const source = task.source?.untrusted ?? {};
  const ended = ['done', 'cancelled'].includes(task.state);
  const date = ended ? task.ended : source.created ?? task.created;
  return h('span', {class: 'identity'},
    Boolean(source.id) && h('code', {class: 'imported'}, h('bdi', {}, words(source.id))), h('code', {}, task.task),
    Boolean(date) && h('time', {datetime: date, title: ended ? 'Ended' : 'Posted'}, day(Date.parse(date), now)));
}

export const until = (ms, now) => `until ${clock(ms, now)} (${span(ms - now)})`;

export function size(bytes) {
  if (bytes < 1024) return plural(bytes, 'byte');
  return bytes < 1024 ** 2 ? `${(bytes / 1024).toFixed(1)} KiB` : `${(bytes / 1024 ** 2).toFixed(1)} MiB`;
}

export const toggle = (key, closed, open, kind = 'link') =>
  h('button', {class: kind, 'data-unfold': key, 'aria-expanded': unfolded.has(key)}, unfolded.has(key) ? open : closed);

// A long text shows its beginning until it is unfolded.
function folded(key, text, characters, lines, rendered) {
  const long = text.length > characters || text.split('\n').length > lines;
  return h('div', {},
    h('div', {class: `${rendered ? 'markdown' : 'prose'} ${long && !unfolded.has(key) ? 'folded' : ''}`, dir: 'auto'},
      rendered || text),
    long && toggle(key, `Show all ${plural([...text].length, 'character')}`, 'Show less'));
}
export const plainText = (key, value, characters, lines) => folded(key, words(value), characters, lines);
export const prose = (key, value, characters, lines, issues) =>
  folded(key, words(value), characters, lines, !unfolded.has('source') && markdown(words(value), issues));

// A button that saves what a call gives.
export function download(label, kind, file, tool, args) {
  const call = JSON.stringify({file, tool, args});
  return [h('button', {class: kind, 'data-save': call}, label),
    h('span', {class: 'note', 'aria-live': 'polite'}, notes.get(call) ?? '')];
}

export const files = (list) => list.length > 0 && h('ul', {class: 'files', 'aria-label': 'Attachments'},
  list.map(({artifact, name: given, bytes}) => h('li', {}, given === undefined ?
    hint(`The file ${artifact.slice(0, 8)} has expired or cannot be read.`) :
    download([h('bdi', {}, words(given) || artifact.slice(0, 8)), ' ', h('span', {class: 'hint'}, size(bytes))],
      'file', words(given), 'fetch', {artifact}))));
