// Prints a stream's items with the npm package: follower.mjs HANDSHAKE ROLE.
import {connect} from 'coalition-client';

const [handshake, role] = process.argv.slice(2);
const client = await connect({handshake});
for await (const event of client.watch(role, 'names')) {
  if (event.type === 'item' && event.verified) console.log(event.value);
  else if (event.type === 'stale') console.log(`# ${event.message}`);
  else if (event.type !== 'current') console.log(event);
}
