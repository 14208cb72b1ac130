// The manual's application proves with the tutorial's plugin. The arguments are its component and a node's key.

import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { assertValid, CHECKOUT, chromium, digestOf, serve, tool } from "./kit.mjs";

const [component, key] = process.argv.slice(2);
const block = (language) => readFileSync(`${CHECKOUT}/docs/browser.md`, "utf8").split(`\`\`\`${language}\n`)[1].split("```")[0];
mkdirSync("public");
copyFileSync(component, "public/circles.wasm");
writeFileSync("index.html", block("html").replace("DIGEST", digestOf(component)));
tool("vite", "build");

const browser = await chromium();
try {
  const page = await browser.newPage();
  await page.goto(`${(await serve("dist")).url}/index.html`);
  const [download] = await Promise.all([page.waitForEvent("download"), page.click("a[href]")]);
  assertValid(readFileSync(await download.path()), key);
} finally {
  await browser.close();
}
