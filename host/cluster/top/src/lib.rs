//! `aureole top`: shows queue, workers, throughput, failures and coordinators in a terminal.
//!
//! ```text
//! sampler (IO: the public REST API) ─▶ Frame ─▶ App (state; keys) ─▶ view (pure) ─▶ terminal (IO)
//! ```
//!
//! [`Sampler`] only calls the administrator's routes through [`aureole_client`]. A [`Frame`] is
//! plain data. The screen depends only on the frame and the keys that were pressed.

mod app;
mod frame;
pub mod limits;
mod recent;
mod sampler;
mod stats;
mod terminal;
mod text;
mod view;

pub use app::{App, Key, Pane};
pub use frame::Frame;
pub use recent::{FinishedTask, RecentTasks};
pub use sampler::Sampler;
pub use stats::{Failures, Minute, StageTimes, Stats};
pub use terminal::{TopError, run};
pub use text::plain;
pub use view::draw;
