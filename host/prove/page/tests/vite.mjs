// An application that Vite has built proves in Chromium. `plugins.json` has each plugin's parameters and a node's key.

import assert from "node:assert/strict";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { assertValid, bundled, chromium, digestOf, example, ISOLATED, serve, tool } from "./kit.mjs";

writeFileSync("main.js", 'import { load } from "aureole-prove"; window.load = load;');
writeFileSync("index.html", '<link rel="icon" href="data:,"><script type="module" src="main.js"></script>');
tool("vite", "build");
const plugins = JSON.parse(readFileSync("plugins.json"));
for (const name of Object.keys(plugins)) copyFileSync(bundled(name), `dist/${name}.wasm`);
copyFileSync("own.params", "dist/own.params");

const [plain, isolated, browser] = [await serve("dist"), await serve("dist", ISOLATED), await chromium()];
after(() => browser.close());
const page = await browser.newPage();

/** Loads a plugin in a new page, and returns its number of threads. */
async function visit(site, name) {
  await page.goto(`${site.url}/index.html`);
  const options = { digest: digestOf(bundled(name)), params: plugins[name].params, setup: "/own.params", threads: 2 };
  const start = async ([url, options]) => Object.assign(window, { prover: await load(url, options) }).prover.threads;
  return page.evaluate(start, [`/${name}.wasm`, options]);
}
const prove = (name) => page.evaluate((input) => prover.prove(input), example(name));

test("each bundled plugin proves under a node's key without special headers, and no request leaves meanwhile", async () => {
  const seen = [];
  browser.on("request", (request) => seen.push(request.url()));
  for (const [name, { key }] of Object.entries(plugins)) {
    assert.equal(await visit(plain, name), 1);
    // Both the browser and the server saw the requests of the start, so they would see others.
    for (const requests of [seen, plain.requests]) assert(requests.splice(0).some((url) => url.endsWith(`/${name}.wasm`)));
    assertValid(await prove(name), key);
    assert.deepEqual([seen, plain.requests], [[], []]);
  }
});

test("a later visit takes the parameters from the cache, unless they are damaged there", async () => {
  const downloads = async () => {
    await visit(plain, "member-evm");
    return plain.requests.splice(0).includes("/own.params");
  };
  assert.equal(await downloads(), false);
  await page.evaluate(async () => {
    const cache = await caches.open("aureole-prove");
    for (const key of await cache.keys()) await cache.put(key, new Response("damaged"));
  });
  assert.equal(await downloads(), true);
  await visit(plain, "range");
  assertValid(await prove("range"), plugins.range.key);
});

test("with COOP and COEP a proof has threads, and the page's timers run and cancel it", async () => {
  assert.equal(await visit(isolated, "member"), 2);
  assert.equal(page.workers().length, 2);
  const cancelled = await page.evaluate((input) => {
    const cancel = new AbortController();
    const onProgress = ({ stage }) => stage === "check" && setTimeout(() => cancel.abort());
    return prover.prove(input, { signal: cancel.signal, onProgress }).catch((error) => error.name);
  }, example("member"));
  assert.equal(cancelled, "AbortError");
  assertValid(await prove("member"), plugins.member.key);
});
