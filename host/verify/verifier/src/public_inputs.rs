//! Matches a file's public inputs with its circuit.

use aureole_ir::{Circuit, FieldElement, parse_element};
use aureole_proof_file::{Presentation, ProofFile};

use crate::error::quoted;
use crate::{Error, PublicValue, reading};

/// The public inputs of each input, in the circuit's order.
pub(crate) struct PublicInputs(Vec<Vec<FieldElement>>);

impl PublicInputs {
    /// Reads exactly the names and lengths that the circuit has.
    pub(crate) fn read(file: &ProofFile, circuit: &Circuit) -> Result<Self, Error> {
        Self::parse(file, circuit).map_err(Error::PublicInputs)
    }

    fn parse(file: &ProofFile, circuit: &Circuit) -> Result<Self, String> {
        let is_known = |name: &str| circuit.public_inputs.iter().any(|it| it.name == name);
        if let Some(other) = file.public_inputs.iter().find(|it| !is_known(&it.name)) {
            let name = quoted(&other.name);
            return Err(format!(
                "the proof has a public input `{name}`, which its circuit does not have"
            ));
        }
        let mut inputs = vec![Vec::new(); file.inputs.unwrap_or(1) as usize];
        for declared in &circuit.public_inputs {
            let (name, rows) = (&declared.name, declared.rows as usize);
            let mut given = file.public_inputs.iter().filter(|it| it.name == *name);
            let values = match (given.next(), given.next()) {
                (Some(given), None) => &given.values,
                (None, _) => return Err(format!("the proof lacks the public input `{name}`")),
                _ => return Err(format!("the proof has the public input `{name}` twice")),
            };
            let (found, needed) = (values.len(), rows * inputs.len());
            if found != needed {
                return Err(format!(
                    "public input `{name}` has {found} elements, its circuit needs {needed}"
                ));
            }
            for (row, value) in values.iter().enumerate() {
                let at = |fault: String| format!("element {row} of public input `{name}` {fault}");
                let element = parse_element(value).map_err(|error| at(error.to_string()))?;
                if !element.is_canonical(circuit.field) {
                    return Err(at(
                        "is not a field element: it must be below the modulus".into()
                    ));
                }
                inputs[row / rows].push(element);
            }
        }
        Ok(Self(inputs))
    }

    /// As a proof system takes them: 32 bytes each, input after input.
    pub(crate) fn flat(&self) -> Vec<u8> {
        self.0.iter().flatten().flat_map(|it| it.0).collect()
    }

    /// As people read them.
    pub(crate) fn shown(&self, circuit: &Circuit, how: &Presentation) -> Vec<Vec<PublicValue>> {
        let of_input = |elements: &Vec<FieldElement>| {
            let mut elements = elements.iter().copied();
            let named = Vec::from_iter(circuit.public_inputs.iter().map(|declared| {
                let own = Vec::from_iter(elements.by_ref().take(declared.rows as usize));
                (declared.name.as_str(), own)
            }));
            public_values(&named, how)
        };
        self.0.iter().map(of_input).collect()
    }
}

/// The public inputs of one input as people read them. This verifies nothing.
#[must_use]
pub fn public_values(named: &[(&str, Vec<FieldElement>)], how: &Presentation) -> Vec<PublicValue> {
    let decimals = named.iter().find(|(name, _)| *name == "decimals");
    let decimals = decimals.and_then(|(_, own)| own.first());
    let each = named.iter().map(|(name, own)| PublicValue {
        name: (*name).to_owned(),
        signal: how.signals.get(*name).cloned(),
        values: reading::show_all(own, how.public_inputs.get(*name).copied(), decimals),
        hex: own.iter().map(|it| it.to_hex()).collect(),
    });
    each.collect()
}
