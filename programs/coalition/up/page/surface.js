// One map or stream, kept up to date. It is marked as verified only while the client says that it is current.
import {badge, h, hint, quote} from './dom.js';
import {problemView} from './problem.js';
import {Table} from './table.js';

const DRAW_MS = 100;
const WATCHED_KINDS = ['map', 'ordered', 'stream'];

export class SurfaceCard {
  #table;
  #mark = h('span', {role: 'status'});
  #notice = h('div', {class: 'items'});
  #empty = hint('Empty.');
  #gap = h('div', {class: 'items'});
  #isCurrent = false;
  /** @type {number | undefined} */
  #timer;

  /**
   * @param {import('./problem.js').Target} target
   * @param {import('/_coalition/client/index.js').Surface} surface
   */
  constructor(target, {name, kind, about}) {
    this.#table = new Table(name, kind === 'stream');
    this.element = h('article', {class: 'card', 'aria-label': name},
      h('div', {class: 'line'}, h('h3', {}, name), hint(kind === 'ordered' ? 'ordered map' : kind), this.#mark), quote(about),
      this.#notice, this.#empty, ...this.#table.elements, this.#gap);
    if (!WATCHED_KINDS.includes(kind)) {
      this.#setState('neutral', 'Not shown', hint('This page shows only maps and streams. Use the command coalition collection.'));
      return;
    }
    this.#setState('neutral', 'Loading');
    this.#follow(target, name, kind === 'stream').catch((error) => problemView(target, error))
      .then((notice) => this.#setState('critical', 'Stopped', ...notice ?? []));
  }

  /** @param {import('./problem.js').Target} target @param {string} name @param {boolean} isStream */
  async #follow({client, role}, name, isStream) {
    for await (const event of client.watch(role, name, isStream ? {from: 'oldest'} : {})) {
      this.#apply(event);
      this.#timer ??= window.setTimeout(() => this.#draw(), DRAW_MS);
    }
  }

  /** @param {import('/_coalition/client/index.js').WatchEvent} event */
  #apply(event) {
    switch (event.type) {
      case 'set': return this.#table.set(event.key, event.value);
      case 'remove': return this.#table.remove(event.key);
      case 'item': return this.#table.set(event.index, event.value);
      case 'gap': return this.#gap.replaceChildren(hint(`Items ${event.first} to ${event.last} are missing. The hosts say that they no longer have them.`));
      case 'current': return this.#setState('good', 'Verified');
      case 'stale': return this.#setState('warning', 'May be out of date',
        hint('No host serves this now. The page keeps trying.'), hint(event.message));
    }
  }

  /** @param {Parameters<typeof badge>[0]} level @param {string} text @param {HTMLElement[]} notice */
  #setState(level, text, ...notice) {
    this.#isCurrent = level === 'good';
    this.element.classList.toggle('unverified', !this.#isCurrent);
    if (this.#mark.textContent !== text) this.#mark.replaceChildren(badge(level, text));
    this.#notice.replaceChildren(...notice);
    this.#draw(); // the mark must never stand beside older rows
  }

  #draw() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#empty.hidden = !this.#isCurrent || this.#table.size > 0;
    this.#table.draw();
  }
}
