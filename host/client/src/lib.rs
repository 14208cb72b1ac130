//! Async client of an Aureole node.
//!
//! ```no_run
//! # async fn example() -> Result<(), aureole_client::Error> {
//! use std::time::Duration;
//!
//! let node = aureole_client::Client::builder("http://localhost:8080").key("aur_...").build()?;
//! let leaf = format!("0x{}", "12".repeat(32));
//! let input = serde_json::json!({"leaves": [leaf], "leaf_index": 0});
//! let task = node.submit_to("merkle", &input).await?;
//! let task = node.wait_task(&task.id, Duration::from_secs(120), |seen| println!("{}", seen.state)).await?;
//! let bundle = node.bundle(&task.id).await?;
//! # drop(bundle); Ok(()) }
//! ```

mod admin;
mod batch;
mod builder;
mod bundle;
mod client;
pub mod download;
mod error;
mod events;
mod http;
mod list;
mod log;
mod plain_http;
mod retry;
mod rollout;
mod secrets;
mod sse;
mod tagged;
mod together;
mod trust;
mod upload;
mod wait;
mod watch;
mod webhooks;

pub use aureole_api::{Problem, ceremony, codes, json, rest};
pub use builder::Builder;
pub use bundle::Bundle;
pub use client::Client;
pub use error::Error;
pub use list::{Sort, TaskQuery};
pub use plain_http::{PLAIN_HTTP, is_loopback, may_carry_credentials};
pub use retry::Retries;
pub use secrets::other_secret;
pub use tagged::{EntityTag, Tagged};
