// Writes a request for a proof as a program for the shell, Python or TypeScript. It works on the tokens of the
// input's JSON text, so no number loses digits. The programs read the API key from the environment.
// @ts-check

/** @typedef {{ plugin: string } | { circuit: string }} Target */

// The npm package of the TypeScript client.
const PACKAGE = "aureole";
const TOKEN = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s"{}[\],:]+/g;
const PYTHON = new Map([["true", "True"], ["false", "False"], ["null", "None"]]);

/**
 * Indents valid JSON text. `write` translates each key and value.
 * @type {(json: string, write?: (token: string, isKey: boolean) => string) => string}
 */
export const indented = (json, write = (token) => token) => {
  let depth = 0;
  const line = () => `\n${"  ".repeat(depth)}`;
  return Array.from(json.match(TOKEN) ?? []).map((token, at, tokens) => {
    if (token === "{" || token === "[") {
      depth += 1;
      return /^[}\]]/.test(tokens[at + 1]) ? token : token + line();
    }
    if (token === "}" || token === "]") {
      depth -= 1;
      return /^[{[]/.test(tokens[at - 1]) ? token : line() + token;
    }
    if (token === ",") return token + line();
    if (token === ":") return ": ";
    // Python reads the escapes of JSON.stringify, but not all that JSON allows.
    return write(token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token, tokens[at + 1] === ":");
  }).join("");
};

/** @type {(token: string, isKey: boolean) => string} */
const asTypeScript = (token, isKey) => {
  if (isKey && token === '"__proto__"') return `[${token}]`;
  return /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `${token}n` : token;
};

/**
 * The three programs by language. `input` is valid JSON text.
 * @type {(origin: string, target: Target, input: string) => Record<string, string>}
 */
export const snippets = (origin, target, input) => {
  const url = JSON.stringify(origin);
  const plugin = "plugin" in target && JSON.stringify(target.plugin);
  const circuit = "circuit" in target && JSON.stringify(target.circuit);
  return {
    // The shell expands nothing in a quoted here-document, and the input stays out of the list of processes.
    curl: `curl -sS '${origin.replaceAll("'", "%27")}/api/v1/tasks?wait=30s' \\
  -H "authorization: Bearer $AUREOLE_KEY" \\
  -H 'content-type: application/json' \\
  --data-binary @- <<'JSON'
${indented(`${JSON.stringify(target).slice(0, -1)},"input":${input}}`)}
JSON
`,
    Python: `import os
from aureole import Aureole

node = Aureole(${url}, key=os.environ["AUREOLE_KEY"])
task = node.prove(${plugin || "None"}, ${indented(input, (token) => PYTHON.get(token) ?? token)}${circuit ? `, circuit=${circuit}` : ""})
print(task.id, task.public_inputs)
`,
    TypeScript: `import { Aureole } from ${JSON.stringify(PACKAGE)};

const node = new Aureole(${url}, { key: process.env.AUREOLE_KEY });
const task = await node.prove(${plugin || "undefined"}, ${indented(input, asTypeScript)}${circuit ? `, { circuit: ${circuit} }` : ""});
console.log(task.id, task.public_inputs);
`,
  };
};
