// The login, and the loop that fetches the node's data and shows it.
import {charts, watchCursor} from './charts.js';
import * as coalitionViews from './coalition.js';
import {h, patch} from './dom.js';
import {nameOf, plural, utcTime} from './format.js';
import {levelOf, nodeProblems} from './health.js';
import * as views from './views.js';

const REFRESH_MS = 2000;
const TIMEOUT_MS = 8000;
const TOKEN_KEY = `token ${location.pathname}`; // a proxy may serve several nodes from one origin

const $ = (selector) => document.querySelector(selector);
let data = null;
let cursor = null; // of the charts, which stand still while it is set
let charted = null;
let paused = false;
let timer = 0;
let round = 0; // answers to an earlier round are dropped

class Refused extends Error {}

async function get(path, whenAbsent) {
  const answer = await fetch(`_page/${path}`, {
    headers: {Authorization: `Bearer ${encodeURIComponent(sessionStorage.getItem(TOKEN_KEY))}`},
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  if (answer.status === 401) throw new Refused((await answer.json()).error);
  if (answer.status === 404 && whenAbsent) return whenAbsent;
  if (!answer.ok) throw new Error(answer.statusText);
  return answer.json();
}

async function load() {
  const node = await get('overview');
  const chosen = node.components.find((c) => c.id === $('#component').value) ?? node.components[0];
  const range = $('#range').value;
  const [outline, recent, longer, surfaces] = await Promise.all([
    get('coalition'),
    get('history/5m'),
    range === '5m' ? null : get(`history/${range}`),
    chosen ? get(`commits/${chosen.id}`, []) : [],
  ]);
  return {node, outline, recent, history: longer ?? recent, surfaces, chosen};
}

// The verdict is the only live region: a screen reader hears of changes in health, not of each number.
function showVerdict(level, text) {
  $('#verdict').className = level;
  patch($('#verdict'), text);
  document.title = `${text} · coalition node ${location.host}`;
}

function showCharts() {
  if (cursor === null) charted = data;
  if (charted) patch($('#charts .view'), charts(charted, cursor));
}

function showData() {
  const {node, chosen} = data;
  const problems = nodeProblems(node);
  const verdict = problems.length === 0 ? 'Healthy' :
    `${node.ready ? 'Working' : 'Not ready'}, ${plural(problems.length, 'problem')}`;
  showVerdict(paused ? 'neutral' : levelOf(problems), paused ? 'Paused' : verdict);
  patch($('#freshness'), `As of ${utcTime(node.unix_ms)} · build\u00a0${node.build}`);
  patch($('#component'), node.components.map((c) => h('option', {value: c.id}, nameOf(node, c.id))));
  if (chosen && $('#component').value !== chosen.id) $('#component').value = chosen.id;
  for (const [section, view] of Object.entries({...views, ...coalitionViews})) patch($(`#${section} .view`), view(data));
  showCharts();
}

function showSignedIn(signedIn) {
  const leavesLogin = signedIn && !$('#login').hidden;
  $('#login').hidden = signedIn;
  for (const element of document.querySelectorAll('.private')) element.hidden = !signedIn;
  if (leavesLogin) $('#health').focus({preventScroll: true});
}

function setPaused(value) {
  paused = value;
  patch($('#pause'), paused ? 'Resume' : 'Pause');
}

function cancelRefresh() {
  clearTimeout(timer);
  return ++round;
}

function signOut(reason) {
  cancelRefresh();
  setPaused(false);
  sessionStorage.removeItem(TOKEN_KEY);
  data = charted = cursor = null;
  for (const view of document.querySelectorAll('.view, #component, #freshness')) view.replaceChildren();
  showSignedIn(false);
  showVerdict('neutral', 'Signed out');
  $('#login-error').textContent = reason;
  $('#token').focus();
}

async function refresh() {
  if (sessionStorage.getItem(TOKEN_KEY) === null) return signOut('');
  const mine = cancelRefresh();
  const loaded = await load().catch((error) => error);
  if (mine !== round) return;
  if (loaded instanceof Refused) return signOut(loaded.message);
  if (!paused) timer = setTimeout(refresh, REFRESH_MS);
  showSignedIn(true);
  $('#dashboard').classList.toggle('stale', loaded instanceof Error);
  if (loaded instanceof Error) return showVerdict('critical', 'The node does not answer');
  data = loaded;
  showData();
}

// `text` is a token, or a link that ends with one.
function signIn(text) {
  sessionStorage.setItem(TOKEN_KEY, text.trim().replace(/.*#token=/, ''));
  refresh();
}

// A link carries its token in the fragment, which reaches no server's or proxy's log.
function followLink() {
  const fragment = location.hash;
  if (!fragment.startsWith('#token=')) return false;
  history.replaceState(null, '', location.pathname);
  signIn(fragment);
  return true;
}

$('#login').addEventListener('submit', (event) => {
  event.preventDefault();
  signIn($('#token').value);
  $('#token').value = '';
});
$('#sign-out').addEventListener('click', () => signOut(''));
$('#pause').addEventListener('click', () => {
  setPaused(!paused);
  if (!paused || !data) return refresh();
  cancelRefresh();
  return showData();
});
$('#range').addEventListener('change', () => {
  cursor = null;
  refresh();
});
$('#component').addEventListener('change', refresh);
watchCursor($('#charts .view'), (index) => {
  if (index === cursor) return;
  cursor = index;
  showCharts();
});
window.addEventListener('hashchange', followLink);
if (!followLink()) refresh();
