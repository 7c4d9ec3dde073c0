// DOM nodes from the Markdown trees of markdown.h. No text is ever parsed as HTML.
import {ask} from './api.js';
import {h} from './dom.js';

let trees = new Map(); // by text; null if the server could not parse it

// Fetches the trees of the texts that are about to be shown, and forgets all others.
export async function parse(texts, signal) {
  const wanted = new Set(texts.filter((text) => text && typeof text === 'string'));
  await Promise.all([...wanted].filter((text) => !trees.has(text)).map(async (text) => {
    const {tree, error} = await ask('markdown', {text}, signal);
    if (!error) trees.set(text, tree);
  }));
  if (!signal.aborted) trees = new Map([...trees].filter(([text]) => wanted.has(text)));
}

function build(node) {
  if (typeof node === 'string') return node;
  const [tag, attributes, ...children] = node;
  const element = h(tag, attributes);
  if (tag === 'a') Object.assign(element, {target: '_blank', rel: 'noopener noreferrer', title: attributes.href});
  for (const child of children) element.append(build(child));
  return element;
}

// Undefined if the text has no tree.
export const markdown = (text) => trees.get(text) ? build(trees.get(text)) : undefined;
