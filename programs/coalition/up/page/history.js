// Past commands and changes, oldest first: all of them, or those of one map, key or stream.
import {CoalitionError} from '/_coalition/client/index.js';
import {badge, button, displayText, exactText, h, hint, valueView} from './dom.js';
import {messageOf, problemView} from './problem.js';

/** @import {HistoryRecord, Organism, PastChange, Surface} from '/_coalition/client/index.js' */

const PAGE_RECORDS = 20;
const LISTED_KINDS = ['map', 'ordered', 'stream'];

/** A wide integer stays a string, which keeps all its digits. @param {Surface} surface @param {string} text */
function parseKey({key}, text) {
  if (/^(str|bytes|id|peer|[ui](64|128)|\[\d+\]u8)$/.test(key ?? '')) return text;
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** @param {PastChange} change @param {HistoryRecord} record */
function changeView({op, surface, key, value, version, attributed}, {origin}) {
  const parts = {put: [key, value], del: [key], item: [version, value], clear: [], retire: []}[op];
  const verb = {put: 'set', del: 'removed', item: 'item', clear: 'cleared', retire: 'retired'}[op];
  return h('li', {}, valueView(displayText(surface)), hint(verb),
    ...parts.flatMap((part, i) => [i > 0 && hint('='), valueView(displayText(part))]),
    origin === 'certified' && !attributed && hint('No receipt ties this to the command.'));
}

/** @param {string} label @param {unknown} value */
const fact = (label, value) => h('li', {}, hint(label), valueView(displayText(value)));

/** @param {HistoryRecord} record */
function recordView(record) {
  const {origin, command, commandHex, outcome} = record;
  const facts = origin === 'none' ? [] : [
    h('li', {}, hint('Sender'), h('code', {}, record.sender)),
    commandHex !== undefined ? fact('Bytes', commandHex) : exactText(record.arguments) !== '{}' && fact('Arguments', record.arguments),
    outcome === 'declined' ? fact('Reason', record.refusal) : record.answer !== null && fact('Answer', record.answer),
    record.repeat && h('li', {}, hint('A retry of an earlier command.')),
  ];
  return h('li', {},
    h('div', {class: 'line'}, h('h3', {}, origin === 'none' ? 'No command' : command ?? 'Unknown command'), hint(record.time),
      outcome === 'declined' && badge('critical', 'Refused'),
      origin === 'certified' ? badge('good', 'Verified') : badge('neutral', 'The host’s word')),
    h('ul', {}, ...facts, ...record.changes.map((change) => changeView(change, record))));
}

/** @param {import('./problem.js').Target} target @param {unknown} error */
function failureView(target, error) {
  const code = error instanceof CoalitionError ? error.code : '';
  if (code === 'notfound') {
    return [badge('neutral', 'No journal'), hint('No host keeps the history. In your own trial, run coalition up with --journal.')];
  }
  if (code !== 'refused') return problemView(target, error);
  return [badge('critical', 'You may not read the history'), valueView(messageOf(error)),
    h('p', {}, 'Ask the owner of a host that keeps a journal to run this:'),
    h('code', {class: 'command'}, `coalition host journal NODE ${target.client.peer} --component ${target.role}`)];
}

export class HistoryCard {
  #target;
  #surfaces;
  #choice;
  #key = h('input', {type: 'text', autocomplete: 'off', placeholder: 'All keys'});
  #keyField = h('label', {class: 'field', hidden: ''}, 'Key', this.#key);
  #list = h('ol', {class: 'records'});
  #status = h('div', {class: 'outcome', role: 'status'});
  #more = button('Show more', () => this.#showMore());
  /** @type {{options: object, after?: string, isBusy?: boolean}} */
  #search = {options: {}};

  /** @param {import('./problem.js').Target} target @param {Organism} organism */
  constructor(target, {surfaces}) {
    this.#target = target;
    this.#surfaces = surfaces.filter(({kind}) => LISTED_KINDS.includes(kind));
    this.#choice = h('select', {}, h('option', {}, 'All commands'), ...this.#surfaces.map(({name}) => h('option', {}, name)));
    this.#choice.addEventListener('change', () => this.#keyField.hidden = !this.#chosen()?.key);
    const form = h('form', {'aria-label': 'Search the history'}, h('label', {class: 'field'}, 'History of', this.#choice), this.#keyField,
      h('button', {type: 'submit'}, 'Show history'));
    form.addEventListener('submit', (event) => {
      event.preventDefault();
      this.#begin();
    });
    this.#more.hidden = true;
    this.element = h('div', {class: 'card', id: 'history', role: 'region', 'aria-label': 'History'}, form, this.#list, this.#status, this.#more);
  }

  /** @returns {Surface | undefined} */
  #chosen() {
    return this.#surfaces[this.#choice.selectedIndex - 1];
  }

  #begin() {
    const surface = this.#chosen(), text = this.#key.value;
    this.#search = {options: {surface: surface?.name, key: surface?.key && text !== '' ? parseKey(surface, text) : undefined}};
    this.#list.replaceChildren();
    this.#more.hidden = true;
    this.#showMore();
  }

  /** The rows and the cursor are taken together, so a failure can be retried without repeating a row. */
  async #showMore() {
    const search = this.#search;
    if (search.isBusy) return;
    search.isBusy = true;
    this.#status.replaceChildren(hint('Reading…'));
    const {rows, after, notice} = await this.#read(search).catch((error) => (
      {rows: [], after: search.after, notice: failureView(this.#target, error)}));
    if (search !== this.#search) return;
    Object.assign(search, {after, isBusy: false});
    this.#list.append(...rows);
    this.#status.replaceChildren(...notice);
    this.#more.hidden = this.#list.childElementCount === 0;
  }

  /** @param {{options: object, after?: string}} search */
  async #read({options, after}) {
    /** @type {HTMLElement[]} */
    const rows = [];
    const history = this.#target.client.history(this.#target.role, {...options, after, onGap: ({missing}) =>
      rows.push(h('li', {}, badge('warning', 'Gap'), hint(`About ${missing} commands, changes and reads are in no journal.`)))});
    for await (const record of history) {
      if (rows.push(recordView(record)) >= PAGE_RECORDS) return {rows, after: history.cursor, notice: []};
    }
    const end = rows.length === 0 && !after ? 'The host has no such record.' : 'The host has nothing newer.';
    return {rows, after: history.cursor,
      notice: [hint(history.behind > 0n ? 'The newest records are in no journal yet.' : end)]};
  }
}
