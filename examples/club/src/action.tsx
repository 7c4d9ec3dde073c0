// Runs a request, and shows how it failed.
import {CoalitionError} from 'coalition-client';
import {useState} from 'react';

/** `retry` is present while the outcome of a command is unknown. */
export interface Action { busy: boolean; error?: Error; retry?: () => void }

export async function attempt<T>(request: () => Promise<T>, then: (result: T) => unknown, report: (state: Action) => void) {
  report({busy: true});
  try {
    await then(await request());
    report({busy: false});
  } catch (error) {
    // A new call could act a second time. The error's `retry` sends the same command, which acts at most once.
    const again = error instanceof CoalitionError && error.retry as (() => Promise<T>) | undefined;
    report({busy: false, error: error as Error, retry: again ? () => attempt(again, then, report) : undefined});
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

export function Failure({action: {error, retry}, onDismiss}: {action: Action; onDismiss?: () => void}) {
  if (!error) return null;
  const {words, applied} = error as Partial<CoalitionError>;
  if (applied === 'yes') return <p className="muted">It is saved, and appears when the hosts answer again.</p>;
  return (
    <div className={retry ? 'notice' : 'notice error'} role="alert">
      <p>{retry ? 'No answer came, so this may have been saved. Trying again will not save it twice.' : words ?? error.message}</p>
      {retry ? <button type="button" onClick={retry}>Try again</button> : onDismiss && <button type="button" onClick={onDismiss}>Dismiss</button>}
    </div>
  );
}
