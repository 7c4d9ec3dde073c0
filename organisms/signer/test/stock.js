// Other people's libraries judge our signatures: node stock.js CHECK ARGUMENT...
const assert = require('node:assert');

const checks = {
  // drand-client verifies each round that it fetches under the pinned key.
  async drand(url, chainHash, publicKey) {
    const { HttpCachingChain, HttpChainClient, fetchBeacon } = require('drand-client');
    // On a busy machine a pairing takes longer than the server keeps an idle connection.
    const pooled = fetch;
    globalThis.fetch = (to, init) => pooled(to, { ...init, headers: { ...init?.headers, connection: 'close' } });
    const options = { disableBeaconVerification: false, noCache: true, chainVerificationParams: { chainHash, publicKey } };
    const client = new HttpChainClient(new HttpCachingChain(`${url}/${chainHash}`, options), options);
    assert.equal((await fetchBeacon(client, 7)).round, 7);
    console.log((await fetchBeacon(client)).round);
  },

  async transaction(key, unsigned, signature) {
    const { Transaction, computeAddress } = require('ethers/transaction');
    const transaction = Transaction.from('0x' + unsigned);
    transaction.signature = '0x' + signature;
    assert.equal(Transaction.from(transaction.serialized).from, computeAddress('0x' + key));
  },

  async bip340(key, message, signature) {
    assert(require('@noble/curves/secp256k1').schnorr.verify(signature, message, key.slice(2)));
  },

  async validator(key, root, signature) {
    const { bls12_381: bls } = require('@noble/curves/bls12-381');
    assert(bls.verify(signature, root, key, { DST: 'BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_' }));
  },
};

checks[process.argv[2]](...process.argv.slice(3));
