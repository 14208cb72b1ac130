// What these scripts share. `tests/src/device.rs` runs each in a folder that has the installed package.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, readdirSync, readFile, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { extname } from "node:path";

export const { AUREOLE, BROWSER, CHECKOUT, TOOLS } = process.env;

export const digestOf = (file) => createHash("sha256").update(readFileSync(file)).digest("hex");
export const bundled = (name) => `${process.env.AUREOLE_MODULES ?? CHECKOUT}/plugins/bundled/${name}.wasm`;
export const example = (name) =>
  readFileSync(`${CHECKOUT}/plugins/${name === "member-evm" ? "member/src/example-evm" : `${name}/src/example`}.json`, "utf8");

export const aureole = (...words) => JSON.parse(execFileSync(AUREOLE, [...words, "--output", "json"], { stdio: "pipe" }));
export const tool = (name, ...words) => execFileSync(`${TOOLS}/node_modules/.bin/${name}`, words, { stdio: "pipe" });

/** Installs the verifier's package, and these others. */
export function install(...packages) {
  execFileSync("npm", ["pack", `${process.env.AUREOLE_MODULES ?? CHECKOUT}/host/verify/page/web`], { stdio: "pipe" });
  const tarball = readdirSync(".").find((name) => name.startsWith("aureole-verify-"));
  execFileSync("npm", ["install", "--ignore-scripts", "--no-audit", `./${tarball}`, ...packages], { stdio: "pipe" });
}

/** The blocks of code from a heading of the manual on. */
export const recipes = (heading) =>
  readFileSync(`${CHECKOUT}/docs/browser.md`, "utf8").split(`# ${heading}\n`)[1].split(/```\w*\n/).filter((_, at) => at % 2);

/** A script whose `run` proves and verifies. It imports both packages by name, or from the address of `node_modules`. */
export function application(modules) {
  copyFileSync(bundled("preimage"), "preimage.wasm");
  const from = (name) => (modules ? `${modules}/${name}/index.js` : name);
  return `import { load } from "${from("aureole-prove")}";
    import { verify } from "${from("aureole-verify")}";
    async function run({ component = "/preimage.wasm", verifier, ...options } = {}) {
      const prover = await load(component, { digest: "${digestOf("preimage.wasm")}", threads: 2, ...options });
      const file = await prover.prove(${example("preimage")}).finally(prover.close);
      return [(await verify(file, { key: prover.keyDigest, ...verifier })).outcome, prover.threads];
    }
    globalThis.run = run;`;
}

/** The native program must accept a file under this key. */
export function assertValid(file, key) {
  writeFileSync("proof.json", file);
  // A member's proof passes only for a named group.
  const { plugin, public_inputs: inputs } = JSON.parse(file);
  const expected = plugin.startsWith("member") ? inputs.flatMap(({ name, values }) => ["--expect", `${name}=${values}`]) : [];
  assert.equal(aureole("verify", "proof.json", "--key", key, ...expected).valid, true);
}

export const ISOLATED = { "cross-origin-opener-policy": "same-origin", "cross-origin-embedder-policy": "require-corp" };
const TYPES = { ".js": "text/javascript", ".mjs": "text/javascript", ".html": "text/html", ".wasm": "application/wasm" };

/** Serves a folder on loopback, and notes each request. `headers` may be a function of the path. */
export async function serve(folder, headers = {}) {
  const requests = [];
  const server = createServer(({ url }, response) => {
    const path = new URL(url, "file:").pathname;
    requests.push(path);
    const type = TYPES[extname(path)] ?? "application/octet-stream";
    const all = { "content-type": type, "cache-control": "no-store", "access-control-allow-origin": "*" };
    Object.assign(all, typeof headers === "function" ? headers(path) : headers);
    readFile(folder + path, (error, body) => response.writeHead(error ? 404 : 200, all).end(body));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, requests };
}

/** Chromium's warnings of repeated calls. A test takes out those that it causes, and any other fails the script. */
export const repeats = [];
process.on("exit", () => repeats.length && console.error(repeats.join("\n")));

/** Starts Chromium with a new profile. */
export async function chromium(...flags) {
  const args = ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update", ...flags];
  const options = { executablePath: BROWSER, args, ignoreDefaultArgs: ["--disable-extensions"] };
  const browser = await createRequire(`${TOOLS}/package.json`)("playwright-core").chromium.launchPersistentContext("", options);
  browser.setDefaultTimeout(300_000);
  browser.on("console", (it) => it.text().includes("repeats a failed call") && repeats.push(it.text()));
  return browser;
}
