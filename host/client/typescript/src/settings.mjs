/** Finds the node and the key, from the client's arguments or from the environment. */

const DEFAULT_URL = "http://127.0.0.1:8080";

/** Where `aureole dev` stores the first key of a node and of a cluster, below its working folder. */
const DEV_KEYS = [".aureole/admin.key", ".aureole-cluster/admin/admin.key"];

/** How Aureole's other secrets begin. A user may give one as the API key by mistake, and it must not be sent. */
const OTHER_SECRETS = ["ed25519-secret:", "member-secret:", "PRIVATE+KEY+", "whsec_", "aureole-join-", "-----BEGIN"];

/**
 * @typedef {{ existsSync(path: string): boolean, readFileSync(path: string): Uint8Array }} Files
 * @typedef {{ env: Record<string, string | undefined>, getBuiltinModule?(name: "node:fs"): Files }} Process
 */

/**
 * The environment's key belongs to the environment's node, so it is never sent to a given URL.
 * @param {string | URL | undefined} given
 * @param {string | undefined} key
 * @param {boolean} plainHttp
 */
export function settings(given, key, plainHttp) {
  // Browsers have no `process`, and an import of `node:fs` would trouble their bundlers.
  const process = /** @type {{ process?: Process }} */ (globalThis).process;
  const url = address(given ?? (process?.env.AUREOLE_URL || DEFAULT_URL));
  const found = key === undefined && given === undefined && process ? keyOfEnvironment(process, url) : key;
  // A key file's text has a line end, and on Windows perhaps a byte-order mark.
  const trimmed = found?.trim() || undefined;
  if (OTHER_SECRETS.some((prefix) => trimmed?.startsWith(prefix))) {
    throw new TypeError("the key is of another kind, such as a signing key: give an API key (aur_...)");
  }
  if (trimmed && !isHeaderValue(trimmed)) {
    throw new TypeError("the key has a line break or a character outside ASCII: give only the key");
  }
  if (trimmed && url.protocol === "http:" && !(isLoopback(url) || plainHttp || isListed(url, process))) {
    throw new TypeError(
      `the API key was not sent, because ${url.origin} has no TLS and is not this machine: use https://, ` +
        `or set AUREOLE_PLAIN_HTTP=${url.host} or \`plainHttp: true\` if the network itself is protected`,
    );
  }
  // A proxy may offer the node below a path.
  return { base: url.origin + url.pathname.replace(/\/+$/, ""), key: trimmed };
}

/** @param {string} value */
export function isHeaderValue(value) {
  return /^[ -~]*$/.test(value);
}

/** @param {URL} url */
function isLoopback(url) {
  return /^((.*\.)?localhost\.?|127(\.\d+){3}|\[::1\]|\[::ffff:7f..:\w+\])$/.test(url.hostname);
}

/**
 * True if the user lets this node have the key without TLS. An entry without a port means port 80.
 * @param {URL} url
 * @param {Process | undefined} process
 */
function isListed(url, process) {
  const listed = (process?.env.AUREOLE_PLAIN_HTTP ?? "").split(",").map((entry) => `http://${entry.trim()}`);
  return listed.some((entry) => URL.canParse(entry) && new URL(entry).origin === url.origin);
}

/** @param {string | URL} given */
function address(given) {
  const url = URL.canParse(given) ? new URL(given) : undefined;
  if (url?.username || url?.password) {
    throw new TypeError("the node's address must not have a user or a password: give the key as `key`");
  }
  if (!url || !["http:", "https:"].includes(url.protocol)) {
    throw new TypeError(`${given} is not the address of a node: expected http://host:port`);
  }
  if (url.search || url.hash) throw new TypeError(`${given} must end before ? or #`);
  if (/\/api\/v1\/*$/.test(url.pathname))
    throw new TypeError(`${given} must end before /api/v1, which the client adds`);
  return url;
}

/**
 * The key that the command line would use.
 * @param {Process} process
 * @param {URL} url
 */
function keyOfEnvironment(process, url) {
  const { AUREOLE_KEY_FILE: named, AUREOLE_KEY: key } = process.env;
  if (key && !named) return key;
  const files = process.getBuiltinModule?.("node:fs");
  const file = named || DEV_KEYS.find((path) => isLoopback(url) && files?.existsSync(path));
  if (!file) return undefined;
  if (!files) throw new TypeError("reading AUREOLE_KEY_FILE needs Node 26 or later: set AUREOLE_KEY instead");
  // The variable's value stays out of the message: it may be the key itself, set there by mistake.
  return readText(files, file, `the key cannot be read from ${named ? "the file in AUREOLE_KEY_FILE" : file}`);
}

/**
 * Reads a file in UTF-8, with or without a byte-order mark.
 * @param {Files} files
 * @param {string} file
 * @param {string} failure The beginning of the error's message.
 */
export function readText(files, file, failure) {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(files.readFileSync(file));
  } catch (error) {
    const { code, syscall } = /** @type {{ code?: string, syscall?: string }} */ (error);
    throw new TypeError(`${failure}: ${syscall ? code : "save the file as UTF-8"}`);
  }
}
