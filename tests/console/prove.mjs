// The stories of `/prove`: node prove.mjs AUREOLE STORY [ORIGIN], in an empty folder. The environment names the node,
// its key and the browser.
// @ts-check

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";

import { Browser, NARROW } from "./browser.mjs";

const [program, story, origin] = process.argv.slice(2);
const { AUREOLE_URL: url, AUREOLE_KEY: key, AUREOLE_BROWSER: executable, AUREOLE_BROWSER_TOOLS: tools } = process.env;
const inRepository = (/** @type {string} */ path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

const browser = await Browser.start({ tools, executable, pictures: inRepository("target/console") });
const page = Reflect.get(browser, "page");
/** @type {string[]} */
const requests = [];
page.context().on("request", (/** @type {{ method(): string, url(): string }} */ it) => requests.push(`${it.method()} ${it.url()}`));

const aureole = (/** @type {string} */ line) => JSON.parse(execFileSync(program, [...line.split(" "), "--output", "json"], { encoding: "utf8" }));
const press = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true }).click();
const field = (/** @type {string} */ name) => page.getByLabel(name, { exact: true });
const refused = (/** @type {string} */ hasText) => page.getByRole("alert").filter({ hasText }).waitFor();

/** @type {(button: string, file: string) => Promise<void>} */
const download = async (button, file) => {
  const [saved] = await Promise.all([page.waitForEvent("download"), press(button)]);
  await saved.saveAs(file);
};

const proves = async (/** @type {string} */ flags) => {
  await press("Prove");
  await download("Download the proof file", "proof.json");
  assert.equal(aureole(`verify proof.json ${flags}`.trim()).verdict.outcome, "verified");
};

const looksRight = async (/** @type {string} */ name) => {
  const wide = page.viewportSize();
  await page.setViewportSize(NARROW);
  await browser.fits(name);
  await page.setViewportSize(wide);
  await browser.isOpenToAll(name);
  await browser.picture(name);
  await browser.isQuiet();
};

/** @type {Record<string, () => Promise<void>>} */
const STORIES = {
  async vote() {
    await page.goto(`${url}/prove#/vote?scope=2027`);
    await download("Make an identity", "ada.secret");
    const [ada, bob] = ["ada", "bob", "eve"].map((name) => aureole(`member identity ${name}.secret`).commitment);
    assert.equal(await page.locator("#commitment code").innerText(), ada);
    await writeFile("members.txt", `${ada}\n${bob}\n`);
    aureole("member group members.txt -o group");

    /** @type {(secret: string, message: string) => Promise<void>} */
    const vote = async (secret, message) => {
      await field("Your secret").setInputFiles(secret);
      await field("Message").fill(message);
      await press("Vote");
    };
    await field("The group's folder").setInputFiles("group");
    await vote("members.txt", "1");
    await refused("not a member's secret");
    await vote("eve.secret", "1");
    await refused("not in the organiser's list");
    await vote("ada.secret", "2");
    await download("Download the proof file", "votes/1.json");
    await looksRight("prove-vote");

    // Bob's secret is from the program, and has been through an editor of Windows.
    await writeFile("bob.txt", `\ufeff${(await readFile("bob.secret", "utf8")).trim()}\r\n`, "utf16le");
    await field("Or only your file from it").setInputFiles(`group/${bob}.json`);
    await vote("bob.txt", "3");
    await download("Download the proof file", "votes/2.json");
    assert.deepEqual(aureole("member tally votes --group group --scope 2027"), { votes: { 2: 1, 3: 1 }, counted: 2, left_out: [] });
    const isOwnFile = (/** @type {string} */ it) => /^\/(prove|console)[a-z./-]*(\d{1,3}\.[a-z]+)?$/.test(it.replace(`GET ${url}`, ""));
    assert.deepEqual(requests.filter((it) => !isOwnFile(it)), []);
  },

  async plugins() {
    const policy = (await page.goto(`${url}/prove`)).headers()["content-security-policy"];
    assert.match(policy, /^default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self';/);
    assert.ok(await page.evaluate(() => crossOriginIsolated));
    await field("Plugin").selectOption("merkle");
    await press("Load");
    await field("leaf_index").fill("-1");
    requests.length = 0;
    await press("Prove");
    await refused("input.schema");
    await page.locator(".wrong").getByLabel("leaf_index").waitFor();
    await field("leaf_index").fill("0");
    await proves("");
    assert.equal(requests.join(), "", "a request left the page while it proved");

    // A click from outside the page could come after the proof's end.
    await page.evaluate(() => new MutationObserver((_, observer) => {
      const running = document.querySelector(".buttons:has(progress)");
      if (!running?.textContent?.includes("Making the proof")) return;
      observer.disconnect();
      running.querySelector("button")?.click();
    }).observe(document.body, { childList: true, subtree: true }));
    await press("Prove");
    await page.getByText("Cancelled.").waitFor();
    await proves("");

    await field("Plugin").selectOption("member-evm");
    await press("Load");
    await refused("the ceremony hermez for k = 11");
    await field("Plugin").selectOption("a file");
    await field("Component").setInputFiles(inRepository("plugins/bundled/preimage-evm.wasm"));
    await press("Load");
    await proves("");

    await writeFile("params.json", '{"bits": 16}');
    const circuit = aureole("circuit show range --params params.json");
    await page.goto(`${url}/console#/circuits/${circuit.id}`);
    await field("Key").fill(key);
    await press("Log in");
    await page.getByRole("link", { name: "Keep it in this browser instead" }).click();
    await press("Load");
    for (const [name, value] of Object.entries({ value: "30", lo: "18", hi: "65", blinding: "0x1234" })) await field(name).fill(value);
    await proves(`--key ${circuit.key_digest}`);
    assert.ok(requests.includes(`GET ${url}/api/v1/circuits/${circuit.id}/setup`));
    await looksRight("prove-plugin");

    // The node has not prepared this circuit yet.
    await field("The plugin's parameters").fill('{"bits": 100}');
    await press("Load");
    await page.getByText("2^7 rows").waitFor();
    assert.deepEqual(requests.filter((it) => !it.startsWith("GET ")), [`POST ${url}/api/v1/circuits`]);
  },

  async origins() {
    const circuit = aureole("circuit show preimage");
    const fetched = (/** @type {string} */ path, bearer = key) => page.evaluate(async (/** @type {string[]} */ [to, authorization]) => {
      const answer = await fetch(to, { headers: { authorization } });
      if (!answer.ok) return (await answer.json()).code;
      const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", await answer.arrayBuffer()));
      return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
    }, [`${url}/api/v1/${path}`, `Bearer ${bearer}`]);
    await page.goto(origin);
    assert.equal(await fetched("plugins/preimage/component"), circuit.component);
    assert.equal(await fetched(`circuits/${circuit.id}/setup`), aureole("circuit setup preimage -o setup").digest);
    assert.equal(await fetched("plugins/preimage/component", "wrong"), "access.unauthenticated");
    await page.goto(origin.replace("127.0.0.1", "localhost"));
    await assert.rejects(fetched("plugins/preimage/component"), /Failed to fetch/);
  },
};

try {
  await STORIES[story]();
} catch (error) {
  console.error(await page.locator("body").innerText(), browser.complaints);
  throw error;
} finally {
  await browser.stop();
}
