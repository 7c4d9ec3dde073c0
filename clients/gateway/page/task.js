// One task: its text, its links to other tasks, its history, and its result with the proof.
import {UNFILTERED, link, place} from './address.js';
import {QUESTION_TAG, question, releaseButton} from './aside.js';
import {standing} from './backlog.js';
import {codeFacts, external, issuesOf, splitResult} from './code.js';
import {h, hint} from './dom.js';
import {editKey, editTask, postponeButtons, postponeForm, respond} from './editor.js';
import {ERASED, textEraser} from './erase.js';
import {access, hasDraft} from './forms.js';
import {
  DEFAULT_PRIORITY, PRIORITIES, clock, day, download, files, isKeptTag, listed, member, memberOf, number, pill, progress, prose, rest, tags,
  title, toggle, unfolded, words,
} from './parts.js';
import {changes, queuedFor} from './queue.js';

const CHARACTERS = 1200;
const LINES = 24;
const EVENTS = {
  note: 'commented', edited: 'edited the task', result: 'submitted a result', redo: 'requested changes',
  accepted: 'accepted the result', cancelled: 'cancelled the task', given_back: 'released the task',
  failed: 'reported a failure', lapsed: 'let the claim expire', claimed: 'took the task', imported: 'imported the task',
  erased: 'erased a text', asked: 'asked a question', answered: 'answered the question', kept: 'kept the task for later',
};

const part = (heading, ...children) => h('div', {class: 'part', 'data-key': heading}, h('h3', {}, heading), ...children);
const mentions = (list) => h('ul', {class: 'mentions'}, list.map((task) => h('li', {'data-key': task.task},
  task.state === 'forgotten' ? h('code', {}, task.task) : link({task: task.task}, {}, h('bdi', {}, title(task))),
  pill(task.state))));
const quoted = (word) => /^[\w./-]+$/.test(word) ? word : `'${word.replaceAll('\'', '\'\\\'\'')}'`;

function text(task, key, value) {
  if (value === undefined) return hint('The board no longer keeps this text.');
  if (value === ERASED) return hint('This text was erased.');
  return value === '' ? hint('The text is empty.') : prose(`${task.task} ${key}`, value, CHARACTERS, LINES, issuesOf(task));
}

// This only chooses the buttons; the board decides.
const mayErase = (task, value, by, you) => Boolean(value) && value !== ERASED &&
  (task.may_erase_all || (Boolean(by) && memberOf(by) === you));

function witnesses({signers, members, majority}) {
  if (members === 1) return [`Certified by ${signers[0]}, the only host`, 'That host could forge this.'];
  return [`Certified by ${listed(signers)}: ${signers.length} of the ${members} hosts`,
    majority ? 'No host can forge this alone.' : 'When they signed, any one of them could have forged this.'];
}

function proof(task) {
  const file = `${task.task}.proof.json`;
  const [who, worth] = witnesses(task.proof);
  return h('div', {class: 'proof'},
    h('p', {}, h('strong', {}, who)),
    hint(`${worth} It shows who submitted the result, not that the result is right.` +
      (task.proof.tool === 'read' ? ` The proof contains only the hash of the ${task.archived ? 'archived task' : 'result'}.` : '') +
      (task.proof_is_cut ? ' The proof covers only the beginning of this long result.' : '')),
    h('p', {}, download('Download the proof', 'secondary', file, task.proof.tool, task.proof.arguments)),
    hint('Check it offline, in the directory where you saved it:'),
    h('code', {class: 'command'}, `coalition check proof ${file} --trust ${quoted(task.proof.file)}`));
}

// The heading has the first line, unless that was cut.
function bodyOf(task) {
  const [first, ...others] = typeof task.text === 'string' ? task.text.trim().split('\n') : [];
  return first?.trim() === task.title ? others.join('\n').replace(/^[\r\n]+/, '') : task.text;
}

export const taskTexts = (task) => [bodyOf(task), splitResult(task.result).text, ...task.history?.items.map(entryText) ?? []];

function description(task, you) {
  const body = bodyOf(task);
  const erase = mayErase(task, task.text, task.by, you) && textEraser(task.task, 'the title and description', {text: true});
  if (body === '' && task.attachments.length === 0) return erase && h('div', {'data-key': 'Description'}, erase);
  return part('Description', body !== '' && text(task, 'text', body),
    files(task.attachments), erase);
}

function result(task, you) {
  const {text: said, git} = splitResult(task.result);
  return Boolean(task.proof || (task.stated_by && task.result)) && part('Result',
    (said !== '' || !git) && text(task, 'result', said), Boolean(git) && codeFacts(git), files(task.result_attachments),
    task.outdated && h('p', {class: 'problem'}, 'The task\'s text was edited after this work began.'),
    mayErase(task, task.result, task.worker, you) && textEraser(task.task, 'the result', {result: true}));
}

const fact = (label, value) => h('div', {}, h('dt', {}, label), h('dd', {}, value));

function sourceFacts({id, author, url, external_ref: reference, milestone, due, references = [], links = []}) {
  const plain = (value) => h('bdi', {}, words(value));
  const lines = (list) => list.map((item) => h('div', {}, external(words(item), plain(item))));
  return [
    fact('Imported', plain([id, author].filter(Boolean).join(', by '))),
    Boolean(url) && fact('Issue', external(url, plain(url.replace(/^https:\/\//, '')))),
    Boolean(reference) && fact('Reference', plain(reference)),
    Boolean(milestone) && fact('Milestone', plain(milestone)),
    Boolean(due) && fact('Due', plain(due)),
    references.length > 0 && fact('References', lines(references)),
    links.length > 0 && fact('Links', lines(links)),
  ];
}

function facts(task, now) {
  const {priority = DEFAULT_PRIORITY} = task;
  const posted = Number(task.source?.created_ms) || Date.parse(task.created);
  return h('dl', {'data-key': 'facts'},
    fact('Priority', `P${priority} ${PRIORITIES[priority]}`),
    fact('Author', member(task, 'by')),
    fact('Assignee', task.assignee ? member(task, 'assignee') : 'Anyone'),
    Boolean(task.reviewer) && fact('Reviewer', member(task, 'reviewer')),
    Boolean(task.parent) && fact('Parent', link({task: task.parent.task}, {}, h('bdi', {}, title(task.parent)))),
    Boolean(task.source) && sourceFacts(task.source),
    posted > 0 && fact('Posted', day(posted, now)),
    Boolean(task.checklist) && fact('Checklist', progress(task)),
    tags(task).length > 0 && fact('Tags', h('span', {class: 'marks'}, tags(task))));
}

const subtasks = ({task, children: {items, total}}) => total > 0 && part('Subtasks', mentions(items),
  total > items.length &&
    link({...UNFILTERED, parent: task, view: '', task: '', state: '', after: ''}, {}, `Show all ${number(total)} subtasks`));

function change(field, {from, to}) {
  const show = (value) => field === 'priority' ? `P${value}` : [value ?? []].flat().filter((word) => !isKeptTag(word)).join(', ') || 'none';
  return field === 'text' ? 'the text' :
    `${field === 'after' ? 'dependencies' : field} from ${show(from[field])} to ${show(to[field])}`;
}

// Putting a task aside changes its tags and assignee, which the entry's heading says already.
function isImplied(field, {aside, from, to}) {
  const own = ({tags: all = []}) => all.filter((tag) => !(aside && tag === QUESTION_TAG) && !isKeptTag(tag)).join();
  if (field === 'tags') return own(from) === own(to);
  return field === 'assignee' && Boolean(aside) && [from, to].some((fields) => fields.tags?.some(isKeptTag));
}

// A claim's text has a line for each branch, the last one first.
const entryText = ({kind, text: said}) =>
  kind === 'claimed' && typeof said === 'string' ? said.replaceAll('\n', '\n\nchecked out earlier: ') : said;

function entry(item, task, now, you) {
  const key = `${task.task} entry ${item.index}`;
  const time = Number(item.source?.created_ms) || item.at_ms;
  const edited = item.kind === 'edited';
  const changed = item.changed?.filter((field) => !isImplied(field, item)) ?? [];
  const hidden = edited ? !unfolded.has(`${key} old`) : item.kind === 'result' && item.text === task.result;
  return h('li', {'data-key': item.index, class: item.kind === 'erased' ? 'erasure' : undefined},
    h('p', {class: 'sender'}, h('span', {}, member(item, 'by'), ` ${EVENTS[item.aside ?? item.kind] ?? item.kind}`,
      Boolean(item.source?.author) && [' (imported; by ', h('bdi', {}, item.source.author), ')']),
    time > 0 && h('span', {class: 'hint'}, clock(time, now))),
    changed.length > 0 && h('p', {}, `Changed ${changed.map((field) => change(field, item)).join('; ')}.`),
    edited && Boolean(item.text) && toggle(`${key} old`, 'Show the earlier text', 'Hide the earlier text'),
    !hidden && [Boolean(item.text) && text(task, `entry ${item.index}`, entryText(item)), files(item.files),
      item.kind !== 'erased' && mayErase(task, item.text, edited ? task.by : item.by, you) &&
        textEraser(task.task, edited ? 'this earlier text' : `the text of entry ${item.index + 1}`, {entries: [item.index + 1]})]);
}

function history(task, now, you) {
  const {items, older} = task.history;
  return items.length > 0 && part('History',
    Boolean(older) && link({history: older}, {'data-key': 'on'}, 'Older entries'),
    h('ul', {class: 'history'}, items.map((item) => entry(item, task, now, you))),
    Boolean(place().history) && link({history: ''}, {'data-key': 'back'}, 'Newest entries'));
}

export function taskView(task, view) {
  const {now_ms: now, society} = view;
  const queued = queuedFor(view, task.task ?? place().task);
  const head = (...children) => h('div', {class: 'head'}, ...children,
    link({task: ''}, {class: 'close', 'aria-keyshortcuts': 'Escape'}, 'Close'));
  if (task.error) {
    if (queued.length > 0) return [head(), part('Not yet on the board', changes(queued))];
    if (task.error.archived) return [head(), h('p', {class: 'empty'}, task.error.what)];
    return [head(), h('p', {class: 'empty'}, ['not_found', 'argument'].includes(task.error.code) ?
      'The board has no such task. It may have ended too long ago.' : 'This task cannot be read at the moment.')];
  }
  const mayChange = access.write && (task.may_edit || task.may_triage);
  const editing = access.write && (unfolded.has(editKey(task)) || hasDraft(editKey(task)));
  return h('article', {'data-key': task.task},
    head(pill(task.state), h('code', {}, task.task)),
    h('h2', {dir: 'auto'}, title(task)),
    h('p', {class: 'standing'}, standing(task, now)),
    Boolean(task.stated_by) && h('p', {class: 'problem'}, 'This task comes from the old archive of the host ',
      h('bdi', {}, words(task.stated_by)), '. It is not certified, and cannot be changed.'),
    editing ? editTask(task, society) : facts(task, now),
    h('div', {class: 'tools', 'data-key': 'tools'},
      mayChange && !editing && [toggle(editKey(task), 'Edit', 'Edit', 'secondary edit'), postponeButtons(task), releaseButton(task)],
      toggle('source', 'View source', 'View formatted')),
    mayChange && !editing && postponeForm(task),
    queued.length > 0 && part('Not yet on the board', changes(queued)),
    description(task, society.you),
    Boolean(task.question) && part('Question', question(task, view)),
    subtasks(task),
    task.after.length > 0 && part('Depends on', mentions(task.after)),
    task.dependents.total > 0 && part('Needed by', mentions(task.dependents.items), rest(task.dependents)),
    result(task, society.you),
    task.state === 'review' ? [respond(task), history(task, now, society.you)] : [history(task, now, society.you), respond(task)],
    Boolean(task.proof) && part('Proof of the result', proof(task)));
}
