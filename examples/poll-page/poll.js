// A page for ../poll.py. Serve it by adding `--site examples/poll-page` to `coalition up`.
import {CoalitionError, connect} from '/_coalition/client/index.js';

/** @typedef {import('/_coalition/client/index.js').Client} Client */

/** @param {string} selector @param {ParentNode} parent */
const find = (selector, parent = document) => /** @type {HTMLElement} */ (parent.querySelector(selector));
const buttons = [...document.querySelectorAll('button')];

/** @param {string} text */
function showState(text, verified = false) {
  find('#mark').textContent = text;
  document.body.classList.toggle('verified', verified);
}

/** @param {readonly {key: string, value: bigint}[]} votes a u64 arrives as a bigint */
function showVotes(votes) {
  const counts = buttons.map((button) => Number(votes.find(({key}) => key === button.value)?.value ?? 0));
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
  const live = client.live('poll', {votes: {}});
  live.subscribe(() => {
    const {state, data, error} = live.snapshot();
    if (data) showVotes(data.votes);
    if (state === 'current') showState('✓ Verified', true);
    else showState(state === 'stale' ? 'May be out of date' : error?.message ?? '');
  });
}

main().catch((error) => showState(error.message));
