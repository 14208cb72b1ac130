// @ts-check
// Runs the verifier, a WASI command, on one file after another. It imports nothing, so that a page can start it from a blob.

/** @typedef {{ packed: Uint8Array<ArrayBuffer>, recipient: object, files: Uint8Array[] }} Job */

/** halo2-axiom takes the highest degree of a circuit from its environment. */
const ENVIRONMENT = new TextEncoder().encode("MAX_DEGREE=129\0");

/** The modulus of BN254's scalar field and 1 in Montgomery form, in words from the lowest. */
const MODULUS = [0xf0000001, 0x43e1f593, 0x79b97091, 0x2833e848, 0x8181585d, 0xb85045b6, 0xe131a029, 0x30644e72];
const ONE = [0x4ffffffb, 0xac96341c, 0x9f60cd29, 0x36fc7695, 0x7879462e, 0x666ea36f, 0x9a07df2f, 0x0e0a77c1];
const TABLE_BYTES = 32 << 16;

/** WASI's error for a function that this host lacks. */
const NOT_SUPPORTED = 52;

/** A module's memory never shrinks, so a worker that has grown beyond this gets no further file. It has room for 2^16 rows. */
const KEPT_BYTES_MAX = 256 << 20;

/** @type {Uint8Array[]} The rest of the current job's input. */
let input = [];
/** What the current job has written, by file descriptor. */
let written = ["", "", ""];
/** @type {WebAssembly.Memory} */
let memory;
/** @type {(() => void) | undefined} Verifies a further file, with the keys that the module has made. */
let verifyNext;

/**
 * Undoes `cargo xtask modules`, which leaves out halo2curves' table of small numbers.
 * @param {Job["packed"]} packed
 */
async function unpack(packed) {
  const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("deflate"));
  const rest = await new Response(stream).arrayBuffer().catch(() => Promise.reject(`verifier.bin is damaged, and has ${packed.length} bytes`));
  const offset = new DataView(rest).getUint32(0, true);
  const module = new Uint8Array(rest.byteLength - 4 + TABLE_BYTES);
  module.set(new Uint8Array(rest, 4, offset));
  module.set(new Uint8Array(rest, 4 + offset), offset + TABLE_BYTES);
  const table = new DataView(module.buffer, offset, TABLE_BYTES);
  const [sum, reduced] = [new Uint32Array(8), new Uint32Array(8)];
  for (let at = 32; at < TABLE_BYTES; at += 32) {
    let [carry, borrow] = [0, 0];
    for (let word = 0; word < 8; word++) {
      const added = sum[word] + ONE[word] + carry;
      sum[word] = added;
      carry = added > 0xffffffff ? 1 : 0;
      const less = sum[word] - MODULUS[word] - borrow;
      reduced[word] = less;
      borrow = less < 0 ? 1 : 0;
    }
    if (borrow === 0) sum.set(reduced);
    for (let word = 0; word < 8; word++) table.setUint32(at + 4 * word, sum[word], true);
  }
  return module;
}

/**
 * Returns the command's entry, which verifies the first file.
 * @param {Job["packed"]} packed
 */
async function instantiate(packed) {
  const decoder = new TextDecoder();
  const words = () => new Uint32Array(memory.buffer);
  const bytes = (/** @type {number} */ at, /** @type {number} */ length) => new Uint8Array(memory.buffer, at >>> 0, length >>> 0);
  // Reads and writes may be short, so the first buffer that has room is enough.
  const first = (/** @type {number} */ list, /** @type {number} */ count) => {
    const pairs = words().subarray(list >>> 2, (list >>> 2) + 2 * count);
    const index = pairs.findIndex((length, at) => at % 2 === 1 && length > 0);
    return index < 0 ? bytes(0, 0) : bytes(pairs[index - 1], pairs[index]);
  };
  const put = (/** @type {number} */ at, /** @type {number} */ value) => {
    words()[at >>> 2] = value;
    return 0;
  };
  /** @type {Record<string, (...numbers: number[]) => number>} */
  const wasi = {
    environ_sizes_get: (count, size) => put(count, 1) + put(size, ENVIRONMENT.length),
    environ_get(list, text) {
      bytes(text, ENVIRONMENT.length).set(ENVIRONMENT);
      return put(list, text);
    },
    random_get(at, length) {
      crypto.getRandomValues(bytes(at, length));
      return 0;
    },
    fd_read(_fd, list, count, done) {
      while (input[0].length === 0 && input.length > 1) input.shift();
      const into = first(list, count);
      const part = input[0].subarray(0, into.length);
      into.set(part);
      input[0] = input[0].subarray(part.length);
      return put(done, part.length);
    },
    fd_write(fd, list, count, done) {
      const part = first(list, count);
      written[fd] += decoder.decode(part, { stream: true });
      return put(done, part.length);
    },
    proc_exit(code) {
      throw new Error(`exit code ${code}`);
    },
  };
  const host = new Proxy(wasi, { get: (_, name) => wasi[String(name)] ?? (() => NOT_SUPPORTED) });
  const { instance } = await WebAssembly.instantiate(await unpack(packed), { wasi_snapshot_preview1: host });
  memory = /** @type {WebAssembly.Memory} */ (instance.exports.memory);
  verifyNext = /** @type {() => void} */ (instance.exports.verify_next);
  return /** @type {() => void} */ (instance.exports._start);
}

/** @param {Job} job */
async function run({ packed, recipient, files }) {
  const verify = verifyNext ?? (await instantiate(packed));
  input = [new TextEncoder().encode(`${JSON.stringify(recipient)}\n`), ...files];
  written = ["", "", ""];
  try {
    verify();
  } catch (error) {
    // The module's state is lost, so this answer is not `reusable`.
    const cause = written[2].trim().slice(0, 300) || error;
    return { error: `the verifier stopped on this file, so try \`aureole verify\`: ${cause}`, trapped: true };
  }
  input = [];
  return { ...JSON.parse(written[1]), reusable: memory.buffer.byteLength <= KEPT_BYTES_MAX };
}

/** @type {EventTarget & { postMessage(message: unknown): void }} */
const port = globalThis.process?.getBuiltinModule?.("node:worker_threads").parentPort ?? self;
port.addEventListener("message", async (event) => {
  const job = /** @type {MessageEvent<Job>} */ (event).data;
  port.postMessage(await run(job).catch((error) => ({ error: `the verifier could not start: ${error}` })));
});
