/** A file: its URL, its bytes, or the response that has it. In Node, a string may be a path. */
export type Source = string | URL | ArrayBuffer | ArrayBufferView | Blob | Response;

/** A JSON document: as a value, as text, or as the text's bytes in UTF-8. Give large numbers as bigints or strings. */
export type Json = object | string;

/** `load` passes the first three stages, and `prove` the others. After a cancelled call or a failed thread, all are passed again. */
export type Stage = "load" | "circuit" | "keys" | "witness" | "check" | "prove" | "verify";

export interface CallOptions {
  /** Stops the work at once. The call then fails with the signal's reason. */
  signal?: AbortSignal;
  /** Called when a stage begins. */
  onProgress?: (progress: { stage: Stage }) => void;
}

export interface Limits {
  /** By default one for each core, up to 8. A page without COOP and COEP has one, and so has a prover whose threads failed. */
  threads?: number;
  /** The time for one call of the plugin: 120,000 by default. */
  pluginTimeoutMs?: number;
  /** The plugin's memory: 1,024 by default. */
  pluginMemoryMiB?: number;
  /** A folder with your copy of the package's `worker.js`, `*.bin`, `*.params` and `*.wasm`. In Node, it may be a path. */
  filesUrl?: string | URL;
  /** Your own copy of `worker.js` alone, in a browser. */
  workerUrl?: string | URL;
}

/** The public parameters that a circuit needs. */
export interface Needed {
  /** `pallas-base`, or for Ethereum `bn254-scalar` or `bls12-381-scalar`. */
  field: string;
  /** The circuit has 2^k rows. */
  k: number;
  /** For Ethereum: the ceremony's name or fingerprint. */
  ceremony?: string;
}

export interface Options extends CallOptions, Limits {
  /** The component's SHA-256 in hex. Any other component is refused. */
  digest: string;
  /** The digest of the verifying key that your verifier expects. A circuit with another key is refused. */
  key?: string;
  /** The plugin's parameters, such as `{ depth: 20 }`. Without them, the plugin's defaults count. */
  params?: Json;
  /** The file of public parameters. It is read only if neither the package nor the cache has them. */
  setup?: Source | ((needed: Needed) => Source | Promise<Source>);
}

export interface PublicInput {
  name: string;
  /** Field elements, each as `0x` and 64 hex digits. */
  values: string[];
}

/** A plugin's circuit with its keys. It takes calls in turn. */
export interface Prover {
  readonly name: string;
  readonly version: string;
  /** The JSON Schema of one input. */
  readonly inputSchema: object;
  /** The circuit has 2^k rows. */
  readonly k: number;
  /** The verifying key's digest, which is the same as on a node. */
  readonly keyDigest: string;
  /** The number of threads that make a proof. It becomes 1 if threads fail. */
  readonly threads: number;
  /** Makes a proof and verifies it. Returns the text of the proof file. */
  prove(input: Json, options?: CallOptions): Promise<string>;
  /** Checks that an input satisfies the circuit, without a proof. Returns its public inputs. */
  check(input: Json, options?: CallOptions): Promise<PublicInput[]>;
  /** For Ethereum: the calldata of a file from `prove`, for the circuit's contract `Halo2Verifier`. */
  calldata(file: string): Promise<`0x${string}`>;
  /** For Ethereum, in the shape of snarkjs: both values are the arguments of the contract's `verify`. */
  fullProve(input: Json, options?: CallOptions): Promise<{ proof: `0x${string}`; publicSignals: string[] }>;
  /** Whether such a proof is valid under this circuit's key. Compare the signals with the values that you expect. */
  verify(publicSignals: readonly (string | number | bigint)[], proof: string): Promise<boolean>;
  /** Ends the workers and frees their memory. */
  close(): void;
}

/** A refusal. It never has a value of the input, unless the plugin's own message does. */
export class AureoleError extends Error {
  /** The code that a node would give, such as `input.schema` or `witness.unsatisfied`; or `file.load` for a failed download. */
  readonly code: string;
  /** A JSON pointer to the wrong value in the input or the parameters. */
  readonly path?: string;
}

/** Loads a plugin's component, records its circuit and makes the keys. */
export function load(component: Source, options: Options): Promise<Prover>;
