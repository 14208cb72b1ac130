//! Has the linker send calls of blst's scalar arithmetic to `src/scalar.rs`.

fn main() {
    if std::env::var("CARGO_CFG_TARGET_ARCH").is_ok_and(|arch| arch == "wasm32") {
        for function in [
            "fr_add",
            "fr_sub",
            "fr_mul",
            "fr_sqr",
            "fr_from_uint64",
            "uint64_from_fr",
        ] {
            println!("cargo::rustc-link-arg=--wrap=blst_{function}");
        }
    }
}
