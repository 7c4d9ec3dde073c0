// Erasing a message or a text of a task, after a confirmation.
import {h} from './dom.js';
import {access, button, buttons, discardButton, form} from './forms.js';
import {toggle, unfolded} from './parts.js';

export const ERASED = '[erased]';

// `requests` has the call for the button `one`, and may have one for `all`.
function eraser(label, requests) {
  const key = `erase ${JSON.stringify(requests.one)}`;
  const action = (_, pressed) => ({...requests[pressed], done: () => unfolded.delete(key)});
  if (!access.write) return false;
  if (!unfolded.has(key)) {
    const opener = toggle(key, 'Erase…', '', 'link erase');
    opener.ariaLabel = `Erase ${label}`;
    return opener;
  }
  return h('div', {class: 'confirm', role: 'group', 'aria-label': `Erase ${label}`}, form(key, {action},
    h('p', {}, h('strong', {}, `Erase ${label} for every member? This cannot be undone.`)),
    h('p', {}, 'Members will see that you erased it. Backups, exports and whatever members and their agents have ' +
      'already read cannot be recalled, so revoke a leaked secret anyway. Other texts may repeat it, and attachments stay. ' +
      'The command "coalition agent erase" covers both.'),
    buttons(discardButton(key, 'Keep it'), Boolean(requests.all) && button('Erase all texts of the task', 'all', 'secondary danger'),
      button('Erase this text', 'one', 'primary danger'))));
}

// `which` is the argument of the tool `erase` that names the text.
export const textEraser = (task, label, which) =>
  eraser(label, {one: {tool: 'erase', args: {task, ...which}}, all: {tool: 'erase', args: {task, all: true}}});
export const messageEraser = (index) => eraser('this message', {one: {tool: 'message_erase', args: {index}}});
