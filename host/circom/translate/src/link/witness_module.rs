//! Reads circom's witness module, and compares it with the R1CS and the signals.

use std::collections::{BTreeMap, BTreeSet};

use aureole_circom_check::R1cs;
use aureole_circom_tables::{Input, Memory};
use wasmparser::{Operator, WasmFeatures};

use super::module::{Body, Module};
use super::{ModuleError, PAGE};

/// circom writes a data segment for each message, and a node counts segments. Shorter ones go into the tables.
const SEGMENT_BYTES_MIN: usize = 256;

/// The functions of circom's module for `\` and `%`.
const DIVISIONS: [&str; 2] = ["Fr_idiv", "Fr_mod"];

pub(crate) struct WitnessModule<'a> {
    pub(super) module: Module<'a>,
    /// The data that stays in segments.
    pub(super) segments: Vec<(u32, &'a [u8])>,
    /// The other data.
    pub(crate) memory: Memory,
    /// The functions that divide integers, sorted.
    pub(super) dividers: Vec<u32>,
}

impl<'a> WitnessModule<'a> {
    pub(crate) fn read(
        bytes: &'a [u8],
        r1cs: &R1cs,
        inputs: &[Input],
    ) -> Result<Self, ModuleError> {
        // The linker moves exactly the first WebAssembly's accesses to memory, so it must refuse later instructions.
        let module = Module::read(bytes, WasmFeatures::WASM1)?;
        if !module.globals.is_empty() {
            return Err(ModuleError::Unknown("a global variable".to_owned()));
        }
        let is_outside = |&(address, bytes): &(u32, &[u8])| {
            u64::from(address) + bytes.len() as u64 > module.pages * PAGE
        };
        if module.data.iter().any(is_outside) {
            return Err(ModuleError::Unknown("data outside its memory".to_owned()));
        }
        let mut circom = Self {
            module,
            segments: Vec::new(),
            memory: Memory::default(),
            dividers: Vec::new(),
        };
        circom.sort_data(r1cs)?;
        circom.compare_inputs(r1cs, inputs)?;
        for body in &circom.module.bodies {
            if circom.divides(body)? {
                circom.dividers.push(body.function);
            }
        }
        Ok(circom)
    }

    /// Finds the table from wires to labels, which the R1CS has too, and takes it and the short segments out.
    fn sort_data(&mut self, r1cs: &R1cs) -> Result<(), ModuleError> {
        let data = &self.module.data;
        if !data.iter().any(|(_, bytes)| *bytes == r1cs.field.modulus()) {
            return Err(other_compilation("it is over another prime"));
        }
        let labels = Vec::from_iter(r1cs.labels.iter().map(|&label| label as u32));
        let table = Vec::from_iter(labels.iter().flat_map(|label| label.to_le_bytes()));
        let position = data.iter().position(|(_, bytes)| *bytes == table);
        let position = position.ok_or_else(|| other_compilation("it has other wires"))?;
        self.memory.labels_address = data[position].0;
        let before = [0].iter().chain(&labels);
        self.memory.label_steps = labels
            .iter()
            .zip(before)
            .map(|(label, before)| label.wrapping_sub(*before))
            .collect();
        for (index, &(address, bytes)) in data.iter().enumerate() {
            match bytes.len() {
                _ if index == position => {}
                ..SEGMENT_BYTES_MIN => self.memory.segments.push((address, bytes.to_vec())),
                _ => self.segments.push((address, bytes)),
            }
        }
        Ok(())
    }

    /// The module has a hash table of its inputs. An entry has a name's hash, the first label and the size.
    fn compare_inputs(&self, r1cs: &R1cs, inputs: &[Input]) -> Result<(), ModuleError> {
        let entries = self
            .segments
            .iter()
            .flat_map(|(_, bytes)| bytes.as_chunks::<16>().0);
        let entries = BTreeSet::from_iter(entries.map(|entry| u128::from_le_bytes(*entry)));
        for input in inputs.iter().filter(|input| !input.is_bus) {
            let label = 1 + u128::from(r1cs.outputs) + u128::from(input.first);
            if !entries
                .contains(&(u128::from(input.hash()) | label << 64 | u128::from(input.size) << 96))
            {
                return Err(other_compilation(&format!(
                    "it has no input signal `{}` of that size and place",
                    input.name
                )));
            }
        }
        Ok(())
    }

    pub(super) fn is_division(&self, operator: &Operator<'_>) -> bool {
        matches!(*operator, Operator::Call { function_index } if DIVISIONS.contains(&self.module.name(function_index)))
    }

    fn divides(&self, body: &Body<'_>) -> Result<bool, ModuleError> {
        for operator in body.code.get_operators_reader()? {
            if self.is_division(&operator?) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The templates by the numbers that the `.sym` file has. The function `IsZero_7_run` runs the one with the number 7.
    pub(crate) fn template_names(&self) -> BTreeMap<u32, String> {
        let template = |body: &Body<'_>| {
            let instance = self.module.name(body.function).strip_suffix("_run")?;
            let (name, number) = instance.rsplit_once('_')?;
            Some((number.parse().ok()?, name.to_owned()))
        };
        self.module.bodies.iter().filter_map(template).collect()
    }

    /// The dividers in the words of circom's own errors, where a name ends in the number of an instance.
    pub(crate) fn divider_names(&self) -> Vec<String> {
        let in_words = |&function: &u32| {
            let name = self.module.name(function);
            match name.strip_suffix("_run") {
                Some(template) => format!("the template {template}"),
                None => format!("the function {name}"),
            }
        };
        self.dividers.iter().map(in_words).collect()
    }
}

fn other_compilation(reason: &str) -> ModuleError {
    ModuleError::OtherCompilation(reason.to_owned())
}
