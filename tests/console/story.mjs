// The console's story, told to a running node in a real browser:
//   node story.mjs URL FOLDER-OF-PICTURES MERKLE.wasm WORKLOAD.wasm FOR-ETHEREUM.wasm RANGE.wasm
// with AUREOLE_KEY, AUREOLE_BROWSER (Chromium) and AUREOLE_BROWSER_TOOLS (the packages) in the environment.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import path from "node:path";
import { pathToFileURL } from "node:url";
import { deflateSync, inflateSync } from "node:zlib";

import { Browser, NARROW, PATIENCE, PHONE } from "./browser.mjs";

const [url, pictures, merkle, workload, forEthereum, range] = process.argv.slice(2);
const { AUREOLE_KEY: key, AUREOLE_BROWSER: executable, AUREOLE_BROWSER_TOOLS: tools } = process.env;
const HOSTILE = "<img src=x onerror=window.ran=1>";
// The place of k in a circuit's bytes, after their magic, proof system and field.
const K_AT = 18;

const browser = await Browser.start({ tools, executable, pictures });
const { page } = browser;
const step = async (name, act) => {
  const began = Date.now();
  try {
    await act();
  } catch (error) {
    await browser.picture("failed").catch(() => {});
    throw new Error(`${name}: ${error.message}\nthe page complained of: ${browser.complaints.join("\n")}`);
  }
  console.log(`${name}: ${Date.now() - began} ms`);
};

const button = (name) => page.getByRole("button", { name, exact: true });
const state = (name) => page.locator("#state", { hasText: name });

// Drops a file onto the page as a reader's hand does.
const drop = async (name, bytes) => {
  const transfer = await page.evaluateHandle(([title, base64]) => {
    const data = new DataTransfer();
    data.items.add(new File([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))], title));
    return data;
  }, [name, bytes.toString("base64")]);
  for (const event of ["dragover", "drop"]) await page.dispatchEvent("#drop", event, { dataTransfer: transfer });
};

const downloaded = async (name) => {
  const [download] = await Promise.all([page.waitForEvent("download"), button(name).click()]);
  return readFile(await download.path());
};

// Presses a button that copies, and returns the clipboard's text.
const copied = async (name) => {
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await button(`Copy ${name}`).click();
  await button(`Copied ${name}`).getByText("Copied").waitFor();
  return page.evaluate(() => navigator.clipboard.readText());
};

const logIn = async (with_) => {
  await page.getByLabel("Key", { exact: true }).fill(with_);
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { level: 1, name: "Overview" }).waitFor();
};

// The page on a desk and on a phone, light and dark. Nothing on a phone scrolls sideways.
const everyWay = async (name) => {
  const lines = (await page.locator("body").innerText()).split("\n");
  assert.deepEqual(lines.filter((line) => /`|\b1 (codes|threads)/.test(line)), []);
  const wide = page.viewportSize();
  await page.setViewportSize(NARROW);
  await browser.fits(name);
  for (const size of [PHONE, wide]) {
    await page.setViewportSize(size);
    await browser.fits(name);
    for (const colorScheme of ["dark", "light"]) {
      await page.emulateMedia({ colorScheme });
      await browser.picture(`${name}-${size.width}-${colorScheme}`);
    }
  }
};

let done;
let circuit;

try {
  await step("the page of the API is open to all, with the forms that try it", async () => {
    await page.goto(`${url}/docs`);
    for (const [id, body] of [["submitTask", "Body"], ["putPlugin", "File"]]) {
      const operation = page.locator(`#${id}`);
      await page.locator(`#${id} > summary`).click();
      await operation.getByText("Try it", { exact: true }).click();
      await operation.getByLabel(body, { exact: true }).waitFor();
    }
    await page.locator("#schema-Role > summary").click();
    await browser.isOpenToAll("the page of the API");
    await everyWay("docs");
    await browser.isQuiet();
  });

  await step("a key that opens nothing is refused in words", async () => {
    await page.goto(`${url}/`);
    assert.equal(page.url(), `${url}/console`);
    await page.getByLabel("Key", { exact: true }).fill("aur_0000000000000000_0000000000000000000000000000000000000000");
    await button("Log in").click();
    await page.getByRole("alert").getByText("access.unauthenticated").waitFor();
    await page.getByText("What to do:").waitFor();
    browser.expect(/status of 401/);
    await page.getByLabel("Key", { exact: true }).fill("aur_0000000000000000_ключ");
    await button("Log in").click();
    await page.getByRole("alert").getByText("Character 22 is invalid").waitFor();
    await browser.isOpenToAll("login");
    await browser.picture("login");
  });

  await step("a key logs in, and the page works by keyboard", async () => {
    await logIn(key);
    await page.reload();
    await page.getByRole("heading", { level: 1, name: "Overview" }).waitFor();
    await page.keyboard.press("Tab");
    assert.equal(await page.evaluate(() => document.activeElement.id), "skip");
    await page.keyboard.press("Enter");
    assert.equal(await page.evaluate(() => document.activeElement.id), "main");
    assert.ok(!page.url().includes("aur_"));
    await page.getByText("A proof needs a plugin").waitFor();
  });

  await step("a dropped component is inspected, with its verdict", async () => {
    await browser.goto("#/plugins", "Plugins");
    await page.evaluate(() => {
      window.told = new Set();
      const look = () => document.querySelectorAll(".upload-head .quiet").forEach((each) => window.told.add(each.textContent));
      new MutationObserver(look).observe(document.querySelector(".uploads"), { childList: true, subtree: true, characterData: true });
    });
    await drop("merkle.wasm", await readFile(merkle));
    await page.locator(".upload", { hasText: "merkle.wasm" }).getByText("inspected", { exact: true }).waitFor();
    const told = await page.evaluate(() => [...window.told]);
    assert.ok(told.some((text) => /^inspection: (compiling|reading|making)/.test(text)), `no stage was told: ${told.join("; ")}`);
    await page.getByRole("row", { name: /merkle/ }).waitFor();
    await page.locator("#component").setInputFiles(workload);
    await page.locator(".upload", { hasText: "workload.wasm" }).getByText("inspected", { exact: true }).waitFor();
    await drop("nonsense.wasm", Buffer.from("this is no component"));
    await page.locator(".upload", { hasText: "nonsense.wasm" }).getByRole("alert").waitFor();
    browser.expect(/status of 4\d\d/);
    await browser.isOpenToAll("plugins");
    await browser.picture("plugins");
  });

  await step("a first login leads to a first proof, and a refused input stays in its form", async () => {
    await page.locator("#component").setInputFiles(range);
    await page.locator(".upload", { hasText: "range.wasm" }).getByText("inspected", { exact: true }).waitFor();
    await browser.goto("#/", "Overview");
    const start = page.getByRole("region", { name: "Make your first proof" }).getByRole("link", { name: /^range/ });
    await start.waitFor();
    await everyWay("first");
    await start.click();
    const box = (name) => page.getByRole("textbox", { name, exact: true });
    await button("Fill with an example").click();
    for (const [name, value] of [["lo", "18"], ["hi", "99"], ["value", "17"]]) await box(name).fill(value);
    for (const [name, label] of [["value", []], ["lo", ["public"]]])
      assert.deepEqual(await page.locator(".field", { has: box(name) }).locator(".badge").allTextContents(), label);
    const blinding = await box("blinding").inputValue();
    assert.match(blinding, /^0x[0-9a-f]{64}$/);
    await button("Prove").click();
    await page.getByText("must be between lo and hi").first().waitFor();
    browser.allow(/status of 422/);
    // On a slow machine the task's page tells of the refusal.
    if (await box("blinding").count() === 0) await page.goBack();
    assert.equal(await box("blinding").inputValue(), blinding);
    await box("value").fill("42");
    await browser.isOpenToAll("form");
    await everyWay("form");
    const wide = page.viewportSize();
    await page.setViewportSize({ ...PHONE, height: 500 });
    await page.evaluate(() => scrollTo(0, 0));
    const [options, prove] = [await page.getByText("Options", { exact: true }).boundingBox(), await button("Prove").boundingBox()];
    assert.ok(prove.y >= options.y + options.height, "the button covers the form");
    await page.setViewportSize(wide);
    const curl = await copied("the request");
    assert.ok(!curl.includes(key), "the request shows the key");
    assert.equal(JSON.parse(execFileSync("sh", ["-c", curl], { encoding: "utf8" })).state, "done");
    await button("Prove").click();
    await page.getByRole("region", { name: "What was proved" }).getByRole("cell", { name: "18", exact: true }).waitFor();
    await page.locator(".claim", { hasText: /committed value lies between/ }).waitFor();
    await everyWay("answer");
    await browser.goto("#/", "Overview");
    const tile = (name) => page.locator(".tile", { hasText: name }).locator(".tile-value").textContent();
    assert.equal(await tile("Failed, last hour"), "0");
    assert.notEqual(await tile("Refused, last hour"), "0");
    assert.deepEqual(await page.locator(".ticks.y span").allTextContents(), ["2", "1", "0"]);
    assert.match(await page.locator(".ticks.x").textContent(), /^(\d\d:\d\d){3}$/);
    assert.equal(await page.getByText("Make your first proof").count(), 0);
    await browser.goto("#/plugins", "Plugins");
  });

  await step("an example's large integer reaches the form and the request with all its digits", async () => {
    const largest = String(2n ** 64n - 1n);
    await page.route(/\/api\/v1\/plugins\/range$/, async (route) => {
      const body = (await (await route.fetch()).text()).replace(/"hi":"?\d+"?/, `"hi":${largest}`);
      await route.fulfill({ body, contentType: "application/json" });
    }, { times: 1 });
    // A reload drops the form's values.
    await page.reload();
    await browser.goto("#/plugins", "Plugins");
    await browser.goto("#/plugins/range", /^range@/);
    assert.equal(await page.getByRole("textbox", { name: "hi", exact: true }).inputValue(), largest);
    assert.ok((await page.locator("#request").textContent()).includes(largest));
    await browser.goto("#/plugins", "Plugins");
  });

  await step("a circuit shows its shape, gates, layout and key", async () => {
    await page.getByRole("table", { name: "Plugins by name and version" }).getByRole("link", { name: "merkle", exact: true }).click();
    await page.getByRole("heading", { level: 1, name: /^merkle@/ }).waitFor();
    await browser.isOpenToAll("plugin");
    await browser.picture("plugin");
    await page.getByRole("row", { name: /default parameters/ }).getByRole("link").click();
    await page.getByRole("heading", { level: 1, name: "Circuit" }).waitFor();
    await page.locator("img.layout").waitFor();
    assert.ok((await page.locator("code.formula").count()) > 3, "no formulas");
    await page.locator("img.layout").evaluate((image) => image.decode());
    // The author's names: in a table, and in the picture.
    await page.getByRole("table", { name: /^Regions by name/ }).getByRole("cell", { name: "step #", exact: true }).waitFor();
    assert.match(String(await downloaded("Download the picture")), /^<svg .*step #/s);
    await everyWay("drawing");
    await page.getByText("Published as").waitFor();
    circuit = page.url().split("/").at(-1);
  });

  await step("the form made from the schema makes a proof, watched live", async () => {
    await button("Fill with an example").click();
    await button("Check").click();
    await page.getByText("The input satisfies the circuit").waitFor();
    await browser.isOpenToAll("circuit");
    await browser.picture("circuit");
    await page.getByLabel("leaf_index").fill("99");
    for (const random of await button("Random value").all()) await random.click();
    await button("Check").click();
    await page.getByRole("alert").getByText("input.invalid").waitFor();
    await page.locator(".wrong", { hasText: "leaf_index" }).waitFor();
    browser.expect(/status of 422/);
    await page.getByLabel("leaf_index").fill("0");
    await button("Prove").click();
    await state("done").waitFor();
    done = page.url().split("/").at(-1);
    await page.getByRole("table", { name: "Stages of the task" }).getByText("prove").waitFor();
    await page.getByRole("heading", { level: 1, name: "Task of merkle" }).waitFor();
    assert.match(await page.locator(".claim").textContent(), /with the root 0x\w{6}…\w{4}\.$/);
    assert.equal(await copied("the task's id"), done);
  });

  await step("proof and receipt are downloaded and verified in the page", async () => {
    const proof = await downloaded("Download the bare proof");
    const shown = await page.locator("dd code", { hasText: /^[0-9a-f]{64}$/ }).first().textContent();
    assert.equal(createHash("sha256").update(proof).digest("hex"), shown);
    const receipt = JSON.parse(await downloaded("Download the receipt"));
    assert.equal(receipt.leaf.task, done);
    await button("Verify here").click();
    await page.locator("main").getByText("All checks passed.").waitFor();
    assert.equal(await page.locator("#verdict .checks li.good").count(), 7);
    await page.locator("#trusted", { hasText: "own plugin merkle" }).waitFor();
    assert.ok(![...browser.urls].some((asked) => asked.includes("proofs/verify")), "the node was asked for its verdict");
    await browser.isOpenToAll("task");
    await everyWay("task");
  });

  await step("the exported page has the proof file, and verifies it offline", async () => {
    const file = await downloaded("Download the proof file");
    assert.equal(JSON.parse(file).receipt.leaf.task, done);
    assert.equal(await copied("the command"), `aureole verify ${done}.json --key ${JSON.parse(file).key_digest}`);
    const saved = path.resolve(pictures, "exported.html");
    await writeFile(saved, await downloaded("Export as a web page"));
    const recipient = await browser.chromium.newPage({ offline: true });
    recipient.setDefaultTimeout(PATIENCE);
    await recipient.goto(pathToFileURL(saved).href);
    await recipient.getByRole("heading", { name: "Verified", exact: true }).waitFor();
    await recipient.close();
  });

  await step("a changed file fails in the page, and one too large for a browser says so", async () => {
    const file = JSON.parse(await downloaded("Download the proof file"));
    const verifyAs = async (changes) => {
      await page.route(/\/bundle$/, (route) => route.fulfill({ json: { ...file, ...changes } }), { times: 1 });
      await button("Verify here").click();
    };
    await verifyAs({ public_inputs: file.public_inputs.map(({ name, values }) => ({ name, values: values.map(() => `0x${"1".padStart(64, "0")}`) })) });
    await page.locator("#verdict li.bad", { hasText: "Do not accept it" }).waitFor();
    assert.equal(await page.locator("#trusted").count(), 0);
    const circuit = inflateSync(Buffer.from(file.circuit, "base64"));
    circuit[K_AT] = 17;
    await verifyAs({ circuit: deflateSync(circuit).toString("base64") });
    await page.getByRole("alert").getByText("the circuit has 2^17 rows, and the limit here is 2^16").waitFor();
    await page.getByRole("alert").getByText("aureole verify FILE").waitFor();
    await everyWay("too-large");
  });

  await step("a task that fails shows the constraint that does not hold", async () => {
    await browser.goto("#/plugins", "Plugins");
    await page.getByRole("table", { name: "Plugins by name and version" }).getByRole("link", { name: "workload", exact: true }).click();
    await page.getByLabel("start").fill("3");
    await page.getByLabel("mode").selectOption({ label: "unsatisfied" });
    await page.getByText("Options", { exact: true }).click();
    await page.getByLabel("Show cell values").check();
    await button("Check").click();
    await page.getByText("The input does not satisfy the circuit.").waitFor();
    await page.getByRole("table", { name: "Failed constraints" }).waitFor();
    await browser.picture("check");
    await button("Prove").click();
    await state("failed").waitFor();
    await page.getByText("witness.unsatisfied").first().waitFor();
    await page.getByRole("table", { name: "Failed constraints" }).getByText("constraint").first().waitFor();
    // Whether it had failed when its submission was answered is a matter of milliseconds.
    browser.allow(/status of 422/);
    await browser.isOpenToAll("failure");
    await everyWay("failure");
    await page.getByRole("link", { name: "Back to the form" }).click();
    assert.equal(await page.getByLabel("start").inputValue(), "3");
    await browser.goto("#/tasks?state=failed", "Tasks");
    await page.getByRole("row", { name: /witness.unsatisfied/ }).first().waitFor();
    await browser.isOpenToAll("tasks");
    await browser.picture("tasks");
    await page.getByLabel("Error code").fill("task.deadline");
    await button("Show").click();
    await page.getByText("No tasks.", { exact: true }).waitFor();
  });

  await step("a circuit for Ethereum shows its contract, and its proof has calldata", async () => {
    await browser.goto("#/plugins", "Plugins");
    await page.locator("#component").setInputFiles(forEthereum);
    await page.locator(".upload", { hasText: "preimage-evm.wasm" }).getByText("inspected", { exact: true }).waitFor();
    await page.getByRole("table", { name: "Plugins by name and version" }).getByRole("link", { name: "preimage-evm", exact: true }).click();
    await page.getByRole("row", { name: /default parameters/ }).getByRole("link").click();
    await page.getByText("Gas of a call").waitFor();
    assert.match(String(await downloaded("Download the contract")), /contract ForgeableHalo2Verifier/);
    await browser.picture("contract");
    await button("Fill with an example").click();
    await button("Prove").click();
    await state("done").waitFor();
    assert.match(String(await downloaded("Download the calldata")), /^0x[0-9a-f]+$/);
    await page.getByRole("region", { name: "On Ethereum" }).getByText("Gas of a call").waitFor();
    await everyWay("ethereum");
    await page.getByText("anybody can forge such proofs").waitFor();
    await button("Verify here").click();
    await page.locator("#verdict li.bad", { hasText: /forge/ }).waitFor();
    await page.locator("main").getByText("A check failed.").waitFor();
  });

  await step("a circuit of other parameters is made, and a running proof is explained and cancelled", async () => {
    await browser.goto("#/plugins", "Plugins");
    await page.getByRole("table", { name: "Plugins by name and version" }).getByRole("link", { name: "workload", exact: true }).click();
    await page.getByLabel("k", { exact: true }).fill("14");
    await button("Create this circuit").click();
    await page.locator(".heading", { hasText: "Circuit" }).getByText("ready").waitFor();
    await page.getByLabel("start").fill("18446744073709551615");
    await button("Write JSON").click();
    assert.match(await page.getByLabel("Input as JSON").inputValue(), /18446744073709551615/);
    await button("Prove").click();
    await state("running").waitFor();
    await page.locator("p.summary").waitFor();
    await page.getByText(/^(About .* left|Taking longer than estimated)\.$/).waitFor();
    await browser.picture("running");
    await button("Cancel").click();
    await button("Cancel the task").click();
    await state("cancelled").waitFor();
    await page.getByRole("dialog").waitFor({ state: "detached" });
  });

  await step("receipts show the log, and that a proof is in it", async () => {
    await browser.goto("#/receipts", "Receipts");
    await page.getByLabel("Task", { exact: true }).fill(done);
    await button("Check").click();
    await page.getByText(/is in the log of/).waitFor();
    assert.equal(await page.locator(".checks li.bad").count(), 0);
    await browser.isOpenToAll("receipts");
    await browser.picture("receipts");
  });

  await step("administrators make tenants and keys, and see the trail", async () => {
    await browser.goto("#/tenants", "Tenants");
    await button("New tenant").click();
    for (let presses = 0; presses < 8; presses += 1) {
      await page.keyboard.press("Tab");
      const inside = await page.evaluate(() => document.activeElement === document.body || document.activeElement.closest("dialog") !== null);
      assert.ok(inside, "the focus left the dialog");
    }
    await page.keyboard.press("Escape");
    assert.equal(await page.evaluate(() => document.activeElement.textContent), "New tenant");
    await button("New tenant").click();
    await page.getByLabel("Name").fill("acme");
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { level: 1, name: "acme" }).waitFor();
    await page.getByLabel("Unfinished tasks", { exact: true }).last().fill("50");
    await button("Save").click();
    await page.getByText("Saved.").waitFor();
    await button("New key").click();
    await page.getByLabel("Purpose").fill(HOSTILE);
    await button("Create").click();
    const secret = await page.locator("code.secret").textContent();
    assert.match(secret, /^aur_/);
    await button("I have saved it").click();
    await page.getByRole("cell", { name: HOSTILE }).waitFor();
    await browser.isOpenToAll("tenant");
    await browser.picture("tenant");
    await browser.goto("#/audit", "Audit trail");
    await page.getByRole("cell", { name: "Key created" }).first().waitFor();
    await browser.isOpenToAll("audit");
    await browser.picture("audit");
    // The same in pages of one act, as if the trail were long.
    const pages = /\/admin\/audit\?/;
    await page.route(pages, (route) => route.continue({ url: route.request().url().replace(/limit=\d+/, "limit=1") }));
    await browser.goto("#/tenants", "Tenants");
    await browser.goto("#/audit", "Audit trail");
    const rows = page.getByRole("table", { name: "Administrative acts" }).locator("tbody tr");
    await rows.first().waitFor();
    assert.equal(await rows.count(), 1);
    await button("Show older ones").click();
    await rows.nth(1).waitFor();
    const trail = JSON.parse(await downloaded("Download"));
    assert.ok(trail.length > 2, `${trail.length} acts were downloaded`);
    assert.equal(trail.at(-1).number, Math.min(...trail.map((act) => act.number)));
    await page.unroute(pages);
    browser.submitter = secret;
  });

  await step("a webhook is made, tried and ended", async () => {
    await browser.goto("#/webhooks", "Webhooks");
    await button("New webhook").click();
    await page.getByLabel("URL").fill("https://10.0.0.1/");
    await button("Create").click();
    await page.getByRole("dialog").getByRole("alert").waitFor();
    browser.expect(/status of 4\d\d/);
    await page.getByLabel("URL").fill("http://127.0.0.1:9/ends");
    await browser.isOpenToAll("new webhook");
    await button("Create").click();
    assert.match(await page.locator("code.secret").textContent(), /^whsec_/);
    await button("I have saved it").click();
    await page.getByRole("table", { name: "Webhooks" }).getByRole("link").click();
    await page.getByRole("heading", { level: 1, name: "Webhook", exact: true }).waitFor();
    await button("Send a test event").click();
    await page.getByText("The test event was not delivered: could not connect").waitFor();
    await button("New secret").click();
    await button("Replace the secret").click();
    await page.getByText("also signed with the previous secret").waitFor();
    assert.match(await page.locator("code.secret").textContent(), /^whsec_/);
    await button("I have saved it").click();
    await browser.isOpenToAll("webhook");
    await browser.picture("webhook");
    await button("Delete").click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete", exact: true }).click();
    await page.getByText("No webhooks.").waitFor();
  });

  await step("the group of coordinators is shown", async () => {
    await browser.goto("#/workers", "Cluster");
    await page.getByRole("table", { name: "Coordinators" }).getByText("leader").waitFor();
  });

  await step("what is drawn anew keeps the focus", async () => {
    await browser.goto("#/", "Overview");
    const link = page.getByRole("table", { name: "Tasks", exact: true }).getByRole("link").first();
    await link.focus();
    const href = await link.getAttribute("href");
    const old = await link.elementHandle();
    await page.waitForFunction((element) => !element.isConnected, old);
    assert.equal(await page.evaluate(() => document.activeElement.getAttribute("href")), href);
  });

  await step("a node that is away is said to be, until it is back", async () => {
    for (const [hash, heading] of [["#/", "Overview"], ["#/workers", "Cluster"]]) {
      await browser.goto(hash, heading);
      await page.context().setOffline(true);
      await page.getByRole("alert").getByText("console.network").waitFor();
      await page.context().setOffline(false);
      await page.getByRole("alert").waitFor({ state: "detached" });
      browser.expect(/ERR_INTERNET_DISCONNECTED/);
    }
  });

  await step("every page fits a narrow window, and dark mode", async () => {
    const pages = [["#/", "Overview", "overview"], ["#/plugins", "Plugins", "plugins"], [`#/circuits/${circuit}`, "Circuit", "circuit"],
      [`#/tasks/${done}`, "Task", "task"], ["#/tasks", "Tasks", "tasks"], ["#/workers", "Cluster", "workers"], ["#/webhooks", "Webhooks", "webhooks"],
      ["#/receipts", "Receipts", "receipts"], ["#/tenants", "Tenants", "tenants"], ["#/tenants/acme", "acme", "tenant"], ["#/audit", "Audit trail", "audit"]];
    const wide = page.viewportSize();
    for (const [hash, heading, name] of pages) {
      await browser.goto(hash, heading);
      if (name === "circuit") await page.locator("img.layout").waitFor();
      await browser.fits(name);
      if (["overview", "workers", "tenants"].includes(name)) await browser.picture(name);
      await page.emulateMedia({ colorScheme: "dark" });
      await browser.isOpenToAll(`${name} in the dark`);
      await browser.picture(`${name}-dark`);
      await page.setViewportSize(NARROW);
      await browser.fits(`${name}, narrow`);
      await browser.picture(`${name}-narrow`);
      await page.emulateMedia({ colorScheme: "light" });
      await page.setViewportSize(wide);
    }
  });

  await step("logging out leaves nothing behind, and a role sees its own pages only", async () => {
    await button("Log out").click();
    await page.getByRole("heading", { level: 1, name: "Log in" }).waitFor();
    assert.equal(await page.evaluate(() => sessionStorage.length + localStorage.length), 0);
    await logIn(browser.submitter);
    await page.getByRole("heading", { level: 2, name: "Your tenant" }).waitFor();
    await page.getByText("0 of 50").waitFor();
    await browser.isOpenToAll("a submitter's overview");
    await browser.picture("overview-submitter");
    assert.equal(await page.getByRole("navigation").getByRole("link", { name: "Tenants" }).count(), 0);
    await browser.goto("#/tenants", "Tenants");
    await page.getByText("This page is for: admin.").waitFor();
  });

  await step("a key that ends takes the open dialog with it", async () => {
    await browser.goto("#/webhooks", "Webhooks");
    await button("New webhook").click();
    const id = browser.submitter.split("_").slice(0, 2).join("_");
    const revoked = await fetch(`${url}/api/v1/admin/keys/${id}`, { method: "DELETE", headers: { authorization: `Bearer ${key}` } });
    assert.ok(revoked.ok, `revoking ${id} was answered with ${revoked.status}`);
    // The list behind the dialog asks again by itself.
    await page.getByRole("heading", { level: 1, name: "Log in" }).waitFor();
    await page.locator("dialog").waitFor({ state: "detached" });
    assert.equal(await page.evaluate(() => document.activeElement.id), "key");
    browser.expect(/status of 401/);
  });

  assert.equal(await page.evaluate(() => window.ran), undefined, "a text was run");
  for (const asked of browser.urls) {
    assert.ok(!asked.includes("aur_"), `a key stands in ${asked}`);
    assert.ok(asked.startsWith(url) || asked.startsWith("blob:") || asked === "about:blank", `${asked} was asked for`);
  }
  // The page of webhooks asks for one that does not exist, to learn whether they are on.
  browser.expect(/status of 404/);
  await browser.isQuiet();
  console.log("the console does all it says");
} finally {
  await browser.stop();
}
