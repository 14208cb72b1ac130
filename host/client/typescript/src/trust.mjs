/** Trusts the authorities in `AUREOLE_CA_FILE`. Node's own `fetch` cannot be given any, so this uses `node:https`. */

import { readText } from "./settings.mjs";

/** Node's codes for a certificate that no trusted authority has signed. */
const UNKNOWN_AUTHORITY = /^(UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|CERT_SIGNATURE_FAILURE)|SELF_SIGNED_CERT/;

/** Responses with these statuses must have no body. */
const EMPTY = [204, 205, 304];

/**
 * The reason of a failed connection, with the cure if its authority is unknown.
 * @param {Error & { code?: unknown }} error
 */
export function reasonOf(error) {
  if (!UNKNOWN_AUTHORITY.test(String(error.code))) return error.message;
  return (
    "its certificate is from an unknown authority; set AUREOLE_CA_FILE to that authority's certificate, " +
    "such as admin/ca.pem of `aureole cluster init`"
  );
}

/**
 * The `fetch` for a node's address: the platform's own, unless `AUREOLE_CA_FILE` applies.
 * @param {string} base
 * @returns {(url: string, request: RequestInit) => Promise<Response>}
 */
export function fetchFor(base) {
  // Browsers have no `process`, and an import of Node's modules would trouble their bundlers.
  const { process } = /** @type {any} */ (globalThis);
  const file = base.startsWith("https:") && process?.env?.AUREOLE_CA_FILE;
  if (!file) return globalThis.fetch;
  if (!process.getBuiltinModule) {
    throw new TypeError("AUREOLE_CA_FILE needs Node 26 or later: set NODE_EXTRA_CA_CERTS instead");
  }
  const [files, https, streams] = ["fs", "https", "stream"].map((name) => process.getBuiltinModule(name));
  const agent = new https.Agent({ ca: authorities(files, file), keepAlive: true, timeout: 45_000 });
  return async (url, { method, headers, body, signal }) => {
    const bytes = body ? new Uint8Array(await new Response(body).arrayBuffer()) : undefined;
    const length = bytes && { "content-length": bytes.length };
    /** @type {any} */
    const answer = await new Promise((resolve, reject) => {
      const options = { method, headers: { ...headers, ...length }, signal, agent };
      https.request(url, options, resolve).on("error", reject).end(bytes);
    });
    const isEmpty = EMPTY.includes(answer.statusCode);
    if (isEmpty) answer.resume();
    const stream = isEmpty ? null : streams.Readable.toWeb(answer);
    return new Response(stream, { status: answer.statusCode, headers: answer.headers });
  };
}

/**
 * @param {import("./settings.mjs").Files} files
 * @param {string} file
 */
function authorities(files, file) {
  const pem = readText(files, file, `AUREOLE_CA_FILE names ${file}`);
  if (!pem.includes("-----BEGIN CERTIFICATE-----")) {
    throw new TypeError(`AUREOLE_CA_FILE names ${file}: there is no certificate in PEM form`);
  }
  return pem;
}
