//! Handles a circuit's requests for random bytes: the sandbox has no source of randomness.

use std::sync::atomic::{AtomicBool, Ordering};

static ALLOWED: AtomicBool = AtomicBool::new(false);

/// Lets `OsRng` and `from_entropy` return a counter in the sandbox, where they panic otherwise. Call it in `shape`
/// and `assign`. Outside the sandbox it changes nothing.
///
/// `halo2-ecc` needs this: it adds a random point to sums so that they never meet the point at infinity, and that
/// point is no secret. Never use these bytes for a key, a nonce or a blinding value; take those from the input.
pub fn allow_predictable_randomness() {
    ALLOWED.store(true, Ordering::Relaxed);
}

#[cfg(target_arch = "wasm32")]
getrandom_02::register_custom_getrandom!(count);

#[cfg(target_arch = "wasm32")]
#[expect(clippy::unnecessary_wraps, reason = "the signature is getrandom's")]
fn count(bytes: &mut [u8]) -> Result<(), getrandom_02::Error> {
    static COUNTER: std::sync::atomic::AtomicU64 = std::sync::atomic::AtomicU64::new(1);
    assert!(
        ALLOWED.load(Ordering::Relaxed),
        "the circuit asks for random bytes, and the sandbox has none: take secret ones from the input, or call \
         `aureole_axiom::allow_predictable_randomness` if they may be known"
    );
    for chunk in bytes.chunks_mut(8) {
        let next = COUNTER.fetch_add(1, Ordering::Relaxed).to_le_bytes();
        chunk.copy_from_slice(&next[..chunk.len()]);
    }
    Ok(())
}
