//! A loaded plugin and its calls, each on an instance of its own.

pub(crate) mod bindings;
mod classify;
mod contract;
mod encoded;
mod handover;
mod host;
mod layouts;
mod limited;
mod names;
mod pieces;
mod prefault;

use std::{
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use aureole_ir as ir;
use wasmtime::{
    Store,
    component::{Instance, InstancePre},
};

use self::contract::{Exports, Functions};
pub(crate) use self::{bindings::Level, classify::classify, host::Host};
pub use self::{
    handover::Taker,
    host::{Log, LogLevel, LogLine},
};
use crate::{
    answer::{self, Description, ProofSystem, convert, said},
    error::Error,
    sandbox::{Inner, shown},
};

/// A plugin that can be called. Cheap to clone; calls wait for one of the sandbox's slots.
#[derive(Clone)]
pub struct Plugin {
    sandbox: Arc<Inner>,
    pre: InstancePre<Host>,
    exports: Arc<Exports>,
}

/// What a call came to.
#[derive(Clone, Debug)]
pub struct Call<T> {
    /// The result.
    pub value: T,
    /// What the plugin logged. For [`Plugin::witness`] it may show private inputs: it is for the
    /// task's owner, and for no log file.
    pub log: Log,
    /// Wall time, instantiation included, waiting for a slot not.
    pub duration: Duration,
    /// Of it, until the instance was ready to be called.
    pub instantiation: Duration,
    /// Most bytes of linear memory it had.
    pub memory_bytes: u64,
}

/// A witness whose values may have been taken on the way: see [`Plugin::witness_to`].
#[derive(Clone, Debug)]
pub struct Handed {
    /// The witness, without its values if they were taken.
    pub witness: ir::Witness,
    /// How many bytes of values were taken.
    pub taken: Option<usize>,
}

/// Why a call failed, and what the plugin logged until then.
#[derive(Debug)]
pub struct Failure {
    /// The reason.
    pub error: Error,
    /// See [`Call::log`].
    pub log: Log,
    /// Wall time.
    pub duration: Duration,
}

/// Whether a call is given private inputs, so that its log must not reach its error.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Inputs {
    None,
    Private,
}

// === impl Plugin ===

impl Plugin {
    pub(crate) fn load(sandbox: Arc<Inner>, pre: &InstancePre<Host>) -> Result<Self, Error> {
        let exports = Exports::new(pre).map_err(|error| Error::World {
            detail: shown(&error),
        })?;
        let plugin = Self {
            sandbox,
            pre: pre.clone(),
            exports: Arc::new(exports),
        };
        plugin.call(Inputs::None, |_, _| Ok(()), Ok)?;
        Ok(plugin)
    }

    /// What the plugin says of itself, checked.
    ///
    /// # Errors
    /// [`Error::Description`], and what any call can run into: traps, limits, broken conventions.
    pub fn describe(&self) -> Result<Call<Description>, Failure> {
        let limits = &self.sandbox.limits;
        self.call(
            Inputs::None,
            |functions, store| functions.describe(store),
            |said| Description::check(said, limits),
        )
    }

    /// The circuit for these parameters. Not checked: see [`aureole_ir::Circuit::check`].
    ///
    /// # Errors
    /// [`Error::Params`], [`Error::Internal`], [`Error::OutputMalformed`],
    /// [`Error::InputTooLarge`], and what any call can run into.
    pub fn circuit(&self, params: &str) -> Result<Call<ir::Circuit>, Failure> {
        self.check_length("parameters", params)?;
        let proof_system = self.proof_system()?;
        if matches!(proof_system.backend, ir::Backend::Midnight(_)) {
            return self.call_instance(
                Inputs::None,
                |_, instance, store| encoded::call(instance, store, params),
                encoded::circuit,
            );
        }
        self.call(
            Inputs::None,
            |functions, store| functions.circuit(store, params),
            |answer| answer::circuit(answer, proof_system),
        )
    }

    /// What the plugin's circuits are for. Plugins of version 0.1.0 have no choice; later ones say it when they
    /// describe themselves.
    fn proof_system(&self) -> Result<ProofSystem, Failure> {
        match *self.exports {
            Exports::V0_1(_) => Ok(ProofSystem::FIRST),
            Exports::V0_2(_) => {
                let said = self.call(
                    Inputs::None,
                    |functions, store| functions.describe(store),
                    |said| ProofSystem::named(&said.backend, &said.field),
                )?;
                Ok(said.value)
            }
        }
    }

    /// Names of the circuit's regions, to explain a failed constraint.
    ///
    /// # Errors
    /// As for [`Plugin::circuit`].
    pub fn annotate(&self, params: &str) -> Result<Call<ir::Annotations>, Failure> {
        self.check_length("parameters", params)?;
        self.call(
            Inputs::None,
            |functions, store| functions.annotate(store, params),
            |answer| Ok(convert::annotations(answer.map_err(said)?)),
        )
    }

    /// The names of the regions, unless the plugin refuses them, and then the circuit, from one instance.
    ///
    /// New instances all behave alike. Here the circuit follows an earlier layout, as a proof follows its key under
    /// stock halo2. So it differs from that of [`Plugin::circuit`] if it depends on the order of a `HashMap`.
    ///
    /// # Errors
    /// As for [`Plugin::circuit`].
    pub fn annotated_circuit(
        &self,
        params: &str,
    ) -> Result<Call<(Option<ir::Annotations>, ir::Circuit)>, Failure> {
        self.check_length("parameters", params)?;
        let proof_system = self.proof_system()?;
        self.call_instance(
            Inputs::None,
            |functions, instance, store| {
                let names = functions.annotate(store, params)?.ok();
                let circuit = match proof_system.backend {
                    ir::Backend::Midnight(_) => {
                        encoded::circuit(encoded::call(instance, store, params)?)
                    }
                    _ => answer::circuit(functions.circuit(store, params)?, proof_system),
                };
                Ok((names, circuit))
            },
            |(names, circuit)| Ok((names.map(convert::annotations), circuit?)),
        )
    }

    /// The values for one input. Not checked: see
    /// [`aureole_ir::CheckedCircuit::check_witness`].
    ///
    /// # Errors
    /// As for [`Plugin::circuit`], and [`Error::Input`].
    pub fn witness(&self, params: &str, input: &str) -> Result<Call<ir::Witness>, Failure> {
        self.phase(params, input, &[])
    }

    /// The values of a circuit's second phase, for the challenges that were drawn after the first. Of such a
    /// circuit [`Plugin::witness`] returns the first phase.
    ///
    /// # Errors
    /// As for [`Plugin::witness`].
    pub fn second_phase(
        &self,
        params: &str,
        input: &str,
        challenges: &[ir::FieldElement],
    ) -> Result<Call<ir::Witness>, Failure> {
        let challenges = challenges.iter().map(|value| value.to_limbs().into());
        self.phase(params, input, &[challenges.collect()])
    }

    fn phase(
        &self,
        params: &str,
        input: &str,
        challenges: &[Vec<(u64, u64, u64, u64)>],
    ) -> Result<Call<ir::Witness>, Failure> {
        self.check_length("parameters", params)?;
        self.check_length("input", input)?;
        self.call_instance(
            Inputs::Private,
            |functions, instance, store| {
                handover::call(
                    functions,
                    instance,
                    store,
                    (params, input, challenges),
                    None,
                )
            },
            |answer| convert::witness(answer.map_err(said)?.0),
        )
    }

    /// As [`Plugin::witness`], with the values offered to `taker` where they stand in the plugin's
    /// memory. What it does not take is copied. It is asked at most once, and before the rest of the
    /// answer is known to be well formed.
    ///
    /// # Errors
    /// As for [`Plugin::witness`].
    pub fn witness_to(
        &self,
        params: &str,
        input: &str,
        taker: Taker,
    ) -> Result<Call<Handed>, Failure> {
        self.check_length("parameters", params)?;
        self.check_length("input", input)?;
        self.call_instance(
            Inputs::Private,
            |functions, instance, store| {
                handover::call(
                    functions,
                    instance,
                    store,
                    (params, input, &[]),
                    Some(taker),
                )
            },
            |answer| {
                let (witness, taken) = answer.map_err(said)?;
                let witness = convert::witness(witness)?;
                Ok(Handed { witness, taken })
            },
        )
    }

    /// Calls one of the plugin's functions.
    fn call<R, T>(
        &self,
        inputs: Inputs,
        run: impl FnOnce(&Functions, &mut Store<Host>) -> wasmtime::Result<R>,
        convert: impl FnOnce(R) -> Result<T, Error>,
    ) -> Result<Call<T>, Failure> {
        self.call_instance(inputs, |functions, _, store| run(functions, store), convert)
    }

    /// Instantiates, calls, converts and drops everything.
    fn call_instance<R, T>(
        &self,
        inputs: Inputs,
        run: impl FnOnce(&Functions, &Instance, &mut Store<Host>) -> wasmtime::Result<R>,
        convert: impl FnOnce(R) -> Result<T, Error>,
    ) -> Result<Call<T>, Failure> {
        let _slot = self.sandbox.slot();
        let started = Instant::now();
        let limits = &self.sandbox.limits;
        let (mut store, outcome) = loop {
            let mut store = self.sandbox.store().map_err(Failure::before_anything)?;
            match self.ready(&mut store) {
                // A thread that drops a plugin takes memories out of wasmtime's pool for a moment.
                Err(Error::Sandbox { .. }) if started.elapsed() < limits.call_time => {
                    thread::yield_now();
                }
                outcome => break (store, outcome),
            }
        };
        let instantiation = started.elapsed();
        let outcome = outcome
            .and_then(|(functions, instance)| {
                run(&functions, &instance, &mut store)
                    .map_err(|error| classify(&error, &self.sandbox.current_limits()))
            })
            .and_then(convert);
        let duration = started.elapsed();
        let Host { log, limiter, .. } = store.into_data();
        let (log, last_error) = log.into_parts();
        match outcome {
            Ok(value) => Ok(Call {
                value,
                log,
                duration,
                instantiation,
                memory_bytes: limiter.memory_bytes,
            }),
            Err(Error::Trap { kind, .. }) if inputs == Inputs::None => Err(Failure {
                error: Error::Trap {
                    kind,
                    panic: last_error,
                },
                log,
                duration,
            }),
            Err(error) => Err(Failure {
                error,
                log,
                duration,
            }),
        }
    }

    /// An instance, ready to be called.
    fn ready(&self, store: &mut Store<Host>) -> Result<(Functions, Instance), Error> {
        let limits = &self.sandbox.limits;
        let instance = self
            .pre
            .instantiate(&mut *store)
            .map_err(|error| classify(&error, limits))?;
        let functions = self
            .exports
            .load(store, &instance)
            .map_err(|error| Error::World {
                detail: shown(&error),
            })?;
        Ok((functions, instance))
    }

    fn check_length(&self, item: &'static str, text: &str) -> Result<(), Failure> {
        answer::check_length(item, text, &self.sandbox.limits).map_err(Failure::before_anything)
    }
}

impl std::fmt::Debug for Plugin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Plugin").finish_non_exhaustive()
    }
}

// === impl Failure ===

impl Failure {
    /// The stable code.
    #[must_use]
    pub fn code(&self) -> &'static str {
        self.error.code()
    }

    /// See [`Error::path`].
    #[must_use]
    pub fn path(&self) -> Option<&str> {
        self.error.path()
    }

    fn before_anything(error: Error) -> Self {
        Self {
            error,
            log: Log::default(),
            duration: Duration::ZERO,
        }
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.error.fmt(f)
    }
}

impl std::error::Error for Failure {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.error.source()
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        failure.error
    }
}
