//! A compressed table, which a call unpacks only if it needs it.
#![expect(
    clippy::expect_used,
    reason = "these bytes go from memory to memory, and only this file writes them"
)]

use std::io::{Read as _, Write as _};
use std::marker::PhantomData;

use lzma_rust2::{Lzma2Options, Lzma2Reader, Lzma2Writer};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The highest preset with the fast encoder. The next takes several times as long on repetitive data.
const PRESET: u32 = 3;

/// A value in LZMA2.
#[derive(Debug, Serialize, Deserialize)]
pub struct Packed<T> {
    length: u32,
    compressed: Vec<u8>,
    content: PhantomData<T>,
}

impl<T: Serialize + DeserializeOwned> Packed<T> {
    /// Compresses a value.
    #[must_use]
    pub fn new(value: &T) -> Self {
        let bytes = serialize(value);
        let length = u32::try_from(bytes.len()).expect("a table has less than 4 GiB");
        let mut options = Lzma2Options::with_preset(PRESET);
        options.lzma_options.dict_size = window(length);
        let mut writer = Lzma2Writer::new(Vec::new(), options);
        writer.write_all(&bytes).expect("a vector takes any bytes");
        Self {
            length,
            compressed: writer.finish().expect("a vector takes any bytes"),
            content: PhantomData,
        }
    }

    /// The value again.
    #[must_use]
    pub fn unpack(&self) -> T {
        let mut bytes = vec![0; self.length as usize];
        let mut reader = Lzma2Reader::new(&*self.compressed, window(self.length), None);
        reader.read_exact(&mut bytes).expect("the table is whole");
        deserialize(&bytes)
    }
}

/// A circuit repeats its components over megabytes, so a match may reach back to the table's start.
fn window(length: u32) -> u32 {
    length.clamp(lzma_rust2::DICT_SIZE_MIN, 64 << 20)
}

pub(crate) fn serialize(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("a table has only lists of known length")
}

pub(crate) fn deserialize<T: DeserializeOwned>(bytes: &[u8]) -> T {
    postcard::from_bytes(bytes).expect("the table is whole")
}
