// Random duties with the roots that @lodestar/types gives them, a line each: node lodestar_roots.js FOLDER ROUNDS
// FOLDER has the package. The preset is that of LODESTAR_PRESET.
const { createHash } = require('node:crypto');
const { pathToFileURL } = require('node:url');

let drawn = 0;
const bytes = (n) => createHash('shake256', { outputLength: n }).update(String(drawn++)).digest();
const below = (n) => bytes(4).readUInt32LE() % n;
const hex = (b) => '0x' + Buffer.from(b).toString('hex');
// Around the edges of chunks, and of a progressive tree's parts.
const length = (limit) => Math.min([0, 1, 2, 5, 6, 22, 32, 33, 161, 256, 257, 673, 1281][below(13)], limit ?? Infinity);

function bits(n, marked) {
  const value = BigInt(hex([0, ...bytes(Math.ceil(n / 8))])) % (1n << BigInt(n)) | BigInt(marked) << BigInt(n);
  return hex(Buffer.from(value.toString(16).padStart(2 * Math.ceil((n + marked) / 8), '0'), 'hex').reverse());
}

// The JSON of a random value of a type.
function random(type) {
  const kind = type.constructor.name;
  if (type.fields) {
    const snake = (name) => name.replace(/[A-Z]/g, (c) => '_' + c.toLowerCase());
    return Object.fromEntries(Object.entries(type.fields).map(([name, field]) => [snake(name), random(field)]));
  }
  if (kind.includes('BitList')) return bits(length(type.limitBits), 1);
  if (kind.includes('BitVector')) return bits(type.lengthBits, 0);
  if (kind.includes('ByteList')) return hex(bytes(length(type.limitBytes)));
  if (kind.includes('List')) return Array.from({ length: length(Math.min(22, type.limit ?? 22)) }, () => random(type.elementType));
  if (kind.includes('Boolean')) return below(2) === 1;
  if (kind.includes('Uint')) return String(BigInt(hex(bytes(kind.includes('Big') ? type.byteLength : 5))));
  return hex(bytes(type.fixedSize));
}

async function main(folder, rounds) {
  const load = (name) => import(pathToFileURL(`${folder}/node_modules/@lodestar/${name}/lib/index.js`));
  const [{ ssz }, params] = await Promise.all([load('types'), load('params')]);
  const aggregate = (fork, type) => ['AGGREGATE_AND_PROOF_V2', 'aggregate_and_proof', 'AGGREGATE_AND_PROOF', type, fork];
  const gloas = (name, domain, type) => [name, name.toLowerCase(), domain, type, 'GLOAS'];
  const duties = [
    aggregate('DENEB', ssz.phase0.AggregateAndProof),
    aggregate('FULU', ssz.electra.AggregateAndProof),
    aggregate('GLOAS', ssz.gloas.AggregateAndProof),
    gloas('EXECUTION_PAYLOAD_BID', 'BEACON_BUILDER', ssz.gloas.ExecutionPayloadBid),
    gloas('EXECUTION_PAYLOAD_ENVELOPE', 'BEACON_BUILDER', ssz.gloas.ExecutionPayloadEnvelope),
    gloas('PAYLOAD_ATTESTATION_MESSAGE', 'PTC_ATTESTER', ssz.gloas.PayloadAttestationData),
    gloas('PROPOSER_PREFERENCES', 'PROPOSER_PREFERENCES', ssz.gloas.ProposerPreferences),
    gloas('BUILDER_REQUEST_AUTH', 'BUILDER_REQUEST_AUTH', ssz.gloas.BuilderRequestAuth),
    ['SYNC_COMMITTEE_CONTRIBUTION_AND_PROOF', 'contribution_and_proof', 'CONTRIBUTION_AND_PROOF', ssz.altair.ContributionAndProof],
    ['VALIDATOR_REGISTRATION', 'validator_registration', 'APPLICATION_BUILDER', ssz.bellatrix.ValidatorRegistrationV1],
  ];
  for (let round = 0; round < rounds; round++) {
    for (const [name, field, domain, type, version] of duties) {
      const value = type.fromJson(random(type));
      const data = type.toJson(value);
      console.log(JSON.stringify({
        body: { type: name, [field]: version ? { version, data } : data },
        domain: Buffer.from(params['DOMAIN_' + domain]).readUInt32LE(),
        root: Buffer.from(type.hashTreeRoot(value)).toString('hex'),
      }));
    }
  }
}

main(process.argv[2], Number(process.argv[3]));
