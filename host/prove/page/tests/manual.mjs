// The manual's application proves with the tutorial's plugin, and the manual's server verifies its proof on a node. The
// arguments are the plugin's component and the node's key.

import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { assertValid, CHECKOUT, chromium, digestOf, serve, tool } from "./kit.mjs";

const [component, key] = process.argv.slice(2);
const manual = readFileSync(`${CHECKOUT}/docs/browser.md`, "utf8");
const block = (language, index) => manual.split(`\`\`\`${language}\n`).at(index).split("```")[0];
mkdirSync("public");
copyFileSync(component, "public/circles.wasm");
const site = await serve("dist");

cpSync(`${CHECKOUT}/host/client/typescript`, "node_modules/aureole", { recursive: true });
assert(block("js", -1).trim().split("\n").length <= 10);
const source = block("js", -1).replace("KEY", key).replace("3000", "0").replace("http://localhost:5173", site.url);
writeFileSync("server.mjs", source.replace("\ncreateServer(", "\nexport default createServer("));
const { default: server } = await import("./server.mjs");
if (!server.listening) await once(server, "listening");
const url = `http://127.0.0.1:${server.unref().address().port}`;

const sending = block("js", -2).replace("http://127.0.0.1:3000", url);
writeFileSync("index.html", block("html", 1).replace("DIGEST", digestOf(component)).replace("</script>", `${sending}</script>`));
tool("vite", "build");

const browser = await chromium();
try {
  const page = await browser.newPage();
  await page.goto(`${site.url}/index.html`);
  const [download] = await Promise.all([page.waitForEvent("download"), page.click("a[href]")]);
  const file = readFileSync(await download.path());
  assertValid(file, key);
  const shown = await page.getByText("The server says").textContent();
  const forged = JSON.parse(file);
  assert(shown.includes(`"${forged.public_inputs[0].name}":"${forged.public_inputs[0].values[0]}"`), shown);
  forged.public_inputs[0].values[0] = "106";
  for (const [body, status] of [[file, 200], [JSON.stringify(forged), 403], ["no file", 422]]) {
    assert.equal((await fetch(url, { method: "POST", body })).status, status);
  }
} finally {
  await browser.close();
}
