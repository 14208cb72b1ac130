//! Runs a plugin on an engine that knows only core modules, as a browser's does.
//!
//! `aureole plugin build` and `aureole plugin encode` put all of a plugin's code into one core module, whose exports
//! are named after the contract's functions. [`Plugin::new`] takes that module out of the component. The calls read
//! their results by the component model's canonical ABI, and then convert them as the sandbox does.

mod abi;
mod module;
pub(crate) mod records;

use aureole_ir as ir;

use self::abi::{Lift, Memory};
use crate::answer::wit::{self, PluginError, v0_3::CircuitError};
use crate::answer::{self, ProofSystem, Recorded, convert, said};
use crate::{Description, Error, Limits};

/// The contract's interfaces, without their patch versions.
const PLUGIN_V0_1: &str = "aureole:circuit/plugin@0.1.";
const PLUGIN_V0_2: &str = "aureole:circuit/plugin@0.2.";
const PIECES: &str = "aureole:circuit/pieces@0.3.";
const ENCODED: &str = "aureole:circuit/encoded@0.4.";

const PAGE: u64 = 1 << 16;

/// A new instance of a plugin's module, which serves one call. Its imports do nothing, and its engine limits its time.
pub trait Instance {
    /// Calls an export, and returns its result or 0.
    ///
    /// # Errors
    /// [`Error::Trap`] or [`Error::StackOverflow`].
    fn call(&mut self, export: &str, arguments: &[u32]) -> Result<u32, Error>;

    /// The size of its memory, in pages of 64 KiB.
    fn pages(&self) -> u32;

    /// Copies from its memory. The caller has checked the bounds.
    fn read(&self, at: u32, into: &mut [u8]);

    /// Copies to its memory. The caller has checked the bounds.
    fn write(&mut self, at: u32, bytes: &[u8]);
}

/// A plugin whose calls have the results and errors of the sandbox's. None of them returns the plugin's log.
#[derive(Debug)]
pub struct Plugin {
    exports: Vec<String>,
    limits: Limits,
}

impl Plugin {
    /// Checks a component's sizes, imports and exports. Returns the plugin, and the module for the engine to validate
    /// and compile. That module cannot grow beyond the limits of memory and tables.
    ///
    /// # Errors
    /// [`Error::Scan`], or [`Error::World`] for a component that other tools have laid out differently.
    pub fn new(component: &[u8], limits: Limits) -> Result<(Self, Vec<u8>), Error> {
        crate::scan::scan_with(component, &limits, |_| Ok(()))?;
        let (module, exports) = module::extract(component, &limits)?;
        Ok((Self { exports, limits }, module))
    }

    /// What the plugin says of itself, checked.
    pub fn describe(&self, instance: &mut dyn Instance) -> Result<Description, Error> {
        let said = match self.interface() {
            PLUGIN_V0_1 => {
                answer::described(self.call(instance, (PLUGIN_V0_1, "describe"), &[], None)?)
            }
            _ => self.call(instance, (PLUGIN_V0_2, "describe"), &[], None)?,
        };
        Description::check(said, &self.limits)
    }

    /// The circuit for these parameters, not yet checked.
    pub fn circuit(
        &self,
        instance: &mut dyn Instance,
        description: &Description,
        params: &str,
    ) -> Result<ir::Circuit, Error> {
        let system = ProofSystem::named(&description.backend, &description.field)?;
        if matches!(system.backend, ir::Backend::Midnight(_)) {
            let bytes: Result<Vec<u8>, _> =
                self.call(instance, (ENCODED, "circuit"), &[params], None)?;
            return answer::encoded(&bytes.map_err(said)?);
        }
        let function = (self.interface(), "circuit");
        let recorded = match function.0 {
            PIECES => self
                .call::<Result<_, _>>(instance, function, &[params], None)?
                .map(Recorded::V0_3),
            PLUGIN_V0_2 => self
                .call::<Result<_, _>>(instance, function, &[params], None)?
                .map(Recorded::V0_2)
                .map_err(CircuitError::Failed),
            _ => self
                .call::<Result<_, _>>(instance, function, &[params], None)?
                .map(Recorded::V0_1)
                .map_err(CircuitError::Failed),
        };
        answer::circuit(recorded, system)
    }

    /// The names of the circuit's regions.
    pub fn annotate(
        &self,
        instance: &mut dyn Instance,
        params: &str,
    ) -> Result<ir::Annotations, Error> {
        let interface = match self.interface() {
            PIECES => PLUGIN_V0_2,
            other => other,
        };
        let answer: Result<_, _> = self.call(instance, (interface, "annotate"), &[params], None)?;
        Ok(convert::annotations(answer.map_err(said)?))
    }

    /// The values for one input, not yet checked. With `challenges`, of 32 bytes each, they are the second phase's.
    pub fn witness(
        &self,
        instance: &mut dyn Instance,
        params: &str,
        input: &str,
        challenges: Option<&[u8]>,
    ) -> Result<ir::Witness, Error> {
        let (function, texts) = ((self.interface(), "witness"), [params, input]);
        let phases = (function.0 != PLUGIN_V0_1).then_some(challenges.as_slice());
        let answer: Result<wit::Witness, PluginError> = if function.0 == PIECES {
            let answer: Result<(_, Vec<Vec<u8>>, _, _), _> =
                self.call(instance, function, &texts, phases)?;
            answer.map(
                |(advice_rows, pieces, denominators, public_inputs)| wit::Witness {
                    advice_rows,
                    advice_values: pieces.concat(),
                    denominators,
                    public_inputs,
                },
            )
        } else {
            self.call(instance, function, &texts, phases)?
        };
        convert::witness(answer.map_err(said)?)
    }

    /// The newest interface with which the plugin computes witnesses.
    fn interface(&self) -> &'static str {
        let mut newer = [PIECES, PLUGIN_V0_2].into_iter();
        newer
            .find(|it| self.export((it, "witness")).is_ok())
            .unwrap_or(PLUGIN_V0_1)
    }

    fn export(&self, (interface, function): (&str, &str)) -> Result<&String, Error> {
        let suffix = format!("#{function}");
        let mut exports = self.exports.iter();
        let found = exports.find(|it| it.starts_with(interface) && it.ends_with(&suffix));
        found.ok_or_else(|| {
            module::foreign(&format!("its module does not export {interface}0{suffix}"))
        })
    }

    /// Calls a function with the parameters, the input, and the challenges of each earlier phase, as far as it has them.
    fn call<T: Lift>(
        &self,
        instance: &mut dyn Instance,
        function: (&str, &str),
        texts: &[&str],
        phases: Option<&[&[u8]]>,
    ) -> Result<T, Error> {
        let mut memory = Memory::new(instance, &self.limits);
        if self.exports.iter().any(|it| it == "_initialize") {
            memory.call("_initialize", &[])?;
        }
        let mut arguments = Vec::new();
        for (item, text) in ["parameters", "input"].into_iter().zip(texts) {
            answer::check_length(item, text, &self.limits)?;
            arguments.extend(memory.put::<u8>(text.as_bytes())?);
        }
        if let Some(phases) = phases {
            let mut lists = Vec::new();
            for challenges in phases {
                lists.extend(
                    memory
                        .put::<records::Element>(challenges)?
                        .map(u32::to_le_bytes),
                );
            }
            arguments.extend(memory.put::<Vec<records::Element>>(lists.as_flattened())?);
        }
        let result = memory.call(self.export(function)?, &arguments)?;
        T::lift(&memory.get::<T>(result, 1)?, &mut memory)
    }
}
