//! libFuzzer's entry point for [`aureole_fuzz::proof`].
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| aureole_fuzz::proof(bytes));
