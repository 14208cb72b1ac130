/** What the tests share: a scripted server. */

import { createServer } from "node:http";

/**
 * A server that gives each request the next step: the bytes to answer with, or a function of the request and the
 * response. It closes later connections without an answer.
 */
export async function script(t, ...steps) {
  const requests = [];
  const server = createServer(async (request, response) => {
    const step = steps.shift() ?? "";
    if (typeof step === "function") return step(request, response);
    let body = "";
    for await (const chunk of request) body += chunk;
    requests.push({ url: request.url, headers: request.headers, body });
    request.socket.end(step);
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${server.address().port}`, requests };
}

export function response(status, body) {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  return `HTTP/1.1 ${status} X\r\nconnection: close\r\ncontent-length: ${text.length}\r\n\r\n${text}`;
}

export function task(state, fields) {
  return response(200, { id: "tsk_1", state, ...fields });
}

export function events(...states) {
  const blocks = states.map((state) => `id: ${state}\r\nevent: task\r\ndata: {"state":"${state}"}\r\n\r\n`);
  return response(200, blocks.join(""));
}

export async function statesOf(iterator) {
  const states = [];
  for await (const { state } of iterator) states.push(state);
  return states;
}
