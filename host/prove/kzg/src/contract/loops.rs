//! Reads the public inputs in loops, for circuits that have too many for straight-line code.
//!
//! A verifier hashes the public inputs, and evaluates each instance column at the challenge z. snark-verifier writes
//! about 100 bytes of code for each input. Here it writes the rest of the verifier, and takes the columns' values from
//! our loops. With n rows and the root of unity w, a column with the inputs v has at the rotation r the value
//!
//! ```text
//! (z^n - 1) / n * sum of v[i] / (z * w^(r - i) - 1)
//! ```
//!
//! A loop keeps that sum as one fraction, so that all columns together need one inverse.

use std::{collections::BTreeMap, rc::Rc};

use halo2_axiom::halo2curves::bn256::{Fr, G1Affine};
use snark_verifier::{
    loader::{
        LoadedScalar, ScalarLoader,
        evm::{EvmLoader, fe_to_u256},
    },
    verifier::plonk::{PlonkProof, PlonkProtocol},
};

use super::cost::Cost;
use crate::{accumulator::Scheme, proof::length};

/// Ends the last statement of each loop's block.
pub(super) const LAST_SUM: &str = ", denominator)";

/// Bytes of a number in calldata and in memory.
const WORD: usize = 32;

/// Gas of a turn beside its body: the condition, the step and the jumps.
const TURN_GAS: u64 = 54;

/// Gas of copying a word from the calldata.
const COPY_GAS: u64 = 3;

type Loader = Rc<EvmLoader>;

/// The changes to snark-verifier's code. It has no way to add a statement, so ours replace some of its own.
#[derive(Default)]
pub(super) struct Loops {
    /// Our code for each line that it replaces.
    replacements: BTreeMap<String, String>,
    /// Gas of a call, beyond that of running each statement once.
    pub(super) gas: u64,
}

impl Loops {
    /// Copies the public inputs to memory with one statement. The generated code keeps them at `address`.
    pub(super) fn copy_inputs(&mut self, address: usize, count: usize) {
        for offset in (0..count).map(|index| index * WORD) {
            let code = match offset {
                // The contract's checks refuse a number that is not below the modulus.
                0 => format!("calldatacopy({address}, 0, {})", count * WORD),
                _ => String::new(),
            };
            self.replacements
                .insert(reading(address + offset, offset), code);
        }
        self.gas += COPY_GAS * length(count);
    }

    /// Evaluates the instance columns, and adds their values to those that the proof has. The protocol then has no
    /// public inputs left.
    pub(super) fn evaluate_columns(
        &mut self,
        loader: &Loader,
        protocol: &mut PlonkProtocol<G1Affine, Loader>,
        proof: &mut PlonkProof<G1Affine, Loader, Scheme>,
    ) {
        let empty = vec![0; protocol.num_instance.len()];
        let lengths = std::mem::replace(&mut protocol.num_instance, empty);
        let domain = &protocol.domain;
        let z_address = loader.allocate(0);
        loader.dup_scalar(&proof.z);

        let mut fractions = Vec::new();
        for query in protocol.quotient.numerator.used_query() {
            let column = query.poly.checked_sub(protocol.preprocessed.len());
            let Some((before, &[rows @ 1..=usize::MAX, ..])) =
                column.and_then(|column| lengths.split_at_checked(column))
            else {
                continue;
            };
            let start = WORD * before.iter().sum::<usize>();
            let end = start + WORD * rows;
            let first = fe_to_u256(domain.rotate_scalar(Fr::one(), query.rotation));
            let step = fe_to_u256(domain.gen_inv);
            // `y` is zero only if the hash z is, so the subtraction needs no reduction.
            let body = format!(
                "let divisor := sub(y, 1)\n\
                 numerator := addmod(mulmod(numerator, divisor, f_q), mulmod(calldataload(at), denominator, f_q), f_q)\n\
                 denominator := mulmod(denominator, divisor, f_q)\n\
                 y := mulmod(y, {step}, f_q)"
            );
            let turn = Cost::of_code(&format!("{{ {body} }}")).0.gas + TURN_GAS;
            self.gas += turn * length(rows - 1);

            let result = loader.allocate(0);
            let numerator = loader.calldataload_scalar(0);
            let denominator = loader.calldataload_scalar(0);
            let code = format!(
                "{{\nlet y := mulmod(mload({z_address}), {first}, f_q)\n\
                 let numerator := 0\n\
                 let denominator := 1\n\
                 for {{ let at := {start} }} lt(at, {end}) {{ at := add(at, 32) }} {{\n{body}\n}}\n\
                 mstore({result}, numerator)\n\
                 mstore({}{LAST_SUM}\n}}",
                result + WORD
            );
            self.replacements.insert(reading(result, 0), code);
            self.replacements
                .insert(reading(result + WORD, 0), String::new());
            fractions.push((query, numerator, denominator));
        }
        if fractions.is_empty() {
            return;
        }

        let denominators = fractions.iter_mut().map(|(_, _, denominator)| denominator);
        <Loader as ScalarLoader<Fr>>::batch_invert(denominators);
        let z_to_the_n = LoadedScalar::<Fr>::pow_const(&proof.z, length(domain.n));
        let factor =
            (z_to_the_n - loader.load_const(&Fr::one())) * loader.load_const(&domain.n_inv);
        for (query, numerator, inverse) in fractions {
            // Of two values for a query, snark-verifier takes the proof's.
            protocol.evaluations.push(query);
            proof.evaluations.push(numerator * inverse * &factor);
        }
    }

    /// Puts the loops into the generated code. Nothing if it lacks a line that they replace.
    pub(super) fn insert(mut self, generated: &str) -> Option<String> {
        let mut lines = Vec::new();
        for line in generated.lines() {
            let replacement = self.replacements.remove(line.trim());
            lines.push(replacement.unwrap_or_else(|| line.to_owned()));
        }
        self.replacements.is_empty().then(|| lines.join("\n"))
    }
}

/// The line with which snark-verifier reads a number of the calldata into memory.
fn reading(address: usize, offset: usize) -> String {
    format!("mstore({address:#x}, mod(calldataload({offset:#x}), f_q))")
}
