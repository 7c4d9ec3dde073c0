// A validator's part of the builder API, with Lodestar's SSZ types and a BLS library that the product does not use. Each line of
// input is [function, ...arguments] as JSON, and is answered by one line. Validators are numbers.
'use strict';

const assert = require('assert');
const {randomBytes} = require('crypto');
const {pathToFileURL} = require('url');
const bls = require('@noble/curves/bls12-381.js').bls12_381.longSignatures;

const DST = 'BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_';
const hex = data => '0x' + Buffer.from(data).toString('hex');
const bytes = text => Buffer.from(text.slice(2), 'hex');
const secret = validator => Buffer.from((validator + 1).toString(16).padStart(64, '0'), 'hex');

async function main(lodestar, genesisFork, fuluFork, validatorsRoot) {
  const load = name => import(pathToFileURL(`${lodestar}/node_modules/@lodestar/${name}/lib/index.js`));
  const {ssz, sszTypesFor} = await load('types');
  const params = await load('params');
  const domain = (type, currentVersion, genesisValidatorsRoot) =>
    Buffer.concat([type, ssz.phase0.ForkData.hashTreeRoot({currentVersion, genesisValidatorsRoot})], 32);
  const BUILDER = domain(params.DOMAIN_APPLICATION_BUILDER, bytes(genesisFork), Buffer.alloc(32));
  const PROPOSER = domain(params.DOMAIN_BEACON_PROPOSER, bytes(fuluFork), bytes(validatorsRoot));
  const root = (type, value, within) => ssz.phase0.SigningData.hashTreeRoot({objectRoot: type.hashTreeRoot(value), domain: within});
  const sign = (validator, ...what) => hex(bls.sign(bls.hash(root(...what), DST), secret(validator)).toBytes());
  const {BlindedBeaconBlock, BeaconBlock, BuilderBid} = ssz.electra;

  // Gives every number and byte string a random value, and every empty list that may have them some items.
  function fill(type, value) {
    if (type.fields) return Object.fromEntries(Object.entries(type.fields).map(([key, of]) => [key, fill(of, value[key])]));
    if (Array.isArray(value)) {
      const length = value.length || Math.min(type.limit, 1 + randomBytes(1)[0] % 5);
      return Array.from({length}, () => fill(type.elementType, type.elementType.defaultValue()));
    }
    if (type.limitBits) return value.constructor.fromBoolArray([...randomBytes(256 + randomBytes(1)[0] % 9)].map(n => n > 127));
    if (type.lengthBits) return new value.constructor(randomBytes(type.lengthBits / 8), type.lengthBits);
    return value instanceof Uint8Array ? randomBytes(value.length) : value.constructor(randomBytes(4).readUInt32LE());
  }

  const functions = {
    preset: () => params.presetToJson(params.activePreset),
    toSsz: (name, json) => hex(sszTypesFor('fulu')[name].serialize(sszTypesFor('fulu')[name].fromJson(json))),
    fromSsz: (name, data) => sszTypesFor('fulu')[name].toJson(sszTypesFor('fulu')[name].deserialize(bytes(data))),
    key: validator => hex(bls.getPublicKey(secret(validator)).toBytes()),
    register(validator, message) {
      const type = ssz.bellatrix.ValidatorRegistrationV1;
      return {message, signature: sign(validator, type, type.fromJson(message), BUILDER)};
    },
    bidHolds({message, signature}) {
      return bls.verify(bytes(signature), bls.hash(root(BuilderBid, BuilderBid.fromJson(message), BUILDER), DST), bytes(message.pubkey));
    },
    // A signed blinded block with every kind of operation, and the SSZ bytes of its signed header.
    propose(validator, fields, bid) {
      const {header: executionPayloadHeader, executionRequests, blobKzgCommitments} = BuilderBid.fromJson(bid);
      const filled = fill(BlindedBeaconBlock, BlindedBeaconBlock.defaultValue());
      const block = {...filled, ...fields, parentRoot: bytes(fields.parentRoot),
        body: {...filled.body, executionPayloadHeader, executionRequests, blobKzgCommitments}};
      const signature = sign(validator, BlindedBeaconBlock, block, PROPOSER);
      const message = {...block, bodyRoot: ssz.electra.BlindedBeaconBlockBody.hashTreeRoot(block.body)};
      return [{message: BlindedBeaconBlock.toJson(block), signature},
        hex(ssz.phase0.SignedBeaconBlockHeader.serialize({message, signature: bytes(signature)}))];
    },
    unblinds: (blinded, whole) =>
      hex(BlindedBeaconBlock.hashTreeRoot(BlindedBeaconBlock.fromJson(blinded))) === hex(BeaconBlock.hashTreeRoot(BeaconBlock.fromJson(whole))),
    // As the engine API has them.
    requests(json) {
      const type = ssz.electra.ExecutionRequests, lists = type.fromJson(json);
      assert.deepStrictEqual(Object.keys(lists), ['deposits', 'withdrawals', 'consolidations']);
      return Object.keys(lists).map((name, i) => hex([i, ...type.fields[name].serialize(lists[name])])).filter(text => text.length > 4);
    },
  };
  for await (const line of require('readline').createInterface({input: process.stdin})) {
    const [name, ...args] = JSON.parse(line);
    console.log(JSON.stringify(functions[name](...args)));
  }
}

main(...process.argv.slice(2));
