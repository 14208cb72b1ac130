// Reads a circuit's canonical bytes (`aureole circuit1`, as plugins/ir writes them): the gates, lookups and
// layout, for the formulas and the picture. Any input gives a circuit or an error: every read is
// bounds-checked, and there is no recursion.

const MAGIC = "aureole circuit1";
// Comes before the proof system if computed tables, an accumulator and a ceremony follow at the end.
const EXTENDED = 128;

// The moduli of the fields: Pallas' base field, and BN254's scalar field.
const MODULI = [undefined,
  0x40000000000000000000000000000000224698fc094cf91b992d30ed00000001n,
  0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001n];

class Reader {
  constructor(bytes) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.at = 0;
  }

  take(length) {
    if (this.at + length > this.bytes.length) throw new Error("the circuit's bytes end too early");
    this.at += length;
    return this.at - length;
  }

  tag() { return this.bytes[this.take(1)]; }

  u32() { return this.view.getUint32(this.take(4), true); }

  i32() { return this.view.getInt32(this.take(4), true); }

  // A field element, little-endian on the wire.
  field() {
    const at = this.take(32);
    let value = 0n;
    for (let limb = 3; limb >= 0; limb -= 1) value = (value << 64n) | this.view.getBigUint64(at + 8 * limb, true);
    return value;
  }

  text() {
    const length = this.u32();
    const at = this.take(length);
    return new TextDecoder().decode(this.bytes.subarray(at, at + length));
  }

  // Each entry has at least `least` bytes, so a forged count cannot allocate more than was sent.
  list(least, read) {
    const count = this.u32();
    if (count * least > this.bytes.length - this.at) throw new Error("the circuit's bytes end too early");
    return Array.from({ length: count }, () => read(this));
  }

  // Reads the first `words` 32-bit words of each record, and skips the rest.
  records(size, words) {
    const count = this.u32();
    const at = this.take(count * size);
    const read = new Uint32Array(count * words);
    for (let record = 0; record < count; record += 1)
      for (let word = 0; word < words; word += 1)
        read[record * words + word] = this.view.getUint32(at + record * size + 4 * word, true);
    return read;
  }
}

const KINDS = [undefined, "constant", "selector", "fixed", "advice", "instance", "negated", "sum", "product", "scaled"];
const COLUMNS = [undefined, "advice", "fixed", "instance"];

const expression = (r) => {
  const kind = KINDS[r.tag()];
  if (kind === "constant") return { kind, value: r.field() };
  if (kind === "sum" || kind === "product") return { kind, a: r.u32(), b: r.u32() };
  if (kind === "scaled") return { kind, a: r.u32(), value: r.field() };
  if (kind === "negated") return { kind, a: r.u32() };
  if (kind === undefined) throw new Error("an expression has an unknown kind");
  return { kind, index: r.u32() };
};

const query = (r) => ({ column: r.u32(), rotation: r.i32() });
const word = (r) => r.u32();

const system = (r) => ({
  fixed: r.u32(),
  advice: r.u32(),
  instance: r.u32(),
  selectors: r.list(1, (each) => each.tag()),
  queries: { advice: r.list(8, query), instance: r.list(8, query), fixed: r.list(8, query) },
  expressions: r.list(5, expression),
  gates: r.list(8, (each) => ({
    name: each.text(),
    constraints: each.list(8, (inner) => ({ name: inner.text(), expression: inner.u32() })),
  })),
  lookups: r.list(8, (each) => ({ inputs: each.list(4, word), table: each.list(4, word), computed: [] })),
  permutation: r.list(5, (each) => ({ kind: COLUMNS[each.tag()], index: each.u32() })),
  constants: r.list(4, word),
  minimumDegree: r.tag() === 1 ? r.u32() : undefined,
});

// Decodes a circuit. It reads the positions of the layout's cells, not their values.
export const decode = (bytes) => {
  const r = new Reader(bytes);
  // A circuit for several inputs begins with a marker and their number.
  if (bytes[0] === 0xff) r.take(20);
  const magic = r.take(16);
  if (new TextDecoder().decode(bytes.subarray(magic, magic + 16)) !== MAGIC)
    throw new Error(`the bytes do not begin with "${MAGIC}"`);
  const first = r.tag();
  const backend = first === EXTENDED ? r.tag() : first;
  // A circuit with challenges: the phases of its columns, and those of its challenges.
  if (backend === 4 || backend === 5) for (let list = 0; list < 2; list += 1) r.take(r.u32());
  const field = r.tag();
  if (!(backend >= 1 && backend <= 5) || MODULI[field] === undefined) throw new Error("the circuit is for an unknown proof system");
  const circuit = {
    modulus: MODULI[field],
    k: r.u32(),
    ...system(r),
    fills: r.records(40, 2),
    fixedCells: r.records(40, 2),
    selectorRows: r.records(8, 2),
    copies: r.records(16, 4),
    publicInputs: r.list(12, (each) => ({ name: each.text(), column: each.u32(), rows: each.u32() })),
  };
  if (first === EXTENDED) {
    for (const lookup of circuit.lookups) lookup.computed = r.list(4, word);
    // The accumulator's twelve cells, and the ceremony's name.
    if (r.tag() === 1) r.take(12 * 8);
    if (r.tag() === 1) r.text();
  }
  if (r.at !== bytes.length) throw new Error("there are more bytes after the circuit");
  return circuit;
};

// The nodes under an expression's root, operands before their users; at most `most` of them.
export const under = (circuit, root, most) => {
  const wanted = [root];
  const seen = new Set();
  while (wanted.length > 0 && seen.size <= most) {
    const index = wanted.pop();
    const node = circuit.expressions[index];
    if (!node || seen.has(index)) continue;
    seen.add(index);
    if (node.a !== undefined) wanted.push(node.a);
    if (node.b !== undefined) wanted.push(node.b);
  }
  return [...seen].sort((a, b) => a - b);
};

// The number of rows that are not reserved for blinding, as halo2 counts them.
export const usableRows = (circuit) => {
  const each = new Map();
  for (const { column } of circuit.queries.advice) each.set(column, (each.get(column) ?? 0) + 1);
  const most = Math.max(3, ...each.values());
  return 2 ** circuit.k - (most + 2) - 1;
};
