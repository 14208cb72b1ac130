// Prints whether each row of `rows.json` passes the npm package, and the page in Chromium.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const [executablePath, tools, folder] = process.argv.slice(2);
const { verify } = await import(`${folder}/index.js`);
const { chromium } = createRequire(`${tools}/package.json`)("playwright-core");
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });

async function passesThePackage(file, facts) {
  const { key, ...expect } = Object.fromEntries(Object.entries(facts).map(([name, value]) => [name, value ?? undefined]));
  const options = "key" in facts ? { key, expect } : { expect };
  return verify(readFileSync(file), options).then((verdict) => verdict.outcome === "verified", () => false);
}

async function passesThePage(page, file, facts) {
  const { key, ...expect } = facts;
  // An empty field names no key, so a lone separator stands for an unset one.
  await page.fill("#key", "key" in facts ? key ?? "," : "");
  await page.fill("#expect", Object.entries(expect).map(([name, value]) => `${name}=${value ?? ""}`).join("\n"));
  await page.setInputFiles("#file", { name: file, mimeType: "application/json", buffer: readFileSync(file) });
  const result = page.locator('#result[data-state]:not([data-state="busy"], [data-state="changed"])');
  return await result.getAttribute("data-state") === "verified";
}

try {
  const page = await (await browser.newContext({ offline: true })).newPage();
  await page.goto(`file://${process.cwd()}/verify.html`);
  await page.getByText("Name a key").click();
  const verdicts = [];
  for (const { file, facts } of JSON.parse(readFileSync("rows.json", "utf8"))) {
    verdicts.push([await passesThePackage(file, facts), await passesThePage(page, file, facts)]);
  }
  console.log(JSON.stringify(verdicts));
} finally {
  await browser.close();
}
