//! A copy of a request's body, kept in case the request is passed to the fallback server.
//!
//! The secrets stay in memory. The proving key is public and may have gigabytes, so it goes to a file without a name.

use std::{io, path::PathBuf};

use aureole_api::{Problem, codes};
use bytes::Bytes;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use tokio::{
    fs::File,
    io::{AsyncSeekExt as _, AsyncWriteExt as _},
};
use tokio_util::io::ReaderStream;

use super::fallback::{Fallback, FallbackBody};
use crate::{
    Caller,
    budget::{Reservation, Weight},
    shared::Shared,
};

/// Bytes of one read from the file.
const READ_BYTES: usize = 256 << 10;

/// The bytes of a body that were read so far.
pub(super) struct BodyCopy {
    before_key: Vec<u8>,
    key: Option<File>,
    after_key: Vec<u8>,
    folder: PathBuf,
    memory: (Reservation, Weight),
    disk: (Reservation, Weight),
}

impl BodyCopy {
    pub(super) fn new(shared: &Shared, fallback: &Fallback, caller: &Caller) -> Self {
        let tenant = Some(&caller.tenant);
        Self {
            before_key: Vec::new(),
            key: None,
            after_key: Vec::new(),
            folder: fallback.folder.clone(),
            memory: (shared.bodies.open(tenant), Weight::default()),
            disk: (fallback.disk.open(tenant), Weight::default()),
        }
    }

    pub(super) fn add(&mut self, bytes: &[u8]) -> Result<(), Problem> {
        reserve(&mut self.memory, bytes)?;
        match self.key {
            None => self.before_key.extend_from_slice(bytes),
            Some(_) => self.after_key.extend_from_slice(bytes),
        }
        Ok(())
    }

    pub(super) async fn add_to_key(&mut self, bytes: &[u8]) -> Result<(), Problem> {
        reserve(&mut self.disk, bytes)?;
        self.write(bytes).await.map_err(|error| {
            tracing::warn!(folder = %self.folder.display(), %error, "cannot keep a proving key for the fallback server");
            let detail = "the server cannot write the proving key to its disk; its log has the cause";
            Problem::new(codes::node::STORAGE, detail)
        })
    }

    async fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        let file = match &mut self.key {
            Some(file) => file,
            none => {
                let folder = self.folder.clone();
                let made = tokio::task::spawn_blocking(|| tempfile::tempfile_in(folder));
                none.insert(made.await??.into())
            }
        };
        file.write_all(bytes).await?;
        file.flush().await
    }

    /// Streams the bytes. Their memory and disk space stay reserved until the stream is dropped.
    pub(super) fn replay(self) -> FallbackBody {
        let key = stream::iter(self.key).then(|mut file| async move {
            file.rewind().await?;
            io::Result::Ok(ReaderStream::with_capacity(file, READ_BYTES))
        });
        let [before, after] =
            [self.before_key, self.after_key].map(|bytes| stream::iter([Ok(Bytes::from(bytes))]));
        let reserved = (self.memory, self.disk);
        let whole = before.chain(key.try_flatten()).chain(after);
        whole.inspect(move |_| _ = &reserved).boxed()
    }
}

fn reserve((reservation, weight): &mut (Reservation, Weight), bytes: &[u8]) -> Result<(), Problem> {
    *weight = weight.of_bytes(bytes);
    reservation.grow_to(*weight)
}
