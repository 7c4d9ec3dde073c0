import {StrictMode} from 'react';
import {createRoot} from 'react-dom/client';

import {App} from './App';
import {open} from './club';
import {Header, Waiting} from './Status';

const root = createRoot(document.getElementById('root')!);
root.render(<><Header state="loading"/><Waiting state="loading"/></>);
// A link that is pasted into an open tab changes only the fragment, which loads nothing.
addEventListener('hashchange', () => location.reload());

open().then(
  (connection) => root.render(<StrictMode><App connection={connection}/></StrictMode>),
  (error: Error) => {
    const state = error.cause === 'outdated' ? 'outdated' : 'failed';
    root.render(<><Header state={state}/><Waiting state={state} error={error}/></>);
  });
