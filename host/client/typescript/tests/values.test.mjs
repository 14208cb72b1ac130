/** What the client makes of a program's values and options, and of the environment. */

import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { runInNewContext } from "node:vm";

import * as aureole from "../aureole.mjs";

const { Aureole } = aureole;
const ADDRESS = "https://node.test";

/** The request that a call makes. */
async function sent(call, url = ADDRESS, options = {}) {
  let request;
  const fetch = async (to, { headers, body }) => {
    request = { to, key: headers.authorization, body: body && JSON.parse(body) };
    return Response.json({ id: "tsk_1", state: "done" });
  };
  await call(url ? new Aureole(url, { fetch, ...options }) : new Aureole({ fetch, ...options }));
  return request;
}

/** Behaves like a number of bn.js. */
class BN {
  static wordSize = 26;
  words = [16];
  toJSON = () => "10";
  toString = () => "16";
}

test("values of other realms and libraries are sent exactly", async () => {
  for (const [input, expected] of [
    [runInNewContext("new Uint8Array([1, 2])"), "0x0102"],
    [new Uint8Array([1, 2]).buffer, "0x0102"],
    [new DataView(new Uint8Array([1, 2]).buffer, 1), "0x02"],
    [Buffer.from([1]), "0x01"],
    [new BigUint64Array([1n]), [1]],
    [new Map([["lo", 1n]]), { lo: 1 }],
    [Object.assign(Object.create(null), { lo: 1 }), { lo: 1 }],
    [new BN(), 16],
  ]) {
    assert.deepEqual((await sent((node) => node.submit({ plugin: "range", input }))).body.input, expected);
  }
});

test("a value that would change is refused by its place and stays private", async () => {
  const circular = [];
  circular.push(circular);
  for (const value of [7.7e77, Promise.resolve(77), () => 77, Symbol("77"), new Date(Number.NaN), circular]) {
    const submitted = sent((node) => node.submit({ plugin: "range", input: { "a/b": [0, value] } }));
    await assert.rejects(submitted, { message: /^\/input\/a~1b\/1[^7]*$/ });
  }
});

test("no option is dropped", async () => {
  const depth = { depth: 4 };
  for (const call of [
    (node) => node.prove("merkle", {}, depth),
    (node) => node.proveTogether("merkle", [], depth),
    (node) => node.submitTogether({ plugin: "merkle", inputs: [] }, depth),
    (node) => node.togetherCircuit("c", 2, depth),
    (node) => node.register("merkle", depth),
    (node) => node.submit({ plugin: "merkle", input: {} }, depth),
    (node) => node.submitAll([], depth),
    (node) => node.upload(new Uint8Array(1), depth),
    (node) => node.plugin("merkle", depth),
    (node) => node.circuit("c", depth),
    (node) => node.check("c", {}, depth),
    (node) => node.task("t", depth),
    (node) => node.wait("t", depth),
    (node) => node.watch("t", depth).next(),
    (node) => node.events("t", depth).next(),
    (node) => node.inclusion(0, depth),
    (node) => node.consistency(1, depth),
    (node) => node.createWebhook(ADDRESS, depth),
    (node) => node.keys(depth),
    () => new Aureole(ADDRESS, depth),
    () => aureole.verifyWebhook("whsec_", {}, "", depth),
  ]) {
    await assert.rejects(sent(call), { name: "TypeError", message: /^unknown option depth: / }, String(call));
  }
  await assert.rejects(
    sent((node) => node.keys("acme")),
    /must be an object/,
  );
  // The node judges the fields of a request.
  assert.equal((await sent((node) => node.submit({ plugin: "merkle", input: {}, depth: 4 }))).body.depth, 4);
});

test("a proof is bytes or base64, and public inputs may be integers", async () => {
  for (const proof of [new Uint8Array([255, 254]), new Uint8Array([255, 254]).buffer, [255, 254], "//4="]) {
    const { body } = await sent((node) => node.verify("c", { lo: [18n] }, proof));
    assert.deepEqual([body.proof, body.public_inputs], ["//4=", { lo: [`0x${"12".padStart(64, "0")}`] }]);
  }
  for (const proof of ["0xfffe", "fffe", "proof.bin", { base64: "//4=" }, [256]]) {
    const verified = sent((node) => node.verify("c", {}, proof));
    await assert.rejects(verified, { name: "TypeError", message: /bytes/ });
  }
});

test("an id cannot lead to another route", async () => {
  for (const id of ["", "..", undefined]) {
    const cancelled = sent((node) => node.cancel(id));
    await assert.rejects(cancelled, TypeError);
  }
});

test("the key is found in the order of the command line, and stays with its own node", async (t) => {
  const [before, variables, folder] = [process.cwd(), process.env, mkdtempSync(join(tmpdir(), "aureole-"))];
  t.after(() => {
    process.env = variables;
    process.chdir(before);
    rmSync(folder, { recursive: true });
  });
  process.chdir(folder);
  mkdirSync(".aureole");
  writeFileSync(".aureole/admin.key", "aur_dev\n");
  writeFileSync("key", "\ufeffaur_file\r\n");
  const found = async (env, url = null, options = {}) => {
    process.env = env;
    const { to, key } = await sent((node) => node.me(), url, options);
    return `${new URL(to).host} ${key}`;
  };
  const all = { AUREOLE_URL: ADDRESS, AUREOLE_KEY_FILE: "key", AUREOLE_KEY: "aur_variable" };
  assert.equal(await found(all, null, { key: "aur_given" }), "node.test Bearer aur_given");
  assert.equal(await found(all), "node.test Bearer aur_file");
  assert.equal(await found({ AUREOLE_KEY: "aur_variable" }), "127.0.0.1:8080 Bearer aur_variable");
  assert.equal(await found({}), "127.0.0.1:8080 Bearer aur_dev");
  assert.equal(await found({ AUREOLE_URL: ADDRESS }), "node.test undefined");
  assert.equal(await found(all, "http://other.test"), "other.test undefined");
  await assert.rejects(found({ AUREOLE_KEY: "ed25519-secret:00" }), { message: /signing key/ });
  writeFileSync("key", "\ufeffaur_file\r\n", "utf16le");
  await assert.rejects(found(all), { message: /AUREOLE_KEY_FILE: save the file as UTF-8$/ });
  for (const env of [{ AUREOLE_KEY_FILE: "aur_secret" }, { AUREOLE_KEY: "aur_secret\nmore" }]) {
    await assert.rejects(found(env), { message: /^the key (?!.*secret)/ });
  }
});

test("a key goes to another machine without TLS only if the user lists it", async (t) => {
  const variables = process.env;
  t.after(() => {
    process.env = variables;
  });
  process.env = { AUREOLE_PLAIN_HTTP: "Node.test:8080, mesh" };
  const me = async (url, options) => (await sent((node) => node.me(), url, { key: "aur_k", ...options })).key;
  for (const url of ["http://node.test", "http://mesh:8080", "http://192.0.2.7:8080", "http://localhost.test"]) {
    await assert.rejects(me(url), { message: /^(?!.*aur_k).*AUREOLE_PLAIN_HTTP/ });
    assert.equal(await me(url, { plainHttp: true }), "Bearer aur_k");
  }
  for (const url of ["http://node.test:8080", "http://mesh", "http://[::1]:8080", "http://[::ffff:127.0.0.1]"]) {
    assert.equal(await me(url), "Bearer aur_k");
  }
});

test("the declarations have exactly the exports and the methods of the module", () => {
  const declared = readFileSync(new URL("../aureole.d.mts", import.meta.url), "utf8");
  const names = (text, pattern) => [...new Set(Array.from(text.matchAll(pattern), (match) => match[1]))].sort();
  assert.deepEqual(names(declared, /^export (?:class|function) (\w+)/gm), Object.keys(aureole).sort());
  const [methods] = /^export class Aureole \{.*?^\}/ms.exec(declared);
  assert.deepEqual(names(methods, /^ {2}(?:get )?(\w+)\(/gm), Object.getOwnPropertyNames(Aureole.prototype).sort());
});

test("the package has every file that its module and its declarations import", () => {
  const read = (name) => readFileSync(new URL(`../${name}`, import.meta.url), "utf8");
  const { files } = JSON.parse(read("package.json"));
  for (const [, first] of (read("aureole.mjs") + read("aureole.d.mts")).matchAll(/from "\.\/([^/"]+)/g)) {
    assert.ok(files.includes(first) || files.includes(first.replace(".mjs", ".d.mts")), first);
  }
});
