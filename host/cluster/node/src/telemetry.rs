//! Sets up logging and tracing from the configuration.

pub use aureole_telemetry::{InstallError, Installed};
use aureole_telemetry::{LogOptions, TraceOptions};

use aureole_config::{Config, LogFormat};

/// Why logging or tracing could not be set up.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TelemetryError {
    /// The subscriber cannot be made.
    #[error(transparent)]
    Install(#[from] InstallError),
    /// The instance id for spans could not be generated.
    #[error("the operating system gives no randomness")]
    Randomness(#[source] getrandom::Error),
}

/// Installs the process's subscriber. The binary calls this once, inside its runtime, before a node
/// starts. It closes the returned value after the node has stopped.
///
/// # Errors
/// An invalid filter or collector address, or a second call.
pub fn install(config: &Config) -> Result<Installed, TelemetryError> {
    let log = LogOptions {
        json: config.log.format == LogFormat::Json,
        filter: config.log.filter.clone(),
    };
    let traces = match &config.traces.endpoint {
        Some(endpoint) => Some(TraceOptions {
            endpoint: endpoint.clone(),
            per_mille: config.traces.per_mille,
            roles: config.role_names(),
            instance: instance().map_err(TelemetryError::Randomness)?,
        }),
        None => None,
    };
    Ok(aureole_telemetry::install(&log, traces.as_ref())?)
}

/// A random instance id, which differs even between restarts on one machine.
fn instance() -> Result<String, getrandom::Error> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes)?;
    Ok(hex::encode(bytes))
}
