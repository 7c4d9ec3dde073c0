// Searches MkDocs' index with lunr. MkDocs' own script needs a worker and fetch, which browsers refuse for file://.
/* global lunr, manual */
const {pages, sections} = manual;
const MOST_RESULTS = 30;
const MOST_OF_ONE_PAGE = 2;
const EXCERPT = 240; // characters
const SEPARATOR = /[^\p{L}\p{N}_]+/u;

const wordsOf = (text) => text.toLowerCase().split(SEPARATOR).filter(Boolean);
const stemOf = (word) => lunr.stemmer(new lunr.Token(word)).toString();
const pageOf = (section) => section.location.split('#')[0];

// Words such as "how" and "the" count only if the query has no others.
function termsOf(query) {
  const words = wordsOf(query);
  const telling = words.filter((word) => lunr.stopWordFilter(new lunr.Token(word)));
  return [...new Set((telling.length ? telling : words).map(stemOf))];
}

// Indexing every word takes seconds. Words that are not in the query become one filler, which keeps each text's length.
function indexFor(terms) {
  const tokens = new Map();
  const tokenOf = (word) => {
    if (!tokens.has(word)) tokens.set(word, terms.find((term) => term[0] === word[0] && term === stemOf(word)) ?? '-');
    return tokens.get(word);
  };
  const builder = new lunr.Builder();
  builder.tokenizer = (text) => wordsOf(text).map(tokenOf);
  builder.field('title', {boost: 4});
  builder.field('page', {boost: 2});
  builder.field('text');
  sections.forEach((section, id) => {
    const fileName = pageOf(section).replace(/(\/index)?\.html$/, '').split('/').pop();
    builder.add({...section, id, page: `${pages[pageOf(section)].title} ${fileName}`});
  });
  return builder.build();
}

function search(terms) {
  const found = indexFor(terms).query((query) => terms.forEach((term) => query.term(term)));
  const ranked = found.map(({ref, score, matchData}) => {
    const share = Object.keys(matchData.metadata).length / terms.length;
    return {section: sections[ref], score: score * share ** 2 * pages[pageOf(sections[ref])].weight};
  }).sort((a, b) => b.score - a.score).map(({section}) => section);
  const counts = new Map();
  return ranked.filter((section) => {
    const page = pageOf(section);
    return counts.set(page, (counts.get(page) ?? 0) + 1).get(page) <= MOST_OF_ONE_PAGE;
  }).slice(0, MOST_RESULTS);
}

function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

// The text around the first match, with each match marked.
function excerpt(text, terms) {
  const matches = (part) => terms.includes(stemOf(part.toLowerCase()));
  const parts = text.replace(/ (?=[.,;:)](?: |$))/g, '').split(new RegExp(`(${SEPARATOR.source})`, 'u'));
  const start = Math.max(0, parts.findIndex(matches) - 16);
  const shown = start ? ['… '] : [];
  let length = 0;
  for (const part of parts.slice(start)) {
    if ((length += part.length) > EXCERPT) return [...shown, ' …'];
    shown.push(matches(part) ? element('mark', {}, part) : part);
  }
  return shown;
}

function result(section, terms) {
  const {title, index} = pages[pageOf(section)];
  const trail = [index, title].filter((name) => name && name !== section.title).join(' › ');
  return element('li', {}, element('a', {href: section.location}, section.title),
    element('div', {className: 'trail'}, trail), element('p', {}, ...excerpt(section.text, terms)));
}

const query = new URLSearchParams(location.search).get('q') ?? '';
document.getElementById('query').value = query;
document.title = `${query || 'Search'} - ${document.title}`;
if (query.trim()) {
  const terms = termsOf(query);
  const found = terms.length ? search(terms) : [];
  document.getElementById('results').append(...found.map((section) => result(section, terms)));
  document.getElementById('status').textContent = found.length ? `Best matches for “${query}”:` : `Nothing matches “${query}”.`;
}
