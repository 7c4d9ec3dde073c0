// The shared notes: their list, and one of them with its editor.
import {href, link, place} from './address.js';
import {ask} from './api.js';
import {pager} from './backlog.js';
import {h, hint} from './dom.js';
import {access, button, buttons, discardButton, field, form, hasDraft} from './forms.js';
import {clock, count, member, prose, size, toggle, unfolded} from './parts.js';

export const NEW_NOTE = '\n'; // as `note` in the address; the form cannot make such a key
const CONFLICT = 'The note changed while you were editing. Compare with the text below, then save again.';

let author = {}; // of the note that is shown: {of, row}

// Only a host knows the author, so the note is shown before that answer comes.
export async function findAuthor({note, offline}, render) {
  const of = JSON.stringify(note);
  if (!note || offline || author.of === of) return;
  const own = author = {of};
  const {items} = await ask('read', {surface: 'memory:notes', history: true, key: note.exact_key, limit: 1});
  own.row = items?.[0];
  render();
}

const row = ({key, start, bytes}) => h('li', {'data-key': key},
  link({task: '', note: key}, {id: `note-${encodeURIComponent(key)}`, class: 'row plain', 'aria-current': place().note === key},
    h('span', {class: 'what'}, h('bdi', {class: 'title'}, key), h('bdi', {class: 'standing'}, start.replace(/^#+ |\*\*|`/gm, ''))),
    h('span', {class: 'hint'}, size(bytes))));

export function noteList(notes) {
  if (notes.error) return h('p', {class: 'card empty'}, 'The shared notes cannot be read at the moment.');
  return h('div', {class: 'group', 'data-key': 'notes'},
    h('h2', {}, 'Shared notes ', count(notes.total)),
    notes.items.length > 0 ? h('ul', {class: 'card'}, notes.items.map(row)) : h('p', {class: 'card empty'},
      place().query ? 'No note matches.' : 'No notes yet. Agents keep decisions and conventions here, for every member to read.'),
    pager(notes));
}

const textField = (initial) => field('Note (Markdown)', 'textarea', {name: 'value', rows: 12, required: '', maxlength: 12000, initial});

function newNote() {
  const action = ({key = '', value}) => {
    if (!key.trim() || key.trim().startsWith('hex:')) return {problem: 'Give the note a name that does not begin with “hex:”.'};
    return {tool: 'write', args: {key: key.trim(), value, if_version: 0}, stale: 'A note has that name already.',
      done: () => location.replace(href({note: key.trim()}))};
  };
  return form('new note', {action}, field('Name', 'input', {name: 'key', required: '', maxlength: 200}), textField(''),
    buttons(button('Save', 'save', 'primary')));
}

function editNote(key, {note, version}) {
  const action = ({value}, pressed, seen) => {
    if (pressed === 'save' && value === undefined) return {problem: 'You have not changed anything.'};
    return {tool: 'write', args: {key: note.exact_key, if_version: seen, ...pressed === 'save' && {value}}, stale: CONFLICT,
      done: () => {
        unfolded.delete(key);
        if (pressed === 'delete') location.replace(href({note: ''}));
      }};
  };
  return form(key, {action, version}, textField(note.text),
    buttons(button('Save', 'save', 'primary'), button('Delete note', 'delete', 'secondary danger'), discardButton(key)));
}

export function noteView(notes) {
  const {note} = notes;
  const head = (text) => h('div', {class: 'head'}, h('h2', {dir: 'auto'}, text),
    link({note: ''}, {class: 'close', 'aria-keyshortcuts': 'Escape'}, 'Close'));
  if (place().note === NEW_NOTE) return h('article', {'data-key': 'new note'}, head('New note'), newNote());
  if (!note) return [head('Note'), h('p', {class: 'empty'}, notes.error ? 'It cannot be read at the moment.' : 'There is no such note.')];
  const key = `note ${note.key} edit`;
  const editing = access.write && (unfolded.has(key) || hasDraft(key));
  const written = author.of === JSON.stringify(note) && author.row?.author && author.row;
  return h('article', {'data-key': `note ${note.key}`}, head(note.key),
    Boolean(written) && h('p', {class: 'standing', 'data-key': 'author'},
      'Written by ', member(written, 'author'), Boolean(written.at) && `, ${clock(Date.parse(written.at), Date.now())}`),
    editing && editNote(key, notes),
    h('div', {class: 'tools', 'data-key': 'tools'}, access.write && !editing && toggle(key, 'Edit', 'Edit', 'secondary edit'),
      toggle('source', 'View source', 'View formatted')),
    h('div', {class: 'part', 'data-key': 'text'}, note.text ? prose(key, note.text, Infinity, Infinity) : hint('The note is empty.')));
}
