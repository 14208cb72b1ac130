//! The verifier as a contract, for Ethereum and chains with the same precompiled contracts.
//!
//! Over BN254, snark-verifier writes straight-line code for one key. That code ignores bytes after a proof, and reduces
//! each number modulo the field. So one public input would have several encodings, and a contract that
//! marks inputs as spent could pay twice. Our checks at the start revert both.
//!
//! That code only works if no optimiser touches it. So we assemble it here, and users compile a few lines of
//! Solidity around the bytecode.

mod assemble;
#[cfg(feature = "bls12-381")]
mod bls12_381;
mod compact;
mod cost;
mod loops;
mod solidity;
mod yul;

use std::{
    ops::{Add, Mul},
    rc::Rc,
};

use halo2_axiom::{
    halo2curves::bn256::{Bn256, Fq, Fr, G1Affine},
    plonk::VerifyingKey,
    poly::kzg::commitment::ParamsKZG,
};
use snark_verifier::{
    loader::evm::EvmLoader,
    system::halo2::{Config, compile, transcript::evm::EvmTranscript},
    verifier::{SnarkVerifier as _, plonk::PlonkVerifier},
};

use self::{cost::Cost, loops::Loops, solidity::SourceFile, yul::Program};
use crate::{
    CONTRACT_BYTES_MAX, Error, Origin, ProofFormat, VerifyingKeys,
    accumulator::{self, Limbs, Scheme},
    proof::{ProofLayout, SCALAR_BYTES, length},
    rebuild::guard,
    stock::StockKey,
};

/// The oldest version of `solc` that compiles the source.
pub const SOLC_VERSION: &str = "0.8.19";

/// The `settings` of solc's JSON input: its defaults. The source also works with the optimiser and `viaIR`.
pub const SOLC_SETTINGS: &str = r#"{"optimizer":{"enabled":false}}"#;

/// The ABI of `Halo2Verifier`. It has no function: the calldata is the public inputs and the proof.
pub const CONTRACT_ABI: &str = r#"[{"stateMutability":"nonpayable","type":"fallback"}]"#;

/// Where the generated code begins to compute, with both moduli known.
const START: &str = "            function validate_ec_point(";
/// The first statement of the generated code that does not belong to its frame of Solidity.
const FIRST: &str = "let success := true";
/// Its last statement.
const LAST: &str = "return(0, 0)";
/// The generated test for a point, and the right one. It must also accept the identity, which the chain
/// writes as two zeros: circuits with room left in their degree have it in every proof.
const POINT: [&str; 2] = [
    "eq(x_cube_plus_3, y_square)",
    "or(eq(x_cube_plus_3, y_square), iszero(or(x, y)))",
];
/// The first multiplication of a point. All calldata was read before it.
const FIRST_POINT: &str = "success := and(eq(staticcall(gas(), 0x7,";
/// Ends the call before it reaches the chain's functions for points, which take all gas if they get anything
/// else.
const LEAVE: &str = "if iszero(success) { revert(0, 0) }\n";

type Verifier = PlonkVerifier<Scheme, Limbs>;

/// A contract that accepts the proofs of one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contract {
    /// The Solidity source: `Halo2Verifier`, which takes calldata, and `Verifier`, which has functions.
    pub source: String,
    /// The one length of calldata that the contract takes.
    pub calldata_bytes: u64,
    /// Size of its code on the chain. Ethereum takes [`CONTRACT_BYTES_MAX`](crate::CONTRACT_BYTES_MAX).
    pub code_bytes: u64,
    /// Gas of a verifying transaction, within 2%. Each zero byte of calldata saves 12.
    pub gas: u64,
}

/// A verifier's straight-line code in Yul.
struct Code {
    source: String,
    calldata_bytes: u64,
    /// Field elements in the calldata. The contract checks each.
    numbers: u64,
    /// Gas of the loops over the public inputs, which the source does not show.
    loop_gas: u64,
}

/// How a contract reads the public inputs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Inputs {
    /// With code for each, as snark-verifier writes it.
    OneByOne,
    /// With code whose size does not depend on their number.
    InLoops,
}

/// A verifier as bytecode, with its source.
struct Assembled {
    program: Program,
    bytecode: Vec<u8>,
    calldata_bytes: u64,
    gas: u64,
}

// === impl VerifyingKeys ===

impl<O: Origin> VerifyingKeys<O> {
    /// Writes the contract that accepts this key's proofs.
    ///
    /// The calldata of `Halo2Verifier` is what [`VerifyingKeys::calldata`] makes. A call returns nothing
    /// for a valid proof and reverts for any other. Where Ethereum does not take so much code, parts of it
    /// are made smaller, for more gas.
    ///
    /// # Errors
    /// [`Error::Panicked`] when snark-verifier cannot write it, [`Error::Contract`] when its code has an
    /// unknown form.
    pub fn contract(&self) -> Result<Contract, Error> {
        self.contract_for(1)
    }

    /// As [`VerifyingKeys::contract`], for proofs of so many witnesses. Its calldata has the public inputs of each
    /// witness in turn, then the proof.
    ///
    /// # Errors
    /// Those of [`VerifyingKeys::contract`].
    pub fn contract_for(&self, witnesses: u32) -> Result<Contract, Error> {
        self.contract_within(witnesses, CONTRACT_BYTES_MAX)
    }

    /// Writes the contract with as little code as possible. It accepts the same calls for more gas.
    ///
    /// # Errors
    /// Those of [`VerifyingKeys::contract`].
    pub fn small_contract(&self) -> Result<Contract, Error> {
        self.contract_within(1, 0)
    }

    /// Writes the contract, with at most this many bytes of code if possible.
    fn contract_within(&self, witnesses: u32, most_bytes: u64) -> Result<Contract, Error> {
        let assembled = match &*self.key {
            StockKey::Bn254(_) => {
                // Users compare deployed contracts with generated ones, so one that fits without loops must stay as it is.
                let assemble = |form| self.code(witnesses, form)?.assemble(most_bytes);
                match assemble(Inputs::OneByOne)? {
                    fitting if length(fitting.bytecode.len()) <= most_bytes => fitting,
                    _ => assemble(Inputs::InLoops)?,
                }
            }
            #[cfg(feature = "bls12-381")]
            StockKey::Bls12381(key) => bls12_381::verifier(self.circuit(), key, witnesses)?,
        };
        let Assembled {
            program,
            bytecode,
            calldata_bytes,
            mut gas,
        } = assembled;
        if self.circuit().circuit().accumulator.is_some() {
            gas -= u64::from(witnesses) * cost::ACCUMULATOR_ZEROS_GAS;
        }
        gas = gas.max(cost::floor(calldata_bytes));
        let file = SourceFile {
            forgeable: O::FORGEABLE,
            key_digest: self.digest(),
            inputs: &self.circuit().circuit().public_inputs,
            witnesses,
            proof_bytes: self.proof_bytes_of(witnesses, ProofFormat::Evm),
            bytecode: &bytecode,
            yul: &program.object(),
        };
        Ok(Contract {
            source: file.text(),
            calldata_bytes,
            code_bytes: length(bytecode.len()),
            gas,
        })
    }

    /// The generated code with our checks.
    fn code(&self, witnesses: u32, form: Inputs) -> Result<Code, Error> {
        let inputs = &self.circuit().shape().instance_lengths;
        let inputs: Vec<usize> = inputs.iter().map(|length| *length as usize).collect();
        let inputs_bytes = u64::from(witnesses) * length(inputs.iter().sum()) * SCALAR_BYTES;
        let (source, loops) = guard("writing a contract", || {
            generate(
                self.params().halo2(),
                self.halo2(),
                &inputs,
                witnesses as usize,
                accumulator::cells(self.circuit().circuit()),
                form,
            )
        })?;
        let loop_gas = loops.gas;
        let source = loops.insert(&source).ok_or(Error::Contract)?;

        let parts = ProofLayout::of(self.halo2(), witnesses);
        let calldata_bytes = inputs_bytes + parts.bytes(ProofFormat::Evm);
        let [start, end] = parts.evaluations(ProofFormat::Evm);
        let checks = checks(
            calldata_bytes,
            [
                [0, inputs_bytes],
                [inputs_bytes + start, inputs_bytes + end],
            ],
        );
        let lines = source
            .lines()
            .filter(|line| !line.trim_start().starts_with("//"));
        let source = lines.collect::<Vec<_>>().join("\n");
        let (before, after) = source.split_once(START).ok_or(Error::Contract)?;
        let (_, moduli) = before.split_once(FIRST).ok_or(Error::Contract)?;
        let (validating, after) = after.split_once(POINT[0]).ok_or(Error::Contract)?;
        let (reading, computing) = after.split_once(FIRST_POINT).ok_or(Error::Contract)?;
        let (computing, _) = computing.split_once(LAST).ok_or(Error::Contract)?;
        let source = [
            "{\n",
            FIRST,
            moduli,
            &checks,
            START,
            validating,
            POINT[1],
            reading,
            LEAVE,
            FIRST_POINT,
            computing,
            LAST,
            "\n}",
        ];
        Ok(Code {
            source: source.concat(),
            calldata_bytes,
            numbers: (inputs_bytes + end - start) / SCALAR_BYTES,
            loop_gas,
        })
    }

    /// The calldata for the contract: the public inputs by column, 32 big-endian bytes each, and the proof.
    ///
    /// # Errors
    /// [`Error::Refused`] or [`Error::ProofLength`] for other inputs or proofs than the circuit has.
    pub fn calldata(&self, public_inputs: &[u8], proof: &[u8]) -> Result<Vec<u8>, Error> {
        self.check(1, public_inputs, proof, ProofFormat::Evm)?;
        let inputs = &self.circuit().circuit().public_inputs;
        Ok(aureole_ir::calldata(inputs, public_inputs, proof))
    }
}

// === impl Code ===

impl Code {
    /// Assembles the code, in the compact form if it has more than `most_bytes` otherwise.
    fn assemble(self, most_bytes: u64) -> Result<Assembled, Error> {
        let Self {
            source,
            calldata_bytes,
            numbers,
            loop_gas,
        } = self;
        let mut gas = Cost::of(&source, calldata_bytes, numbers, 0).gas;
        let mut program = Program {
            code: source,
            table: Vec::new(),
        };
        let mut bytecode = assemble::bytecode(&program).ok_or(Error::Contract)?;
        // The rewrite only estimates sizes.
        let aim = most_bytes - most_bytes / 100;
        if length(bytecode.len()) > most_bytes
            && let Some(smaller) = compact::rewrite(&program.code, calldata_bytes, numbers, aim)
        {
            (program, gas) = smaller;
            bytecode = assemble::bytecode(&program).ok_or(Error::Contract)?;
        }
        Ok(Assembled {
            program,
            bytecode,
            calldata_bytes,
            gas: gas + loop_gas,
        })
    }
}

/// snark-verifier's code, and the loops that belong into it. Not generic, so that it is compiled in this crate alone.
fn generate(
    params: &ParamsKZG<Bn256>,
    key: &VerifyingKey<G1Affine>,
    inputs: &[usize],
    witnesses: usize,
    accumulator: Option<Vec<(usize, usize)>>,
    form: Inputs,
) -> (String, Loops) {
    let config = Config::kzg()
        .with_num_instance(inputs.to_vec())
        .with_accumulator_indices(accumulator)
        .with_num_proof(witnesses);
    let mut protocol = compile(params, key, config);
    // snark-verifier counts the pieces of the quotient by the degree that the constraints have,
    // halo2-axiom by the one that the circuit asked for, where that is higher.
    let degree = key.cs().degree();
    if let (true, Some(column)) = (
        protocol.quotient.num_chunk() + 1 < degree,
        protocol.evaluations.first(),
    ) {
        let constraints = protocol.quotient.numerator.clone();
        protocol.quotient.numerator = of_degree(constraints, degree, *column);
    }
    let key = accumulator::deciding_key(params);
    let loader = EvmLoader::new::<Fq, Fr>();
    let mut protocol = protocol.loaded(&loader);
    let mut transcript = EvmTranscript::<_, Rc<EvmLoader>, _, _>::new(&loader);
    let inputs_address = loader.allocate(0);
    let mut instances = transcript.load_instances(inputs.repeat(witnesses));
    let mut loops = Loops::default();
    let read = Verifier::read_proof(&key, &protocol, &instances, &mut transcript);
    let verified = read.and_then(|mut proof| {
        if form == Inputs::InLoops {
            loops.copy_inputs(inputs_address, instances.iter().map(Vec::len).sum());
            loops.evaluate_columns(&loader, &mut protocol, &mut proof);
            instances.iter_mut().for_each(Vec::clear);
        }
        Verifier::verify(&key, &protocol, &instances, &proof)
    });
    // Both only write code. Their results stand for what that code computes.
    assert!(verified.is_ok(), "{verified:?}");
    (loader.solidity_code(), loops)
}

/// Adds zero times a polynomial of this degree, made of a column.
fn of_degree<E, C>(constraints: E, degree: usize, column: C) -> E
where
    C: Copy + Into<E>,
    E: Add<Output = E> + Mul<Output = E> + Mul<Fr, Output = E>,
{
    let zero = (1..degree).fold(column.into() * Fr::zero(), |zero, _| zero * column.into());
    constraints + zero
}

/// Refuses ether, calldata of another length, and numbers that are not below the field's modulus.
fn checks(calldata_bytes: u64, scalars: [[u64; 2]; 2]) -> String {
    let mut checks = format!(
        "            if or(callvalue(), iszero(eq(calldatasize(), {calldata_bytes}))) {{ revert(0, 0) }}\n"
    );
    for [start, end] in scalars {
        checks.push_str(&format!(
            "            for {{ let at := {start} }} lt(at, {end}) {{ at := add(at, 32) }} {{\n                \
             success := and(lt(calldataload(at), f_q), success)\n            }}\n"
        ));
    }
    checks
}
