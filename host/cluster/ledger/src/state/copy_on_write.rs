//! A record that copies of the state share until one of them changes it.
//!
//! A snapshot begins with a copy of the state, and no command is applied meanwhile. So the copy is
//! only a list of pointers. The map's nodes contain pointers too, so finding a record reads little
//! memory.

use std::ops::Deref;
use std::sync::Arc;

use minicbor::{Decode, Decoder, Encode, Encoder, decode, encode};

/// A copy-on-write record. It is encoded and compared like the record itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CopyOnWrite<T>(Arc<T>);

// === impl CopyOnWrite ===

impl<T: Clone> CopyOnWrite<T> {
    /// Returns the record for changing. It is cloned first if another copy of the facts shares it.
    pub(crate) fn to_mut(&mut self) -> &mut T {
        Arc::make_mut(&mut self.0)
    }
}

impl<T> From<T> for CopyOnWrite<T> {
    fn from(record: T) -> Self {
        Self(Arc::new(record))
    }
}

impl<T> Deref for CopyOnWrite<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<C, T: Encode<C>> Encode<C> for CopyOnWrite<T> {
    fn encode<W: encode::Write>(
        &self,
        encoder: &mut Encoder<W>,
        context: &mut C,
    ) -> Result<(), encode::Error<W::Error>> {
        T::encode(self, encoder, context)
    }
}

impl<'b, C, T: Decode<'b, C>> Decode<'b, C> for CopyOnWrite<T> {
    fn decode(decoder: &mut Decoder<'b>, context: &mut C) -> Result<Self, decode::Error> {
        T::decode(decoder, context).map(Self::from)
    }
}
