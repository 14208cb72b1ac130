//! The plugin `zkir`: its parameters are a program in Midnight's ZKIR, and its input is a proof's preimage.
//!
//! A preimage holds spending secrets. So no error has a value of it, no text of Midnight's crates about a preimage
//! is passed on, and the plugin logs nothing.

#[cfg(target_arch = "wasm32")]
mod guest;
mod interpret;
mod record;
mod request;
pub mod scalar;
mod size;
// The backend compares each circuit's constraint system with what this file gives.
#[path = "../../../host/prove/midnight/src/system.rs"]
mod system;

use aureole_ir::{Circuit, FieldElement, Witness};

use request::Document;

/// What is wrong with a member of the parameters or of the input.
#[derive(Debug)]
pub struct Problem {
    /// The member's name.
    pub member: &'static str,
    /// What is wrong, without any value of the input.
    pub message: String,
}

impl Problem {
    fn new(member: &'static str, message: impl Into<String>) -> Self {
        Self {
            member,
            message: message.into(),
        }
    }
}

/// Records the circuit of a program and its verifying key.
pub fn circuit(params: &str) -> Result<Circuit, Problem> {
    let params = Document::parse(params);
    let program = params.program()?;
    record::circuit(&program, &params.key(&program)?)
}

/// Records the witness of a preimage. An input with `ask` gets numbers as public inputs instead, and no advice.
pub fn witness(params: &str, input: &str) -> Result<Witness, Problem> {
    let (params, input) = (Document::parse(params), Document::parse(input));
    let program = params.program()?;
    let run = || interpret::run(&program, &input.preimage()?);
    let numbers: Vec<u64> = match input.text("ask") {
        None => return record::witness(&program, &params.key(&program)?, run()?),
        Some("skips") => {
            let skips = run()?.pi_skips.into_iter();
            skips
                .map(|skip| skip.map_or(0, |count| count as u64 + 1))
                .collect()
        }
        Some("k") => vec![size::k(&program)?.into()],
        Some(_) => return Err(Problem::new("ask", "must be `skips` or `k`")),
    };
    let elements = numbers
        .into_iter()
        .flat_map(|number| FieldElement::from_limbs([number, 0, 0, 0]).0);
    Ok(Witness {
        public_inputs: elements.collect(),
        ..Witness::default()
    })
}
