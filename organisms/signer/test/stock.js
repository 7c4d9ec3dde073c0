// Other people's libraries judge our signatures: node stock.js CHECK ARGUMENT...
const assert = require('node:assert');

const bytes = (hex) => Buffer.from(hex, 'hex');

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
    assert(require('@noble/curves/secp256k1.js').schnorr.verify(bytes(signature), bytes(message), bytes(key.slice(2))));
  },

  async validator(key, root, signature) {
    const bls = require('@noble/curves/bls12-381.js').bls12_381.longSignatures;
    assert(bls.verify(bytes(signature), bls.hash(bytes(root), 'BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_'), bytes(key)));
  },

  // Opens a file that is sealed to one image under the secret key 1, by docs/spec/signer.md.
  async unseal(path) {
    const { bls12_381: bls } = require('@noble/curves/bls12-381.js');
    const { blake3 } = require('@noble/hashes/blake3.js');
    const length = (part) => Buffer.from(BigUint64Array.of(BigInt(part.length)).buffer);
    const tagged = (tag, part) => blake3(Buffer.concat([Buffer.from(tag + '|\x01'), part].flatMap((p) => [length(p), p])));
    const file = Buffer.from(require('node:fs').readFileSync(path, 'ascii').replace(/^.*/, ''), 'base64');
    const imageAt = 1 + file[0] + 1 + 96 + 1, boxAt = imageAt + 3 * 48 + 2, bodyAt = boxAt + 128;
    const identity = Buffer.concat([file.subarray(imageAt, imageAt + 3 * 48), Buffer.of(0)]);
    const signature = bls.G1.hashToCurve(identity, { DST: 'COALITION-IMAGE-KEY-V1_BLS12381G1_XMD:SHA-256_SSWU_RO_' });
    const value = bls.pairing(signature, bls.G2.Point.fromBytes(file.subarray(boxAt, boxAt + 96)));
    const numbers = ['c0', 'c1', 'c2'].flatMap((c) => [value.c0[c], value.c1[c]]).flatMap((x) => [x.c0, x.c1]);
    const mask = tagged('ibe-mask', Buffer.concat(numbers.map((x) => bls.fields.Fp.toBytes(x))));
    const key = tagged('image-key-file', mask.map((b, i) => b ^ file[boxAt + 96 + i]));
    const cipher = require('node:crypto').createDecipheriv('chacha20-poly1305', key, Buffer.alloc(12), { authTagLength: 16 });
    cipher.setAAD(file.subarray(0, bodyAt)).setAuthTag(file.subarray(-16));
    console.log(cipher.update(file.subarray(bodyAt + 1, -16)) + cipher.final());
  },
};

checks[process.argv[2]](...process.argv.slice(3));
