//! Serves gRPC methods with the REST handlers.
//!
//! ```text
//! message ▸ equivalent REST request ▸ handler ▸ its answer ▸ message, or status
//! ```
//!
//! The fields that the path names go into the path. `wait`, and every other field of a `GET`, goes into the query.
//! `idempotency_key` becomes the header, and the rest the body.

use std::{convert::Infallible, mem, sync::Arc};

use aureole_api::{
    Problem,
    codes::{node, request},
    rest::SIGNATURE_HEADER,
};
use axum::{
    body::{Body, to_bytes},
    extract::{Request, State},
    http::{Extensions, HeaderName, HeaderValue, Method, header},
    response::Response,
    routing::{self, MethodRouter},
};
use bytes::{Buf as _, Bytes};
use futures::{StreamExt as _, stream, stream::BoxStream};
use prost_reflect::{
    DynamicMessage, Kind, MessageDescriptor, MethodDescriptor, Value, prost::Message as _,
};
use serde_json::{Map, Value as Json};
use tonic::{
    Status, Streaming,
    codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder},
    server::Grpc,
};
use tower::{ServiceExt as _, service_fn};

use super::{OPEN_MAX, call, convert, status};
use crate::{
    access::Access,
    answer::{Created, Refusal},
    extract::{IDEMPOTENCY_KEY, MessageFields, Segment},
    json, limits,
    shared::Shared,
};

/// The messages of an answer.
pub(super) type Messages = BoxStream<'static, Result<DynamicMessage, Status>>;

/// Reads messages as bytes, and writes them by their descriptors.
#[derive(Clone, Copy, Debug)]
pub(super) struct ByDescriptor;

/// A gRPC method and its REST handler.
struct Rpc {
    descriptor: MethodDescriptor,
    access: Access,
    /// The HTTP method.
    method: Method,
    /// The names in the path, in their order.
    path: Vec<&'static str>,
    handler: MethodRouter<Shared>,
}

/// Serves a gRPC method with a REST handler.
pub(crate) fn method(
    name: &'static str,
    access: Access,
    method: Method,
    path: &'static str,
    handler: MethodRouter<Shared>,
) -> MethodRouter<Shared> {
    let Some(descriptor) = convert::method(name) else {
        tracing::error!(
            name,
            "a method in the table of operations is missing in proto/"
        );
        return MethodRouter::new();
    };
    let names = path.split('/').filter_map(|segment| {
        let name = segment.strip_prefix('{')?.strip_suffix('}')?;
        Some(name.trim_start_matches('*'))
    });
    let rpc = Arc::new(Rpc {
        descriptor,
        access,
        method,
        path: names.collect(),
        handler,
    });
    routing::post(move |State(shared): State<Shared>, request: Request| {
        Arc::clone(&rpc).serve(shared, request)
    })
}

// === impl ByDescriptor ===

impl Codec for ByDescriptor {
    type Encode = DynamicMessage;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        *self
    }

    fn decoder(&mut self) -> Self {
        *self
    }
}

impl Encoder for ByDescriptor {
    type Item = DynamicMessage;
    type Error = Status;

    fn encode(&mut self, message: DynamicMessage, to: &mut EncodeBuf<'_>) -> Result<(), Status> {
        let written = message.encode(to);
        written.map_err(|error| Status::internal(error.to_string()))
    }
}

impl Decoder for ByDescriptor {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(from.copy_to_bytes(from.remaining())))
    }
}

// === impl Rpc ===

impl Rpc {
    async fn serve(self: Arc<Self>, shared: Shared, request: Request) -> Response {
        let is_upload = self.descriptor.is_client_streaming();
        let max = match self.access {
            Access::Open => limits::OPEN_MESSAGE_MAX,
            Access::Roles(_) if is_upload => limits::UPLOAD_MESSAGES_MAX,
            Access::Roles(_) => limits::MESSAGE_MAX,
        };
        let server = service_fn(|request: Request<tonic::body::Body>| {
            let (rpc, shared) = (Arc::clone(&self), shared.clone());
            async move {
                let mut grpc = Grpc::new(ByDescriptor);
                if rpc.access == Access::Open {
                    grpc = grpc.max_decoding_message_size(OPEN_MAX);
                }
                let answered = if is_upload {
                    let upload = |parts| Arc::clone(&rpc).upload(shared.clone(), parts);
                    grpc.streaming(service_fn(upload), request).await
                } else {
                    let answer = |message| Arc::clone(&rpc).answer(shared.clone(), message);
                    grpc.server_streaming(service_fn(answer), request).await
                };
                Ok::<_, Infallible>(answered)
            }
        });
        call(&shared, server, request, max).await
    }

    /// Answers one message.
    async fn answer(
        self: Arc<Self>,
        shared: Shared,
        call: tonic::Request<Bytes>,
    ) -> Result<tonic::Response<Messages>, Status> {
        let (_, extensions, message) = call.into_parts();
        let rpc = Arc::clone(&self);
        let request = json::anywhere(message.len(), move || rpc.request(extensions, message));
        self.ask(&shared, request.await).await
    }

    /// Answers an upload.
    async fn upload(
        self: Arc<Self>,
        shared: Shared,
        call: tonic::Request<Streaming<Bytes>>,
    ) -> Result<tonic::Response<Messages>, Status> {
        let (_, extensions, parts) = call.into_parts();
        let request = self.component(extensions, parts).await;
        self.ask(&shared, request).await
    }

    /// The REST request equivalent to an upload, which is a message with `head` and then messages
    /// with `bytes`.
    async fn component(
        &self,
        extensions: Extensions,
        mut parts: Streaming<Bytes>,
    ) -> Result<Request, Problem> {
        let kind = self.descriptor.input();
        let head = part(&kind, &mut parts, "head").await;
        let Value::Message(mut head) = head.ok_or_else(malformed)?? else {
            return Err(malformed());
        };
        let mut fields = MessageFields::default();
        if let Some(wait) = convert::take_text(&mut head, "wait") {
            fields.query.insert("wait".to_owned(), wait.into());
        }
        let mut request = self.empty(extensions, fields);
        let media = HeaderValue::from_static("application/wasm");
        request.headers_mut().insert(header::CONTENT_TYPE, media);
        if let Some(signature) = convert::take_text(&mut head, "signature") {
            let name = HeaderName::from_static(SIGNATURE_HEADER);
            request.headers_mut().insert(name, header_value(&signature));
        }
        let bytes = stream::unfold((kind, parts), |(kind, mut parts)| async move {
            let bytes = part(&kind, &mut parts, "bytes").await?;
            let bytes = bytes.map(|bytes| bytes.as_bytes().cloned().unwrap_or_default());
            Some((bytes, (kind, parts)))
        });
        *request.body_mut() = Body::from_stream(bytes);
        Ok(request)
    }

    /// The REST request equivalent to a message.
    fn request(&self, extensions: Extensions, message: Bytes) -> Result<Request, Problem> {
        let kind = self.descriptor.input();
        let mut message = convert::decode(kind.clone(), message, extensions.get())?;
        let mut fields = MessageFields::default();
        for name in &self.path {
            let field = kind.fields().find(|field| convert::name(field) == *name);
            let field = field.ok_or_else(|| convert::internal(kind.full_name()))?;
            let value = convert::take(&mut message, &field);
            let text = value.map_or(Ok(None), |value| convert::text(&field, value))?;
            fields
                .path
                .push(Segment::of_field(field.name(), text.unwrap_or_default()));
        }
        let meter = json::Meter::new(extensions.get().cloned());
        let (mut key, mut body) = (None, Map::new());
        for field in kind.fields() {
            let name = convert::name(&field);
            if self.path.contains(&name) {
                continue;
            }
            let Some(value) = convert::take(&mut message, &field) else {
                continue;
            };
            if name == "idempotency_key" {
                key = convert::text(&field, value)?;
            } else if name == "wait" || self.method == Method::GET {
                let text = convert::text(&field, value)?;
                fields
                    .query
                    .extend(text.map(|text| (name.to_owned(), text.into())));
            } else {
                body.insert(name.to_owned(), convert::json(&field, value, &meter)?);
            }
        }
        // In REST, `sharing` is the whole body.
        let whole = body.remove("sharing");
        fields.body = whole.unwrap_or(Json::Object(body));
        let mut request = self.empty(extensions, fields);
        if let Some(key) = key {
            request
                .headers_mut()
                .insert(IDEMPOTENCY_KEY, header_value(&key));
        }
        Ok(request)
    }

    /// A request without a body. It keeps the call's caller and memory reservation.
    fn empty(&self, extensions: Extensions, fields: MessageFields) -> Request {
        let mut request = Request::new(Body::empty());
        *request.method_mut() = self.method.clone();
        *request.extensions_mut() = extensions;
        request.extensions_mut().insert(fields);
        request
    }

    /// Calls the handler and converts its response into messages.
    async fn ask(
        &self,
        shared: &Shared,
        request: Result<Request, Problem>,
    ) -> Result<tonic::Response<Messages>, Status> {
        let done = async {
            let handler: MethodRouter = self.handler.clone().with_state(shared.clone());
            let Ok(response) = handler.oneshot(request?).await;
            self.reply(response).await
        };
        let done = done.await.map(tonic::Response::new);
        done.map_err(|problem| match problem.is(request::IDEMPOTENCY_KEY) {
            // In REST the key is a header, so its problem has no path yet.
            true => status::of(&problem.at("/idempotency_key")),
            false => status::of(&problem),
        })
    }

    async fn reply(&self, mut response: Response) -> Result<Messages, Problem> {
        if let Some(Refusal(problem)) = response.extensions_mut().remove() {
            return Err(problem);
        }
        let kind = self.descriptor.output();
        let unfit = || convert::internal(kind.full_name());
        let (parts, body) = response.into_parts();
        let of = |name| {
            parts
                .headers
                .get(name)
                .and_then(|value| value.to_str().ok())
        };
        let is_binary = of(header::CONTENT_TYPE) == Some("application/octet-stream");
        let digest = of(header::ETAG)
            .unwrap_or_default()
            .trim_matches('"')
            .to_owned();
        if is_binary && self.descriptor.is_server_streaming() {
            return Ok(in_parts(kind.clone(), digest, body));
        }
        let body = to_bytes(body, usize::MAX).await.map_err(|_| unfit())?;
        if is_binary {
            let message = convert::bytes(&kind, digest, body)?;
            return Ok(stream::iter([Ok(message)]).boxed());
        }
        let mut fields = kind.fields();
        let message = match (fields.next(), fields.next()) {
            (None, _) => DynamicMessage::new(kind.clone()),
            // A reply with a single string field gets the body unchanged: a signed note, or JSON to
            // verify.
            (Some(text), None) if text.kind() == Kind::String && !text.is_list() => {
                let whole = String::from_utf8(body.into()).map_err(|_| unfit())?;
                let mut message = DynamicMessage::new(kind.clone());
                convert::set(&mut message, &text, Value::String(whole))?;
                message
            }
            _ => {
                let mut document: Json = serde_json::from_slice(&body).map_err(|_| unfit())?;
                if let (Some(Created(created)), Some(document)) =
                    (parts.extensions.get(), document.as_object_mut())
                {
                    document.insert("created".to_owned(), (*created).into());
                }
                convert::message(&kind, document)?
            }
        };
        Ok(stream::iter([Ok(message)]).boxed())
    }
}

/// Sends a body in parts, as it arrives. The first part has the digest.
fn in_parts(kind: MessageDescriptor, mut digest: String, body: Body) -> Messages {
    let parts = body.into_data_stream().flat_map(|chunk| {
        stream::iter(match chunk {
            Ok(bytes) => {
                let parts = bytes.chunks(limits::PART_BYTES as usize);
                parts
                    .map(|part| Ok(bytes.slice_ref(part)))
                    .collect::<Vec<_>>()
            }
            Err(error) => {
                let detail = format!("the download broke off: {error}");
                vec![Err(Problem::new(node::NO_LEADER, detail))]
            }
        })
    });
    let message = move |part: Result<Bytes, Problem>| {
        part.and_then(|part| convert::bytes(&kind, mem::take(&mut digest), part))
            .map_err(|problem| status::of(&problem))
    };
    parts.map(message).boxed()
}

/// The next part of an upload, which must be the field `name`.
async fn part(
    kind: &MessageDescriptor,
    parts: &mut Streaming<Bytes>,
    name: &str,
) -> Option<Result<Value, Problem>> {
    let message = match parts.message().await {
        Ok(message) => convert::decode(kind.clone(), message?, None),
        Err(refused) => Err(status::read(&refused)),
    };
    let part = message.map(|mut message| message.take_field_by_name(name));
    Some(part.and_then(|part| part.ok_or_else(malformed)))
}

fn malformed() -> Problem {
    let detail = "the first message of an upload must have `head`, and all others `bytes`";
    Problem::new(request::MESSAGE, detail)
}

/// Text as a header value. Invalid text becomes an empty value, which the handler then refuses.
fn header_value(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).unwrap_or(HeaderValue::from_static(""))
}
