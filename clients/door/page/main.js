// Asks the door again and again, and keeps the last certified answer on the screen while none comes.
import {backlog, filters} from './backlog.js';
import {h, patch} from './dom.js';
import {STATES, clock, href, name, notes, place, unfolded, words} from './parts.js';
import {taskView} from './task.js';
import {team} from './team.js';

const EVERY_MS = 2000;
const PATIENCE_MS = 30000;
const $ = (id) => document.getElementById(id);

let view, task, trouble;
let shown = {}; // the place that is on the screen
let timer, asking;

const listOf = ({state, tag, after}) => JSON.stringify([state, tag, after]);

// Gives a Response that has what was asked for, or throws the door's error.
async function call(tool, args, signal) {
  const response = await fetch(tool, {method: 'POST', body: JSON.stringify(args), signal});
  if (response.headers.has('Content-Disposition')) return response;
  const {error, message} = await response.clone().json();
  if (error || !response.ok) throw error ?? {code: response.status === 403 ? 'address' : 'door', what: message};
  return response;
}
const ask = (...args) => call(...args).then((response) => response.json()).catch((error) => ({error}));

function explain({code, what}) {
  if (what === undefined) return ['Disconnected', 'The command `coalition agent page` has ended, or does not answer.'];
  if (code === 'address') return ['Disconnected', `${what}.`];
  if (code === 'unreachable' || code === 'starting') return ['No answer', 'The society\'s hosts are silent.'];
  return ['Not available', `${what[0].toUpperCase()}${what.slice(1).replace(/\.?$/, '.')}`];
}

function renderStatus() {
  const [label, sentence] = trouble ? explain(trouble) : ['Live'];
  const {linked, seats} = view?.society ?? {};
  patch($('status'), h('span', {class: `pill ${trouble ? 'failed' : 'done'}`},
    !trouble && linked < seats ? `Live, ${linked} of ${seats} hosts` : label));
  patch($('trouble'), trouble ? h('p', {},
    h('strong', {}, sentence.split('`').map((part, i) => i % 2 ? h('code', {}, part) : part)),
    view ? ` This is what was certified at ${clock(view.heardMs, Date.now())}.` : '', ' The page keeps trying.') : []);
}

function render() {
  const focused = document.activeElement;
  const {top} = focused.getBoundingClientRect();
  renderStatus();
  if (view?.list === listOf(place())) {
    patch($('filters'), filters(view));
    patch($('backlog'), backlog(view));
  } else if (trouble) {
    patch($('backlog'), h('p', {class: 'empty'}, 'These tasks appear as soon as they can be read.'));
  }
  if (!view) return;
  document.title = `${words(view.society.name)} · Coalition`;
  patch($('society'), words(view.society.name));
  patch($('you'), ['Verified on this machine by the door of ', name(view.society.you)]);
  patch($('team'), team(view));
  patch($('task'), task ? taskView(task, view.now_ms) : []);
  $('task').hidden = !task;
  $('to-team').hidden = false;
  document.body.classList.toggle('with-task', Boolean(task));
  // The row that is being read stays where it is, whatever happens above it.
  if (focused.matches('.row') && focused.checkVisibility() && scrollY > 0 && top > 0 && top < innerHeight) {
    scrollBy(0, focused.getBoundingClientRect().top - top);
  }
  // A task that changed its state has a new row.
  if (focused !== document.activeElement && focused.id) $(focused.id)?.focus({preventScroll: true});
}

// Only the reader's own steps move the focus or the scroll position.
function follow(from, to) {
  if (listOf(from) !== listOf(to)) {
    scrollTo(0, 0);
  } else if (from.mail !== to.mail) {
    $('mail').scrollIntoView();
  } else if (from.task && !to.task) {
    $(from.task)?.focus();
  }
  if (to.task && from.task !== to.task) {
    $('task').focus({preventScroll: true});
    $('task').scrollTo(0, 0);
    if (!$('backlog').checkVisibility()) scrollTo(0, 0);
  }
}

async function refresh() {
  clearTimeout(timer);
  asking?.abort();
  const own = asking = new AbortController();
  const signal = AbortSignal.any([own.signal, AbortSignal.timeout(PATIENCE_MS)]);
  const at = place();
  const [newView, newTask] = await Promise.all([
    ask('page_view', {state: Object.hasOwn(STATES, at.state) ? at.state : '', tag: at.tag,
      after: at.after?.split(',').pop(), mail: at.mail}, signal),
    at.task && ask('page_task', {task: at.task}, signal)]);
  if (own.signal.aborted) return;
  if (newView.error?.code === 'argument' && at.after) return location.replace(href({after: ''}));
  timer = setTimeout(() => document.hidden || refresh(), EVERY_MS);
  trouble = newView.error;
  if (!trouble) view = {...newView, heardMs: Date.now(), list: listOf(at)};
  if (!(trouble && at.task === shown.task)) task = newTask;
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
    setTimeout(() => URL.revokeObjectURL(url), PATIENCE_MS);
    notes.delete(key);
  } catch (error) {
    notes.set(key, explain(error)[1]);
  }
  render();
}

document.addEventListener('click', ({target}) => {
  const {unfold, save: wanted} = target.closest('button')?.dataset ?? {};
  if (wanted) save(wanted);
  if (unfold) {
    if (!unfolded.delete(unfold)) unfolded.add(unfold);
    render();
  }
});
document.addEventListener('keydown', ({key}) => {
  if (key === 'Escape' && place().task) location.hash = href({task: ''});
});
$('to-team').addEventListener('click', () => {
  $('team').focus({preventScroll: true});
  $('team').scrollIntoView();
});
document.addEventListener('visibilitychange', () => document.hidden || refresh());
addEventListener('hashchange', refresh);
refresh();
