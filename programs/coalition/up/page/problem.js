// What a visitor is told about an error of the client.
import {CoalitionError} from '/_coalition/client/index.js';
import {badge, h, hint, valueView} from './dom.js';

/** @typedef {{client: import('/_coalition/client/index.js').Client, role: string}} Target */

/** @param {unknown} error */
export const messageOf = (error) => error instanceof Error ? error.message : String(error);

/** A role is somebody else's text, so only a plain one goes into a command. @param {Target} target */
function admission({client, role}) {
  const command = `coalition writers NODE --component ${/^\w[\w.-]*$/.test(role) ? role : 'ROLE'} --admit ${client.peer}`;
  return [
    h('p', {}, 'Ask the organism’s owners to admit your key, and then reload this page. If it has a list of writers, one owner runs this, and the others agree:'),
    h('code', {class: 'command'}, command),
    hint('In your own trial, add that peer id to the acl in the organism’s file, or remove the acl. Then run coalition up with a new --dir.'),
  ];
}

/** @param {Target} target @param {unknown} error */
export function problemView(target, error) {
  const code = error instanceof CoalitionError ? error.code : '';
  const message = valueView(messageOf(error));
  if (code === 'not_admitted') return [badge('critical', 'You are not admitted'), message, ...admission(target)];
  return [badge('critical', code === 'refused' ? 'Refused' : 'Failed'), message];
}
