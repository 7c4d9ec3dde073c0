// The offline page. tools/verifier puts verify.mjs before this file, in one script.
/* global verify, INPUT_MAX */

const form = document.querySelector('form');
const result = document.querySelector('#result');
let edits = 0;

function element(tag, ...children) {
  const made = document.createElement(tag);
  made.append(...children.filter((child) => (child ?? false) !== false));
  return made;
}

// Invisible and direction-changing characters could make a certified text read as another.
function visible(text) {
  return text.replace(/(?![\n\t]|\r\n)[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu,
    (c) => `\\u{${c.codePointAt(0).toString(16)}}`);
}

function render(value) {
  if (value === null) return element('i', 'none');
  if (value === '' || (Array.isArray(value) && value.length === 0)) return element('i', 'empty');
  if (Array.isArray(value)) return element('ol', ...value.map((item) => element('li', render(item))));
  if (typeof value !== 'object') return element('bdi', visible(String(value)));
  return element('dl', ...Object.entries(value).flatMap(([name, field]) =>
    [element('dt', visible(name)), element('dd', render(field))]));
}

function renderItem({present, newer_layout: newer, ...fields}) {
  return element('section', render(fields), present ? '' : element('p', 'This key had no value.'),
    newer && element('p', 'This record is verified, but has a newer layout than a proof can name. Fields that were added '
      + 'later are left out, and may change its meaning. A key or value with a new variant is shown as hex.'));
}

function renderRange({lower, higher}) {
  return element('section', element('h3', 'Nothing is left out'),
    element('p', 'The map has no other records between these two keys. Check that they enclose the keys you asked about.'),
    element('dl',
      element('dt', 'next lower key'), element('dd', lower === undefined ? element('i', 'there is no lower key') : render(lower)),
      element('dt', 'next higher key'), element('dd', higher === undefined ? element('i', 'there is no higher key') : render(higher))));
}

function renderAnswer({caller, versions, query_hex: query, answer_hex: answer, refusal}) {
  if (versions) return element('section', render(Object.fromEntries(versions.map(({surface, id, version}) => [surface ?? id, `version ${version}`]))));
  return element('section', render({caller, query, ...refusal === undefined ? {answer} : {refusal}}),
    element('p', 'A trust file cannot name queries or decode answers, so they are shown as hex. To read them, run ',
      element('code', 'coalition check proof PROOF --trust HANDSHAKE --expect PIN'), '.'));
}

function renderReceipt({sender, command_hex: command, answer_hex: answer, refusal}) {
  return element('section', render({sender, command, ...refusal === undefined ? {answer} : {refusal}}),
    element('p', 'A trust file cannot name commands or decode answers, so they are shown as hex. To read them, run ',
      element('code', 'coalition check proof PROOF --trust HANDSHAKE --expect PIN'), '.'));
}

function summary({items, range, answer, receipt}) {
  if (receipt) return `The hosts certified that this command was ${receipt.refusal === undefined ? 'accepted' : 'refused'}. Check that it is the command you mean.`;
  if (answer?.versions) return 'The hosts certified that the collections had these versions at one moment.';
  if (answer) return `The hosts certified this ${answer.refusal === undefined ? 'answer to' : 'refusal of'} a query. Check that it is the query you mean.`;
  if (range) return `The hosts certified ${items.length} record${items.length === 1 ? '' : 's'} in this range. The map may have changed since.`;
  return items.length > 0
    ? 'The hosts certified the record below. Check that it is the one you asked about. It may have changed since.'
    : 'The signatures are valid, but this proof contains no record.';
}

function show(verdict) {
  result.className = verdict.valid ? 'valid' : 'refused';
  if (!verdict.valid) {
    const reason = visible(verdict.reason);
    result.replaceChildren(element('h2', 'Not verified'), element('p', `${reason[0].toUpperCase()}${reason.slice(1)}.`));
    return;
  }
  result.replaceChildren(
    element('h2', 'Verified'),
    element('p', summary(verdict)),
    ...verdict.range ? [renderRange(verdict.range)] : [],
    ...verdict.answer ? [renderAnswer(verdict.answer)] : [],
    ...verdict.receipt ? [renderReceipt(verdict.receipt)] : [],
    ...verdict.items.map(renderItem),
    element('h3', 'Certificate'),
    render({
      coalition: verdict.coalition,
      source: verdict.receipt ? verdict.component
        : verdict.answer ? `${verdict.component}, entry ${verdict.answer.entry}` : `${verdict.component}:${verdict.surface}, version ${verdict.version}`,
      'signed at': verdict.time_ms ? new Date(Number(verdict.time_ms)).toUTCString() : 'not stated',
      'signed by': verdict.signers,
    }));
}

async function check() {
  const read = (input) => input.files[0].slice(0, INPUT_MAX + 1).arrayBuffer();
  const code = Uint8Array.from(atob(document.querySelector('#wasm').textContent), (c) => c.charCodeAt(0));
  return verify({proof: await read(form.proof), trust: await read(form.trust), fingerprint: form.fingerprint.value,
    module: await WebAssembly.compile(code)});
}

// A verdict must never stand beside other inputs than its own.
form.addEventListener('input', () => {
  edits++;
  result.replaceChildren();
});

form.addEventListener('submit', async (event) => {
  event.preventDefault();
  const before = edits;
  const verdict = await check().catch((error) => ({valid: false, reason: `choose the files again (${error.message})`}));
  if (edits === before) show(verdict);
});
