//! Threat 29 over gRPC: every method that takes an id answers for another tenant's resource as if
//! it did not exist.

use anyhow::{Context as _, ensure};
use aureole_api::DESCRIPTORS;
use aureole_client::rest::{Role, WebhookRequest};
use aureole_tests::{Node, Options, Receiver, key_of, preimage_input};
use bytes::{Buf as _, BufMut as _};
use prost::Message as _;
use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, FileDescriptorSet, MethodDescriptorProto};
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::transport::Channel;
use tonic::{Code, Request, Status, client::Grpc};

/// Messages as their bytes.
#[derive(Clone, Copy, Debug)]
struct Plain;

/// What the API has: each method with its path, and the messages by their whole names.
struct Api {
    methods: Vec<(String, MethodDescriptorProto)>,
    messages: Vec<(String, DescriptorProto)>,
}

impl Codec for Plain {
    type Encode = Vec<u8>;
    type Decode = Vec<u8>;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        *self
    }

    fn decoder(&mut self) -> Self {
        *self
    }
}

impl Encoder for Plain {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, item: Vec<u8>, to: &mut EncodeBuf<'_>) -> Result<(), Status> {
        to.put_slice(&item);
        Ok(())
    }
}

impl Decoder for Plain {
    type Item = Vec<u8>;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<Vec<u8>>, Status> {
        let mut message = vec![0; from.remaining()];
        from.copy_to_slice(&mut message);
        Ok(Some(message))
    }
}

// === impl Api ===

impl Api {
    fn read() -> anyhow::Result<Self> {
        let (mut methods, mut messages) = (Vec::new(), Vec::new());
        for file in FileDescriptorSet::decode(DESCRIPTORS)?.file {
            for service in &file.service {
                let path = |name: &str| format!("/{}.{}/{name}", file.package(), service.name());
                let each = service.method.iter();
                methods.extend(each.map(|method| (path(method.name()), method.clone())));
            }
            for message in &file.message_type {
                let name = format!(".{}.{}", file.package(), message.name());
                let nested = message.nested_type.iter();
                messages.extend(nested.map(|it| (format!("{name}.{}", it.name()), it.clone())));
                messages.push((name, message.clone()));
            }
        }
        Ok(Self { methods, messages })
    }

    fn message(&self, name: &str) -> Option<&DescriptorProto> {
        let found = self.messages.iter().find(|(known, _)| known == name);
        found.map(|(_, message)| message)
    }

    /// A request with an id in the field of this name, and in the others as little as is taken.
    fn request(&self, name: &str, kind: &str, id: &str) -> Vec<u8> {
        let mut request = Vec::new();
        let fields = self.message(name).into_iter().flat_map(|it| &it.field);
        for field in fields {
            let is_id = field.name() == kind;
            let is_choice = field.oneof_index.is_some();
            let is_list = field.label() == Label::Repeated;
            if !is_id && (is_choice || (is_list && field.name() != "proofs")) {
                continue;
            }
            let value = match (field.r#type(), field.name()) {
                (Type::String, _) if is_id => id.as_bytes().to_vec(),
                (Type::String, "task") => b"tsk_00000000000000000000000000000000".to_vec(),
                (Type::String, "input") => b"{}".to_vec(),
                (Type::String, _) => b"x".to_vec(),
                (Type::Bytes, _) => vec![0; 3],
                (Type::Message, _) => self.request(field.type_name(), "", ""),
                // The first value there is.
                (Type::Enum, _) => {
                    request.extend([tag(field.number(), 0), 1]);
                    continue;
                }
                _ => continue,
            };
            request.extend([tag(field.number(), 2), value.len() as u8]);
            request.extend(value);
        }
        request
    }
}

/// The fields of requests have small numbers.
fn tag(number: i32, wire: u8) -> u8 {
    (number as u8) << 3 | wire
}

/// What a call came to, but for the id: its status with its words, or the messages.
async fn answer(
    channel: &Channel,
    key: &str,
    path: &str,
    message: Vec<u8>,
    id: &str,
) -> anyhow::Result<(Code, String)> {
    let mut client = Grpc::new(channel.clone());
    client.ready().await?;
    let mut request = Request::new(message);
    let bearer = format!("Bearer {key}").parse()?;
    request.metadata_mut().insert("authorization", bearer);
    let called = client.server_streaming(request, path.parse()?, Plain).await;
    let read = async {
        let mut messages = called?.into_inner();
        let mut all = Vec::new();
        while let Some(message) = messages.message().await? {
            all.extend(message);
        }
        Ok::<_, Status>(all)
    };
    Ok(match read.await {
        Ok(all) => (Code::Ok, String::from_utf8_lossy(&all).replace(id, "ID")),
        Err(status) => {
            let code = status.metadata().get("aureole-code");
            let code = code.context("a refusal without a code")?.to_str()?;
            let words = status.message().replace(id, "ID");
            (status.code(), format!("{code}: {words}"))
        }
    })
}

#[tokio::test]
async fn another_tenants_resources_are_unknown_to_every_grpc_method() -> anyhow::Result<()> {
    let receiver = Receiver::answering(200)?;
    let options = Options {
        config: Receiver::config(&[&receiver], 1_000),
        ..Options::default()
    };
    let node = Node::start_with(options)?.having(&["preimage"]).await?;
    let admin = node.client()?;
    let task = admin.submit_to("preimage", &preimage_input(1)).await?;
    let task = node.done(&task.id).await?;
    let circuit = task.circuit.clone().context("no circuit")?;
    let plugin = admin.plugin("preimage", std::time::Duration::ZERO).await?;
    let webhook = WebhookRequest {
        url: receiver.url(),
        events: None,
        public_inputs: false,
    };
    let webhook = admin.create_webhook(&webhook).await?;
    let key = key_of(node.url(), "acme", Role::Author).await?.secret;
    let channel = Channel::from_shared(node.url().to_owned())?;
    let channel = channel.connect().await?;
    let api = Api::read()?;
    let none = "0".repeat(32);
    let mut unknown_to = 0;
    for (kind, foreign, unknown) in [
        ("task", task.id, format!("tsk_{none}")),
        ("circuit", circuit, format!("cir_{none}")),
        ("plugin", plugin.digest, none.repeat(2)),
        ("webhook", webhook.id, format!("whk_{none}")),
    ] {
        for (path, method) in &api.methods {
            let takes = method.input_type();
            let fields = api.message(takes).into_iter().flat_map(|it| &it.field);
            if !fields.into_iter().any(|field| field.name() == kind) {
                continue;
            }
            let mut answers = Vec::new();
            for id in [&foreign, &unknown] {
                let message = api.request(takes, kind, id);
                answers.push(answer(&channel, &key, path, message, id).await?);
            }
            ensure!(answers[0] == answers[1], "{path} by {kind}: {answers:?}");
            unknown_to += u32::from(answers[0].0 == Code::NotFound);
        }
    }
    ensure!(unknown_to >= 20, "only {unknown_to} methods looked for it");
    Ok(())
}
