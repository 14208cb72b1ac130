//! The compile process: scans and compiles one component.
//!
//! The compiler has no limits of its own. So it runs in a process with limited processor time and
//! memory, which exits after one component.

use std::time::Instant;

use aureole_runtime::Limits;
use rayon::ThreadPoolBuilder;

use super::process::Connection;
use super::{Service, foreign, micros, plain, take};
use crate::capacity::cores;
use crate::frame::Blobs;
use crate::limits::COMPILE_THREADS;
use crate::message::{Reply, Request};
use crate::problem::library_problem;

pub(super) struct Compiler {
    limits: Limits,
}

impl Compiler {
    pub(super) fn new(limits: Limits) -> Self {
        let threads = usize::try_from(cores().min(COMPILE_THREADS)).unwrap_or(1);
        // If this fails, another number of threads compiles the same code at another speed.
        let _ = ThreadPoolBuilder::new().num_threads(threads).build_global();
        Self { limits }
    }
}

impl Service for Compiler {
    fn handle(&mut self, request: Request, blobs: Blobs, _: &mut Connection) -> (Reply, Blobs) {
        let Request::Compile = request else {
            return foreign();
        };
        let [component] = match take(blobs) {
            Ok(blobs) => blobs,
            Err(reply) => return plain(reply),
        };
        let start = Instant::now();
        // `compile` scans the component first.
        match aureole_runtime::compile(&component, &self.limits) {
            Ok(code) => (
                Reply::Compiled {
                    micros: micros(start.elapsed()),
                },
                vec![code],
            ),
            Err(error) if error.is_retryable() => plain(Reply::Failed {
                detail: error.to_string(),
            }),
            Err(error) => plain(Reply::Refused(library_problem(error.code(), &error, None))),
        }
    }
}
