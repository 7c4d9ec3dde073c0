import {type ReactNode, useId, useLayoutEffect, useRef} from 'react';

/** The browser keeps the focus inside, closes it on Escape, and then returns the focus. */
export function Dialog({title, onClose, children}: {title: ReactNode; onClose: () => void; children: ReactNode}) {
  const dialog = useRef<HTMLDialogElement>(null);
  const heading = useId();
  useLayoutEffect(() => {
    const element = dialog.current!;
    element.showModal();
    return () => element.close();
  }, []);
  return (
    <dialog ref={dialog} className="card" aria-labelledby={heading} onClose={(event) => event.currentTarget.open || onClose()}>
      <header>
        <h2 id={heading}>{title}</h2>
        <button className="quiet" onClick={onClose}>Close</button>
      </header>
      {children}
    </dialog>
  );
}
