// The client of the REST API: JSON, bytes, uploads and server-sent events. The key is kept in this module and
// in the tab's sessionStorage. It is sent only in the Authorization header, never in a URL.

import { parse } from "./exact.js";
import { hex } from "./sha256.js";

const STORED = "aureole.key";
// The node's address. A proxy may offer the node below a path.
export const NODE = new URL("..", import.meta.url).href.slice(0, -1);
const BASE = "/api/v1";
// How long the node may take to begin its answer, in milliseconds. A stopped node accepts connections and never answers.
const PATIENCE = 20_000;
// A body adds the time that it needs on a slow link.
const BYTES_PER_MILLISECOND = 50;
// These requests wait for a worker or a receiver, and the node limits them itself.
const SLOW = /[?&]wait=|\/(circuits|check|drawing|contract|bundle|setup|component|test)$/;

let key = "";
try {
  key = sessionStorage.getItem(STORED) ?? "";
} catch {
  // A browser that blocks all cookies refuses storage too. Proving and voting need no key.
}
let refused = () => {};
let codes;
// The requests of `create` whose outcome is unknown. They have private inputs, so they stay in memory.
const unanswered = new Map();

// An error: the node's problem document, or one with the same fields if the request never reached the node.
export class Problem extends Error {
  constructor(body) {
    super(body.detail ?? body.title ?? "the request was refused");
    this.body = body;
    this.code = body.code ?? "console.network";
    this.status = body.status ?? 0;
  }
}

export const hasKey = () => key !== "";

export const keep = (text) => {
  key = text;
  sessionStorage.setItem(STORED, text);
};

export const forget = () => {
  key = "";
  sessionStorage.clear();
};

// A tab that this one has opened has a copy of the key.
const logouts = new BroadcastChannel("aureole.logout");
logouts.onmessage = () => {
  if (key) refused(new Problem({ code: "console.logout", title: "you have logged out in another tab" }));
};

export const logOut = () => {
  forget();
  logouts.postMessage(null);
};

export const forgetRequests = () => unanswered.clear();

// Registers a function to call when the node no longer accepts the key.
export const onRefused = (told) => { refused = told; };

const unreachable = (error) => new Problem({
  code: "console.network",
  title: "the node did not answer",
  status: 0,
  detail: String(error?.message ?? error),
});

const headers = (more) => (key ? { authorization: `Bearer ${key}`, ...more } : { ...more });

const problemOf = (status, text) => {
  try {
    const body = JSON.parse(text);
    if (body && typeof body.code === "string") return new Problem(body);
  } catch { /* not a problem document: reported below */ }
  return new Problem({ code: "console.answer", title: "the answer does not come from the API", status, detail: text.slice(0, 200) });
};

// The problem of a refused request. A refused key also logs the user out.
const refusal = (status, text) => {
  const problem = problemOf(status, text);
  if (problem.status === 401 && key) refused(problem);
  return problem;
};

// Sends a request. Throws `console.network` if the node does not answer.
const reach = async (path, options) => {
  const late = new AbortController();
  const limit = PATIENCE + (options.body?.length ?? 0) / BYTES_PER_MILLISECOND;
  const timer = SLOW.test(path) ? undefined : setTimeout(() => late.abort(), limit);
  // Older browsers cannot combine signals, and so have no time limit.
  const signal = options.signal ? AbortSignal.any?.([options.signal, late.signal]) ?? options.signal : late.signal;
  try {
    return await fetch(NODE + path, { ...options, signal, cache: "no-store", credentials: "omit", referrerPolicy: "no-referrer" });
  } catch (error) {
    if (options.signal?.aborted) throw error;
    throw unreachable(late.signal.aborted ? `No answer came within ${Math.round(limit / 1000)} s.` : error);
  } finally {
    clearTimeout(timer);
  }
};

// One request; refusals are thrown as problems.
const send = async (method, path, { body, signal, more } = {}) => {
  const answer = await reach(path.startsWith("/") ? path : `${BASE}/${path}`, {
    method,
    headers: headers({ ...(body !== undefined && { "content-type": "application/json" }), ...more }),
    body,
    signal,
  });
  if (answer.ok) return answer;
  throw refusal(answer.status, await answer.text());
};

// A JSON document; `text` is a body that is JSON already.
export const call = async (method, path, { text, signal, headers: more } = {}) => {
  const answer = await send(method, path, { body: text, signal, more });
  return answer.status === 204 ? undefined : answer.json();
};

export const get = (path, signal) => call("GET", path, { signal });
export const post = (path, body, signal) => call("POST", path, { text: JSON.stringify(body), signal });
export const replace = (path, body, signal) => call("PUT", path, { text: JSON.stringify(body), signal });
export const remove = (path, signal) => call("DELETE", path, { signal });

// A document with its ETag.
export const tagged = async (path, signal) => {
  const answer = await send("GET", path, { signal });
  return { document: await answer.json(), tag: answer.headers.get("etag") };
};

// Whether the node refused the request itself, so that a retry would be refused too.
export const isFinal = (problem) => problem.status >= 400 && problem.status < 500 && ![401, 408, 429].includes(problem.status);

// A document that may be gone, or hidden from this user.
export const optional = (asked) => asked.catch((problem) => { if (!isFinal(problem)) throw problem; });

// Creates something once. Until the outcome is known, a call with the same `intent` repeats the first request
// with its Idempotency-Key, so a retry after a lost answer gets what the first attempt created.
export const create = async (path, text, { intent = text, signal } = {}) => {
  const name = `${path} ${intent}`;
  const request = unanswered.get(name) ?? { text, headers: { "idempotency-key": hex(crypto.getRandomValues(new Uint8Array(16))) } };
  unanswered.set(name, request);
  try {
    const made = await call("POST", path, { ...request, signal });
    unanswered.delete(name);
    return made;
  } catch (problem) {
    if (isFinal(problem) || problem.body?.task) unanswered.delete(name);
    throw problem instanceof Problem || signal?.aborted ? problem : unreachable(problem);
  }
};

// The health document, which is also the body of a 503. Its details need the key.
export const health = async (signal) => {
  const answer = await reach("/health/ready", { headers: headers(), signal });
  const body = await answer.text();
  try {
    const found = JSON.parse(body);
    if (Array.isArray(found.checks)) return found;
  } catch { /* a proxy answered: reported below */ }
  throw refusal(answer.status, body);
};

export const text = async (path, signal) => (await send("GET", path, { signal })).text();

// A plugin. Integers of its schemas and parameters that are too large for a number become `Exact`.
export const getPlugin = async (reference, signal) => parse(await text(`plugins/${encodeURIComponent(reference)}`, signal));

export const blob = async (path, signal) =>
  new Uint8Array(await (await send("GET", path, { signal })).arrayBuffer());

// A path with a query; empty values are left out.
export const withQuery = (path, query) => {
  const set = Object.entries(query).filter(([, value]) => value !== undefined && value !== "");
  return set.length === 0 ? path : `${path}?${new URLSearchParams(set)}`;
};

// Uploads a component and reports the progress, which fetch cannot do.
export const upload = (file, told) => new Promise((resolve, reject) => {
  const request = new XMLHttpRequest();
  request.open("POST", `${NODE}${BASE}/plugins?wait=0s`);
  request.setRequestHeader("authorization", `Bearer ${key}`);
  request.setRequestHeader("content-type", "application/wasm");
  request.upload.addEventListener("progress", (event) => told(event.loaded, event.total));
  request.addEventListener("error", () => reject(unreachable("the upload was interrupted")));
  request.addEventListener("load", () => {
    if (request.status >= 200 && request.status < 300) resolve(JSON.parse(request.responseText));
    else reject(refusal(request.status, request.responseText));
  });
  request.send(file);
});

// Parses one block of an event stream.
const eventOf = (block) => {
  const event = { name: "message", data: "" };
  for (const line of block.split("\n")) {
    if (line.startsWith("event:")) event.name = line.slice(6).trim();
    else if (line.startsWith("data:")) event.data += line.slice(5).trim();
  }
  return event;
};

// Reads server-sent events until the stream ends; EventSource could not send the key.
export const events = async (path, told, signal) => {
  const answer = await send("GET", path, { signal, more: { accept: "text/event-stream" } });
  if (answer.status === 204) return;
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const blocks = (rest + value).split("\n\n");
    rest = blocks.pop();
    for (const event of blocks.map(eventOf)) if (event.data) told(event.name, JSON.parse(event.data));
  }
};

// What a code means and what to do about it, from the node's own table.
export const explained = async (code) => {
  codes ??= get("errors").then((table) => new Map(table.errors.map((each) => [each.code, each])));
  try {
    return (await codes).get(code);
  } catch {
    codes = undefined;
    return undefined;
  }
};
