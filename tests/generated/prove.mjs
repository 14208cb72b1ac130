// Uses the TypeScript client of OpenAPI Generator: node prove.mjs URL KEY PREIMAGE.wasm, in its compiled folder.
// @ts-check

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";

const [basePath, accessToken, component] = process.argv.slice(2);
const api = createRequire(import.meta.url)(process.cwd());
const node = new api.Configuration({ basePath, accessToken });
const tasks = new api.TasksApi(node);
const input = { message: ["1", "2"] };

const plugin = await new api.PluginsApi(node).putPlugin({ body: new Blob([new Uint8Array(await readFile(component))]), wait: "50s" });
const sharing = { visibility: "shared", _with: ["default"] };
assert.deepEqual((await new api.TenantsApi(node).sharePlugin({ plugin: plugin.digest, sharing })).sharing, sharing);
const { id: circuit } = await new api.CircuitsApi(node).putCircuit({ circuitRequest: { plugin: "preimage" } });

const deadline = new Date(Date.now() + 3_600_000);
for (const taskRequest of [{ plugin: "preimage", params: {}, input, deadline }, { circuit, input }]) {
  const { id, publicInputs } = await tasks.submitTask({ taskRequest, wait: "50s" });
  const proof = Buffer.from(await (await tasks.downloadProof({ task: id })).arrayBuffer()).toString("base64");
  assert.ok((await new api.ProofsApi(node).verifyProof({ verifyRequest: { circuit, publicInputs, proof } })).valid);
}

assert.equal((await tasks.prove({ task: "preimage", body: input })).circuit, circuit);
assert.ok((await new api.NodeApi(node).listWorkers()).workers.length > 0);
