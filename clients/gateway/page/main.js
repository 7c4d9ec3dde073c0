// Polls the gateway, and keeps the last certified answer on the screen while none comes.
import {href, isFiltered, listOf, place, toList} from './address.js';
import {TIMEOUT_MS, ask, call, explain} from './api.js';
import {backlog} from './backlog.js';
import {BOARD_ROWS, board, moveOnBoard} from './board.js';
import {h, patch} from './dom.js';
import {newTask} from './editor.js';
import {UNASSIGNED, menus, sidebar, views} from './filters.js';
import {access, discard, fillFields, setField, submit} from './forms.js';
import {parse} from './markdown.js';
import {needs, needsCount} from './needs.js';
import {NEW_NOTE, findAuthor, noteList, noteView} from './notes.js';
import {STATES, clock, name, notes, span, unfolded, words} from './parts.js';
import {queued} from './queue.js';
import {taskTexts, taskView} from './task.js';
import {team} from './team.js';

const EVERY_MS = 2000;
const HIDDEN_EVERY_MS = 30000; // a background tab still shows the count in its title
const TYPING_MS = 250;
const $ = (id) => document.getElementById(id);
const rowOf = (id) => $(`review-${id}`) ?? $(id);

let view, task, sharedNotes, trouble;
let approvals = [];
let shown = {}; // the place that is on the screen
let timer, asking, typing;

const withCode = (sentence) => sentence.split('`').map((part, i) => i % 2 ? h('code', {}, part) : part);

function banner() {
  if (trouble) {
    return h('p', {class: 'failed'}, h('strong', {}, withCode(explain(trouble)[1])),
      view ? ` This is what was certified at ${clock(view.heardMs, Date.now())}.` : '', ' The page keeps trying.');
  }
  return Boolean(view?.offline) && h('p', {class: 'blocked'}, h('strong', {}, 'The society\'s hosts are not responding.'),
    ` This is what was certified at ${clock(view.heardMs, Date.now())}, ${span(Date.now() - view.heardMs)} ago.`,
    access.write && withCode(view.queues ? ' Posts and edits are queued.' : ' To queue changes, put `offline = true` in the mandate.'));
}

function renderStatus() {
  const {linked, seats} = view?.society ?? {};
  const [tone, label] = trouble ? ['failed', explain(trouble)[0]] : view?.offline ? ['blocked', 'Offline'] :
    ['done', linked < seats ? `Live, ${linked} of ${seats} hosts` : 'Live'];
  patch($('status'), h('span', {class: `pill ${tone}`}, label));
  patch($('trouble'), banner());
}

function renderLists(at) {
  const isList = !['board', 'notes'].includes(at.view);
  const noun = at.view === 'notes' ? 'note' : 'task';
  document.body.dataset.view = isList ? 'list' : at.view;
  $('query').placeholder = $('query').ariaLabel = `Search ${noun}s`;
  patch($('new'), `New ${noun}`);
  patch($('views'), views());
  patch($('needs'), !isList || at.state || isFiltered() ? [] : needs(view, approvals));
  patch($('queue'), view ? queued(view) : []);
  if (view?.list === listOf(at)) {
    patch($('filters'), isList && sidebar(view));
    patch($('menus'), at.view !== 'notes' && menus(view));
    patch($('backlog'), isList ? backlog(view) : at.view === 'board' ? board(view) : noteList(sharedNotes));
    for (const menu of $('menus').children) menu.value = at[menu.name] ?? '';
  } else if (trouble) {
    patch($('backlog'), h('p', {class: 'empty'}, `These ${noun}s appear as soon as they can be read.`));
  }
}

function panel(at) {
  if (task) return task === 'new' ? newTask(view.society) : taskView(task, view);
  return Boolean(at.view === 'notes' && at.note && sharedNotes?.asked === at.note) && noteView(sharedNotes);
}

function render() {
  const focused = document.activeElement;
  const section = focused.closest('#needs, #task');
  const {top} = focused.getBoundingClientRect();
  const waiting = needsCount(view, approvals);
  document.title = `${waiting > 0 ? `(${waiting}) ` : ''}${view ? `${words(view.society.name)} · ` : ''}Coalition`;
  renderStatus();
  renderLists(place());
  if (!view) return;
  patch($('society'), words(view.society.name));
  patch($('you'), ['Verified on this machine by the gateway of ', name(view.society.you)]);
  patch($('team'), team(view));
  patch($('task'), panel(place()));
  fillFields();
  $('new').hidden = !access.write;
  $('task').hidden = !$('task').hasChildNodes();
  $('to-team').hidden = false;
  document.body.classList.toggle('with-task', !$('task').hidden);
  // The row that is being read stays where it is, whatever happens above it.
  if (focused.matches('.row') && focused.checkVisibility() && scrollY > 0 && top > 0 && top < innerHeight) {
    scrollBy(0, focused.getBoundingClientRect().top - top);
  }
  // A task that changed its state has a new row, and a button may be gone once it was pressed.
  if (focused !== document.activeElement) {
    (focused.isConnected ? focused : rowOf(focused.id.replace('review-', '')) ?? section)?.focus({preventScroll: true});
  }
}

// Only the reader's own steps move the focus or the scroll position.
function follow(from, to) {
  if (listOf(from) !== listOf(to)) {
    scrollTo(0, 0);
  } else if (from.mail !== to.mail) {
    $('mail').scrollIntoView();
  } else if (from.task && !to.task) {
    rowOf(from.task)?.focus();
  } else if (from.note && !to.note) {
    $(`note-${encodeURIComponent(from.note)}`)?.focus();
  }
  if ((to.task && from.task !== to.task) || (to.note && from.note !== to.note)) {
    ((to.task === 'new' || to.note === NEW_NOTE) && $('task').querySelector('[data-initial]') || $('task')).focus({preventScroll: true});
    $('task').scrollTo(0, 0);
    if (!$('backlog').checkVisibility()) scrollTo(0, 0);
  }
}

function viewArguments(at) {
  const own = {mail: Number(at.mail), read: Number(at.read)};
  if (at.view === 'notes') return own;
  const unassigned = at.assignee === UNASSIGNED;
  return {...own, tag: at.tag, query: at.query, archive: Boolean(at.archive), parent: at.parent, repository: at.repository,
    priority: at.priority && Number(at.priority), unassigned, assignee: unassigned ? '' : at.assignee,
    ...at.view === 'board' ? {rows: BOARD_ROWS} : {state: Object.hasOwn(STATES, at.state) ? at.state : '', after: at.after?.split(',').pop()}};
}

async function refresh() {
  clearTimeout(timer);
  asking?.abort();
  const own = asking = new AbortController();
  const signal = AbortSignal.any([own.signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const at = place();
  const [newView, newNotes, selected, pending, newAccess] = await Promise.all([
    ask('page_view', viewArguments(at), signal),
    at.view === 'notes' && ask('page_notes', {query: at.query, key: at.note, after: Number(at.after?.split(',').pop())}, signal),
    at.task && at.task !== 'new' ? ask('page_task', {task: at.task, history: Number(at.history)}, signal) : at.task,
    ask('approvals', {}, signal), ask('access', {}, signal)]);
  if (!newView.error) {
    const messages = [newView.mail, newView.unread].flatMap((list) => list?.items ?? []);
    await parse([...messages.map((message) => message.text), newNotes.note?.text, ...selected?.task ? taskTexts(selected) : []], signal);
  }
  if (own.signal.aborted) return;
  if (newView.error?.code === 'argument' && at.after) return location.replace(href({after: ''}));
  timer = setTimeout(refresh, document.hidden ? HIDDEN_EVERY_MS : EVERY_MS);
  access.write = newAccess.write ?? access.write;
  approvals = pending.items ?? approvals;
  trouble = newView.error;
  if (!trouble) view = {...newView, heardMs: newView.offline ? Date.parse(newView.as_of) : Date.now(), list: listOf(at)};
  if (newNotes && !(newNotes.error && sharedNotes && at.note === shown.note)) {
    sharedNotes = {...newNotes, asked: at.note};
    findAuthor(sharedNotes, render);
  }
  if (!(selected?.error && at.task === shown.task)) task = selected;
  render();
  if (view) follow(shown, at);
  shown = at;
}

async function save(key) {
  const {file, tool, args} = JSON.parse(key);
  notes.set(key, 'Fetching…');
  render();
  try {
    const url = URL.createObjectURL(await (await call(tool, args)).blob());
    h('a', {href: url, download: file}).click();
    setTimeout(() => URL.revokeObjectURL(url), TIMEOUT_MS);
    notes.delete(key);
  } catch (error) {
    notes.set(key, explain(error)[1]);
  }
  render();
}

function search() {
  clearTimeout(typing);
  location.replace(href({query: $('query').value.trim(), after: ''}));
}

function navigated() {
  if (document.activeElement !== $('query')) $('query').value = place().query ?? '';
  refresh();
}

function replyTo(member) {
  setField($('message').form.elements.public, '');
  setField($('message').form.elements.to, member);
  task = shown.task = undefined; // its panel may cover the messages
  location.hash = href({task: ''});
  render();
  $('message').focus();
}

document.addEventListener('click', (event) => {
  const {target} = event;
  // After the first click of a double click, another request's button may be under the pointer.
  if (event.detail > 1 && target.matches('form button')) event.preventDefault();
  const {unfold, save: wanted, discard: draft, reply} = target.closest('button')?.dataset ?? {};
  if (wanted) save(wanted);
  if (reply) replyTo(reply);
  if (draft) {
    discard(draft);
    unfolded.delete(draft);
  }
  if (unfold && !unfolded.delete(unfold)) unfolded.add(unfold);
  if (draft || unfold) render();
  if (unfolded.has(unfold)) {
    const opened = [...document.forms].find((element) => element.dataset.key === unfold);
    opened?.querySelector('[data-initial], button').focus();
  }
});
document.addEventListener('input', ({target}) => {
  if (target.matches('#menus select')) return location.assign(href(toList({[target.name]: target.value})));
  if (target !== $('query')) return setField(target, target.value);
  clearTimeout(typing);
  typing = setTimeout(search, TYPING_MS);
});
document.addEventListener('submit', async (event) => {
  event.preventDefault();
  if (event.target === $('toolbar')) return search();
  await submit(event.target, event.submitter?.value, render);
  refresh();
});
document.addEventListener('keydown', (event) => {
  const {key, target} = event;
  const modified = event.ctrlKey || event.metaKey;
  if (event.isComposing) return;
  if (key === 'Escape' && (place().task || place().note)) location.hash = href({task: ''});
  if (key === 'Enter' && modified && target.matches('textarea')) target.form.querySelector('button').click();
  if (modified || event.altKey || target.matches('input, textarea, select')) return;
  if (moveOnBoard(target, key)) event.preventDefault();
  if (key === 'n' && access.write) $('new').click();
  if (key === '/') {
    event.preventDefault();
    $('query').focus();
  }
});
$('new').addEventListener('click', () => location.assign(href(place().view === 'notes' ? {task: '', note: NEW_NOTE} : {task: 'new'})));
$('to-team').addEventListener('click', () => {
  $('team').focus({preventScroll: true});
  $('team').scrollIntoView();
});
document.addEventListener('visibilitychange', () => document.hidden || refresh());
addEventListener('hashchange', navigated);
navigated();
