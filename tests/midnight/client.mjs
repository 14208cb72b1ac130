// @ts-check
// `node client.mjs URL FOLDER [API_KEY]`: Midnight's client proves a transaction with one shielded output.
// It leaves `request` and `answer` in FOLDER. With an API key, it sends the circuit along as for a contract.
import { readFileSync, writeFileSync } from "node:fs";

/** The test installs these packages. @param {string} name */
const load = (name) => import(`@midnight-ntwrk/${name}`);
const ledger = await load("ledger-v8");
const { httpClientProvingProvider } = await load("midnight-js-http-client-proof-provider");

const [url, folder, key] = process.argv.slice(2);
const circuits = {
  async get() {
    if (!key) throw new Error("the circuit is built in");
    return {
      proverKey: new Uint8Array(30_000_000),
      verifierKey: readFileSync(`${folder}/zswap-output.verifier`),
      zkir: readFileSync(`${folder}/zswap-output.bzkir`),
    };
  },
};
const client = httpClientProvingProvider(url, circuits, { headers: key ? { Authorization: `Bearer ${key}` } : {} });

/** @type {(preimage: Uint8Array, location: string, binding?: bigint) => Promise<Uint8Array>} */
const prove = async (preimage, location, binding = key ? 2n ** 200n : undefined) => {
  await client.check(preimage, location);
  const answer = await client.prove(preimage, location, binding);
  writeFileSync(`${folder}/request`, ledger.createProvingPayload(preimage, binding));
  writeFileSync(`${folder}/answer`, answer);
  return answer;
};

const coin = ledger.createShieldedCoinInfo(ledger.shieldedToken().raw, 5n);
const output = ledger.ZswapOutput.new(coin, 0, ledger.sampleCoinPublicKey(), ledger.sampleEncryptionPublicKey());
const transaction = ledger.Transaction.fromParts("undeployed", ledger.ZswapOffer.fromOutput(output, coin.type, coin.value));
await transaction.prove({ ...client, prove }, ledger.CostModel.initialCostModel());
