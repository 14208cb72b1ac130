/**
 * Writes the package's modules and declarations as CommonJS into `commonjs/`, for Jest, which loads modules itself.
 * npm runs this when it packs or installs the folder. It has not installed any tool by then, so this script rewrites
 * the three forms of `import` and `export` that the package uses, and refuses any other.
 */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";

const here = (path) => new URL(path, import.meta.url);

/** Each line keeps its number, so a stack trace also fits the source. */
function converted(file, source) {
  const exported = [];
  const body = source
    .replace(/^import (\{[^}]*\}) from (".*");/gm, (_, names, from) => {
      return `const ${names.replaceAll(" as ", ": ")} = require(${from});`;
    })
    .replace(/^export (\{[\w\s,]*\}) from (".*");/gm, (_, names, from) => {
      return `{ const ${names} = require(${from}); Object.assign(exports, ${names}); }`;
    })
    .replace(/^export ((?:async )?function\*?|class|const) (\w+)/gm, (_, keyword, name) => {
      exported.push(name);
      return `${keyword} ${name}`;
    });
  const [other] = /^(import|export)\b.*/m.exec(body) ?? [];
  if (other) throw new Error(`${file}: commonjs.mjs cannot rewrite \`${other}\`: use a named import or export`);
  return `"use strict"; ${body}Object.assign(exports, { ${exported.join(", ")} });\n`;
}

const renamed = (text) => text.replace(/\.m([jt]s)("|$)/g, ".c$1$2");
const listed = JSON.parse(readFileSync(here("package.json"), "utf8")).files.filter((file) => /\.m[jt]s$/.test(file));
try {
  mkdirSync(here("commonjs/src"), { recursive: true });
  for (const file of [...listed, ...readdirSync(here("src")).map((name) => `src/${name}`)]) {
    const source = renamed(readFileSync(here(file), "utf8"));
    writeFileSync(here(`commonjs/${renamed(file)}`), file.endsWith(".mjs") ? converted(file, source) : source);
  }
} catch (error) {
  // A read-only clone can still be installed for `import`.
  if (!["EACCES", "EROFS"].includes(error.code)) throw error;
  console.warn(`aureole: ${error.path} is read-only, so Jest cannot load this package: install it from a copy`);
}
