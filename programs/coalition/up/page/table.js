// The rows of one surface. All are kept, but only a page of them is drawn, so a large map stays quick.
import {button, displayText, exactText, h, valueView} from './dom.js';

/** @typedef {{key: unknown, keyText: string, valueText: string, element?: HTMLElement}} Row */

const PAGE_ROWS = 20;
const STREAM_ROWS = 1000;
const collator = new Intl.Collator('en', {numeric: true});

/** @param {unknown} key @returns {key is number | bigint} */
const isNumber = (key) => typeof key === 'number' || typeof key === 'bigint';

/** @param {Row} a @param {Row} b */
function byKey(a, b) {
  if (isNumber(a.key) && isNumber(b.key)) return a.key < b.key ? -1 : 1;
  return collator.compare(a.keyText, b.keyText);
}

/** @param {Row} row */
const elementOf = (row) => row.element ??=
  h('tr', {}, h('th', {scope: 'row'}, valueView(row.keyText)), h('td', {}, valueView(row.valueText)));

export class Table {
  /** A map's are in the order of their keys while `#sorted`; a stream's are oldest first. @type {Map<string, Row>} */
  #rows = new Map();
  #sorted = true;
  #page = 0;
  #isStream;
  #filter;
  #table;
  #body = h('tbody', {});
  #count = h('span', {class: 'hint'});
  #previous = button('Previous', () => this.#turnTo(this.#page - 1));
  #next = button('Next', () => this.#turnTo(this.#page + 1));
  #pager = h('div', {class: 'line'}, this.#count, this.#previous, this.#next);

  /** @param {string} name @param {boolean} isStream */
  constructor(name, isStream) {
    const headings = (isStream ? ['Index', 'Item'] : ['Key', 'Value']).map((text) => h('th', {scope: 'col'}, text));
    this.#isStream = isStream;
    this.#filter = h('input', {type: 'search', placeholder: 'Filter', 'aria-label': `Filter ${name}`});
    this.#filter.addEventListener('input', () => this.#turnTo(0));
    this.#table = h('table', {'aria-label': name, class: isStream ? 'stream' : 'map'},
      h('thead', {}, h('tr', {}, ...headings)), this.#body);
    this.elements = [this.#filter, this.#table, this.#pager];
  }

  get size() {
    return this.#rows.size;
  }

  /** @param {unknown} key @param {unknown} value */
  set(key, value) {
    const id = exactText(key);
    this.#sorted &&= this.#rows.has(id);
    this.#rows.set(id, {key, keyText: displayText(key), valueText: displayText(value)});
    if (this.#isStream && this.size > STREAM_ROWS) {
      const [oldest] = this.#rows.keys();
      this.#rows.delete(oldest);
    }
  }

  /** @param {unknown} key */
  remove(key) {
    this.#rows.delete(exactText(key));
  }

  draw() {
    const rows = this.#matching();
    const lastPage = Math.max(0, Math.ceil(rows.length / PAGE_ROWS) - 1);
    this.#page = Math.max(0, Math.min(this.#page, lastPage));
    const start = this.#page * PAGE_ROWS;
    const shown = rows.slice(start, start + PAGE_ROWS);
    const [first, last, all] = [start + 1, start + shown.length, rows.length].map((n) => n.toLocaleString('en'));
    this.#show(shown.map(elementOf));
    this.#count.textContent = rows.length > 0 ? `${first} to ${last} of ${all}` : 'Nothing matches.';
    // A disabled button would lose the focus.
    this.#previous.ariaDisabled = String(this.#page === 0);
    this.#next.ariaDisabled = String(this.#page === lastPage);
    this.#table.hidden = rows.length === 0;
    this.#filter.hidden = this.#pager.hidden = this.size <= PAGE_ROWS && !this.#filter.value;
  }

  /** @param {number} page */
  #turnTo(page) {
    this.#page = page;
    this.draw();
  }

  #matching() {
    if (!this.#sorted && !this.#isStream) this.#rows = new Map([...this.#rows].sort((a, b) => byKey(a[1], b[1])));
    this.#sorted = true;
    const rows = [...this.#rows.values()];
    if (this.#isStream) rows.reverse();
    const wanted = this.#filter.value.toLowerCase();
    return wanted ? rows.filter((row) => `${row.keyText}\n${row.valueText}`.toLowerCase().includes(wanted)) : rows;
  }

  /** An unchanged row stays in place, with its focus and selection. @param {Element[]} wanted */
  #show(wanted) {
    for (const old of [...this.#body.children]) {
      if (!wanted.includes(old)) old.remove();
    }
    wanted.forEach((row, i) => {
      if (this.#body.children[i] !== row) this.#body.insertBefore(row, this.#body.children[i] ?? null);
    });
  }
}
