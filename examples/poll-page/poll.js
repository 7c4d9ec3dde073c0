// A page for ../poll.py. Serve it by adding `--site examples/poll-page` to `coalition up`.
import {CoalitionError, connect} from '/_coalition/client/index.js';

/** @typedef {import('/_coalition/client/index.js').Client} Client */

/** @param {string} selector @param {ParentNode} parent */
const find = (selector, parent = document) => /** @type {HTMLElement} */ (parent.querySelector(selector));
const buttons = [...document.querySelectorAll('button')];
/** A u64 arrives as a bigint. @type {Map<string, bigint>} */
const votes = new Map();

/** @param {string} text */
function showState(text, verified = false) {
  find('#mark').textContent = text;
  document.body.classList.toggle('verified', verified);
}

function showVotes() {
  const counts = buttons.map((button) => Number(votes.get(button.value) ?? 0));
  const total = counts.reduce((sum, count) => sum + count);
  document.querySelectorAll('li').forEach((row, i) => {
    find('meter', row).setAttribute('value', String(total && counts[i] / total));
    find('span', row).textContent = counts[i] === 1 ? '1 vote' : `${counts[i]} votes`;
  });
}

/** Pressing again after a timeout is safe, because the poll counts each key once. @param {Client} client @param {string} option */
async function vote(client, option) {
  const answer = find('#answer'); // always set textContent: a refusal is somebody else's text
  answer.textContent = 'Sending…';
  try {
    await client.call('poll', 'vote', {option});
    answer.textContent = `You voted for ${option}.`;
  } catch (error) {
    if (!(error instanceof CoalitionError)) throw error;
    answer.textContent = error.code === 'not_admitted' ? `Ask the poll’s owners to admit your key, ${client.peer}` : error.message;
  }
}

async function main() {
  const client = await connect({handshake: '/_coalition/handshake.json'});
  for (const button of buttons) {
    button.addEventListener('click', () => vote(client, button.value));
    button.disabled = false;
  }
  for await (const event of client.watch('poll', 'votes')) {
    if (event.type === 'set') votes.set(event.key, event.value);
    if (event.type === 'remove') votes.delete(event.key);
    if (event.type === 'current') showState('✓ Verified', true);
    if (event.type === 'stale') showState('May be out of date');
    else showVotes();
  }
}

main().catch((error) => showState(error.message));
