//! Takes the place of the SDK's `export.rs` in the native verifier.
//!
//! The program's argument is a folder. It reads `request.json` and writes `answer.json`, because circuits may print.
#![allow(warnings)]

use std::path::{Path, PathBuf};
use std::{env, fs, thread};

use crate::{CircuitField, Plugin};

/// Twice the largest stack of a plugin, whose pointers have half the size.
const STACK_BYTES: usize = 256 << 20;

#[macro_export]
macro_rules! export {
    (Over<$plugin:ty, $field:ty>) => {
        #[unsafe(no_mangle)]
        fn aureole_verify() {
            $crate::answer::<$plugin, $field>()
        }
    };
    ($plugin:ty) => {
        $crate::export!(Over<$plugin, $crate::Fp>);
    };
}

/// Verifies a proof with these instance columns.
pub type Verifier<F> = Box<dyn Fn(&[Vec<F>], &[u8]) -> Result<(), String>>;

/// A circuit whose own halo2 makes its key.
pub trait Keygen<F> {
    fn verifier(&self, k: u32, setup: &Path, combine_selectors: bool) -> Verifier<F>;
}

pub fn answer<P: Plugin<F, Circuit: Keygen<F>>, F: CircuitField>() {
    let folder = PathBuf::from(env::args_os().nth(1).unwrap());
    let (params, k, columns, proofs): (String, u32, usize, Vec<(Vec<u8>, Vec<u8>)>) =
        serde_json::from_slice(&fs::read(folder.join("request.json")).unwrap()).unwrap();
    let (count, setup) = (proofs.len(), folder.join("setup"));
    let verify_all = move || {
        let params = serde_json::from_str(&params).unwrap();
        P::validate(&params).unwrap();
        let inputs = P::public_inputs(&params);
        let verify = P::shape(&params).verifier(k, &setup, P::COMBINE_SELECTORS);
        Vec::from_iter(proofs.iter().map(|(public, proof)| {
            let mut values = public
                .chunks(32)
                .map(|it| F::from_repr(it.try_into().unwrap()).unwrap());
            let mut instance = vec![Vec::new(); columns];
            for input in &inputs {
                instance[input.column as usize].extend(values.by_ref().take(input.rows as usize));
            }
            verify(&instance, proof).err()
        }))
    };
    let thread = thread::Builder::new().stack_size(STACK_BYTES);
    // The same code did not panic in the sandbox, so a panic shows a difference too.
    let refusals = thread
        .spawn(verify_all)
        .unwrap()
        .join()
        .unwrap_or_else(|panic| {
            let text = panic.downcast_ref::<String>().map(String::as_str);
            let text = text.or(panic.downcast_ref::<&str>().copied());
            vec![Some(format!("panic: {}", text.unwrap_or_default())); count]
        });
    fs::write(
        folder.join("answer.json"),
        serde_json::to_vec(&refusals).unwrap(),
    )
    .unwrap();
}
