// @ts-check
// A recipient opens the page from a disk in Chromium, offline, and gives it the vectors, a customer's file
// and a proof for Ethereum.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { deflateSync, inflateSync } from "node:zlib";

const [executablePath, tools, folder, pictures] = process.argv.slice(2);
const { chromium } = createRequire(`${tools}/package.json`)("playwright-core");
const args = ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update"];
const browser = await chromium.launch({ executablePath, args });
const page = await (await browser.newContext({ offline: true })).newPage();
/** @type {string[]} */
const complaints = [];
page.on("pageerror", (/** @type {Error} */ error) => complaints.push(String(error)));

const vector = (/** @type {string} */ name) => JSON.parse(readFileSync(`${folder}/${name}.json`, "utf8"));

/** Waits for the verdict, and returns its state and text. */
async function verdict() {
  const result = page.locator('#result[data-state]:not([data-state="busy"])');
  return `${await result.getAttribute("data-state")}: ${await result.innerText()}`;
}

/** @param {unknown} file */
async function give(file) {
  await page.setInputFiles("#file", { name: "proof.json", mimeType: "application/json", buffer: Buffer.from(JSON.stringify(file)) });
  return verdict();
}

/** Drops a file on the page, under a name that tells nothing. */
async function drop(/** @type {string} */ name) {
  const dataTransfer = await page.evaluateHandle((/** @type {string} */ text) => {
    const dropped = new DataTransfer();
    dropped.items.add(new File([text], "download.json"));
    return dropped;
  }, readFileSync(`${folder}/${name}`, "utf8"));
  await page.dispatchEvent("body", "drop", { dataTransfer });
}

/** @param {string} name */
async function picture(name) {
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    assert.ok((await page.evaluate("document.scrollingElement.scrollWidth")) <= width, `${name} is too wide`);
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${pictures}/${name}-${width}-${colorScheme}.png`, fullPage: true });
    }
  }
}

try {
  await page.goto(`file://${folder}/carried.html`);
  assert.match(await verdict(), /^verified: .*plugin “range”.*lo\s+18\s+hi\s+99/s);

  await page.goto(`file://${folder}/verify.html`);
  const start = performance.now();
  assert.match(await give(vector("merkle")), /^verified: /);
  console.log(`merkle: ${Math.round(performance.now() - start)} ms from choosing the file to the verdict`);
  assert.match(await give(vector("ethereum")), /^verified: .*public ceremony “hermez”/s);
  const customer = vector("customer");
  assert.match(await give(customer), /^not_compared: .*made up the list/s);
  await picture("not-compared");
  await page.setInputFiles("#published", `${folder}/december/published.json`);
  assert.match(await verdict(), /^verified: .*"ada@example.org" is 1250.50.*total 11050.57.*plugin “liabilities”/s);
  await picture("verified");
  assert.match(await give(vector("liabilities")), /^invalid: .*the published file has/s);
  await page.getByRole("button", { name: "Remove" }).click();
  customer.public_inputs[1].values[0] = "125051";
  assert.match(await give(customer), /^invalid: /);
  await picture("invalid");
  for (const name of ["look-alike-liabilities", "look-alike-preimage-evm"]) {
    assert.match(await give(vector(name)), /^unknown_key: .*Not verified/s);
  }
  assert.match(await give(vector("forgeable")), /^invalid: .*anybody can forge/s);
  assert.match(await give("hello"), /^error: .*not a proof file/s);
  for (const file of [vector("range"), vector("ethereum")]) {
    file.public_inputs.at(-1).values[0] = "7";
    assert.match(await give(file), /^invalid: /);
  }

  // Byte 18 of a circuit is its k.
  const large = inflateSync(Buffer.from(vector("range").circuit, "base64")).fill(16, 18, 19);
  assert.match(await give({ ...vector("range"), circuit: deflateSync(large).toString("base64") }), /^error: .*seconds of work/s);
  await page.getByRole("button", { name: "Check it anyway" }).click();
  await page.getByRole("button", { name: "Stop" }).click();
  assert.match(await verdict(), /^error: .*you stopped/s);

  const lookAlike = { ...vector("look-alike-range"), attachment: '<img src="x">\u202e' };
  assert.match(await give(lookAlike), /^unknown_key: .*sender's choice.*sender's words.*range.*<img src=.*\ufffd/s);
  assert.equal(await page.locator("img").count(), 0);
  await page.getByText("Name a key").click();
  await picture("unknown");
  await page.fill("#key", vector("range").key_digest);
  await page.fill("#expect", "lo=18");
  await page.getByRole("button", { name: "Check again" }).click();
  assert.match(await verdict(), /^invalid: .*not the one asked for/s);
  assert.match(await give(vector("range")), /^verified: .*you named.*lo is 18, as you expected/s);
  await page.fill("#key", `${lookAlike.key_digest}\n${vector("range").key_digest}`);
  await page.fill("#one-of", "hi=98|99");
  assert.match(await give(vector("range")), /^verified: .*you named.*hi is 99, as you expected/s);
  await page.fill("#one-of", "hi=97|98");
  assert.match(await give(vector("range")), /^invalid: .*not in your list/s);
  for (const field of ["#one-of", "#expect", "#log", "#key"]) {
    await page.fill(field, "1");
    assert.match(await verdict(), /^changed: (?!.*Verified)/s);
    await page.fill(field, "");
    assert.match(await give(vector("range")), /^verified: /);
  }

  const small = { ...vector("ethereum"), circuit: undefined, verifying_key: undefined };
  assert.match(await give(small), /^error: .*key file/s);
  await page.setInputFiles("#key-file", `${folder}/preimage-evm.key.json`);
  assert.match(await give(small), /^verified: .*you named/s);
  await page.getByRole("button", { name: "Remove the key files" }).click();
  await page.locator('#result[data-state="error"]').waitFor();
  await drop("preimage-evm.key.json");
  await page.getByText("That is a key file").waitFor();

  assert.match(await give(vector("vote")), /^not_compared: /);
  await drop("ballot.json");
  await page.locator('#result[data-state="verified"]').waitFor();
  assert.match(await verdict(), /published values.*message\s+\d+: \S/s);
  await page.setInputFiles("#published", `${folder}/ballot-again.json`);
  assert.match(await verdict(), /^invalid: .*`scope` is .*the ballot has/s);
  assert.deepEqual(complaints, []);
} finally {
  await browser.close();
}
