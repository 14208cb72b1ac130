// The bench's cases, in Node and in a browser. Each starts its prover, and returns the function that makes one proof.

import { keysFrom, preimageOf } from "./wallet.mjs";

const inNode = Boolean(globalThis.process);
const read = async (name) =>
  new Uint8Array(inNode ? process.getBuiltinModule("node:fs").readFileSync(name) : await (await fetch(name)).arrayBuffer());
const wallet = async () => [preimageOf(await read("output.bin")), keysFrom((name) => read(`midnight/${name}`))];

async function member({ name, digest, input, threads, entry = "./node_modules/aureole-prove/index.js" }) {
  const { load } = await import(entry);
  const prover = await load(`${name}.wasm`, { digest, params: { depth: 20 }, setup: "setup", threads });
  return () => prover.prove(input);
}

const CASES = {
  member,
  "member-evm": member,
  async semaphore() {
    const { Group, Identity, generateProof } = await import(inNode ? "@semaphore-protocol/core" : "./semaphore.js");
    const files = ["wasm", "zkey"].map((ending) => read(`node_modules/@zk-kit/semaphore-artifacts/semaphore-20.${ending}`));
    const [[wasm, zkey], identity] = [await Promise.all(files), new Identity("2222")];
    const group = new Group([1n, identity.commitment, 3n]);
    return () => generateProof(identity, group, 1, 2027, 20, { wasm, zkey });
  },
  async midnight({ threads }) {
    const [{ prove }, [preimage, keys]] = [await import("./node_modules/aureole-prove/midnight.js"), await wallet()];
    return () => prove(preimage, keys, undefined, { threads });
  },
  async "zkir-v2"() {
    // Their entry for browsers imports the module, which only a bundler can do.
    const stem = "./node_modules/@midnight-ntwrk/zkir-v2/midnight_zkir_wasm_bg";
    const [glue, [preimage, keys]] = [await import(`${stem}.js`), await wallet()];
    const { instance } = await WebAssembly.instantiate(await read(`${stem}.wasm`), { "./midnight_zkir_wasm_bg.js": glue });
    glue.__wbg_set_wasm(instance.exports);
    instance.exports.__wbindgen_start();
    return () => glue.prove(preimage, keys);
  },
};

/** The seconds of each proof. Those of the first include the import and the start. */
export async function timed(job) {
  const moments = [performance.now()];
  const prove = await CASES[job.name](job);
  while (moments.length <= job.proofs) moments.push(await prove().then(() => performance.now()));
  return moments.slice(1).map((moment, at) => (moment - moments[at]) / 1000);
}
