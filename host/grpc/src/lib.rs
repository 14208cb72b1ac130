//! Typed clients of the public gRPC API. The gateway serves that API from its descriptors, and needs none of these types.
//!
//! The code of messages and clients is generated from `proto/aureole/v1/`. `Debug` of messages with secrets is
//! written by hand.

use std::fmt;

/// Version 1.
#[allow(
    missing_docs,
    unreachable_pub,
    unused_qualifications,
    clippy::all,
    clippy::allow_attributes_without_reason,
    reason = "generated code is reviewed as the proto it comes from"
)]
#[rustfmt::skip]
#[path = "generated/aureole.v1.rs"]
pub mod v1;

/// Hides the input, because debug output ends up in logs.
impl fmt::Debug for v1::SubmitTaskRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SubmitTaskRequest")
            .field("target", &self.target)
            .field("priority", &self.priority)
            .field("idempotency_key", &self.idempotency_key)
            .finish_non_exhaustive()
    }
}

/// Shows the circuit or plugin, which is not secret.
impl fmt::Debug for v1::submit_task_request::Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Circuit(circuit) => f.debug_tuple("Circuit").field(circuit).finish(),
            Self::Plugin(plugin) => f.debug_tuple("Plugin").field(plugin).finish(),
        }
    }
}

/// Shows only the number of inputs.
impl fmt::Debug for v1::SubmitTogetherRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SubmitTogetherRequest")
            .field("circuit", &self.circuit)
            .field("plugin", &self.plugin)
            .field("inputs", &self.inputs.len())
            .finish_non_exhaustive()
    }
}

/// Shows only the number of tasks.
impl fmt::Debug for v1::SubmitTasksRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SubmitTasksRequest")
            .field("tasks", &self.tasks.len())
            .finish_non_exhaustive()
    }
}

/// Leaves the input out.
impl fmt::Debug for v1::CheckInputRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CheckInputRequest")
            .field("circuit", &self.circuit)
            .field("reveal", &self.reveal)
            .finish_non_exhaustive()
    }
}

/// Leaves out the failures, which may contain cell values.
impl fmt::Debug for v1::CheckInputReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CheckInputReply")
            .field("satisfied", &self.satisfied)
            .field("failures", &self.failures.len())
            .finish_non_exhaustive()
    }
}

/// Leaves the key itself out.
impl fmt::Debug for v1::CreateApiKeyReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CreateApiKeyReply")
            .field("key", &self.key)
            .finish_non_exhaustive()
    }
}

/// Leaves the secret out.
impl fmt::Debug for v1::CreateWebhookReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CreateWebhookReply")
            .field("webhook", &self.webhook)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::v1;

    #[test]
    fn a_secret_is_not_in_debug_output() {
        let key = v1::CreateApiKeyReply {
            secret: "canary".to_owned(),
            ..v1::CreateApiKeyReply::default()
        };
        let webhook = v1::CreateWebhookReply {
            secret: "canary".to_owned(),
            ..v1::CreateWebhookReply::default()
        };
        let shown = format!("{key:?} {webhook:?}");
        assert!(shown.contains("webhook: None"), "{shown}");
        assert!(!shown.contains("canary"), "{shown}");
    }

    #[test]
    fn an_input_is_not_in_debug_output() {
        let task = v1::SubmitTaskRequest {
            input: "canary".to_owned(),
            params: Some("canary".to_owned()),
            priority: Some(7),
            ..v1::SubmitTaskRequest::default()
        };
        let check = v1::CheckInputRequest {
            input: "canary".to_owned(),
            ..v1::CheckInputRequest::default()
        };
        let report = v1::CheckInputReply {
            failures: vec!["canary".to_owned()],
            ..v1::CheckInputReply::default()
        };
        let batch = v1::SubmitTasksRequest {
            tasks: vec![task.clone()],
            ..v1::SubmitTasksRequest::default()
        };
        let together = v1::SubmitTogetherRequest {
            inputs: vec!["canary".to_owned()],
            ..v1::SubmitTogetherRequest::default()
        };
        let shown = format!("{task:?} {check:?} {report:?} {batch:?} {together:?}");
        assert!(shown.contains("priority: Some(7)"), "{shown}");
        assert!(!shown.contains("canary"), "{shown}");
    }
}
