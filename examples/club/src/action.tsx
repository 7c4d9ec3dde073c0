// Runs a request, and shows how it failed.
import type {CoalitionError} from 'coalition-client';
import {useState} from 'react';

/** `retry` is present while the outcome of a command is unknown. */
export interface Action { busy: boolean; error?: CoalitionError; retry?: () => void }

export async function attempt<T>(request: () => Promise<T>, then: (result: T) => unknown, report: (state: Action) => void) {
  report({busy: true});
  try {
    await then(await request());
    report({busy: false});
  } catch (thrown) {
    const error = thrown as CoalitionError;
    // A new call could act a second time. The error's `retry` sends the same command, which acts at most once.
    const again = error.retry as (() => Promise<T>) | undefined;
    report({busy: false, error, retry: again && (() => attempt(again, then, report))});
  }
}

/** For one button. It ignores clicks while it is busy, since a disabled button would lose the keyboard's focus. */
export function useAction() {
  const [state, setState] = useState<Action>({busy: false});
  function run<T>(request: () => Promise<T>, then: (result: T) => unknown = () => {}) {
    if (!state.busy) attempt(request, then, setState);
  }
  return {...state, run};
}

const reveal = (element: HTMLElement | null) => element?.scrollIntoView({block: 'nearest'});

export function Failure({action: {error, retry}, onDismiss}: {action: Action; onDismiss?: () => void}) {
  if (!error) return null;
  if (error.applied === 'yes') return <p className="muted">It is saved, and appears when the hosts answer again.</p>;
  return (
    <div ref={reveal} className={retry ? 'notice' : 'notice error'} role="alert">
      <p>{retry ? 'No answer came, so this may have been saved. Trying again will not save it twice.' : error.words ?? error.message}</p>
      {retry ? <button type="button" onClick={retry}>Try again</button> : onDismiss && <button type="button" onClick={onDismiss}>Dismiss</button>}
    </div>
  );
}
