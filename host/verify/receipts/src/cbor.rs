//! Encodes ids and digests as byte strings of CBOR.

use crate::{Digest, Hash, Salt};

/// Implements minicbor's traits for types of [`fixed_bytes!`](crate::fixed_bytes). The ledger's ids use it too.
#[doc(hidden)]
#[macro_export]
macro_rules! cbor_bytes {
    ($($name:ident),* $(,)?) => {$(
        impl<C> minicbor::Encode<C> for $name {
            fn encode<W: minicbor::encode::Write>(
                &self,
                encoder: &mut minicbor::Encoder<W>,
                context: &mut C,
            ) -> Result<(), minicbor::encode::Error<W::Error>> {
                minicbor::bytes::encode(self.as_bytes(), encoder, context)
            }
        }

        impl<C> minicbor::Decode<'_, C> for $name {
            fn decode(decoder: &mut minicbor::Decoder<'_>, context: &mut C) -> Result<Self, minicbor::decode::Error> {
                minicbor::bytes::decode(decoder, context).map(Self::from_bytes)
            }
        }
    )*};
}

cbor_bytes!(Digest, Hash, Salt);
