import {readFileSync} from 'node:fs';

// Each build is pinned to the handshake that it was made with, so it never runs with other hosts or calls.
const handshake = JSON.parse(readFileSync('public/site/handshake.json', 'utf8'));

export default {
  define: {PIN: JSON.stringify(handshake.pin)},
  server: {strictPort: true}, // the hosts accept only the listed origin
};
