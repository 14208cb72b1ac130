//! A record that copies of the state share until one of them changes it.
//!
//! A snapshot begins with a copy of the state, and no command is applied meanwhile. So the copy is
//! only a list of pointers. The map's nodes contain pointers too, so finding a record reads little
//! memory.

use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A copy-on-write record. It is serialized and compared like the record itself.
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

impl<T: Serialize> Serialize for CopyOnWrite<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.as_ref().serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for CopyOnWrite<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        T::deserialize(deserializer).map(Self::from)
    }
}
