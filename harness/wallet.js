// Signs for the wallets of geth_bed.py, since geth signs for nobody. Each line of input is [function, ...arguments] as JSON,
// and is answered by one line. A wallet is named by its address.
'use strict';

const {Transaction, Wallet, id} = require('ethers');

const wallets = new Map();
const wallet = address => wallets.get(address.toLowerCase());

function add(key) {
  const made = new Wallet(key);
  wallets.set(made.address.toLowerCase(), made);
  return [made.address.toLowerCase(), made.privateKey];
}

const functions = {
  add,
  make: count => Array.from({length: count}, (_, i) => add(id(`a test's wallet ${i}`))),
  transaction: ({from, gas, nonce, ...fields}) => {
    const tx = Transaction.from({...fields, gasLimit: gas, nonce: Number(nonce)});
    tx.signature = wallet(from).signingKey.sign(tx.unsignedHash);
    return tx.serialized;
  },
  authorization: (from, request) => ({...request, signature: wallet(from).authorizeSync(request).signature.serialized}),
  typed: (from, {domain, types, primaryType, message}) => {
    const used = {};
    for (const names = [primaryType]; names.length > 0;) {
      const name = names.pop();
      used[name] = types[name];
      names.push(...types[name].map(field => field.type.replace('[]', '')).filter(type => type in types));
    }
    return wallet(from).signTypedData(domain, used, message);
  },
};

(async () => {
  for await (const line of require('readline').createInterface({input: process.stdin})) {
    const [name, ...args] = JSON.parse(line);
    console.log(JSON.stringify(await functions[name](...args)));
  }
})();
