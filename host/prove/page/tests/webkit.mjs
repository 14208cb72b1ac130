// Both packages work in WebKitGTK, which has Safari's engine. Playwright cannot drive Debian's build, so this uses WebDriver.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { after, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { application, bundled, digestOf, ISOLATED, install, serve, tool } from "./kit.mjs";

install();
writeFileSync("own.js", application("/node_modules"));
writeFileSync("index.js", application());
tool("esbuild", "index.js", "--bundle", "--format=esm", "--splitting", "--outdir=esm");
writeFileSync("index.html", "<!doctype html>");
copyFileSync(bundled("preimage-evm"), "evm.wasm");
const [plain, isolated] = [await serve("."), await serve(".", ISOLATED)];

const screen = spawn("Xvfb", ["-displayfd", "1", "-nolisten", "tcp"], { stdio: ["ignore", "pipe", "ignore"] });
const DISPLAY = `:${Number.parseInt(await once(screen.stdout, "data"), 10)}`;
after(() => screen.kill());

/** Starts a browser for one test. Returns a function that runs a site's script. */
async function webkit(t, variables) {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address();
  await once(probe.close(), "close");
  const headless = { DISPLAY, NO_AT_BRIDGE: "1", DBUS_SESSION_BUS_ADDRESS: "disabled:", WEBKIT_DISABLE_COMPOSITING_MODE: "1" };
  const env = { PATH: process.env.PATH, HOME: process.cwd(), ...headless, ...variables };
  const driver = spawn("WebKitWebDriver", ["--host=127.0.0.1", `--port=${port}`], { env, stdio: "ignore", detached: true });
  // The browser is in the driver's process group.
  t.after(() => process.kill(-driver.pid));
  const url = `http://127.0.0.1:${port}`;
  while (!(await fetch(`${url}/status`).catch(() => false))) await pause(100, undefined, { signal: t.signal });
  async function post(path, body) {
    const response = await fetch(`${url}/session${path}`, { method: "POST", body: JSON.stringify(body) });
    const { value } = await response.json();
    assert(response.ok, value?.message);
    return value;
  }
  const { sessionId } = await post("", { capabilities: { alwaysMatch: { timeouts: { script: 120_000 } } } });
  return async (site, file, options = {}) => {
    await post(`/${sessionId}/url`, { url: `${site.url}/index.html` });
    const script = "const [file, options, done] = arguments; import(file).then(() => run(options)).catch(String).then(done);";
    return post(`/${sessionId}/execute/async`, { script, args: [site.url + file, options] });
  };
}

test("without shared memory, a page proves on one thread whatever its headers", { timeout: 600_000 }, async (t) => {
  const visit = await webkit(t, { JSC_useSharedArrayBuffer: "0" });
  assert.deepEqual(await visit(isolated, "/own.js"), ["verified", 1]);
  assert.deepEqual(await visit(plain, "/esm/index.js", { component: "/evm.wasm", digest: digestOf("evm.wasm") }), ["verified", 1]);
});

test("with shared memory, as in Safari, an isolated page proves on threads", { timeout: 600_000 }, async (t) => {
  const visit = await webkit(t, { JSC_useSharedArrayBuffer: "1" });
  for (const file of ["/own.js", "/esm/index.js"]) assert.deepEqual(await visit(isolated, file), ["verified", 2]);
});
