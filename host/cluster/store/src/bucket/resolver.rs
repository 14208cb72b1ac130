//! Gives the object store's client the last known addresses of its host.

use object_store::client::{DnsFuture, DnsResolver};

use crate::HostName;

#[derive(Debug)]
pub(super) struct CachingResolver;

impl DnsResolver for CachingResolver {
    fn resolve(&self, host: &str) -> DnsFuture {
        let name = HostName::look_up(host);
        Box::pin(async move {
            let mut found = name.addresses().await?;
            // Begin at a random address, so that connections spread over the store's servers.
            let first = (getrandom::u32().unwrap_or(0) as usize).checked_rem(found.len());
            found.rotate_left(first.unwrap_or(0));
            Ok(found)
        })
    }
}
