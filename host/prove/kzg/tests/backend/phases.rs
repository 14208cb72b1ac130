//! Circuits with challenges have the keys of stock halo2-axiom, and their proofs verify both ways and in a contract.

use std::sync::Arc;

use aureole_axiom::{Axiom, from_axiom};
use aureole_check::{check, check_drawn};
use aureole_ir::{CheckedCircuit, Circuit as Recorded, FieldElement, Limits, Witness};
use aureole_kzg::{Error, Forgeable, Params, ProofFormat, ProvingKeys};
use aureole_sdk::{Over, bn254, halo2_proofs::dev::MockProver, native, phases};
use aureole_shuffle::{Fault, K, Shuffle};
use halo2_axiom::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    halo2curves::bn256::Fr,
    plonk::{
        self, Advice, Challenge, Circuit, Column, ConstraintSystem, FirstPhase, SecondPhase,
        Selector, ThirdPhase,
    },
    poly::Rotation,
};

use crate::{evm::call, gpu::Comparison, record, stock::Stock};

const SHUFFLED: Shuffle = Shuffle {
    hidden: [9, 200, 9, 1],
    shown: [1, 9, 9, 200],
    fault: None,
};

/// A circuit with its keys and the first phase of its witness.
struct Case<C> {
    author: C,
    instance: Vec<Vec<Fr>>,
    circuit: Arc<CheckedCircuit>,
    params: Arc<Params<Forgeable>>,
    keys: ProvingKeys<Forgeable>,
    first: Witness,
}

impl<C: Circuit<Fr> + Copy + Sync + 'static> Case<C> {
    fn new(author: C, instance: Vec<Vec<Fr>>) -> Self {
        let circuit = Arc::new(record::circuit(&author, K, &instance, true));
        let params = Arc::new(Params::make_forgeable(K).unwrap());
        Self {
            keys: ProvingKeys::new(Arc::clone(&circuit), Arc::clone(&params)).unwrap(),
            first: record::witness(&author, &instance),
            author,
            instance,
            circuit,
            params,
        }
    }

    fn whole(&self, drawn: &[FieldElement]) -> Witness {
        let second = phases::second(drawn, || record::witness(&self.author, &self.instance));
        self.circuit.join_phases(&self.first, &second).unwrap()
    }

    /// Proves as a node does: the proof stops unless the witness holds with its challenges.
    fn prove(&self, format: ProofFormat) -> Result<Vec<u8>, Error> {
        let second = Box::new(|drawn: &[FieldElement]| {
            let whole = self.whole(drawn);
            check_drawn(&self.circuit, &whole, drawn)
                .ok()
                .map(|()| whole)
        });
        self.keys.prove_in_phases(&self.first, second, format)
    }

    fn compare_with_stock(&self) {
        let stock = Stock::new(self.params.halo2(), &self.author, true);
        let verifying = self.keys.verifying();
        assert_eq!(
            format!("{:?}", verifying.halo2().pinned()),
            format!("{:?}", stock.key().pinned())
        );
        assert!(stock.verifies(&self.instance, &self.prove(ProofFormat::Halo2).unwrap()));
        assert!(stock.verifies_the_library(self.author, &self.instance));
        let theirs = stock.prove(self.author, &self.instance).unwrap();
        verifying
            .verify(&self.first.public_inputs, &theirs, ProofFormat::Halo2)
            .unwrap();
    }

    fn compare_with_a_gpu(&self) {
        let comparison = Comparison {
            circuit: &self.circuit,
            params: &self.params,
            witnesses: &[&self.first],
            second: &|drawn| Some(self.whole(drawn)),
            table_bytes: 1 << 30,
        };
        comparison.run();
    }

    fn call_contracts(&self) {
        let keys = self.keys.verifying();
        let proof = self.prove(ProofFormat::Evm).unwrap();
        let right = keys.calldata(&self.first.public_inputs, &proof).unwrap();
        let mut wrong = right.clone();
        wrong[right.len() - 200] ^= 1;
        for contract in [keys.contract(), keys.small_contract()] {
            let gas = call(&contract.unwrap(), &[right.clone(), wrong.clone()]);
            assert!(gas[0].is_some() && gas[1].is_none(), "{gas:?}");
        }
    }
}

fn shuffle(author: Shuffle) -> Case<Shuffle> {
    Case::new(author, author.instance())
}

#[test]
fn a_circuit_of_two_phases_has_the_stock_key_and_proofs_verify_both_ways_and_in_a_contract() {
    let case = shuffle(SHUFFLED);
    assert!(case.circuit.circuit().phases().has_second());
    case.compare_with_stock();
    case.call_contracts();
}

#[test]
fn a_gpu_makes_the_processors_proof_of_two_phases() {
    shuffle(SHUFFLED).compare_with_a_gpu();
}

#[test]
fn its_bytes_keep_the_phases() {
    let circuit = native::circuit::<Over<Shuffle, bn254::Fr>>("{}").unwrap();
    let decoded = Recorded::decode(&circuit.encode()).unwrap();
    assert_eq!(decoded, circuit);
    decoded.check(&Limits::default()).unwrap();
}

#[test]
fn the_mock_prover_and_the_check_tell_a_shuffle_from_other_bytes() {
    for (hidden, holds) in [(SHUFFLED.hidden, true), ([9, 200, 1, 1], false)] {
        let case = shuffle(Shuffle { hidden, ..SHUFFLED });
        let instance = vec![case.instance[0].iter().copied().map(from_axiom).collect()];
        let mock = MockProver::run(K, &Axiom::new(case.author), instance).unwrap();
        assert_eq!(mock.verify().is_ok(), holds);
        let whole = case.whole(&case.circuit.circuit().phases().early_placeholders());
        assert_eq!(check(&case.circuit, &whole).is_ok(), holds);
        assert_eq!(case.prove(ProofFormat::Evm).is_ok(), holds);
    }
}

#[test]
fn a_witness_that_holds_only_for_the_placeholder_stops_its_proof() {
    let fault = Some(Fault::OtherChallenge);
    let case = shuffle(Shuffle { fault, ..SHUFFLED });
    let whole = case.whole(&case.circuit.circuit().phases().early_placeholders());
    check(&case.circuit, &whole).unwrap();
    assert!(matches!(
        case.prove(ProofFormat::Evm),
        Err(Error::NoSecondPhase)
    ));
}

#[test]
fn a_second_phase_may_not_fill_columns_of_the_first() {
    let case = shuffle(SHUFFLED);
    let refusal = case
        .circuit
        .join_phases(&case.first, &case.first)
        .unwrap_err();
    assert_eq!(refusal.code, "witness.shape");
    assert!(refusal.to_string().contains("advice column 0"), "{refusal}");
}

/// Two pairs of cells are equal, shown by one gate with a challenge that follows the last of so many phases.
#[derive(Clone, Copy)]
struct Late<const PHASES: u8>;

impl<const PHASES: u8> Circuit<Fr> for Late<PHASES> {
    type Config = ([Column<Advice>; 2], Selector, Challenge);
    type FloorPlanner = SimpleFloorPlanner;
    type Params = ();

    fn without_witnesses(&self) -> Self {
        *self
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Self::Config {
        let first = meta.advice_column();
        let (last, challenge) = match PHASES {
            1 => (
                meta.advice_column(),
                meta.challenge_usable_after(FirstPhase),
            ),
            _ => (
                meta.advice_column_in(SecondPhase),
                meta.challenge_usable_after(SecondPhase),
            ),
        };
        if PHASES == 3 {
            meta.advice_column_in(ThirdPhase);
        }
        let on = meta.selector();
        meta.create_gate("equal", |cells| {
            let [this, next] = [Rotation::cur(), Rotation::next()]
                .map(|row| cells.query_advice(first, row) - cells.query_advice(last, row));
            vec![cells.query_selector(on) * (this + challenge.expr() * next)]
        });
        ([first, last], on, challenge)
    }

    fn synthesize(
        &self,
        (columns, on, _): Self::Config,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), plonk::Error> {
        layouter.assign_region(
            || "equal",
            |mut region| {
                for (column, row) in columns.into_iter().flat_map(|it| [(it, 0), (it, 1)]) {
                    region.assign_advice(column, row, Value::known(Fr::from(5 + row as u64)));
                }
                on.enable(&mut region, 0)
            },
        )
    }
}

#[test]
fn a_challenge_after_the_last_phase_needs_no_further_one() {
    let one = Case::new(Late::<1>, Vec::new());
    one.compare_with_stock();
    let two = Case::new(Late::<2>, Vec::new());
    two.compare_with_stock();
    two.call_contracts();
}

#[test]
fn a_third_phase_is_refused_by_name() {
    let recorded =
        aureole_sdk::record::circuit_over(&Axiom::new(Late::<3>), aureole_sdk::K::Auto, Vec::new());
    assert_eq!(
        recorded.unwrap_err().to_string(),
        "advice column 2: it belongs to a third phase, and circuits may have two"
    );
}

#[test]
fn the_audit_trusts_a_comparison_under_a_challenge_and_reports_its_dropped_copies() {
    type Plugin = Over<Shuffle, bn254::Fr>;
    const INPUT: &str = r#"{"hidden": [19, 200, 77, 31], "shown": [31, 77, 19, 200]}"#;
    let Err(aureole_audit::Failure::Findings(report)) = aureole_audit::audit::<Plugin>("{}", INPUT)
    else {
        unreachable!("the solver cannot run, which is no pass");
    };
    let found = Vec::from_iter(report.findings.iter().map(|finding| finding.key()));
    assert_eq!(found, [("not_searched", "challenges", "")]);

    let (circuit, regions) = (
        native::check::<Plugin>("{}").unwrap(),
        native::annotate::<Plugin>("{}").unwrap(),
    );
    let (whole, phase) = (circuit.circuit(), || {
        native::witness::<Plugin>("{}", INPUT).unwrap()
    });
    let second = phases::second(&whole.phases().early_placeholders(), phase);
    let witness = circuit.join_phases(&phase(), &second).unwrap();
    // The search must also pass where the plugin computes the other order, so it gets no input.
    let passes = |circuit: Recorded| {
        let circuit = circuit.check(&Limits::default()).unwrap();
        let search = aureole_audit::Search::new(&circuit, &regions, &witness);
        aureole_check::search(&search, &aureole_check::Effort::unbounded())
            .unwrap()
            .passes()
    };
    assert!(passes(whole.clone()));
    let is_late = |position: u32| {
        let column = whole.constraint_system.permutation[position as usize];
        column.kind == aureole_ir::ColumnKind::Advice
            && whole.phases().of_column(column.index as usize) == 1
    };
    let ends = |it: &aureole_ir::Copy| {
        [
            (it.left_column, it.left_row),
            (it.right_column, it.right_row),
        ]
    };
    let is_fixed = |(position, _): &(u32, u32)| {
        whole.constraint_system.permutation[*position as usize].kind
            == aureole_ir::ColumnKind::Fixed
    };
    // Each product begins with the constant 1, and the manual says that a forgotten copy of 1 is missed.
    let all = whole.layout.copies.iter().map(ends);
    let constants = Vec::from_iter(all.filter(|it| it.iter().any(is_fixed)).flatten());
    let is_due = |cell: &(u32, u32)| is_late(cell.0) && !constants.contains(cell);
    let copies = whole.layout.copies.iter().enumerate();
    let late = Vec::from_iter(copies.filter(|(_, it)| ends(it).iter().all(is_due)));
    assert!(late.len() > 8);
    for (index, copy) in late {
        let mut mutant = whole.clone();
        mutant.layout.copies.remove(index);
        assert!(!passes(mutant), "{copy:?}");
    }
}
