//! One row of the table of operations, and its builder.

use aureole_api::codes::Code;
use axum::{http::Method, routing::MethodRouter};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::Value;

use super::Route;
use crate::{Access, shared::Shared};

/// An operation of the API.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    /// Its name, which generated clients use.
    pub(crate) id: &'static str,
    /// `GET` includes `HEAD`.
    pub(crate) method: Method,
    /// The required roles.
    pub(crate) access: Access,
    /// The path with its parameters in braces, as the router has it.
    pub(crate) path: &'static str,
    pub(crate) handler: MethodRouter<Shared>,
    pub(crate) rpc: Option<Rpc>,
    /// The group it is shown under.
    pub(crate) tag: &'static str,
    /// A one-line summary.
    pub(crate) summary: &'static str,
    /// The full description.
    pub(crate) description: &'static str,
    pub(crate) parameters: Vec<Parameter>,
    pub(crate) body: Option<Body>,
    pub(crate) answers: Vec<Reply>,
    pub(crate) refusals: Vec<Code>,
    pub(crate) links: Vec<Link>,
}

/// The path of the gRPC method that does the same as an operation.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Rpc {
    /// The operation's handler answers it.
    Own(&'static str),
    /// Another handler answers it.
    Other(&'static str),
}

/// A path, query or header parameter.
#[derive(Clone, Debug)]
pub(crate) struct Parameter {
    pub(crate) name: &'static str,
    /// `path`, `query` or `header`.
    pub(crate) location: &'static str,
    pub(crate) description: String,
    pub(crate) schema: Value,
    pub(crate) example: Option<Value>,
    pub(crate) required: bool,
}

/// The body of a request.
#[derive(Clone, Debug)]
pub(crate) struct Body {
    pub(crate) description: &'static str,
    pub(crate) media: &'static [&'static str],
    pub(crate) shape: Shape,
    pub(crate) examples: Vec<(&'static str, Value)>,
}

/// The content of a body.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Shape {
    /// JSON of a given type.
    Type(fn(&mut SchemaGenerator) -> Schema),
    /// Any JSON value.
    Json,
    /// Bytes.
    Bytes,
    /// Text.
    Text,
    /// No body.
    Empty,
}

/// A response that is not a problem document.
#[derive(Clone, Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) description: &'static str,
    pub(crate) media: &'static str,
    pub(crate) shape: Shape,
    pub(crate) headers: &'static [Header],
}

/// A response header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Header {
    /// Where the resource is.
    Location,
    /// The validator of the response body.
    Etag,
}

/// An OpenAPI link: another operation that takes an id from the response.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Link {
    pub(crate) operation: &'static str,
    pub(crate) parameter: &'static str,
    pub(crate) value: &'static str,
}

// === impl Operation ===

impl Operation {
    pub(super) fn new(route: Route, access: Access, handler: MethodRouter<Shared>) -> Self {
        Self {
            id: route.id,
            method: route.method,
            access,
            path: route.path,
            handler,
            rpc: None,
            tag: route.tag,
            summary: "",
            description: "",
            parameters: Vec::new(),
            body: None,
            answers: Vec::new(),
            refusals: Vec::new(),
            links: Vec::new(),
        }
    }

    /// Also serves a gRPC method with this operation's handler.
    pub(super) fn rpc(mut self, path: &'static str) -> Self {
        self.rpc = Some(Rpc::Own(path));
        self
    }

    /// Names the gRPC method that does the same with another handler.
    pub(super) fn shares_rpc(mut self, path: &'static str) -> Self {
        self.rpc = Some(Rpc::Other(path));
        self
    }

    /// Adds a description that several operations have in common.
    pub(super) fn like(self, describe: fn(Self) -> Self) -> Self {
        describe(self)
    }

    pub(super) fn says(mut self, summary: &'static str, description: &'static str) -> Self {
        (self.summary, self.description) = (summary, description);
        self
    }

    pub(super) fn with(mut self, parameter: Parameter) -> Self {
        self.parameters.push(parameter);
        self
    }

    pub(super) fn takes<T: JsonSchema>(mut self, description: &'static str) -> Self {
        self.body = Some(Body {
            description,
            media: &["application/json"],
            shape: Shape::Type(SchemaGenerator::subschema_for::<T>),
            examples: Vec::new(),
        });
        self
    }

    pub(super) fn takes_body(mut self, body: Body) -> Self {
        self.body = Some(body);
        self
    }

    pub(super) fn example(mut self, name: &'static str, value: Value) -> Self {
        if let Some(body) = &mut self.body {
            body.examples.push((name, value));
        }
        self
    }

    pub(super) fn answers<T: JsonSchema>(
        self,
        status: u16,
        headers: &'static [Header],
        description: &'static str,
    ) -> Self {
        let shape = Shape::Type(SchemaGenerator::subschema_for::<T>);
        self.replies(status, "application/json", shape, headers, description)
    }

    pub(super) fn replies(
        mut self,
        status: u16,
        media: &'static str,
        shape: Shape,
        headers: &'static [Header],
        description: &'static str,
    ) -> Self {
        self.answers.push(Reply {
            status,
            description,
            media,
            shape,
            headers,
        });
        self
    }

    /// Answers with bytes whose ETag is their digest.
    pub(super) fn downloads(self, description: &'static str) -> Self {
        let media = "application/octet-stream";
        self.with(super::parameters::if_none_match())
            .replies(200, media, Shape::Bytes, &[Header::Etag], description)
            .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
    }

    pub(super) fn refuses(mut self, codes: impl IntoIterator<Item = Code>) -> Self {
        self.refusals.extend(codes);
        self
    }

    pub(super) fn leads_to(
        mut self,
        operation: &'static str,
        parameter: &'static str,
        value: &'static str,
    ) -> Self {
        self.links.push(Link {
            operation,
            parameter,
            value,
        });
        self
    }

    /// The path in OpenAPI syntax, where a wildcard is an ordinary parameter.
    pub(crate) fn written_path(&self) -> String {
        self.path.replace("{*", "{")
    }

    /// Every error code that it can return: its own, and those common to operations of its kind.
    pub(crate) fn codes(&self) -> Vec<Code> {
        let mut codes = self.refusals.clone();
        codes.extend(super::refusals::of_kind(self));
        codes.sort_unstable_by_key(|code| code.code);
        codes.dedup();
        codes
    }
}

// === impl Header ===

impl Header {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Location => "Location",
            Self::Etag => "ETag",
        }
    }

    pub(crate) const fn says(self) -> &'static str {
        match self {
            Self::Location => "The path of the resource on this node.",
            Self::Etag => {
                "Changes when the response changes. Use it in If-None-Match and \
                If-Match."
            }
        }
    }
}
