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
const isOwnFile = (/** @type {string} */ it) => /^\/(prove|console)[a-z./-]*(\d{1,3}\.[a-z]+)?$/.test(it.replace(`GET ${url}`, ""));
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
    // Safari 16.4 lacks these.
    await page.addInitScript("delete AbortSignal.any; delete Promise.withResolvers; delete Object.groupBy; delete URL.canParse; delete JSON.rawJSON");
    /** @type {Promise<{ responseBodySize: number, responseHeadersSize: number }>[]} */
    const sizes = [];
    page.context().on("requestfinished", (/** @type {{ sizes(): (typeof sizes)[0] }} */ it) => sizes.push(it.sizes()));
    await page.goto(`${url}/prove#/vote`);
    await download("Make an identity", "ada.secret");
    const [ada, bob] = ["ada", "bob", "eve"].map((name) => aureole(`member identity ${name}.secret`).commitment);
    assert.equal(await page.locator(".commitment code").innerText(), ada);
    await writeFile("members.txt", `${bob}\n0\n${ada}\n`);
    const { scope } = aureole("member group members.txt -o group --question <b>Where?</b> --option `Oslo` --option Zürich🏔");

    await page.goto(`${url}/prove#/vote?ballot=${scope}`);
    await page.locator(".commitment").waitFor({ state: "detached" });
    const ballot = JSON.parse(await readFile("group/ballot.json", "utf8"));
    const choose = (/** @type {Buffer} */ buffer) => field("The ballot").setInputFiles({ name: "ballot.json", mimeType: "text/plain", buffer });
    for (const [text, words] of [
      [JSON.stringify({ ...ballot, options: ["Yes", "\u202eseY"] }), "not a valid ballot"],
      [JSON.stringify({ ...ballot, options: ballot.options.toReversed() }), "does not belong to your link"],
      ["null", "not a valid ballot"],
      ["PK\x03\x04", "Unpack"],
      [await readFile(`group/${ada}.json`, "utf8"), "Vote without a ballot"],
    ]) {
      await choose(Buffer.from(text));
      await refused(words);
    }
    await choose(Buffer.from(`\ufeff${JSON.stringify(ballot, null, 2).replaceAll("\n", "\r\n")}`, "utf16le"));
    await page.getByRole("group", { name: "<b>Where?</b>" }).getByLabel("`Oslo`").check();
    await page.getByText("lists 2 members").waitFor();
    await field("Your secret").setInputFiles("eve.secret");
    await press("Prepare my vote");
    await refused("not in this ballot's list");
    await field("Your secret").setInputFiles("ada.secret");
    await press("Prepare my vote");
    await download("Download your vote", "unsent.json");
    const bytes = (await Promise.all(sizes)).reduce((sum, it) => sum + it.responseBodySize + it.responseHeadersSize, 0);
    assert.ok(bytes > 1e6 && bytes < 2e6, `the page downloaded ${bytes} bytes`);
    const warning = page.getByText("This may be your second vote");
    assert.equal(await warning.count(), 0);

    await field("Zürich🏔").check();
    assert.equal(await page.getByText("Download your vote").count(), 0, "the old choice is still offered");
    await press("Prepare my vote");
    await warning.waitFor();
    await page.getByText("the recipient sees how you voted").waitFor();
    await download("Download your vote", "votes/1.json");
    await looksRight("prove-vote");
    assert.deepEqual(aureole("member tally votes --ballot group/ballot.json").options, [{ name: "`Oslo`", votes: 0 }, { name: "Zürich🏔", votes: 1 }]);
    assert.deepEqual(requests.filter((it) => !isOwnFile(it)), []);
  },

  async numbers() {
    // This voter's browser blocks all cookies.
    await page.addInitScript(`for (const name of ["localStorage", "sessionStorage"]) {
      Object.defineProperty(window, name, { get() { throw new DOMException("blocked", "SecurityError"); } });
    }`);
    await page.goto(`${url}/prove#/vote?scope=2027`);
    const [ada, bob] = ["ada", "bob", "eve"].map((name) => aureole(`member identity ${name}.secret`).commitment);
    await page.getByText("Show my commitment again").click();
    await field("Your saved secret").setInputFiles("ada.secret");
    await press("Show the commitment");
    assert.equal(await page.locator(".commitment code").innerText(), ada);
    await writeFile("members.txt", `${ada}\n${bob}\n`);
    aureole("member group members.txt -o group");

    /** @type {(secret: string, message: string) => Promise<void>} */
    const vote = async (secret, message) => {
      await field("Your secret").setInputFiles(secret);
      await field("Number of your option").fill(message);
      await press("Prepare my vote");
    };
    await field("The group's folder").setInputFiles("group");
    await vote("members.txt", "1");
    await refused("not a member's secret");
    await vote("eve.secret", "1");
    await refused("not in the organiser's list");
    await vote("ada.secret", "yes");
    await refused("must be numbers");
    await vote("ada.secret", "2");
    await download("Download your vote", "votes/1.json");
    await looksRight("prove-vote-numbers");

    // Bob's secret is from the program, and has been through an editor of Windows.
    await writeFile("bob.txt", `\ufeff${(await readFile("bob.secret", "utf8")).trim()}\r\n`, "utf16le");
    await field("Or only your file from it").setInputFiles(`group/${bob}.json`);
    await vote("bob.txt", "3");
    await download("Download your vote", "votes/2.json");
    assert.deepEqual(aureole("member tally votes --group group --scope 2027"), { votes: { 2: 1, 3: 1 }, counted: 2, left_out: [] });
    assert.deepEqual(requests.filter((it) => !isOwnFile(it)), []);
  },

  async plugins() {
    const policy = (await page.goto(`${url}/prove`)).headers()["content-security-policy"];
    assert.match(policy, /^default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self';/);
    assert.ok(await page.evaluate(() => crossOriginIsolated));
    await field("Plugin").selectOption("merkle");
    await press("Load");
    await field("leaf_index").fill("-1");
    for (const random of await page.getByRole("button", { name: "Random value" }).all()) await random.click();
    requests.length = 0;
    await press("Prove");
    await refused("input.schema");
    await page.locator(".wrong").getByLabel("leaf_index").waitFor();
    await field("leaf_index").fill("0");
    await proves("");
    assert.equal(requests.join(), "", "a request left the page while it proved");
    assert.doesNotMatch((await page.locator("main p").allInnerTexts()).join(), /\[0-9|[0-9a-f]{64}/, "a sentence has a pattern or a hash");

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

  async examples() {
    const values = (/** @type {string[]} */ ...names) => Promise.all(names.map((name) => field(name).inputValue()));
    await page.goto(`${url}/prove`);
    await press("Load");
    await field("message 0").fill("37");
    assert.deepEqual(await values("message 0", "message 1"), ["37", ""]);
    await page.getByRole("button", { name: "Random value" }).last().click();
    assert.match(String(await values("message 0", "message 1")), /^37,0x[0-9a-f]{64}$/);

    await field("Plugin").selectOption("range");
    await press("Load");
    for (const [name, value] of Object.entries({ value: "37", lo: "18", hi: "99" })) await field(name).fill(value);
    const [first] = await values("blinding");
    await proves("");
    await looksRight("prove-range");

    await press("Fill with an example");
    await press("Replace it");
    await page.getByText("This example is public").waitFor();
    assert.deepEqual(await values("value", "blinding"), ["42", "123456789"]);
    await field("value").fill("43");
    const [lo, blinding] = await values("lo", "blinding");
    assert.equal(lo, "");
    for (const each of [first, blinding]) assert.match(each, /^0x[0-9a-f]{64}$/);
    assert.notEqual(blinding, first);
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
    const component = page.waitForResponse(/component$/);
    assert.equal(await fetched("plugins/preimage/component"), circuit.component);
    assert.equal(await (await component).headerValue("content-encoding"), "gzip");
    assert.equal(await fetched(`circuits/${circuit.id}/setup`), aureole("circuit setup preimage -o setup").digest);
    assert.equal(await fetched("plugins/preimage/component", "wrong"), "access.unauthenticated");
    await page.goto(origin.replace("127.0.0.1", "localhost"));
    await assert.rejects(fetched("plugins/preimage/component"), /Failed to fetch/);
  },
};

try {
  await STORIES[story]();
  assert.doesNotMatch(String(browser.complaints), /repeats a failed call/);
} catch (error) {
  console.error(await page.locator("body").innerText(), browser.complaints);
  throw error;
} finally {
  await browser.stop();
}
