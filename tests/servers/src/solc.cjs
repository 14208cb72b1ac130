#!/usr/bin/env node
// @ts-check
// The command line that forge expects of solc, for the compiler from npm. forge would download a native one.
const { readFileSync } = require("node:fs");

if (process.argv.includes("--version")) {
  console.log(`Version: ${require("solc/package.json").version}`);
} else {
  console.log(require("solc").compile(readFileSync(0, "utf8")));
}
