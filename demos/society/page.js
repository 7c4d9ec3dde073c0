// Shows story.json, which narrator.py keeps. What it holds is only ever inserted as text.
'use strict';
const EVERY_MS = 1000, TIMEOUT_MS = 10000;
const byId = (id) => document.getElementById(id);
let summary = '';

function make(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children.filter((child) => (child ?? false) !== false));
  return element;
}

// What has not changed stays, and so keeps focus and selection.
function fill(id, nodes) {
  const parent = byId(id);
  nodes.forEach((node, i) => {
    const old = parent.childNodes[i];
    if (!old) parent.append(node);
    else if (!old.isEqualNode(node)) old.replaceWith(node);
  });
}

const key = (tag, name, more = '') => make(tag, {className: `key ${name.split('-')[0]}`}, name + more);

function line({text, ref, signers, members, file}) {
  if (!ref) return make('p', {className: 'line'}, text);
  return make('div', {className: 'line proven'}, make('b', {className: 'mark', ariaHidden: 'true'}, '✓'), make('p', {}, text),
    make('p', {className: 'by'}, make('small', {}, `signed by ${signers.length} of ${members}`),
      ...signers.map((name) => key('span', name)), make('a', {href: `proofs/${file}`, title: 'The proof'}, ref)));
}

function step({number, title, state, seconds, lines}) {
  const note = {done: `${seconds || '<1'} s`, waiting: ''}[state] ?? state;
  return make('li', {id: `step-${number}`, className: state},
    make('h2', {}, make('b', {}, number), title, make('small', {}, note)), ...lines.map(line));
}

function agent([name, {state, forecast, score, budget}]) {
  const scored = score !== undefined;
  const facts = [state ?? (forecast && `${forecast} % for a fall`), scored && `score ${score.toFixed(2)}`, budget];
  return make('li', {className: state === 'retired' ? state : ''},
    make('p', {}, make('b', {}, name), make('small', {}, facts.filter(Boolean).join(' · '))),
    scored ? make('meter', {value: score, ariaLabel: `Score of ${name}`}) : '');
}

function show({steps, figures, agents}) {
  const proofs = steps.flatMap((s) => s.lines).filter((l) => l.ref), signers = proofs.flatMap((l) => l.signers);
  const open = steps.find((s) => s.state !== 'done' && s.state !== 'skipped');
  summary = !open ? `The story is over, with ${proofs.length} proofs checked.`
    : `Step ${open.number} of ${steps.length}${open.state === 'failed' ? ' failed' : ''}: ${open.title}.`;
  fill('progress', steps.map((s) => make('li', {className: s.state}, make('a', {href: `#step-${s.number}`, title: s.title}, s.number))));
  fill('steps', steps.map(step));
  fill('figures', Object.entries(figures).map(([name, value]) => make('div', {}, make('dt', {}, name), make('dd', {}, value))));
  fill('agents', Object.entries(agents).map(agent));
  fill('signers', [...new Set(signers)].sort().map((name) => key('li', name, ` × ${signers.filter((s) => s === name).length}`)));
}

async function refresh() {
  const story = await fetch('story.json', {signal: AbortSignal.timeout(TIMEOUT_MS)}).then((r) => r.json()).catch(() => null);
  if (story) show(story);
  byId('nodes').hidden = story?.steps[0].state !== 'done';
  fill('status', [new Text(story ? summary : `${summary} The demo has stopped; “make demo-society STAY=1” keeps it running.`)]);
  setTimeout(refresh, EVERY_MS);
}

refresh();
