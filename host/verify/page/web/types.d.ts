// The types of the package aureole-verify.

type Value = string | number | bigint;

/** What the recipient knows from elsewhere than the file. */
export interface Options {
  /** The digest of the one key to accept. */
  key?: string;
  /** In place of `key`: the digests of the keys to accept, such as those of two versions. An empty list is an error. */
  keys?: readonly string[];
  /** In place of digests: one or more files of `aureole verifying-key export`, which small proof files need. Never take one from the proof's sender. */
  keyFile?: ProofFile | ProofFile[];
  /** Values that the public inputs must have, by name. An array is the rows of one value. Amounts are in whole units, as a verdict shows them. */
  expect?: Record<string, Value | Value[]>;
  /** All values that one input must have, as snarkjs lists them. */
  publicSignals?: readonly Value[];
  /** By name, the values of which a public input must have one, such as recent roots. Each is written as in `expect`. A name such as `"root,last_index"` takes pairs. An empty list is an error. */
  oneOf?: Record<string, readonly (Value | Value[])[]>;
  /** A list's `published.json` or a `ballot.json`, in the same forms as a proof file. Other files of a group need `expect.scope`. */
  published?: ProofFile;
  /** Estimated seconds that a circuit may cost unless it is first-party: 20 by default. */
  maxWork?: number;
  /** Fingerprints of ceremonies to trust, besides the known ones. */
  ceremonies?: string[];
  /** Keys of the log of proofs. With any, the file needs a receipt that one of them signed. */
  logKeys?: string[];
  /** A folder with your copy of the package's `worker.js` and `verifier.bin`. In Node, it may be a path. */
  filesUrl?: string | URL;
  /** Stops the work. */
  signal?: AbortSignal;
}

/** What a circuit is, and what its proof shows. */
export interface About {
  plugin: string;
  params: unknown;
  /** The plugin's claim with the values of each input. Empty in an invalid verdict. */
  claims: string[];
}

/** One named public input. */
export interface PublicValue {
  name: string;
  /** circom's spelling of that name, if your key file or your expectation has one. */
  signal?: string;
  /** Its elements as people write them. */
  values: string[];
  /** Its elements as `0x` and 64 hex digits. */
  hex: string[];
}

/** The result of verifying a file. Its strings may hold the sender's text: show them as text. */
export interface Verdict {
  /** Accept only `verified`. With `unknown_key`, the sender chose the circuit, which may prove nothing. With `not_compared`, the sender chose values that you must compare, such as a root. */
  outcome: "verified" | "unknown_key" | "not_compared" | "invalid";
  /** Why the proof must not be accepted. It is null only for `verified`. */
  reason: {
    code: "proof" | "key_digest" | "other_key" | "unknown_key" | "expectation" | "revoked" | "forgeable" | "unknown_ceremony" | "receipt";
    message: string;
  } | null;
  /** Why the key was trusted. */
  trust: "named" | "first_party" | "none";
  /** Of a verified proof: the key that matched. */
  key_digest: string;
  /** With a key file: the digest of all that it says. Compare this one with the author's. */
  key_file_digest?: string;
  /** What the verifier's own table says about the circuit. */
  first_party: About | null;
  /** What the file says about the circuit. Nothing checks it. */
  sender: About;
  /** The public inputs of each input, in the circuit's order. */
  inputs: PublicValue[][];
  /** The expectations that were met under a trusted key, with the values of `oneOf` that matched. */
  expected: { name: string; value: string }[];
  /** For a valid proof of a list or a group. With `not_compared`, the sender may have made that up. */
  published: "matches" | "not_compared" | null;
  ceremony: { name: string; known: boolean } | null;
  /** Without `signed_by`, time and index are the sender's words. */
  receipt: { accepted_at: string; index: number; signed_by: string | null } | null;
  /** An application's data in the file. Nothing checks it. */
  attachment: unknown;
}

/** A proof file: its text, its bytes, or its parsed JSON. */
export type ProofFile = string | ArrayBuffer | ArrayBufferView | Blob | object;

/** Verifies a proof file in a worker, which keeps the key for later calls. Rejects if the file cannot be checked; a bad proof is a verdict. */
export function verify(file: ProofFile, options?: Options): Promise<Verdict>;

/** Puts a proof file into the text of a node's page `/verify`. The result verifies itself offline. */
export function selfVerifyingPage(page: string, file: string | Uint8Array): string;

/** The answer of worker.js. Only with `reusable` may the worker get another file. */
export type Answer = ({ verdict: Verdict } | { error: string; work?: number | null; trapped?: true }) & { reusable?: boolean };
