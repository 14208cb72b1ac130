//! The cache's types in a build without Redis. They have no values, so callers need no `cfg`.
#![allow(missing_docs, reason = "the module `server` documents the same items")]

use std::convert::Infallible;
use std::fmt;
use std::time::Duration;

use super::{Admission, CacheConfig, CacheError, RateLimit};

#[derive(Clone, Debug)]
pub struct Cache(Infallible);

#[derive(Debug)]
pub struct Lock(Infallible);

impl Cache {
    pub fn new(_: &CacheConfig) -> Result<Self, CacheError> {
        Err(CacheError::NotBuilt)
    }

    pub async fn document(&self, _: &str) -> Result<Option<Vec<u8>>, CacheError> {
        match self.0 {}
    }

    pub async fn put_document(&self, _: &str, _: &[u8], _: Duration) -> Result<(), CacheError> {
        match self.0 {}
    }

    pub async fn ping(&self) -> Result<(), CacheError> {
        match self.0 {}
    }

    pub async fn take(&self, _: &str, _: RateLimit, _: u32) -> Result<Admission, CacheError> {
        match self.0 {}
    }

    pub async fn lock(&self, _: &str, _: Duration) -> Result<Option<Lock>, CacheError> {
        match self.0 {}
    }
}

impl Lock {
    pub async fn release(self) -> Result<bool, CacheError> {
        match self.0 {}
    }

    pub async fn extend(&self, _: Duration) -> Result<bool, CacheError> {
        match self.0 {}
    }
}

impl fmt::Debug for CacheConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CacheConfig({})", self.prefix)
    }
}
