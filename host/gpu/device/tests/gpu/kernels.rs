//! Each kernel agrees with the processor's prover, as Rust and as the committed PTX.

use std::sync::Arc;

use aureole_backend::JobWitness;
use aureole_gpu::{Cuda, Emulated, Fault, Gpu, self_test};
use aureole_gpu_kernels::ENTRIES;
use aureole_kernels::{Arithmetic, Bn254, Column, Curve, Field};
use aureole_kzg::{Params, ProofFormat, ProvingKeys};
use aureole_plonk::Randomness;

use crate::{circuits::Case, interpreter::Interpreter};

type Fr = <Bn254 as Curve>::Scalar;

struct Counting(u8);

impl Randomness for Counting {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), aureole_plonk::Error> {
        bytes.fill_with(|| {
            self.0 = self.0.wrapping_mul(5).wrapping_add(1);
            self.0
        });
        Ok(())
    }
}

#[test]
fn the_kernels_source_agrees_with_the_processor_at_each_size() {
    let device = Gpu::arithmetic(&Emulated);
    for k in 5..=10 {
        assert_eq!(self_test(device, k), Ok(()), "k = {k}");
    }
}

#[test]
fn a_division_of_several_levels_is_right_and_finds_a_zero_in_any_row() {
    let rows = 1 << 15;
    let quotients = |arithmetic, zero: Option<usize>| {
        let column = |ratio: u64| Column::geometric(arithmetic, rows, Fr::from(2), ratio.into());
        let mut divisors = column(5);
        zero.inspect(|row| divisors.write(*row, &[Fr::ZERO]));
        column(3)
            .divided(&divisors)
            .map(|it| it.elements().to_vec())
    };
    let device = Gpu::arithmetic(&Emulated);
    assert!(quotients(device, None) == quotients(Arithmetic::fastest(), None));
    for row in [0, 12_345, rows - 1] {
        assert!(quotients(device, Some(row)).is_none(), "row {row}");
    }
}

#[test]
fn the_committed_ptx_of_every_kernel_agrees_with_the_processor() {
    let interpreter = Interpreter::leaked();
    assert_eq!(self_test(Gpu::arithmetic(interpreter), 5), Ok(()));
    let mut all = ENTRIES.to_vec();
    all.sort_unstable();
    assert_eq!(interpreter.launched(), all);
}

#[test]
fn the_committed_ptx_makes_a_whole_proof_with_the_processors_bytes() {
    let Case {
        circuit, witness, ..
    } = Case::lookup();
    let params = Arc::new(Params::make_forgeable(circuit.shape().k).unwrap());
    let (circuit, device) = (Arc::new(circuit), Gpu::arithmetic(Interpreter::leaked()));
    let proofs = Fault::catch(|| {
        let on_device =
            ProvingKeys::on_device(Arc::clone(&circuit), Arc::clone(&params), device, 0);
        [on_device, ProvingKeys::new(circuit, params)].map(|keys| {
            let (witnesses, second) =
                (vec![JobWitness::borrowed(&witness)], Box::new(|_: &_| None));
            let proof = (keys.unwrap()).prove_all(
                witnesses,
                second,
                ProofFormat::Evm,
                Some(&mut Counting(1)),
            );
            proof.unwrap().bytes
        })
    });
    let [ours, expected] = proofs.unwrap();
    assert!(ours == expected);
}

#[test]
fn a_card_that_is_not_there_is_named_and_nothing_panics() {
    let fault = Cuda::open(99).unwrap_err().to_string();
    assert!(
        fault.contains("no card 99") || fault.contains("driver reported"),
        "{fault}"
    );
}
