//! A search finds forgotten constraints by name, and is silent where none is missing.

use std::time::Duration;

use aureole_audit::{Finding, Report, Search};
use aureole_ir::{FieldElement, PublicInput};
use aureole_prover::{Effort, search};
use aureole_sdk::record;
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{
        Advice, Circuit, Column, ConstraintSystem, Constraints, Error, Expression, Instance,
        Selector, TableColumn,
    },
    poly::Rotation,
};
use pasta_curves::Fp;

use crate::{
    case::{Case, recorded, witness},
    circuits::{lookups::Lookups, mixed::Mixed, series::Series},
};

/// What the author of [`Split`] forgot.
const NOTHING: u8 = 0;
const HIGH_RANGE: u8 = 1;
const SUM_SELECTOR: u8 = 2;

/// A public number below 256 is `low + 16 high`, both below 16; and a bit that chooses nothing.
struct Split<const FORGOTTEN: u8>;

#[derive(Clone)]
struct Config {
    low: Column<Advice>,
    high: Column<Advice>,
    number: Column<Advice>,
    public: Column<Instance>,
    sum: Selector,
    ranges: Selector,
    table: TableColumn,
}

impl<const FORGOTTEN: u8> Circuit<Fp> for Split<FORGOTTEN> {
    type Config = Config;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Config {
        let [low, high, number] = [(); 3].map(|()| meta.advice_column());
        let config = Config {
            low,
            high,
            number,
            public: meta.instance_column(),
            sum: meta.selector(),
            ranges: meta.complex_selector(),
            table: meta.lookup_table_column(),
        };
        meta.enable_equality(number);
        meta.enable_equality(config.public);
        meta.create_gate("split", |cells| {
            let on = cells.query_selector(config.sum);
            let [low, high, number] =
                [low, high, number].map(|c| cells.query_advice(c, Rotation::cur()));
            let bit = cells.query_advice(config.number, Rotation::next());
            let one = Expression::Constant(Fp::one());
            Constraints::with_selector(
                on,
                [
                    ("parts", low + high * Fp::from(16) - number),
                    ("bit", bit.clone() * (one - bit)),
                ],
            )
        });
        let mut columns = vec![low];
        if FORGOTTEN != HIGH_RANGE {
            columns.push(high);
        }
        for column in columns {
            meta.lookup(|cells| {
                let on = cells.query_selector(config.ranges);
                vec![(
                    on * cells.query_advice(column, Rotation::cur()),
                    config.table,
                )]
            });
        }
        config
    }

    fn synthesize(&self, config: Config, mut layouter: impl Layouter<Fp>) -> Result<(), Error> {
        layouter.assign_table(
            || "small numbers",
            |mut table| {
                (0..16).try_for_each(|row| {
                    let value = || Value::known(Fp::from(row));
                    table.assign_cell(|| "", config.table, usize::try_from(row).unwrap(), value)
                })
            },
        )?;
        let number = layouter.assign_region(
            || "the number",
            |mut region| {
                if FORGOTTEN != SUM_SELECTOR {
                    config.sum.enable(&mut region, 0)?;
                }
                config.ranges.enable(&mut region, 0)?;
                let known = |value: u64| move || Value::known(Fp::from(value));
                region.assign_advice(|| "low", config.low, 0, known(10))?;
                region.assign_advice(|| "high", config.high, 0, known(5))?;
                region.assign_advice(|| "bit", config.number, 1, known(1))?;
                region.assign_advice(|| "number", config.number, 0, known(90))
            },
        )?;
        layouter.constrain_instance(number.cell(), config.public, 0)
    }
}

impl<const FORGOTTEN: u8> Case for Split<FORGOTTEN> {
    type Circuit = Self;

    fn public_inputs() -> Vec<PublicInput> {
        vec![PublicInput::new("number", 0, 1)]
    }

    fn empty() -> Self {
        Self
    }

    fn filled() -> (Self, Vec<Vec<Fp>>) {
        (Self, vec![vec![Fp::from(90)]])
    }
}

fn searched<C: Case>(input: &[u64], effort: &Effort) -> Report {
    let circuit = recorded::<C>();
    let annotations = record::annotations(&C::empty()).unwrap();
    let witness = witness::<C>(&circuit);
    let element = |number: &u64| FieldElement::from_limbs([*number, 0, 0, 0]);
    let input = Vec::from_iter(input.iter().map(element));
    let mut request = Search::new(&circuit, &annotations, &witness);
    request.input = &input;
    search(&request, effort).unwrap()
}

fn found<const FORGOTTEN: u8>() -> Vec<Finding> {
    let effort = Effort::unbounded();
    let report = searched::<Split<FORGOTTEN>>(&[10, 5, 1], &effort);
    let (done, all) = effort.progress();
    assert_eq!((done, report.finished), (all, true));
    report.findings
}

/// The column and row of each cell in a finding's first place.
fn cells(finding: &Finding) -> Vec<(u32, u32)> {
    let cells = finding.places[0].iter();
    cells.map(|cell| (cell.column, cell.row)).collect()
}

#[test]
fn a_circuit_that_lacks_nothing_has_no_finding_but_its_free_bit() {
    // The bit is bound to nothing, and both of its values are good: a finding worth reading.
    let free = found::<NOTHING>();
    assert_eq!(free.len(), 1, "{free:?}");
    assert_eq!((free[0].rule, &*free[0].region), ("free", "the number"));
    assert_eq!(cells(&free[0]), [(2, 1)]);
    assert_eq!(free[0].readers, ["gate 0 'split' constraint 1 'bit'"]);
}

#[test]
fn a_forgotten_range_check_is_found_by_name_as_a_pair() {
    let findings = found::<HIGH_RANGE>();
    let pair = findings.iter().find(|finding| finding.rule == "together");
    let pair = pair.unwrap();
    assert_eq!(cells(pair), [(0, 0), (1, 0)]);
    assert_eq!(
        pair.readers,
        ["gate 0 'split' constraint 0 'parts'", "lookup 0"]
    );
}

#[test]
fn a_selector_that_was_not_enabled_is_found_with_its_gate() {
    let findings = found::<SUM_SELECTOR>();
    assert_eq!(
        (findings[0].rule, &*findings[0].gate),
        ("gate_off", "split")
    );
}

#[test]
fn the_probe_finds_no_change_in_circuits_without_holes() {
    for (name, report) in [
        ("series", searched::<Series<40>>(&[], &Effort::unbounded())),
        ("lookups", searched::<Lookups>(&[], &Effort::unbounded())),
    ] {
        let is_of_probe = |finding: &Finding| finding.change.is_some();
        assert!(
            !report.findings.iter().any(is_of_probe),
            "{name}: {report:?}"
        );
        assert!(report.counts.values + report.counts.pinned > 0, "{name}");
    }
    let counts = searched::<Mixed>(&[], &Effort::unbounded()).counts;
    assert!(counts.changes > counts.values, "{counts:?}");
}

#[test]
fn a_witness_that_is_not_good_is_refused_with_what_it_breaks() {
    let circuit = recorded::<Series<5>>();
    let mut witness = witness::<Series<5>>(&circuit);
    witness.advice_values[2 * 32] ^= 1;
    let annotations = record::annotations(&Series::<5>::empty()).unwrap();
    let request = Search::new(&circuit, &annotations, &witness);
    let refused = search(&request, &Effort::unbounded()).unwrap_err();
    assert!(refused.failures[0].region.is_some(), "{refused}");
    assert!(!format!("{refused:?}").contains("0x"), "{refused:?}");
}

#[test]
fn a_search_without_time_says_how_many_values_it_did_not_reach() {
    let report = searched::<Series<40>>(&[], &Effort::within(Duration::ZERO));
    assert_eq!((report.counts.values, report.counts.changes), (0, 0));
    assert!(report.counts.unseen > 0 && !report.finished);
}

#[test]
fn no_finding_shows_a_value() {
    let text = format!("{:?}", found::<HIGH_RANGE>());
    assert!(
        !text.contains("0x") && !text.contains("value: Some"),
        "{text}"
    );
}
