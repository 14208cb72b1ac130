//! A circuit as bytes: fields in the order of their declaration.

use super::{Reader, Writer};
use crate::{
    Accumulator, Backend, Circuit, Column, ColumnKind, Constraint, ConstraintSystem, DecodeError,
    Expression, Field, Fill, Gate, Layout, Lookup, Midnight, Phases, PublicInput, Query, Selector,
    Transcript, flat,
};

/// Comes first if computed tables, the accumulator and the ceremony follow at the end. Circuits without them keep
/// their released bytes, and older builds refuse the others.
const EXTENDED: u8 = 128;

/// Added to the backend's tag, 2 to 5, of a circuit over BN254 with that transcript.
const POSEIDON: u8 = 32;
const BLAKE2B: u8 = 64;

/// The start of a circuit's bytes.
pub(super) struct Head {
    is_extended: bool,
    pub(super) backend: Backend,
    field: Field,
    pub(super) k: u32,
}

fn is_extended(circuit: &Circuit) -> bool {
    let mut lookups = circuit.constraint_system.lookups.iter();
    circuit.accumulator.is_some()
        || circuit.ceremony.is_some()
        || lookups.any(|lookup| !lookup.computed_table.is_empty())
}

pub(super) fn write(w: &mut Writer, circuit: &Circuit) {
    if is_extended(circuit) {
        w.tag(EXTENDED);
    }
    match circuit.backend {
        Backend::Halo2Ipa => w.tag(1),
        Backend::Halo2Kzg {
            compress_selectors,
            phases,
        }
        | Backend::Halo2KzgWith {
            compress_selectors,
            phases,
            ..
        } => {
            let transcript = match circuit.backend.transcript() {
                Some(Transcript::Poseidon) => POSEIDON,
                Some(Transcript::Blake2b) => BLAKE2B,
                Some(Transcript::Keccak) | None => 0,
            };
            if phases == Phases::ONE {
                w.tag(transcript + 2 + u8::from(compress_selectors));
            } else {
                w.tag(transcript + 4 + u8::from(compress_selectors));
                for list in [phases.columns(), phases.challenges()] {
                    w.records(list.len(), &list);
                }
            }
        }
        Backend::Midnight(midnight) => {
            w.tag(6);
            w.tag(midnight.trash_arguments);
            w.array(&midnight.key_header);
            w.array(&midnight.key_digest);
        }
        Backend::KzgBls12381 => w.tag(7),
    }
    match circuit.field {
        Field::PallasBase => w.tag(1),
        Field::Bn254Scalar => w.tag(2),
        Field::Bls12381Scalar => w.tag(3),
    }
    w.u32(circuit.k);
    write_constraint_system(w, &circuit.constraint_system);
    write_layout(w, &circuit.layout);
    w.list(&circuit.public_inputs, |w, input| {
        w.text(&input.name);
        w.u32(input.column);
        w.u32(input.rows);
    });
    if is_extended(circuit) {
        write_extension(w, circuit);
    }
}

pub(super) fn read_head(r: &mut Reader<'_>) -> Result<Head, DecodeError> {
    let (is_extended, backend) = match r.tag("backend")? {
        EXTENDED => (true, r.tag("backend")?),
        backend => (false, backend),
    };
    let (transcript, backend) = match (
        backend & (POSEIDON | BLAKE2B),
        backend & !(POSEIDON | BLAKE2B),
    ) {
        (POSEIDON, tag @ 2..=5) => (Transcript::Poseidon, tag),
        (BLAKE2B, tag @ 2..=5) => (Transcript::Blake2b, tag),
        _ => (Transcript::Keccak, backend),
    };
    Ok(Head {
        is_extended,
        backend: match backend {
            1 => Backend::Halo2Ipa,
            tag @ (2 | 3) => Backend::Halo2Kzg {
                compress_selectors: tag == 3,
                phases: Phases::ONE,
            },
            tag @ (4 | 5) => Backend::Halo2Kzg {
                compress_selectors: tag == 5,
                phases: read_phases(r)?,
            },
            6 => Backend::Midnight(Midnight {
                trash_arguments: r.tag("trash arguments")?,
                key_header: r.array("the verifying key's header")?,
                key_digest: r.array("the verifying key's digest")?,
            }),
            7 => Backend::KzgBls12381,
            other => return Err(tag("backend", other)),
        }
        .with_transcript(transcript),
        field: match r.tag("field")? {
            1 => Field::PallasBase,
            2 => Field::Bn254Scalar,
            3 => Field::Bls12381Scalar,
            other => return Err(tag("field", other)),
        },
        k: r.u32("k")?,
    })
}

pub(super) fn read(r: &mut Reader<'_>) -> Result<Circuit, DecodeError> {
    let head = read_head(r)?;
    let mut circuit = Circuit {
        backend: head.backend,
        field: head.field,
        k: head.k,
        constraint_system: read_constraint_system(r)?,
        layout: read_layout(r)?,
        public_inputs: r.list("public inputs", 12, |r| {
            Ok(PublicInput {
                name: r.text("a public input's name")?,
                column: r.u32("a public input's column")?,
                rows: r.u32("a public input's rows")?,
            })
        })?,
        accumulator: None,
        ceremony: None,
    };
    if head.is_extended {
        read_extension(r, &mut circuit)?;
    }
    Ok(circuit)
}

fn write_extension(w: &mut Writer, circuit: &Circuit) {
    for lookup in &circuit.constraint_system.lookups {
        w.list(&lookup.computed_table, |w, node| w.u32(*node));
    }
    w.option(circuit.accumulator, |w, accumulator| {
        for (column, row) in accumulator.cells {
            w.u32(column);
            w.u32(row);
        }
    });
    w.option(circuit.ceremony.as_deref(), Writer::text);
}

fn read_extension(r: &mut Reader<'_>, circuit: &mut Circuit) -> Result<(), DecodeError> {
    for lookup in &mut circuit.constraint_system.lookups {
        lookup.computed_table = r.list("a computed table", 4, |r| r.u32("a computed table"))?;
    }
    circuit.accumulator = read_option(r, "the accumulator", |r, what| {
        let mut cells = [(0, 0); 12];
        for cell in &mut cells {
            *cell = (r.u32(what)?, r.u32(what)?);
        }
        Ok(Accumulator { cells })
    })?;
    circuit.ceremony = read_option(r, "the ceremony", Reader::text)?;
    match is_extended(circuit) {
        true => Ok(()),
        // It has a shorter encoding.
        false => Err(tag("backend", EXTENDED)),
    }
}

fn read_option<'a, T>(
    r: &mut Reader<'a>,
    what: &'static str,
    read: impl FnOnce(&mut Reader<'a>, &'static str) -> Result<T, DecodeError>,
) -> Result<Option<T>, DecodeError> {
    match r.tag(what)? {
        0 => Ok(None),
        1 => read(r, what).map(Some),
        other => Err(tag("option", other)),
    }
}

fn read_phases(r: &mut Reader<'_>) -> Result<Phases, DecodeError> {
    let columns = r.records("the phases of columns", 1)?;
    let phases = Phases::new(columns, r.records("the phases of challenges", 1)?).ok();
    phases
        .filter(|phases| *phases != Phases::ONE && phases.columns() == columns)
        .ok_or(DecodeError::Phases)
}

fn write_constraint_system(w: &mut Writer, cs: &ConstraintSystem) {
    w.u32(cs.fixed_columns);
    w.u32(cs.advice_columns);
    w.u32(cs.instance_columns);
    w.list(&cs.selectors, |w, selector| match selector {
        Selector::Simple => w.tag(1),
        Selector::Complex => w.tag(2),
    });
    for queries in [&cs.advice_queries, &cs.instance_queries, &cs.fixed_queries] {
        w.list(queries, |w, query| {
            w.u32(query.column);
            w.i32(query.rotation);
        });
    }
    w.list(&cs.expressions, write_expression);
    w.list(&cs.gates, |w, gate| {
        w.text(&gate.name);
        w.list(&gate.constraints, |w, constraint| {
            w.text(&constraint.name);
            w.u32(constraint.expression);
        });
    });
    w.list(&cs.lookups, |w, lookup| {
        w.list(&lookup.inputs, |w, input| w.u32(*input));
        w.list(&lookup.table, |w, column| w.u32(*column));
    });
    w.list(&cs.permutation, write_column);
    w.list(&cs.constants, |w, column| w.u32(*column));
    w.option(cs.minimum_degree, Writer::u32);
}

fn read_constraint_system(r: &mut Reader<'_>) -> Result<ConstraintSystem, DecodeError> {
    Ok(ConstraintSystem {
        fixed_columns: r.u32("fixed columns")?,
        advice_columns: r.u32("advice columns")?,
        instance_columns: r.u32("instance columns")?,
        selectors: r.list("selectors", 1, |r| match r.tag("selector")? {
            1 => Ok(Selector::Simple),
            2 => Ok(Selector::Complex),
            other => Err(tag("kind of selector", other)),
        })?,
        advice_queries: read_queries(r, "advice queries")?,
        instance_queries: read_queries(r, "instance queries")?,
        fixed_queries: read_queries(r, "fixed queries")?,
        expressions: r.list("expressions", 5, read_expression)?,
        gates: r.list("gates", 8, |r| {
            Ok(Gate {
                name: r.text("a gate's name")?,
                constraints: r.list("constraints", 8, |r| {
                    Ok(Constraint {
                        name: r.text("a constraint's name")?,
                        expression: r.u32("a constraint's expression")?,
                    })
                })?,
            })
        })?,
        lookups: r.list("lookups", 8, |r| {
            Ok(Lookup {
                inputs: r.list("lookup inputs", 4, |r| r.u32("a lookup input"))?,
                table: r.list("lookup tables", 4, |r| r.u32("a table column"))?,
                computed_table: Vec::new(),
            })
        })?,
        permutation: r.list("permutation", 5, read_column)?,
        constants: r.list("constants", 4, |r| r.u32("a constants column"))?,
        minimum_degree: read_option(r, "minimum degree", Reader::u32)?,
    })
}

fn read_queries(r: &mut Reader<'_>, what: &'static str) -> Result<Vec<Query>, DecodeError> {
    r.list(what, 8, |r| {
        Ok(Query {
            column: r.u32(what)?,
            rotation: r.i32(what)?,
        })
    })
}

fn write_expression(w: &mut Writer, expression: &Expression) {
    let (tag, operand) = match *expression {
        Expression::Constant(value) => {
            w.tag(1);
            return w.field(&value);
        }
        Expression::Selector(index) => (2, index),
        Expression::Fixed(index) => (3, index),
        Expression::Advice(index) => (4, index),
        Expression::Instance(index) => (5, index),
        Expression::Negated(node) => (6, node),
        Expression::Sum(left, _) => (7, left),
        Expression::Product(left, _) => (8, left),
        Expression::Scaled(node, _) => (9, node),
    };
    w.tag(tag);
    w.u32(operand);
    match expression {
        Expression::Sum(_, right) | Expression::Product(_, right) => w.u32(*right),
        Expression::Scaled(_, value) => w.field(value),
        _ => {}
    }
}

fn read_expression(r: &mut Reader<'_>) -> Result<Expression, DecodeError> {
    const WHAT: &str = "an expression";
    Ok(match r.tag(WHAT)? {
        1 => Expression::Constant(r.field(WHAT)?),
        2 => Expression::Selector(r.u32(WHAT)?),
        3 => Expression::Fixed(r.u32(WHAT)?),
        4 => Expression::Advice(r.u32(WHAT)?),
        5 => Expression::Instance(r.u32(WHAT)?),
        6 => Expression::Negated(r.u32(WHAT)?),
        7 => Expression::Sum(r.u32(WHAT)?, r.u32(WHAT)?),
        8 => Expression::Product(r.u32(WHAT)?, r.u32(WHAT)?),
        9 => Expression::Scaled(r.u32(WHAT)?, r.field(WHAT)?),
        other => return Err(tag("kind of expression", other)),
    })
}

fn write_layout(w: &mut Writer, layout: &Layout) {
    w.list(&layout.fixed_fills, |w, fill| {
        w.u32(fill.column);
        w.u32(fill.from_row);
        w.field(&fill.value);
    });
    w.flat(&layout.fixed_cells, flat::fixed_cells_bytes);
    w.flat(&layout.selector_rows, flat::selector_rows_bytes);
    w.flat(&layout.copies, flat::copies_bytes);
}

fn read_layout(r: &mut Reader<'_>) -> Result<Layout, DecodeError> {
    Ok(Layout {
        fixed_fills: r.list("fills", 40, |r| {
            Ok(Fill {
                column: r.u32("a fill's column")?,
                from_row: r.u32("a fill's first row")?,
                value: r.field("a fill's value")?,
            })
        })?,
        fixed_cells: flat::fixed_cells(r.records("fixed cells", 40)?)?,
        selector_rows: flat::selector_rows(r.records("selector rows", 8)?)?,
        copies: flat::copies(r.records("copies", 16)?)?,
    })
}

pub(super) fn write_column(w: &mut Writer, column: &Column) {
    w.tag(match column.kind {
        ColumnKind::Advice => 1,
        ColumnKind::Fixed => 2,
        ColumnKind::Instance => 3,
    });
    w.u32(column.index);
}

pub(super) fn read_column(r: &mut Reader<'_>) -> Result<Column, DecodeError> {
    let kind = match r.tag("a column")? {
        1 => ColumnKind::Advice,
        2 => ColumnKind::Fixed,
        3 => ColumnKind::Instance,
        other => return Err(tag("kind of column", other)),
    };
    let index = r.u32("a column")?;
    Ok(Column { kind, index })
}

fn tag(what: &'static str, value: u8) -> DecodeError {
    DecodeError::Tag {
        what,
        value: value.into(),
    }
}
