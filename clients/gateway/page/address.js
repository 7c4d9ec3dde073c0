// The place in the address, so that every view and filter can be bookmarked.
import {h} from './dom.js';

// It holds view, the FILTERS, state, archive, after (the cursors of the pages so far), task, note, history, mail and read.
export const place = () => Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
export const href = (changes) =>
  `#${new URLSearchParams(Object.entries({...place(), ...'task' in changes && {history: '', note: ''}, ...changes})
    .filter(([, value]) => value))}`;
export const link = (changes, attributes, ...children) => h('a', {href: href(changes), ...attributes}, ...children);

export const FILTERS = ['tag', 'query', 'parent', 'assignee', 'priority', 'repository'];
export const UNFILTERED = Object.fromEntries([...FILTERS, 'archive'].map((key) => [key, '']));
export const isFiltered = (at = place()) => FILTERS.some((key) => at[key]);
export const toList = (changes) => ({after: '', task: '', ...changes});

// The part of a place that decides which rows are shown.
export const listOf = (at) => JSON.stringify(['view', 'state', 'after', 'archive', ...FILTERS].map((key) => at[key]));
