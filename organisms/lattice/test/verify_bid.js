// Judges builders' submissions as a MEV-Boost relay does, with a BLS library that the product does not use.
//
//   node verify_bid.js FORK_VERSION
//
// Answers each line {message, signature} with true or false.
'use strict';

const {createHash} = require('crypto');
const {bls12_381: bls} = require('@noble/curves/bls12-381.js');

const CHUNK = 32;
const DOMAIN_BUILDER = '0x00000001';
const DST = 'BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_';
const BID_TRACE = ['slot', 'parent_hash', 'block_hash', 'builder_pubkey', 'proposer_pubkey', 'proposer_fee_recipient',
  'gas_limit', 'gas_used', 'value'];

// The SSZ bytes of 0x-hex, or of a decimal number.
function bytes(text) {
  if (text.startsWith('0x')) return Buffer.from(text.slice(2), 'hex');
  return Buffer.from(BigInt(text).toString(16).padStart(2 * CHUNK, '0'), 'hex').reverse();
}

function merkleize(data) {
  const padded = Buffer.concat([data], Math.max(CHUNK, 2 ** Math.ceil(Math.log2(data.length))));
  const half = padded.length / 2;
  if (padded.length === CHUNK) return padded;
  return createHash('sha256').update(merkleize(padded.subarray(0, half))).update(merkleize(padded.subarray(half))).digest();
}

const container = fields => merkleize(Buffer.concat(fields.map(merkleize)));
const domain = Buffer.concat([bytes(DOMAIN_BUILDER), container([bytes(process.argv[2]), Buffer.alloc(CHUNK)])], CHUNK);

require('readline').createInterface({input: process.stdin}).on('line', line => {
  const {message, signature} = JSON.parse(line);
  const root = container([container(BID_TRACE.map(name => bytes(message[name]))), domain]);
  console.log(JSON.stringify(bls.longSignatures.verify(bytes(signature), bls.longSignatures.hash(root, DST), bytes(message.builder_pubkey))));
});
