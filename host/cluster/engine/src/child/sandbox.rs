//! The sandbox process: runs plugins, one call at a time, each in a new instance.
//!
//! Loaded plugins stay in memory; the least recently used is removed first. Compiled code comes
//! from the node's cache, which contains only code that this node compiled. If it is missing there,
//! the node is asked for it.

use std::path::Path;
use std::str;

use aureole_ir::FieldElement;
use aureole_ledger::codes;
use aureole_runtime::{
    CacheError, Call, CodeCache, Error, Failure, Handed, Limits, LogLevel, Plugin, Sandbox, Taker,
    Trusted,
};

use super::lru::BoundedCache;
use super::process::{Connection, wipe, wipe_witness};
use super::regions::largest;
use super::{Service, foreign, micros, plain, take};
use crate::frame::Blobs;
use crate::lent::{LENT_BYTES_MIN, Preallocation, SharedFile, SharedMemorySlices};
use crate::limits::{LOADED_PLUGINS_BYTES, LOADED_PLUGINS_MAX, PLUGIN_LOG_LINES};
use crate::message::{Key, Reply, Request};
use crate::problem::{Problem, library_problem};

pub(super) struct Plugins {
    sandbox: Sandbox,
    /// `None` if the folder could not be opened: the node then sends the code.
    code: Option<CodeCache>,
    /// Whether the message of a plugin's panic is shown for a call with an input, and its printed lines for any call.
    show_panics: bool,
    /// The lines to show of the current request.
    printed: Vec<String>,
    loaded: BoundedCache<Loaded>,
}

struct Loaded {
    plugin: Plugin,
    /// Bytes that the plugin's last witness wrote to shared memory. The next will be similar.
    lent: usize,
}

/// Whether a call's log may be shown: a plugin may have written its input there.
#[derive(Clone, Copy)]
enum Privacy {
    Public,
    Private,
}

impl Plugins {
    pub(super) fn new(limits: Limits, code_dir: &Path, show_panics: bool) -> Result<Self, String> {
        let code = match CodeCache::open(code_dir) {
            Ok(code) => Some(code),
            Err(CacheError::Io { .. }) => None,
            Err(error) => return Err(error.to_string()),
        };
        let sandbox = Sandbox::new(limits).map_err(|error| error.to_string())?;
        Ok(Self {
            sandbox,
            code,
            show_panics,
            printed: Vec::new(),
            loaded: BoundedCache::new(LOADED_PLUGINS_MAX, LOADED_PLUGINS_BYTES),
        })
    }

    /// Has a plugin that outgrows these limits wait until the parent lets it go on.
    pub(super) fn begin_small(&self, small: Limits, parent: Connection) {
        self.sandbox.begin_small(small, move || {
            let mut parent = parent.clone();
            parent.notify(&Reply::NeedMemory);
            parent.next();
        });
    }

    fn plugin(&mut self, component: Key) -> Result<Plugin, Reply> {
        if let Some(loaded) = self.loaded.get(component) {
            return Ok(loaded.plugin.clone());
        }
        let trusted = self.code.as_ref().and_then(|code| code.get(&component.0));
        self.load(&trusted.ok_or(Reply::NeedCode)?)
    }

    fn load(&mut self, trusted: &Trusted) -> Result<Plugin, Reply> {
        let component = Key(trusted.component());
        let plugin = match self.sandbox.load(trusted) {
            Ok(plugin) => plugin,
            // Code of another engine version: it is compiled again like missing code.
            Err(Error::Artifact) => return Err(Reply::NeedCode),
            Err(error) => return Err(refusal(&error)),
        };
        let loaded = Loaded {
            plugin: plugin.clone(),
            lent: 0,
        };
        self.loaded.put(component, loaded, trusted.bytes());
        Ok(plugin)
    }

    fn answer(&mut self, request: &Request, mut blobs: Blobs) -> Result<(Reply, Blobs), Reply> {
        // Every call of a plugin has the parameters first.
        let params = blobs
            .first_mut()
            .filter(|_| !matches!(request, Request::Load { .. }));
        let named = params.and_then(super::ceremony::take);
        match request {
            Request::Load { component } => {
                let [code] = take(blobs)?;
                // Only the node writes to this process's pipe, and it sends its compiler's output.
                self.load(&Trusted::vouch(component.0, &code))?;
                Ok(plain(Reply::Done))
            }
            Request::Describe { component } => {
                let plugin = self.plugin(*component)?;
                let call = self
                    .note_printed(plugin.describe())
                    .map_err(|error| failure(&error))?;
                let (log, micros) = (log(&call, Privacy::Public), micros(call.duration));
                Ok(plain(Reply::Described {
                    description: Box::new(call.value),
                    log,
                    micros,
                }))
            }
            Request::Circuit { component } => {
                let [params] = take(blobs)?;
                let plugin = self.plugin(*component)?;
                let mut call = self
                    .note_printed(plugin.circuit(text(&params, codes::circuit::PARAMS_INVALID)?))
                    .map_err(|e| failure(&e))?;
                super::ceremony::put(&mut call.value, named).map_err(Reply::Refused)?;
                Ok(made(&call, call.value.encode(), Privacy::Public))
            }
            Request::CircuitAgain { component } => {
                let [params] = take(blobs)?;
                let call = self
                    .plugin(*component)?
                    .annotated_circuit(text(&params, codes::circuit::PARAMS_INVALID)?);
                let call = call.map_err(|e| failure(&e))?;
                let (names, mut circuit) = call.value;
                super::ceremony::put(&mut circuit, named).map_err(Reply::Refused)?;
                let regions = serde_json::to_vec(&names.as_ref().map(largest)).unwrap_or_default();
                // The first run has shown the log.
                let (log, micros) = (Vec::new(), micros(call.duration));
                Ok((Reply::Made { log, micros }, vec![regions, circuit.encode()]))
            }
            Request::Annotate { component } => {
                let [params] = take(blobs)?;
                let plugin = self.plugin(*component)?;
                let call = plugin
                    .annotate(text(&params, codes::circuit::PARAMS_INVALID)?)
                    .map_err(|e| failure(&e))?;
                Ok(made(&call, call.value.encode(), Privacy::Public))
            }
            Request::CellNames { component, cells } => self.cell_names(*component, cells, blobs),
            Request::LayoutDifference { component } => self.layout_difference(*component, blobs),
            Request::Regions { component } => {
                let [params] = take(blobs)?;
                let plugin = self.plugin(*component)?;
                let call = plugin
                    .annotate(text(&params, codes::circuit::PARAMS_INVALID)?)
                    .map_err(|e| failure(&e))?;
                let regions = serde_json::to_vec(&largest(&call.value));
                let regions = regions.map_err(|error| Reply::Failed {
                    detail: error.to_string(),
                })?;
                Ok(made(&call, regions, Privacy::Public))
            }
            Request::Witness {
                component,
                place,
                expected_bytes,
            } => {
                let [params, input] = take(blobs)?;
                let plugin = self.plugin(*component)?;
                // Allocate the witness's pages while the plugin computes it.
                let preallocation = match (place, self.loaded.get(*component)) {
                    (Some(place), Some(loaded)) if loaded.lent > 0 => {
                        Some(Preallocation::new(place.clone(), loaded.lent as u64))
                    }
                    (Some(place), _) if *expected_bytes > 0 => {
                        Some(Preallocation::new(place.clone(), *expected_bytes))
                    }
                    _ => None,
                };
                let result = text(&params, codes::circuit::PARAMS_INVALID)
                    .and_then(|params| Ok((params, text(&input, codes::witness::INPUT_INVALID)?)))
                    .and_then(|(params, input)| {
                        self.note_printed(plugin.witness_to(params, input, taker(place.clone())))
                            .map_err(|error| self.private_failure(error))
                    });
                drop(preallocation);
                wipe(vec![input]);
                let mut call = result?;
                if let Some(loaded) = self.loaded.get(*component) {
                    loaded.lent = call.value.taken.unwrap_or_default();
                }
                let reply = match (place, call.value.taken) {
                    (Some(place), Some(values)) => lend(&call, place, values),
                    _ => {
                        let encoded = call.value.witness.encode();
                        Ok(made(&call, encoded, Privacy::Private))
                    }
                };
                wipe_witness(&mut call.value.witness);
                reply
            }
            Request::SecondPhase { component } => {
                let [params, input, challenges] = take(blobs)?;
                let result = self.second_phase(*component, [&params, &input, &challenges]);
                wipe(vec![input]);
                result
            }
            _ => Ok(foreign()),
        }
    }

    fn cell_names(
        &mut self,
        component: Key,
        cells: &[(u32, u32)],
        blobs: Blobs,
    ) -> Result<(Reply, Blobs), Reply> {
        let [params] = take(blobs)?;
        let plugin = self.plugin(component)?;
        let call = plugin.cell_names(text(&params, codes::circuit::PARAMS_INVALID)?, cells);
        let call = call.map_err(|error| failure(&error))?;
        let names = serde_json::to_vec(&call.value).unwrap_or_default();
        Ok(made(&call, names, Privacy::Public))
    }

    fn layout_difference(&mut self, component: Key, blobs: Blobs) -> Result<(Reply, Blobs), Reply> {
        let [params, input] = take(blobs)?;
        let plugin = self.plugin(component)?;
        let call = plugin.layout_difference(
            text(&params, codes::circuit::PARAMS_INVALID)?,
            text(&input, codes::witness::INPUT_INVALID)?,
        );
        wipe(vec![input]);
        let call = call.map_err(|error| self.private_failure(error))?;
        let difference = call.value.clone().unwrap_or_default();
        Ok(made(&call, difference.into_bytes(), Privacy::Private))
    }

    fn second_phase(
        &mut self,
        component: Key,
        [params, input, challenges]: [&[u8]; 3],
    ) -> Result<(Reply, Blobs), Reply> {
        let challenges = challenges.as_chunks::<32>().0.iter().copied();
        let challenges: Vec<_> = challenges.map(FieldElement).collect();
        let call = self.plugin(component)?.second_phase(
            text(params, codes::circuit::PARAMS_INVALID)?,
            text(input, codes::witness::INPUT_INVALID)?,
            &challenges,
        );
        let mut call = self
            .note_printed(call)
            .map_err(|error| self.private_failure(error))?;
        let reply = made(&call, call.value.encode(), Privacy::Private);
        wipe_witness(&mut call.value);
        Ok(reply)
    }

    /// Keeps what a call printed, if this is the machine of the user who made the call.
    fn note_printed<T>(&mut self, call: Result<Call<T>, Failure>) -> Result<Call<T>, Failure> {
        if self.show_panics {
            let log = call.as_ref().map_or_else(|it| &it.log, |it| &it.log);
            let printed = log
                .lines
                .iter()
                .filter(|line| line.level == LogLevel::Debug);
            self.printed
                .extend(printed.map(|line| line.message.clone()));
        }
        call
    }

    /// The failure of a call that had an input.
    fn private_failure(&self, error: Failure) -> Reply {
        match self.show_panics {
            true => failure(&with_panic(error)),
            false => failure(&error),
        }
    }
}

impl Service for Plugins {
    fn handle(
        &mut self,
        request: Request,
        blobs: Blobs,
        parent: &mut Connection,
    ) -> (Reply, Blobs) {
        let answer = self.answer(&request, blobs).unwrap_or_else(plain);
        for line in self.printed.drain(..) {
            parent.notify(&Reply::Printed { line });
        }
        answer
    }
}

fn made<T>(call: &Call<T>, bytes: Vec<u8>, privacy: Privacy) -> (Reply, Blobs) {
    (
        Reply::Made {
            log: log(call, privacy),
            micros: micros(call.duration),
        },
        vec![bytes],
    )
}

/// Writes a large witness's values to shared memory for the prover, unless this process cannot open
/// that memory.
fn taker(place: Option<SharedFile>) -> Taker {
    Box::new(move |pieces: &[&[u8]]| {
        pieces.iter().map(|piece| piece.len()).sum::<usize>() >= LENT_BYTES_MIN
            && place.is_some_and(|place| place.write(0, pieces).is_ok())
    })
}

/// Writes the rest of a witness to shared memory, after its values.
fn lend(call: &Call<Handed>, place: &SharedFile, values: usize) -> Result<(Reply, Blobs), Reply> {
    let [before, behind] = call.value.witness.encode_around(values);
    let written = place.write(values as u64, &[&before, &behind]);
    let pieces = [values, before.len(), behind.len()].map(|piece| piece as u64);
    wipe(vec![before, behind]);
    written.map_err(|error| Reply::Failed {
        detail: format!("the witness could not be written to shared memory: {error}"),
    })?;
    Ok(plain(Reply::Lent {
        loan: SharedMemorySlices {
            place: place.clone(),
            pieces: pieces.to_vec(),
        },
        micros: micros(call.duration),
    }))
}

fn log<T>(call: &Call<T>, privacy: Privacy) -> Vec<String> {
    match privacy {
        Privacy::Private => Vec::new(),
        Privacy::Public => call
            .log
            .lines
            .iter()
            .filter(|line| line.level != LogLevel::Debug)
            .take(PLUGIN_LOG_LINES)
            .map(|line| line.message.clone())
            .collect(),
    }
}

fn text(bytes: &[u8], code: codes::Code) -> Result<&str, Reply> {
    str::from_utf8(bytes).map_err(|error| {
        let detail = format!("not UTF-8 after byte {}", error.valid_up_to());
        Reply::Refused(Problem::new(code, detail))
    })
}

fn failure(failure: &Failure) -> Reply {
    refusal(&failure.error)
}

/// The failure of a call that had an input, with the last error that the plugin logged: a panic's
/// message.
fn with_panic(mut failure: Failure) -> Failure {
    if let Error::Trap { panic, .. } = &mut failure.error {
        let mut lines = failure.log.lines.iter().rev();
        *panic = lines
            .find(|line| line.level == LogLevel::Error)
            .map(|line| line.message.clone());
    }
    failure
}

fn refusal(error: &Error) -> Reply {
    if error.is_retryable() {
        return Reply::Failed {
            detail: error.to_string(),
        };
    }
    Reply::Refused(library_problem(error.code(), error, error.path()))
}
