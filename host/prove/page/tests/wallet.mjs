// What a wallet of Midnight gives its prover, in Node and in a browser.

/** A provider of keys that reads the files of `aureole midnight install` by their names. */
export const keysFrom = (read) => ({
  async lookupKey(location) {
    const name = location.replace("midnight/", "").replace("/", "-");
    return { proverKey: await read(`${name}.prover`), verifierKey: await read(`${name}.verifier`), ir: await read(`${name}.bzkir`) };
  },
  getParams: (k) => read(`bls_midnight_2p${k}`),
});

/** The preimage in a recorded body of `/prove`: it follows a tag and a version, and two absent options follow it. */
export function preimageOf(request) {
  const start = request.indexOf(":".charCodeAt(0), "midnight:".length) + 2;
  return Uint8Array.from([...new TextEncoder().encode("midnight:proof-preimage:"), ...request.subarray(start, -2)]);
}
