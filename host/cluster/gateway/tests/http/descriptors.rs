//! Reads the messages and methods of the public API from its protobuf descriptors.

use std::collections::{BTreeMap, BTreeSet};

use aureole_api::DESCRIPTORS;
use prost::Message as _;
use prost_types::{DescriptorProto, FileDescriptorSet};

/// What stands before the names of messages and services.
const PACKAGE: &str = "aureole.v1.";

/// Messages by their names without the package; one inside another after that one's and a dot.
pub(crate) type Messages = BTreeMap<String, DescriptorProto>;

/// A method of the public API.
pub(crate) struct Method {
    /// Its path without the first slash.
    pub(crate) path: String,
    /// The message that it takes.
    pub(crate) takes: String,
}

/// The public API's messages and methods.
pub(crate) fn api() -> (Messages, Vec<Method>) {
    let files = FileDescriptorSet::decode(DESCRIPTORS).unwrap().file;
    let (mut messages, mut methods) = (Messages::new(), Vec::new());
    for file in files {
        for message in file.message_type {
            add(&mut messages, "", message);
        }
        for service in file.service {
            methods.extend(service.method.iter().map(|method| Method {
                path: format!("{PACKAGE}{}/{}", service.name(), method.name()),
                takes: name_of(method.input_type()),
            }));
        }
    }
    (messages, methods)
}

/// The enums of the public API by name, each with the names of its values as REST writes them.
pub(crate) fn enums() -> BTreeMap<String, BTreeSet<String>> {
    let files = FileDescriptorSet::decode(DESCRIPTORS).unwrap().file;
    let enums = files.into_iter().flat_map(|file| file.enum_type);
    enums
        .map(|kind| {
            let none = kind.value[0].name();
            let prefix = none.strip_suffix("UNSPECIFIED").unwrap();
            let values = kind.value[1..].iter();
            let names =
                values.map(|value| value.name().strip_prefix(prefix).unwrap().to_lowercase());
            (kind.name().to_owned(), names.collect())
        })
        .collect()
}

/// A message's name as [`Messages`] has it, from the whole one.
pub(crate) fn name_of(whole: &str) -> String {
    let name = whole.trim_start_matches('.');
    name.strip_prefix(PACKAGE).unwrap_or(name).to_owned()
}

fn add(messages: &mut Messages, within: &str, message: DescriptorProto) {
    let name = format!("{within}{}", message.name());
    for nested in &message.nested_type {
        add(messages, &format!("{name}."), nested.clone());
    }
    messages.insert(name, message);
}
