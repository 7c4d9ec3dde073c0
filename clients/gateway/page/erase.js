// Erasing one text of a task, after a confirmation.
import {h} from './dom.js';
import {access, button, buttons, discardButton, form} from './forms.js';
import {toggle, unfolded} from './parts.js';

export const ERASED = '[erased]';

// `which` is the argument of the tool `erase` that names the text.
export function eraser(task, label, which) {
  const key = `${task} erase ${JSON.stringify(which)}`;
  const action = (_, pressed) => ({tool: 'erase', args: {task, ...pressed === 'all' ? {all: true} : which},
    done: () => unfolded.delete(key)});
  if (!access.write) return false;
  if (!unfolded.has(key)) {
    const opener = toggle(key, 'Erase…', '', 'link erase');
    opener.ariaLabel = `Erase ${label}`;
    return opener;
  }
  return h('div', {class: 'confirm', role: 'group', 'aria-label': `Erase ${label}`}, form(key, {action},
    h('p', {}, h('strong', {}, `Erase ${label} for every member? This cannot be undone.`)),
    h('p', {}, 'The history will show that you erased it. Backups, exports and whatever members and their agents have ' +
      'already read cannot be recalled, so revoke a leaked secret anyway. Earlier versions and comments may repeat it.'),
    buttons(discardButton(key, 'Keep it'), button('Erase all texts of the task', 'all', 'secondary danger'),
      button('Erase this text', 'one', 'primary danger'))));
}
