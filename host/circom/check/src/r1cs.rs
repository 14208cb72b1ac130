//! Reads circom's `.r1cs` file.
//!
//! The file has sections with a header, the constraints `A * B = C`, and the label of each wire. Wire 0 is the constant
//! one. The public signals follow it: first the outputs, then the public inputs.

use std::ops::Range;

use aureole_ir::{Field, FieldElement};

/// A term has a wire's number and a coefficient.
const TERM_BYTES: usize = 4 + 32;

const HEADER: u32 = 1;
const CONSTRAINTS: u32 = 2;
const LABELS: u32 = 3;
const CUSTOM_TEMPLATES: u32 = 4;
const USES_OF_CUSTOM_TEMPLATES: u32 = 5;

/// A file that was read to its end without a fault.
#[derive(Clone, Debug)]
pub struct R1cs {
    bytes: Vec<u8>,
    body: Range<usize>,
    /// The field of its prime.
    pub field: Field,
    /// Output signals of the main component.
    pub outputs: u32,
    /// Its public input signals.
    pub public_inputs: u32,
    /// Its private input signals. Those that circom has optimised away have no wire.
    pub private_inputs: u32,
    /// The number of constraints.
    pub constraint_count: u32,
    /// For each wire, the number of its signal in the `.sym` file.
    pub labels: Vec<u64>,
}

/// A linear combination of wires, each at most once.
#[derive(Clone, Copy, Debug)]
pub struct Combination<'a>(&'a [[u8; TERM_BYTES]]);

/// Why a file is refused. Each text continues a sentence that begins with the file's name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum R1csError {
    /// Another kind of file.
    #[error("is not an R1CS file of version 1: make it with `circom --r1cs`")]
    OtherFormat,
    /// It has fewer bytes than it announces.
    #[error(
        "is cut short, or claims more than it holds: copy it again, or compile the circuit again"
    )]
    Cut,
    /// Another field.
    #[error(
        "is over {0}, and Aureole proves over `bls12381` and `bn128`: compile with one of those as `--prime`. Hashes \
         and curves differ between primes, so compute your inputs over the same one"
    )]
    OtherPrime(&'static str),
    /// Their constraints are not in the file, so a proof would not cover them.
    #[error(
        "uses custom templates, whose constraints are not in an R1CS: replace each `template custom` by a template with constraints"
    )]
    CustomTemplates,
    /// It could hold constraints.
    #[error(
        "has section {0}, which this release does not know: compile the circuit with circom 2.1 to 2.3"
    )]
    UnknownSection(u32),
    /// It contradicts itself.
    #[error("is damaged, because {0}: compile the circuit again")]
    Damaged(String),
}

/// The unread bytes of a section.
struct Reader<'a>(&'a [u8]);

impl R1cs {
    /// Reads a whole file. Its time and memory grow with the file's real size, whatever its header claims.
    ///
    /// # Errors
    /// The first fault of the file.
    pub fn read(bytes: Vec<u8>) -> Result<Self, R1csError> {
        let [header, body, labels] = sections(&bytes)?;
        let mut header = Reader(&bytes[header]);
        let prime_bytes = header.number()?;
        let prime = header.take(prime_bytes.into())?;
        let field = [Field::Bn254Scalar, Field::Bls12381Scalar]
            .into_iter()
            .find(|field| prime == field.modulus())
            .ok_or_else(|| R1csError::OtherPrime(prime_name(prime)))?;
        let wires = header.number()?;
        let outputs = header.number()?;
        let public_inputs = header.number()?;
        let private_inputs = header.number()?;
        let _signals = header.long_number()?;
        let constraint_count = header.number()?;
        header.end("the header")?;

        if u64::from(outputs) + u64::from(public_inputs) >= u64::from(wires) {
            return Err(damaged("it has more public signals than wires"));
        }
        let mut labels = Reader(&bytes[labels]);
        let (label_bytes, _) = labels.take(8 * u64::from(wires))?.as_chunks();
        labels.end("the table of labels")?;
        let labels = Vec::from_iter(label_bytes.iter().copied().map(u64::from_le_bytes));
        check_constraints(
            Reader(&bytes[body.clone()]),
            constraint_count,
            labels.len(),
            field,
        )?;
        Ok(Self {
            bytes,
            body,
            field,
            outputs,
            public_inputs,
            private_inputs,
            constraint_count,
            labels,
        })
    }

    /// The number of wires, with the constant one.
    #[must_use]
    pub fn wires(&self) -> u32 {
        self.labels.len() as u32
    }

    /// The number of outputs and public inputs.
    #[must_use]
    pub fn public_signals(&self) -> u32 {
        self.outputs + self.public_inputs
    }

    /// The combinations A, B and C of each constraint.
    pub fn constraints(&self) -> impl Iterator<Item = [Combination<'_>; 3]> {
        let mut body = Reader(&self.bytes[self.body.clone()]);
        // `read` has seen that the section ends exactly after the last constraint.
        std::iter::from_fn(move || body.constraint().ok())
    }
}

impl Combination<'_> {
    /// Each wire with its coefficient, which is below the modulus.
    pub fn terms(self) -> impl Iterator<Item = (u32, FieldElement)> {
        self.0.iter().map(|&[a, b, c, d, coefficient @ ..]| {
            (u32::from_le_bytes([a, b, c, d]), FieldElement(coefficient))
        })
    }
}

/// Finds the header, the constraints and the labels, and refuses any other content.
fn sections(bytes: &[u8]) -> Result<[Range<usize>; 3], R1csError> {
    let rest = bytes.strip_prefix(b"r1cs\x01\0\0\0");
    let mut file = Reader(rest.ok_or(R1csError::OtherFormat)?);
    let mut found = [None, None, None];
    for _ in 0..file.number()? {
        let kind = file.number()?;
        let length = file.long_number()?;
        let start = bytes.len() - file.0.len();
        let section = file.take(length)?;
        match kind {
            HEADER | CONSTRAINTS | LABELS => {
                let place = &mut found[(kind - HEADER) as usize];
                if place.replace(start..start + section.len()).is_some() {
                    return Err(damaged(format!("it has section {kind} twice")));
                }
            }
            // `pragma custom_templates` alone gives two empty lists.
            CUSTOM_TEMPLATES | USES_OF_CUSTOM_TEMPLATES if section == [0; 4] => {}
            CUSTOM_TEMPLATES | USES_OF_CUSTOM_TEMPLATES => return Err(R1csError::CustomTemplates),
            _ => return Err(R1csError::UnknownSection(kind)),
        }
    }
    file.end("the last section")?;
    match found {
        [Some(header), Some(body), Some(labels)] => Ok([header, body, labels]),
        _ => Err(damaged("it lacks its header, constraints or labels")),
    }
}

/// The name that circom's `--prime` has for a prime. Its lowest 64 bits tell them apart.
fn prime_name(prime: &[u8]) -> &'static str {
    match (
        prime.len(),
        prime.first_chunk().map(|low| u64::from_le_bytes(*low)),
    ) {
        (32, Some(0x0a11_8000_0000_0001)) => "`bls12377`",
        (32, Some(0x3c20_8c16_d87c_fd47)) => "`grumpkin`",
        (32, Some(0x992d_30ed_0000_0001)) => "`pallas`",
        (32, Some(0x8c46_eb21_0000_0001)) => "`vesta`",
        (32, Some(u64::MAX)) => "`secq256r1`",
        (8, Some(0xffff_ffff_0000_0001)) => "`goldilocks`",
        _ => "an unknown prime",
    }
}

fn check_constraints(
    mut body: Reader<'_>,
    count: u32,
    wires: usize,
    field: Field,
) -> Result<(), R1csError> {
    // Other readers let a repeated wire replace the first one, so such a file has two meanings.
    let mut last_seen = vec![None; wires];
    for index in 0..count {
        for (side, combination) in (0_u8..).zip(body.constraint()?) {
            for (wire, coefficient) in combination.terms() {
                let fault = match last_seen.get_mut(wire as usize) {
                    None => "an unknown wire",
                    Some(seen) if *seen == Some((index, side)) => "the same wire twice",
                    _ if !coefficient.is_canonical(field) => "too large a coefficient",
                    Some(seen) => {
                        *seen = Some((index, side));
                        continue;
                    }
                };
                return Err(damaged(format!("constraint {index} has {fault}")));
            }
        }
    }
    body.end("the last constraint")
}

fn damaged(reason: impl Into<String>) -> R1csError {
    R1csError::Damaged(reason.into())
}

impl<'a> Reader<'a> {
    fn take(&mut self, length: u64) -> Result<&'a [u8], R1csError> {
        let length = usize::try_from(length).map_err(|_| R1csError::Cut)?;
        self.0.split_off(..length).ok_or(R1csError::Cut)
    }

    fn number(&mut self) -> Result<u32, R1csError> {
        let (bytes, rest) = self.0.split_first_chunk().ok_or(R1csError::Cut)?;
        self.0 = rest;
        Ok(u32::from_le_bytes(*bytes))
    }

    fn long_number(&mut self) -> Result<u64, R1csError> {
        let low = u64::from(self.number()?);
        let high = u64::from(self.number()?);
        Ok(high << 32 | low)
    }

    fn combination(&mut self) -> Result<Combination<'a>, R1csError> {
        let terms = u64::from(self.number()?);
        let bytes = self.take(terms * TERM_BYTES as u64)?;
        Ok(Combination(bytes.as_chunks().0))
    }

    fn constraint(&mut self) -> Result<[Combination<'a>; 3], R1csError> {
        Ok([
            self.combination()?,
            self.combination()?,
            self.combination()?,
        ])
    }

    fn end(&self, last: &str) -> Result<(), R1csError> {
        match self.0.len() {
            0 => Ok(()),
            extra => Err(damaged(format!("{extra} bytes follow {last}"))),
        }
    }
}
