// BLS for beacon_bed.py, by a library that the product does not use. It answers each line:
// "SECRET" with the public key, "SECRET MESSAGE" with the signature. Secrets are small numbers.
const { bls12_381: bls } = require('@noble/curves/bls12-381.js');

const DST = 'BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_';
const COMPRESSED = 1n << 383n;
const GREATER_Y = 1n << 381n;

// toHex() would check the subgroup, which takes seconds for a committee.
function publicKey(secret) {
  const { x, y } = bls.G1.Point.BASE.multiplyUnsafe(secret).toAffine();
  return (x | COMPRESSED | (2n * y > bls.fields.Fp.ORDER ? GREATER_Y : 0n)).toString(16);
}

function signature(secret, message) {
  return bls.G2.hashToCurve(Buffer.from(message, 'hex'), { DST }).multiplyUnsafe(secret).toHex();
}

require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const [secret, message] = line.split(' ');
  console.log(message ? signature(BigInt(secret), message) : publicKey(BigInt(secret)));
});
