// The console shows no old facts as live, and loses no typed input: node truth.mjs STORY [PROCESSES]. The environment
// names the node, its key and the browser. PROCESSES is JSON with the coordinators by id, and the workers.
// @ts-check

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { fileURLToPath } from "node:url";

import { Browser, NARROW, PATIENCE } from "./browser.mjs";

const [story, processes] = process.argv.slice(2);
const { AUREOLE_URL: url, AUREOLE_KEY: key = "", AUREOLE_BROWSER: executable, AUREOLE_BROWSER_TOOLS: tools } = process.env;
const browser = await Browser.start({ tools, executable, pictures: fileURLToPath(new URL("../../target/console", import.meta.url)) });
// The tab that the story is looking at.
let page = Reflect.get(browser, "page");
const context = page.context();
context.setDefaultTimeout(PATIENCE);

/** @typedef {typeof page} Page */
/** @typedef {{ fetch(): Promise<unknown>, abort(): Promise<void>, continue(): Promise<void>, request(): { method(): string } }} Route */

const request = (/** @type {string} */ method, /** @type {string} */ path, /** @type {object | undefined} */ body = undefined, bearer = key, node = url) =>
  fetch(`${node}/api/v1/${path}`, { method, headers: { authorization: `Bearer ${bearer}`, "content-type": "application/json" }, body: JSON.stringify(body) });
const api = async (/** @type {Parameters<typeof request>} */ ...asked) => {
  const answer = await request(...asked);
  assert.ok(answer.ok, `${asked[0]} ${asked[1]}: ${answer.status}`);
  return answer.json();
};

const lookAt = (/** @type {Page} */ tab) => {
  page = tab;
  Reflect.set(browser, "page", tab);
};
const press = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true }).last().click();
const field = (/** @type {string} */ name) => page.getByLabel(name, { exact: true }).last();
const values = (/** @type {string[]} */ ...names) => Promise.all(names.map((name) => field(name).inputValue()));
const type = async (/** @type {Record<string, string>} */ typed) => { for (const [name, value] of Object.entries(typed)) await field(name).fill(value); };
const sees = (/** @type {string | RegExp} */ text) => page.getByText(text).first().waitFor();
const lacks = async (/** @type {string | RegExp} */ text) => assert.equal(await page.locator("main").getByText(text).filter({ visible: true }).count(), 0, `the page shows ${text}`);
const age = (/** @type {RegExp} */ hasText) => page.locator("#age", { hasText }).waitFor();
const row = (/** @type {string | RegExp} */ hasText) => page.getByRole("row").filter({ hasText });

const logIn = async (/** @type {string} */ hash, node = url, bearer = key) => {
  await page.goto(`${node}/console${hash}`);
  await field("Key").fill(bearer);
  await press("Log in");
  await page.locator("#age").waitFor();
};

const looksRight = async (/** @type {string} */ name) => {
  const wide = page.viewportSize();
  await page.setViewportSize(NARROW);
  await browser.fits(name);
  await page.setViewportSize(wide);
  await browser.isOpenToAll(name);
  await browser.picture(name);
};

/** The next POST to this path reaches the node, and its answer is lost. */
const loseAnswer = async (/** @type {RegExp} */ path) => {
  let isLost = false;
  await page.route(path, async (/** @type {Route} */ route) => {
    if (isLost || route.request().method() !== "POST") return route.continue();
    isLost = true;
    await route.fetch();
    return route.abort();
  });
};

/** Nothing that is in the colour of good health is left, once the page has marked its facts as old. */
const nothingIsGreen = () => page.waitForFunction(() => {
  const probe = document.body.appendChild(document.createElement("span"));
  probe.className = "live";
  const green = getComputedStyle(probe).color;
  probe.remove();
  return [...document.querySelectorAll("main *")].every((each) => getComputedStyle(each).color !== green);
});

/** @type {Record<string, () => Promise<void>>} */
const STORIES = {
  async cluster() {
    /** @type {{ coordinators: Record<string, { url: string, pid: number }>, workers: number[] }} */
    const { coordinators, workers } = JSON.parse(processes);
    const open = async (/** @type {string} */ id, /** @type {string} */ hash) => {
      lookAt(await context.newPage());
      await logIn(hash, coordinators[id].url);
      await age(/^live/);
      return page;
    };
    const leaderSeenBy = async (/** @type {string} */ id) => String((await api("GET", "admin/overview", undefined, key, coordinators[id].url)).cluster.leader);
    const member = (/** @type {string} */ id) => page.getByRole("table", { name: "Coordinators" }).getByRole("row", { name: new RegExp(`^${id} `) });
    /** @type {Record<string, Page>} */
    const tabs = {};
    for (const id of Object.keys(coordinators)) {
      tabs[id] = await open(id, "#/workers");
      await sees("3 of 3 members answer");
    }

    for (const pid of workers) process.kill(pid, "SIGKILL");
    await row(/lost last seen/).waitFor();
    // This tab has never seen the worker.
    await open("1", "#/workers");
    await row(/lost last seen/).waitFor();
    await sees("1 lost in the last hour");
    const { id: task } = await api("POST", "tasks", { plugin: "range", input: { value: 30, lo: 1, hi: 100, blinding: "7" } });
    const first = await leaderSeenBy("1");
    const [overview, queued] = [await open(first, "#/"), await open(first, `#/tasks/${task}`)];
    await page.getByRole("table", { name: "Stages of the task" }).locator(".badge", { hasText: "queued" }).waitFor();

    process.kill(coordinators[first].pid, "SIGKILL");
    for (const [name, tab] of Object.entries({ overview, queued, cluster: tabs[first] })) {
      lookAt(tab);
      await age(/^out of date, read \d+ s ago/);
      await sees("the node did not answer");
      await nothingIsGreen();
      await looksRight(`dead-${name}`);
      await tab.close();
    }

    const survivors = Object.keys(coordinators).filter((id) => id !== first);
    for (const id of survivors) {
      lookAt(tabs[id]);
      await member(first).filter({ hasText: /not answering.*unknown/ }).waitFor();
      await sees("2 of 3 members answer");
      await age(/^live/);
    }
    await looksRight("one-dead");

    // A stopped process accepts connections and never answers. A selection must not hide that.
    const second = await leaderSeenBy(survivors[0]);
    const last = String(survivors.find((id) => id !== second));
    lookAt(tabs[last]);
    await member(second).getByText("leader").dblclick();
    process.kill(coordinators[second].pid, "SIGSTOP");
    await sees("No leader");
    await sees("not ready");
    await lacks("members answer");
    await page.locator("[data-old]").getByRole("table", { name: "Coordinators" }).waitFor();
    await age(/^(out of date|paused)/);
    await looksRight("no-leader");
    await page.reload();
    await page.getByRole("navigation").getByRole("link", { name: "Cluster" }).waitFor();
    await page.getByRole("table", { name: "What the node depends on" }).getByText("failing").first().waitFor();
    await looksRight("no-leader-reloaded");
    lookAt(tabs[second]);
    await nothingIsGreen();
    await sees("No answer came within");

    process.kill(coordinators[second].pid, "SIGCONT");
    for (const id of survivors) {
      lookAt(tabs[id]);
      await member(first).getByText("not answering").waitFor();
      await age(/^live/);
    }
  },

  async administration() {
    await logIn("#/tenants");
    await row("(yours)").getByText("The first key").waitFor();
    await api("PUT", "admin/tenants/acme", { quotas: {} });
    await press("New tenant");
    await press("Create");
    await sees("the field Name is empty");
    await type({ Name: "acme" });
    await press("Create");
    await sees("the tenant acme exists already");
    await browser.goto("#/tenants/acme", "acme");
    assert.equal(await page.getByRole("dialog").count(), 0, "a dialog outlived its page");

    await loseAnswer(/admin\/keys$/);
    await press("New key");
    await field("Expires").selectOption("30");
    await press("Create");
    await sees("the node did not answer");
    await press("Create");
    const secret = await page.locator("code.secret").textContent();
    for (const _ of [1, 2, 3]) await page.keyboard.press("Escape");
    await press("I have saved it");
    assert.equal((await api("GET", "admin/keys?tenant=acme")).keys.length, 1);
    await api("GET", "me", undefined, secret);

    await type({ Weight: "7", "Unfinished tasks": "50" });
    await api("PUT", "admin/tenants/acme", { suspended: true, quotas: { core_seconds: 900 } });
    await press("Save");
    await sees("Saved.");
    const { weight, suspended, quotas } = await api("GET", "admin/tenants/acme");
    assert.deepEqual([weight, suspended, quotas.live_tasks, quotas.core_seconds], [7, true, 50, 900]);
    assert.equal((await request("GET", "me", undefined, secret)).status, 401);
    await page.locator(".heading").getByText("suspended").waitFor();
    await row("tenant suspended").waitFor();
    await type({ Weight: "8" });
    await lacks("Saved.");
    await api("PUT", "admin/tenants/acme", { weight: 9 });
    await press("Save");
    await sees("Weight is now 9.");
    assert.equal((await api("GET", "admin/tenants/acme")).weight, 9);
    await looksRight("conflict");
    await press("Save");
    await sees("Saved.");
    assert.equal((await api("GET", "admin/tenants/acme")).weight, 8);

    await page.getByRole("button", { name: /^Revoke aur_/ }).click();
    await press("Revoke");
    await row("revoked").waitFor();
    await lacks("in 30 d");
    await browser.goto("#/audit", "Audit trail");
    assert.equal(await page.getByRole("cell", { name: "Tenant's settings saved" }).count(), 5);
    await sees("weight from 9 to 8");
    await browser.goto("#/webhooks", "Webhooks");
    await sees("Webhooks are off");
    await lacks(/Create one|New webhook/);

    await browser.goto("#/plugins/range", /^range@/);
    await press("Share");
    await type({ Tenants: "acme" });
    await press("Save");
    await sees("the names would have no effect");
    await field("Share with").selectOption("shared");
    await api("PUT", "plugins/range/visibility", { visibility: "public" });
    await press("Save");
    await sees("Sharing is now public.");
    await press("Cancel");

    const own = await api("POST", "admin/keys", { tenant: "default", role: "admin" });
    await press("Log out");
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    await logIn("#/tenants", url, own.secret);
    await press(`Revoke ${own.key.id}`);
    await sees("You are logged in with it");
    await press("Revoke");
    await page.getByRole("heading", { name: "Log in" }).waitFor();

    // A login that ends by itself keeps the input for the same user.
    await api("PUT", "admin/tenants/acme", { suspended: false });
    const member = await api("POST", "admin/keys", { tenant: "acme", role: "submitter" });
    const { digest } = await api("GET", "plugins/range");
    await logIn(`#/plugins/${digest}`, url, member.secret);
    await type({ value: "31" });
    await api("PUT", "admin/tenants/acme", { suspended: true });
    await page.getByRole("heading", { name: "Log in" }).waitFor();
    await api("PUT", "admin/tenants/acme", { suspended: false });
    await type({ Key: member.secret });
    await press("Log in");
    assert.deepEqual(await values("value"), ["31"]);
  },

  async input() {
    const FIELDS = ["value", "lo", "hi", "blinding"];
    const json = async () => JSON.parse(await field("Input as JSON").inputValue());
    await logIn("#/plugins/range");
    await press("Write JSON");
    const example = await json();
    assert.deepEqual([example.value, example.lo, example.hi], [42, 18, 99]);
    await field("Input as JSON").press("Control+Home");
    await page.keyboard.type(" ");
    assert.match((await json()).blinding, /^0x[0-9a-f]{64}$/, "the public blinding stayed");

    await type({ "Input as JSON": '{"value": 50, "lo": 40, "hi": 60, "blinding": "0x1234", "note": "mine"}' });
    await press("Use the form");
    await press("Go back");
    assert.equal((await json()).note, "mine");
    await type({ "Input as JSON": '{"value": 50, "lo": 40, "hi": 18446744073709551615, "blinding": "0x1234"}' });
    await press("Use the form");
    const typed = ["50", "40", "18446744073709551615", "0x1234"];
    assert.deepEqual(await values(...FIELDS), typed);
    await press("Fill with an example");
    await press("Go back");
    assert.deepEqual(await values(...FIELDS), typed);

    await press("Check");
    await sees("a proof can be made");
    await type({ hi: "60" });
    await lacks("a proof can be made");
    await loseAnswer(/v1\/tasks$/);
    await press("Prove");
    await sees("the node did not answer");
    await press("Prove");
    await sees("What was proved");
    const { tasks } = await api("GET", "tasks");
    const [proof, ...others] = tasks.filter((/** @type {{ kind: string }} */ it) => it.kind === "prove");
    assert.deepEqual(others, []);

    await page.goBack();
    await type({ value: "51" });
    await sees("This blinding was used for another input");
    await looksRight("blinding-reused");
    await press("Prove");
    await press("Go back");
    assert.deepEqual(await values("blinding"), ["0x1234"]);
    await press("Random value");
    await lacks("This blinding was used");

    // The form has other values than this task.
    const { task: refused } = await (await request("POST", "tasks?wait=45s", { plugin: "range", input: { value: 7, lo: 40, hi: 60, blinding: "5" } })).json();
    await browser.goto(`#/tasks/${refused}`, "Task");
    await sees("Why it was refused");
    await lacks(/Back to the form|it has ended/);

    await browser.goto("#/receipts", "Receipts");
    await type({ Task: proof.id });
    await press("Check");
    await sees("is in the log of");
    await type({ Task: refused });
    await lacks("is in the log of");

    await browser.goto(`#/tasks/${proof.id}`, "Task");
    await press("Verify here");
    await sees("All checks passed.");
    await api("POST", `circuits/${proof.circuit}/revocation`, { reason: "a gate is missing" });
    await sees("Reason: a gate is missing");
    await lacks(/All checks passed|What was proved/);
    await looksRight("revoked-proof");
    await browser.goto("#/plugins/range", /^range@/);
    await press("Check");
    await sees("the circuit's key is revoked");
    await looksRight("revoked-circuit");

    await page.getByLabel(/^bits/).fill("8");
    await press("Create this circuit");
    await page.getByRole("heading", { level: 1, name: "Circuit" }).waitFor();
    const made = page.url().split("/").at(-1);
    await browser.goto("#/plugins/range", /^range@/);
    await row(made).waitFor();

    const asked = page.waitForEvent("dialog");
    await page.close({ runBeforeUnload: true });
    await (await asked).dismiss();
    assert.deepEqual(await values("value"), ["51"]);
  },

  async prove() {
    const FIELDS = ["value", "lo", "hi", "blinding"];
    await logIn("#/plugins/range");
    await type({ value: "987654321", lo: "1", hi: "9999999999" });
    const typed = await values(...FIELDS);
    const [tab] = await Promise.all([context.waitForEvent("page"), page.getByRole("link", { name: "Keep it in this browser instead" }).click()]);
    lookAt(tab);
    await press("Load");
    assert.deepEqual(await values(...FIELDS), typed);
    const lasting = await page.evaluate(() => JSON.stringify([location.href, window.name, history.state, sessionStorage, localStorage]));
    for (const secret of [typed[0], typed[3]]) assert.ok(!lasting.includes(secret), lasting);

    await page.getByText("Options", { exact: true }).click();
    await type({ "The plugin's parameters": "{" });
    await sees("Your values are kept");
    assert.deepEqual(await values(...FIELDS), typed);
    await looksRight("prove-kept");
    await type({ "The plugin's parameters": "" });
    await press("Load");
    await press("Prove");
    await sees("The proof is made and verified.");
    for (const name of ["Write JSON", "Use the form"]) await press(name);
    assert.equal(await page.getByText("Download the proof file").count(), 1);
    assert.deepEqual(await values(...FIELDS), typed);
    await press("Random value");
    await lacks("Download the proof file");

    await api("POST", `circuits/${(await api("GET", "plugins/range")).default_circuit}/revocation`, { reason: "a gate is missing" });
    await press("Load");
    await sees("Reason: a gate is missing");

    await field("Plugin").selectOption("merkle");
    await press("Load");
    const [second] = await values("leaves 1");
    await press("Remove leaves 0");
    await press("Add");
    assert.deepEqual(await page.locator(".item label").allTextContents(), ["leaves 0", "leaves 1", "leaves 2"]);
    assert.deepEqual(await values("leaves 0"), [second]);
  },

  /** Each press has a result in view, also on a phone. */
  async results() {
    await page.setViewportSize({ width: 360, height: 480 });
    await logIn("#/plugins/range");
    await type({ value: " 70 ", lo: "1", hi: "50", blinding: " 7 " });
    await press("Prove");
    const wrong = page.locator(".wrong[data-fault]");
    await wrong.waitFor();
    const { y } = await wrong.boundingBox();
    assert.ok(y >= 0 && y < 480, `the message is at ${y}`);

    await type({ value: "" });
    await press("Write JSON");
    await field("Input as JSON").fill('{"value": 30, "lo": 1, "hi": 100, "blinding": "8"}');
    await page.getByText("Options").click();
    await type({ Labels: "order = 7" });
    await press("Prove");
    await page.waitForURL(/#\/tasks\/tsk_/);
    assert.deepEqual((await api("GET", `tasks/${page.url().split("/").at(-1)}`)).labels, { order: "7" });

    await browser.goto("#/tasks", "Tasks");
    await field("State").press("ArrowDown");
    assert.ok(await field("State").evaluate((/** @type {Element} */ it) => it === document.activeElement));
    assert.ok(page.url().endsWith("#/tasks"));

    await api("PUT", "admin/tenants/acme", { quotas: {} });
    await browser.goto("#/tenants/acme", "acme");
    await press("Save");
    await sees("Nothing was changed.");
    const suspended = page.getByLabel("Suspended");
    await suspended.check();
    await api("PUT", "admin/tenants/acme", { suspended: true });
    await page.locator(".heading").getByText("suspended").waitFor();
    await suspended.uncheck();
    await press("Save");
    await sees("Suspended is now on.");
    await press("Save");
    await sees("Saved.");
    assert.equal((await api("GET", "admin/tenants/acme")).suspended, false);

    const [first, { secret: own }] = [page, await api("POST", "admin/keys", { tenant: "acme", role: "admin" })];
    lookAt(await context.newPage());
    await page.goto(`${url}/console#/tenants/acme`);
    await type({ Key: "aur_wrong" });
    await press("Log in");
    await sees("your tenant may be suspended");
    await lacks("Authorization");
    await logIn("#/tenants/acme", url, own);
    await page.getByLabel("Suspended").check();
    await press("Save");
    await sees("Suspend your own tenant?");
    await press("Go back");
    await press("Log out");
    lookAt(first);
    await sees("you have logged out in another tab");
  },

  /** Its further argument is a port to which webhooks may go. */
  async deliveries() {
    const [port, statuses] = [Number(process.argv[3]), /** @type {number[]} */ ([])];
    let status = 500;
    const receiver = createServer((_, answer) => {
      statuses.push(status);
      answer.writeHead(status).end();
    });
    await once(receiver.listen(port, "127.0.0.1").unref(), "listening");
    const { id } = await api("POST", "webhooks", { url: `http://127.0.0.1:${port}/` });
    await api("POST", "tasks", { plugin: "range", input: { value: 30, lo: 1, hi: 100, blinding: "7" } });
    await logIn(`#/webhooks/${id}`);
    const again = row("pending").getByRole("button", { name: /^Send again/ });
    await again.click();
    await sees("is being sent again");
    status = 204;
    await page.getByRole("button", { name: /^Send again/ }).click();
    await row("delivered").waitFor();
    const [, , , attempts, last] = await row("delivered").getByRole("cell").allInnerTexts();
    assert.ok(Number(attempts) > statuses.lastIndexOf(500) && statuses[0] === 500 && Number(attempts) > 1, `${attempts} of ${statuses}`);
    assert.notEqual(last, "–");
    receiver.closeAllConnections();
  },

  /** Its further arguments are the command that imports the ceremony. */
  async ceremony() {
    await logIn("#/plugins/wide");
    await sees("waits for its ceremony's parameters");
    await sees("ceremony.missing");
    assert.equal((await api("GET", "plugins/wide")).lints[0].code, "lint.waits_for_ceremony");
    execFileSync(process.argv[3], process.argv.slice(4));
    await sees("The proof reveals");
    assert.ok((await api("GET", "plugins/wide")).default_circuit);
    await field("values").fill(JSON.stringify(Array(300).fill("3")));
    await press("Check");
    await sees("The input satisfies the circuit");
  },

  async plain() {
    // The node answers under the name of another machine.
    const other = "http://node.test";
    let sent = 0;
    await page.route(`${other}/**`, async (/** @type {{ fetch(changes: object): Promise<unknown>, fulfill(answer: object): Promise<void>, request(): { url(): string, headers(): Record<string, string> } }} */ route) => {
      if (route.request().headers().authorization) sent += 1;
      await route.fulfill({ response: await route.fetch({ url: route.request().url().replace(other, String(url)) }) });
    });
    await page.goto(`${other}/console`);
    await field("Key").fill(key);
    await press("Log in");
    await looksRight("login-without-tls");
    assert.equal(sent, 0);
    await page.getByLabel("Send the key without TLS").check();
    await press("Log in");
    await page.locator("#age").waitFor();
    await page.unrouteAll({ behavior: "ignoreErrors" });
  },

  async recipients() {
    await api("PUT", "admin/tenants/acme", {});
    const { secret } = await api("POST", "admin/keys", { tenant: "acme", role: "submitter" });
    /** @type {(name: string, bearer?: string) => Promise<void>} */
    const proved = async (name, bearer) => {
      const { digest, input_schema: schema } = await api("PUT", `plugins/${name}/visibility`, { visibility: "public" });
      const { id } = await api("POST", "tasks", { plugin: digest, input: schema.examples?.[0] ?? { start: 3 } }, bearer);
      await browser.goto("#/tasks", "Tasks");
      await browser.goto(`#/tasks/${id}`, "Task of");
      await press("Verify here");
    };
    await logIn("#/tasks");
    await proved("workload");
    await sees("All checks passed.");
    await sees("A recipient needs this digest");
    await proved("workload", secret);
    await sees("Another tenant chose that circuit");
    await lacks("All checks passed.");

    await proved("member");
    await sees("All checks passed.");
    await sees("is in the log of");
    const [file] = await Promise.all([page.waitForEvent("download"), press("Download the proof file")]);
    assert.match(file.suggestedFilename(), /^proof-[0-9a-f]{16}\.json$/);
  },

  async records() {
    const order = "<img src=x onerror=alert(1)> &state=failed";
    const input = { value: 30, lo: 1, hi: 100, blinding: "7" };
    const other = await api("POST", "tasks", { plugin: "range", input, labels: { order: "8" } });
    const task = await api("POST", "tasks", { plugin: "range", input, labels: { order } });
    await logIn(`#/tasks/${task.id}`);
    await page.getByRole("link", { name: `order=${order}` }).click();
    await page.getByTitle(task.id).waitFor();
    assert.deepEqual(await values("Label"), [`order=${order}`]);
    assert.equal(await page.getByTitle(other.id).count(), 0);
    await page.getByTitle(task.id).click();
    await press("Erase");
    await press("Erase the task");
    await sees("were erased");
    await lacks("onerror");
    await lacks("What was proved");
  },

  async lists() {
    // The page asks for one task at a time, as if the list were long.
    await page.route(/v1\/tasks\?/, (/** @type {{ continue(changes: object): void, request(): { url(): string } }} */ route) =>
      route.continue({ url: route.request().url().replace("limit=50", "limit=1") }));
    const submit = async () => (await api("POST", "tasks", { plugin: "range", input: { value: 30, lo: 1, hi: 100, blinding: "7" } })).id;
    const listed = (/** @type {string} */ id) => page.getByTitle(id).waitFor();
    const oldest = await submit();
    await submit();
    await logIn("#/tasks");
    await press("Show more");
    await listed(oldest);
    await listed(await submit());

    await page.evaluate(() => getSelection()?.selectAllChildren(document.querySelector("tbody") ?? document.body));
    const newest = await submit();
    await age(/^paused while text is selected/);
    await page.evaluate(() => getSelection()?.removeAllRanges());
    await listed(newest);
    await age(/^live/);
  },
};

/** @type {string[]} */
const errors = [];
context.on("weberror", (/** @type {{ error(): Error }} */ it) => errors.push(String(it.error().stack)));
try {
  await STORIES[story]();
  assert.deepEqual(errors, []);
} catch (error) {
  console.error(await page.locator("body").innerText(), errors);
  throw error;
} finally {
  await browser.stop();
}
