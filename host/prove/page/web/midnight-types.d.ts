import type { CallOptions, Limits } from "./types.js";

/** Midnight's package has no such options. The limits of a circuit's first call stay while its keys are kept. */
export interface MidnightOptions extends CallOptions, Limits {}

export interface ProvingKeyMaterial {
  /** Never read, so a wallet need not download it. */
  proverKey?: Uint8Array;
  verifierKey: Uint8Array;
  ir: Uint8Array;
}

export interface KeyMaterialProvider {
  /** The files of a circuit, such as `midnight/zswap/output`. */
  lookupKey(location: string): Promise<ProvingKeyMaterial | undefined>;
  /** The published file `bls_midnight_2pK`. */
  getParams(k: number): Promise<Uint8Array>;
}

/** For each group of public inputs: how many are skipped, or `undefined` if they are used. */
export type Skips = (bigint | undefined)[];

/** What `Transaction.prove` of Midnight's ledger takes. */
export interface ProvingProvider {
  check(preimage: Uint8Array, location: string): Promise<Skips>;
  prove(preimage: Uint8Array, location: string, bindingInput?: bigint): Promise<Uint8Array>;
}

/** Makes a proof, and returns it once Midnight's verifier has accepted it. `bindingInput` replaces the preimage's. */
export function prove(preimage: Uint8Array, keys: KeyMaterialProvider, bindingInput?: bigint, options?: MidnightOptions): Promise<Uint8Array>;

/** Runs the circuit's program on a preimage, without a proof. */
export function check(preimage: Uint8Array, keys: KeyMaterialProvider, options?: MidnightOptions): Promise<Skips>;

export function provingProvider(keys: KeyMaterialProvider, options?: MidnightOptions): ProvingProvider;

/** Frees the keys that were kept, and fails the calls that still run. */
export function close(): void;
