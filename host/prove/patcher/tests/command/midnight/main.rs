//! A user's program on two releases. With the argument `patched` it stores its proofs, and without it verifies those.
//! Only the lines that begin with `note` may differ between the two runs.

use std::{
    alloc::{GlobalAlloc, Layout, System},
    sync::{
        Mutex, OnceLock,
        atomic::{AtomicBool, Ordering::SeqCst},
    },
};

/// The releases take the transcript and the RNG in different orders.
macro_rules! release {
    ($module:ident, $proofs:ident, $curves:ident, $in_order:expr) => {
        #[path = "."]
        mod $module {
            use {$curves as curves, $proofs as proofs};
            macro_rules! in_order {
                () => {
                    $in_order
                };
            }
            pub mod cases;
            mod circuit;
        }
    };
}

release!(v7, proofs7, curves7, |transcript, rng| (rng, transcript));
release!(v8, proofs8, curves8, |transcript, rng| (transcript, rng));

/// A secret, as an integer and in Montgomery form.
static SECRET: OnceLock<[[u8; 32]; 2]> = OnceLock::new();
static IS_SECRET_FREED: AtomicBool = AtomicBool::new(false);
static LOG: Mutex<String> = Mutex::new(String::new());

/// Keeps our prover's log, and searches each freed block for the secret.
struct Watcher;

#[global_allocator]
static ALLOCATOR: Watcher = Watcher;

// SAFETY: the system's allocator does the work, and each block begins as zeros.
unsafe impl GlobalAlloc for Watcher {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        System.alloc_zeroed(layout)
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if let Some([plain, montgomery]) = SECRET.get() {
            // Iterators would be slow, because this program is not optimised.
            let (bytes, mut at) = (std::slice::from_raw_parts(block, layout.size()), 0);
            while at + 32 <= bytes.len() {
                let is_candidate = bytes[at] == plain[0] || bytes[at] == montgomery[0];
                if is_candidate
                    && [plain, montgomery]
                        .iter()
                        .any(|it| bytes[at..].starts_with(*it))
                {
                    IS_SECRET_FREED.store(true, SeqCst);
                }
                at += 8;
            }
        }
        System.dealloc(block, layout);
    }
}

impl log::Log for Watcher {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, line: &log::Record<'_>) {
        if line.target() == "aureole" {
            *LOG.lock().unwrap() += &format!("{} {}", line.level(), line.args());
        }
    }

    fn flush(&self) {}
}

fn is_patched() -> bool {
    std::env::args().any(|it| it == "patched")
}

fn main() {
    log::set_logger(&Watcher).unwrap();
    log::set_max_level(log::LevelFilter::Debug);
    v7::cases::run();
    v8::cases::run();
}
