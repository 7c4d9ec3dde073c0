// One task: its text, its dependencies, and its result with the proof.
import {outcome, standing} from './backlog.js';
import {h, hint} from './dom.js';
import {download, files, link, listed, name, pill, prose, rest, tags, title, words} from './parts.js';

const CHARACTERS = 1200;
const LINES = 16;

const part = (heading, ...children) => h('div', {class: 'part', 'data-key': heading}, h('h3', {}, heading), ...children);
const mentions = (list) => h('ul', {class: 'mentions'}, list.map((task) => h('li', {'data-key': task.task},
  task.state === 'forgotten' ? h('code', {}, task.task) : link({task: task.task}, {}, h('bdi', {}, title(task))),
  pill(task.state))));
const quoted = (word) => /^[\w./-]+$/.test(word) ? word : `'${word.replaceAll('\'', '\'\\\'\'')}'`;
const text = (key, value) => value === undefined ? hint('The board no longer keeps these words.') :
  value === '' ? hint('It has no words.') : prose(key, value, CHARACTERS, LINES);

function witnesses({signers, members, majority}) {
  if (members === 1) return [`Certified by ${signers[0]}, the only host`, 'This is that host\'s word alone.'];
  return [`Certified by ${listed(signers)}: ${signers.length} of the ${members} hosts`,
    majority ? 'No host can forge this alone.' : 'When they signed, any one of them could have forged this.'];
}

function proof(task) {
  const file = `${task.task}.proof.json`;
  const [who, worth] = witnesses(task.proof);
  return h('div', {class: 'proof'},
    h('p', {}, h('strong', {}, who)),
    hint(`${worth} It shows who handed in the result, not that the result is right.` +
      (task.proof.tool === 'read' ? ' The proof has the hash of its words.' : '')),
    h('p', {}, download('Download the proof', 'primary', file, task.proof.tool, task.proof.arguments)),
    hint('Check it offline, in the folder where you saved it:'),
    h('code', {class: 'command'}, `coalition check answer ${file} --file ${quoted(task.proof.file)}`));
}

// The heading has the first line, unless that was cut.
function description(task) {
  const whole = task.text;
  const [first, ...others] = typeof whole === 'string' ? whole.trim().split('\n') : [];
  const body = first?.trim() === task.title ? others.join('\n').trim() : whole;
  return (body !== '' || task.attachments.length > 0) && part('Description',
    body !== '' && text(`${task.task} text`, body),
    task.uncertified && hint('This text is one host\'s word, and is not certified.'), files(task.attachments));
}

export function taskView(task, now) {
  const head = (...children) => h('div', {class: 'head'}, ...children,
    link({task: ''}, {class: 'close', 'aria-keyshortcuts': 'Escape'}, 'Close'));
  if (task.error) {
    return [head(), h('p', {class: 'empty'}, ['not_found', 'argument'].includes(task.error.code) ?
      'The board has no such task. It may have ended too long ago.' : 'This task cannot be read at the moment.')];
  }
  return h('article', {'data-key': task.task},
    head(pill(task.state), h('code', {}, task.task)),
    h('h2', {dir: 'auto'}, title(task)),
    h('p', {class: 'standing'}, standing(task, now)),
    h('p', {class: 'marks hint'}, (task.state !== 'ready' || Boolean(task.last || task.redo)) &&
      h('span', {}, 'Posted by ', name(task.by)), tags(task)),
    description(task),
    Boolean(task.redo) && part('Sent back because', h('p', {class: 'prose', dir: 'auto'}, words(task.redo.untrusted))),
    Boolean(task.last) && ['held', 'review', 'done'].includes(task.state) &&
      part(task.last.cause === 'accepted' ? 'Review' : 'Earlier', h('p', {}, outcome(task))),
    Boolean(task.history) && part('History', task.history.map((note, i) => h('div', {'data-key': `note ${i}`},
      h('p', {class: 'hint'}, name(note.by), `: ${note.cause.replace('_', ' ')}`),
      text(`${task.task} note ${i}`, note.untrusted)))),
    task.after.length > 0 && part('Depends on', mentions(task.after)),
    task.dependents.total > 0 && part('Needed by', mentions(task.dependents.items), rest(task.dependents)),
    Boolean(task.proof) && part('Result', text(`${task.task} result`, task.result), files(task.result_attachments),
      proof(task)));
}
