// In Chromium, both packages work under a site's headers and a device's faults, or say which file they lack.

import assert from "node:assert/strict";
import { cpSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { application, assertValid, chromium, digestOf, example, ISOLATED, install, recipes, repeats, serve, tool } from "./kit.mjs";

install();
const [site, isolated, cdn] = [await serve("."), await serve(".", ISOLATED), await serve(".")];
for (const [name, modules] of Object.entries({ own: "/node_modules", cdn: `${cdn.url}/node_modules`, index: undefined })) {
  writeFileSync(`${name}.js`, `${application(modules)} globalThis.load = load;`);
}
tool("esbuild", "index.js", "--bundle", "--format=esm", "--splitting", "--outdir=esm");
for (const name of ["own", "cdn", "esm/index"]) writeFileSync(`${name}.html`, `<script type="module" src="/${name}.js"></script>`);

// This folder is also the manual's extension.
const [digest, [manifest, offscreen, background]] = [digestOf("preimage.wasm"), recipes("In an extension")];
cpSync("node_modules/aureole-prove", "aureole-prove", { recursive: true });
writeFileSync("manifest.json", manifest);
writeFileSync("offscreen.html", '<script type="module" src="offscreen.js"></script>');
writeFileSync("offscreen.js", offscreen.replace("circles", "preimage").replace("DIGEST", digest));
writeFileSync("background.js", background + tool("esbuild", "index.js", "--bundle", "--external:./embedded/*"));

const browser = await chromium(`--load-extension=${realpathSync(".")}`);
after(() => browser.close());
const serviceWorker = browser.serviceWorkers()[0] ?? (await browser.waitForEvent("serviceworker"));
const [extension, page] = [serviceWorker.url().replace("/background.js", ""), await browser.newPage()];

async function visit(url, options) {
  await page.goto(url);
  return page.evaluate((options) => run(options), options);
}

/** Makes a copy of a package with one file changed or removed, and returns the option that names it. */
function changed(file, change, name = "prove") {
  cpSync(`node_modules/aureole-${name}`, "copy", { recursive: true });
  if (change) writeFileSync(`copy/${file}`, change(readFileSync(`copy/${file}`)));
  else rmSync(`copy/${file}`);
  return { filesUrl: "/copy" };
}

const onPage = async (headers) => (await serve(".", (path) => (path.endsWith(".html") ? headers : {}))).url;
const policy = (text) => ({ "content-security-policy": text });
const trusted = await onPage(policy("require-trusted-types-for 'script'; trusted-types aureole-prove aureole-verify"));
const verifier = { filesUrl: "/node_modules/aureole-verify/" };

for (const [how, [url, threads, options]] of Object.entries({
  "from the site's own files": [`${site.url}/own.html`, 1],
  "from a CDN": [`${site.url}/cdn.html`, 1],
  "from a CDN, with threads": [`${isolated.url}/cdn.html`, 2],
  "with threads if only the page has their headers": [`${await onPage(ISOLATED)}/own.html`, 2],
  "with Trusted Types": [`${trusted}/own.html`, 1],
  "with Trusted Types in a bundle": [`${trusted}/esm/index.html`, 1],
  "in an extension's page": [`${extension}/own.html`, 1],
  "in an extension's bundle with `filesUrl`": [`${extension}/esm/index.html`, 1, { filesUrl: "/aureole-prove", verifier }],
  "in an extension's bundle with `workerUrl`": [`${extension}/esm/index.html`, 1, { workerUrl: "/aureole-prove/worker.js", verifier }],
})) {
  test(`it proves and verifies ${how}`, async () => assert.deepEqual(await visit(url, options), ["verified", threads]));
}

test("a service worker is told to use an offscreen document, and gets a proof from the manual's", async () => {
  await assert.rejects(serviceWorker.evaluate("run()"), /offscreen document/);
  const file = await serviceWorker.evaluate((input) => prove(input), example("preimage"));
  assertValid(file, JSON.parse(file).key_digest);
});

const onMemory = (code) => `WebAssembly.Memory = new Proxy(WebAssembly.Memory, { construct(Memory, [it]) { ${code}; return new Memory(it); } });`;
const onVerb = (code) => `addEventListener("message", ({ data: [verb, , threads] }) => { ${code}; });`;
const REFUSE = 'throw new RangeError("Out of memory")';
for (const [fault, [script, threads, workers]] of Object.entries({
  "no memory may exceed 80 MiB": [onMemory(`if (it.maximum > 1280) ${REFUSE}`), 2, 2],
  "the circuit fills its first memory": [onMemory("if (it.shared && it.maximum < 32768) it.maximum = 56"), 2, 4],
  "shared memory is refused": [onMemory(`if (it.shared) ${REFUSE}`), 1, 2],
  "a thread fails at its start": [onVerb(`if (verb === "thread") ${REFUSE}`), 1, 3],
  "threads fail in a proof": [onVerb(`self.many ||= threads === 2; if (verb === "file" && many) ${REFUSE}`), 1, 3],
})) {
  test(`it proves if ${fault}`, async () => {
    assert.deepEqual(await visit(`${isolated.url}/own.html`, changed("worker.js", (it) => script + it)), ["verified", threads]);
    assert.equal(isolated.requests.splice(0).filter((path) => path === "/copy/worker.js").length, workers);
    assert.equal(repeats.splice(0).length, fault.includes("80 MiB") ? 0 : 1);
  });
}

test("both packages warn and repeat a call once after a trap of their module", async () => {
  // These workers take the place of the first ones, and trap in their first WebAssembly call.
  const trap = 'new Proxy({}, { get: () => () => { throw new WebAssembly.RuntimeError("out of bounds"); } })';
  const script = `Object.defineProperty(WebAssembly.Instance.prototype, "exports", { value: ${trap} });`;
  for (const name of ["prove", "verify"]) {
    const path = `node_modules/aureole-${name}/worker.js`;
    const withTraps = async (times) => {
      await page.route(`**/${path}`, (route) => route.fulfill({ contentType: "text/javascript", body: script + readFileSync(path) }), { times });
      return visit(`${site.url}/own.html`);
    };
    assert.deepEqual(await withTraps(1), ["verified", 1]);
    await assert.rejects(withTraps(2), /RuntimeError: out of bounds/);
    assert.deepEqual(repeats.splice(0).map((it) => it.split(" ")[0]), Array(2).fill(`aureole-${name}`));
  }
});

test("a crash on one thread is the caller's error", async () => {
  const options = changed("worker.js", (it) => onVerb(`if (verb === "keys") ${REFUSE}`) + it);
  await assert.rejects(visit(`${isolated.url}/own.html`, options), /may lack memory/);
  assert.equal(repeats.splice(0).length, 1);
});

test("an error names the file and the response", async () => {
  const refused = (options, message) => assert.rejects(visit(`${site.url}/esm/index.html`, options), message);
  const html = () => "\n<!doctype html>";
  await refused(changed("sandbox.bin"), /copy\/sandbox.bin: status 404; `filesUrl`/);
  await refused(changed("pasta.bin", html), /copy\/pasta.bin: the server returned HTML/);
  await refused(changed("pasta.bin", (it) => it.subarray(0, 999)), /damaged.*copy\/pasta.bin returned 999 bytes/);
  await refused(changed("worker.js"), /copy\/worker.js: status 404/);
  await refused(changed("worker.js", html), /copy\/worker.js: the server returned HTML/);
  await refused({ component: "/own.html?token=secret" }, /own.html returned \d+ bytes of text\/html/);
  await refused({ verifier: changed("verifier.bin", html, "verify") }, /copy\/verifier.bin: the server returned HTML/);
  await refused({ verifier: changed("worker.js", undefined, "verify") }, /copy\/worker.js: status 404/);
});

test("an error names the header or the permission that a site lacks", async () => {
  const refused = async (headers, name, message) => assert.rejects(visit(`${await onPage(headers)}/${name}.html`), message);
  await refused({ ...ISOLATED, ...policy("worker-src 'self'") }, "own", /worker.js: status 200.*no Cross-Origin-Embedder-Policy/);
  await refused(policy("worker-src 'self'"), "esm/index", /worker.js: status 404.*`filesUrl`/);
  await refused(policy("script-src 'self' blob:"), "esm/index", /allow 'wasm-unsafe-eval'/);
});

test("a prover works while any of its functions is kept, and its worker ends when none is", { timeout: 120_000 }, async () => {
  await page.goto(`${site.url}/own.html`);
  await page.evaluate(async (digest) => {
    window.check = (await load("/preimage.wasm", { digest })).check;
  }, digest);
  await page.requestGC();
  assert.equal((await page.evaluate((input) => check(input), example("preimage"))).length, 1);
  assert.equal(page.workers().length, 1);
  await page.evaluate("delete window.check");
  while (page.workers().length) await page.requestGC().then(() => page.waitForTimeout(100));
});
