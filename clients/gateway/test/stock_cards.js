// Verifies agent cards with the official A2A SDK. Standard input is a JSON list of [card, JWK].
const assert = require('node:assert');
const { readFileSync } = require('node:fs');
const { verifyAgentCardSignature } = require('@a2a-js/sdk');

console.debug = () => {}; // the SDK logs each signature that it refuses

async function main() {
  for (const [card, key] of JSON.parse(readFileSync(0, 'utf8'))) {
    const verify = verifyAgentCardSignature(() => Promise.resolve(key));
    await verify(card);
    await Promise.all(card.signatures.map(signature => verify({ ...card, signatures: [signature] })));
    await assert.rejects(verify({ ...card, name: 'another' }));
  }
}

main();
