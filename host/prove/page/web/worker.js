// @ts-check
// Runs the plugin and the modules of `host/prove/wasm`, or one further thread of the proving module.
// It imports and fetches nothing, so that a page can start it from a blob.

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */
/** @typedef {Bytes | string | number} Part One string of a message to a module. */
/** @typedef {(...request: Part[]) => Bytes[]} Serve */
/** @typedef {Record<string, (...request: Bytes[]) => Part[]>} Answers What a module may ask, by verb. */
/** @typedef {Record<string, (...numbers: number[]) => number> & { memory: WebAssembly.Memory }} Exports */

(() => {
  const node = typeof globalThis.process?.getBuiltinModule === "function" ? globalThis.process : undefined;
  /** @type {EventTarget & { postMessage(message: unknown): void }} */
  const port = node?.getBuiltinModule("node:worker_threads").parentPort ?? self;
  const text = (/** @type {Uint8Array} */ bytes) => new TextDecoder().decode(bytes);
  const encode = (/** @type {Part} */ part) => (typeof part === "object" ? part : new TextEncoder().encode(`${part}`));
  /** @type {(memory: WebAssembly.Memory, at: number, length: number) => Bytes} */
  const view = (memory, at, length) => new Uint8Array(memory.buffer, at >>> 0, length >>> 0);

  /** halo2-axiom takes the highest degree of a circuit from its environment. */
  const ENVIRONMENT = encode("MAX_DEGREE=129\0");
  /** A module's import of its memory, up to the flags that say "shared, with a maximum". */
  const MEMORY_IMPORT = encode("\x03env\x06memory\x02\x03");
  /** 2 GiB, as the modules are linked. */
  const PAGES_MAX = 32768;
  /** A browser reserves all of a shared memory. It gets 64 MiB, 16 KiB for each row, and 4 MiB for each thread. */
  const sharedPages = (/** @type {number} */ k, /** @type {number} */ threads) => Math.min(1024 + Math.ceil(2 ** k / 4) + 64 * threads, PAGES_MAX);
  /** `getRandomValues` fills no more at once, and no shared memory. */
  const RANDOM_BYTES_MAX = 65536;
  /** The level of a panic's message in a plugin's log, and how many of its bytes are kept. */
  const [LOG_ERROR, PANIC_BYTES_MAX] = [3, 2048];
  /** WASI's error for a function that this host lacks. */
  const NOT_SUPPORTED = 52;

  /** An error that a module has answered. After any other, a module's state is unknown. */
  class Refusal extends Error {}

  /** @type {Serve} */
  let sandbox;
  /** @type {Serve} */
  let prover;
  /** @type {WebAssembly.Module} */
  let plugin;
  /** @type {Exports | undefined} The plugin's instance during one call. */
  let instance;
  /** @type {Bytes[]} The private input, while it is in use. */
  let input = [];
  /** @type {Bytes[]} The message of the plugin's panic. It could show private values, so only calls without an input keep it. */
  let panic = [];
  /** @type {Bytes[]} The verifying key's digest and bytes. */
  let key = [];
  /** @type {Bytes | undefined} The public parameters, if the module had to compute them. */
  let computed;

  /**
   * @param {WebAssembly.Module} module
   * @param {Record<string, WebAssembly.ImportValue>} known
   */
  function link(module, known) {
    /** @type {WebAssembly.Imports} */
    const imports = {};
    for (const { module: from, name } of WebAssembly.Module.imports(module)) {
      imports[from] = { ...imports[from], [name]: Object.hasOwn(known, name) ? known[name] : () => NOT_SUPPORTED };
    }
    return /** @type {Exports} */ (new WebAssembly.Instance(module, imports).exports);
  }

  /**
   * The part of WASI that the modules need. They get no output, because a panic's message could show a private value.
   * @param {WebAssembly.Memory} memory
   * @returns {Record<string, (...numbers: number[]) => void>}
   */
  function wasi(memory) {
    const words = () => new DataView(memory.buffer);
    return {
      environ_sizes_get(count, size) {
        words().setUint32(count, 1, true);
        words().setUint32(size, ENVIRONMENT.length, true);
      },
      environ_get(list, at) {
        words().setUint32(list, at, true);
        view(memory, at, ENVIRONMENT.length).set(ENVIRONMENT);
      },
      clock_time_get: (_clock, _precision, at) => words().setBigUint64(at, BigInt(Math.round(performance.now() * 1e6)), true),
      random_get(at, length) {
        for (let done = 0; done < length; done += RANDOM_BYTES_MAX) {
          const random = crypto.getRandomValues(new Uint8Array(Math.min(length - done, RANDOM_BYTES_MAX)));
          view(memory, at + done, random.length).set(random);
          random.fill(0);
        }
      },
      sched_yield() {},
    };
  }

  /** @param {Bytes} packed */
  async function inflate(packed) {
    // Node has these streams too, but takes a tenth of a second to load them.
    const stream = node ? undefined : new Blob([packed]).stream().pipeThrough(new DecompressionStream("deflate"));
    try {
      return node?.getBuiltinModule("node:zlib").inflateSync(packed) ?? new Uint8Array(await new Response(stream).arrayBuffer());
    } catch {
      throw new Refusal(JSON.stringify({ code: "file.load", message: "a module of the package is damaged: copy its files again" }));
    }
  }

  /** @type {(initial: number, maximum: number, shared: boolean) => WebAssembly.Memory} */
  function allocate(initial, maximum, shared) {
    try {
      return new WebAssembly.Memory({ initial, maximum, shared });
    } catch (error) {
      if (shared || maximum < 2 * initial) throw error;
      return allocate(initial, maximum >> 1, shared);
    }
  }

  /**
   * Without threads the module is changed to take an unshared memory, which every page may have.
   * @param {Bytes} packed
   * @param {boolean} shared
   */
  async function unpack(packed, shared, pages = PAGES_MAX) {
    const bytes = await inflate(packed);
    const end = bytes.findIndex((_, at) => MEMORY_IMPORT.every((byte, i) => bytes[at + i] === byte)) + MEMORY_IMPORT.length;
    if (!shared) bytes[end - 1] = 1;
    // The initial size follows the flags, in one byte.
    const memory = allocate(bytes[end], pages, shared);
    return { module: await WebAssembly.compile(/** @type {Bytes} */ (bytes)), memory };
  }

  /**
   * Starts a module. `host/prove/wasm/src/host.rs` is the other side of these messages.
   * @param {{ module: WebAssembly.Module, memory: WebAssembly.Memory }} unpacked
   * @param {Answers} answers
   * @returns {Serve}
   */
  function start({ module, memory }, answers) {
    /** @type {Bytes[][]} */
    const [incoming, outgoing] = [[], []];
    /** @type {unknown[]} */
    const failures = [];
    let threads = 0;
    const ofPlugin = () => /** @type {Exports} */ (instance).memory;
    /** @type {Record<string, (...numbers: number[]) => unknown>} */
    const own = {
      next_length: () => incoming[0]?.length ?? -1,
      take_next: (at) => view(memory, at, incoming[0].length).set(incoming.splice(0, 1)[0]),
      give_next: (at, length) => outgoing.push(view(memory, at, length).slice()),
      ask_host() {
        const [verb, ...request] = outgoing.splice(0);
        try {
          incoming.push(...answers[text(verb)](...request).map(encode));
        } catch (error) {
          if (!(error instanceof Refusal)) throw error;
          // Without the names of regions, a failed constraint is still the error to report.
          if (text(verb) !== "annotate") failures.push(error);
        }
      },
      plugin_pages: () => (instance?.memory.buffer.byteLength ?? 0) / 65536,
      plugin_read: (at, into, length) => view(memory, into, length).set(view(ofPlugin(), at, length)),
      plugin_write: (at, from, length) => view(ofPlugin(), at, length).set(view(memory, from, length)),
      // The page starts the thread: a worker that this one started would not run while this one waits for it.
      "thread-spawn"(argument) {
        port.postMessage({ thread: [module, memory, ++threads, argument] });
        return threads;
      },
    };
    const exports = link(module, { memory, ...wasi(memory), ...own });
    exports._start();
    return (...request) => {
      incoming.push(...request.map(encode));
      const [isOk, answer] = [exports.serve(), outgoing.splice(0)];
      if (isOk) return answer;
      throw failures.pop() ?? new Refusal(text(answer[0]));
    };
  }

  /** @type {Serve} Makes a request that calls the plugin, on an instance of its own. */
  function withPlugin(...request) {
    try {
      return sandbox(...request);
    } finally {
      [instance, panic] = [undefined, []];
    }
  }

  /** @type {(level: number, at: number, length: number) => void} */
  function log(level, at, length) {
    if (level !== LOG_ERROR || input.length > 0 || !instance) return;
    panic = [view(instance.memory, at, Math.min(length >>> 0, PANIC_BYTES_MAX)).slice()];
  }

  /** @type {Answers} */
  const forSandbox = {
    call(name, numbers) {
      // The page ends this worker if the call takes too long.
      port.postMessage({ pluginRuns: true });
      try {
        instance ??= link(plugin, { write: log });
        return [instance[text(name)](...JSON.parse(text(numbers))) >>> 0];
      } catch (trap) {
        // `aureole plugin build` adds a function of this name, which traps when the plugin's stack is full.
        return [/stack_overflow_at_\d+/.exec(Object(trap).stack)?.[0] ?? String(trap), ...panic];
      } finally {
        port.postMessage({ pluginRuns: false });
      }
    },
  };

  /** @type {Answers} */
  const forProver = {
    witness: (...challenges) => withPlugin("witness", ...input, ...challenges).slice(0, 1),
    annotate: () => withPlugin("annotate"),
    stage(stage) {
      port.postMessage({ stage: text(stage) });
      return [];
    },
    computed(file) {
      computed = file;
      return [];
    },
  };

  /** What the page may ask. */
  const verbs = {
    ready: () => true,
    /** @type {(packed: Bytes, opening: Part[], params: Part[]) => Promise<object>} */
    async describe(packed, opening, params) {
      sandbox = start(await unpack(packed, false), forSandbox);
      plugin = await WebAssembly.compile(sandbox("open", ...opening)[0]).catch((error) => {
        throw new Refusal(JSON.stringify({ code: "plugin.malformed", message: `the component does not compile: ${error.message}` }));
      });
      return { ...JSON.parse(text(withPlugin("describe")[0])), ceremony: text(sandbox("params", ...params)[0]) };
    },
    /** @type {(packed: Bytes, threads: number, writesFiles: boolean, allMemory?: boolean) => Promise<number>} */
    async circuit(packed, threads, writesFiles, allMemory) {
      const [circuit, k] = withPlugin("circuit");
      const pages = threads > 1 && !allMemory ? sharedPages(Number(text(k)), threads) : PAGES_MAX;
      prover = start(await unpack(packed, threads > 1, pages), forProver);
      prover("open", circuit, threads);
      if (writesFiles) sandbox("keep", circuit);
      return Number(text(k));
    },
    /** @type {(setup: Bytes, verifyingKey: Part) => object} */
    keys(setup, verifyingKey) {
      key = prover("keys", setup, verifyingKey);
      return { keyDigest: text(key[0]), computed };
    },
    check(/** @type {Part} */ json) {
      input = sandbox("admit", json);
      return JSON.parse(text(sandbox("name", ...prover("check"))[0]));
    },
    prove(/** @type {Part} */ json) {
      input = sandbox("admit", json);
      return prover("prove");
    },
    file: (/** @type {Part} */ json) => text(sandbox("file", ...key, ...verbs.prove(json))[0]),
    calldata: (/** @type {Part[]} */ ...parts) => `0x${text(sandbox("calldata", ...parts)[0])}`,
    verify: (/** @type {Part[]} */ ...parts) => text(prover("verify", ...parts)[0]) === "true",
    /** The plugin `zkir` answers a question by its public inputs. */
    ask(/** @type {string} */ json) {
      input = [encode(json)];
      return withPlugin("witness", json)[1];
    },
    /** @type {(module: WebAssembly.Module, memory: WebAssembly.Memory, id: number, argument: number) => void} */
    thread: (module, memory, id, argument) => link(module, { memory, ...wasi(memory) }).wasi_thread_start(id, argument),
  };

  port.addEventListener("messageerror", () => port.postMessage({ crash: "messageerror" }));
  port.addEventListener("message", async (event) => {
    const [verb, ...rest] = /** @type {MessageEvent<[keyof typeof verbs, ...unknown[]]>} */ (event).data;
    try {
      port.postMessage({ value: await Reflect.apply(verbs[verb], verbs, rest) });
    } catch (error) {
      port.postMessage(error instanceof Refusal ? { problem: JSON.parse(error.message) } : { crash: String(error) });
    } finally {
      input.pop()?.fill(0);
    }
  });
})();
