// A tab that only watches. It reports each connection and each event to its server, in the path of a request.
import {connect} from 'coalition-client';

/** @param {string} what */
const report = (what) => fetch(`/report/${location.search.slice(1)}/${what}`, {method: 'POST'});

window.WebSocket = class extends WebSocket {
  /** @param {string | URL} url */
  constructor(url) {
    super(url);
    report('connection');
  }
};
// Headless Chromium starts with only one tab, so that opens the others, which its fragment names.
for (const other of location.hash.slice(1).split(',').filter(Boolean)) open(`?${other}`, '_blank', 'noopener');
const client = await connect({handshake: 'site', timeoutMs: 120000});
report(`peer-${client.peer}`);
for await (const {type} of client.watch('poll', 'notes')) report(type);
