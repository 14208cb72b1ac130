//! Chooses the module that this crate embeds: the committed one, or that of `cargo xtask modules`.

fn main() {
    println!("cargo::rerun-if-env-changed=AUREOLE_MODULES");
    match std::env::var("AUREOLE_MODULES") {
        Ok(root) => println!("cargo::rustc-env=MODULE={root}/host/gpu/device/module"),
        Err(_) => println!("cargo::rustc-env=MODULE=../module"),
    }
}
