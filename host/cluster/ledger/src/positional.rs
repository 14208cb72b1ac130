//! The encoding of commands and snapshots below level 18. It is postcard, which stores neither names nor numbers.
//!
//! Old logs and snapshots are read with it, and converted to today's types at once. It is also written until the
//! cluster's level rises, because a member of 0.2.0 reads nothing else.
//!
//! The layouts here are frozen. A field or a variant that a type has gained since is listed with `#[serde(skip)]`, so
//! old data gets its default. A few small types have no layout here, because they derive serde for other formats too.

mod commands;
mod records;
mod snapshot;

pub(crate) use self::commands::{COMMAND_VERSION, decode_command, encode_command};
pub(crate) use self::snapshot::{decode_facts, encode_facts, level_of};

/// Implements serde for today's types, with the fields and variants in the order given.
macro_rules! layouts {
    ($($kind:ident $name:ident $body:tt)*) => {$(
        const _: () = {
            type Today = $name;

            #[derive(serde::Serialize, serde::Deserialize)]
            #[serde(remote = "Today")]
            $kind Layout $body

            impl serde::Serialize for $name {
                fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                    Layout::serialize(self, serializer)
                }
            }

            impl<'de> serde::Deserialize<'de> for $name {
                fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                    Layout::deserialize(deserializer)
                }
            }
        };
    )*};
}
use layouts;

/// Refuses bytes that are left after decoding.
fn ends_here(rest: &[u8]) -> Result<(), String> {
    match rest.len() {
        0 => Ok(()),
        count => Err(format!("{count} bytes follow it")),
    }
}
