// DOM nodes from the Markdown trees of markdown.h. No text is ever parsed as HTML.
import {link} from './address.js';
import {ask} from './api.js';
import {external} from './code.js';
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

const MENTION = /((?<![\w/-])t-(?:[0-9a-f]{2}){4,32}(?![\w-])|(?<![\w&#/])#[1-9]\d{0,6}(?!\w))/;

const mentions = (text, issues) => text.split(MENTION).map((part, i) => {
  if (i % 2 === 0) return part;
  if (part.startsWith('t-')) return link({task: part}, {}, part);
  return issues ? external(issues + part.slice(1), part) : part;
});

function build(node, issues, isLiteral) {
  if (typeof node === 'string') return isLiteral ? [node] : mentions(node, issues);
  const [tag, attributes, ...children] = node;
  const element = h(tag, attributes);
  if (tag === 'a') Object.assign(element, {target: '_blank', rel: 'noopener noreferrer', title: attributes.href});
  for (const child of children) {
    element.append(...build(child, tag === 'code' ? undefined : issues, isLiteral || tag === 'a' || tag === 'pre'));
  }
  return [element];
}

// Undefined if the text has no tree. Task ids become links, and so does `#12` if `issues` says where to.
export const markdown = (text, issues) => trees.get(text) ? build(trees.get(text), issues)[0] : undefined;
