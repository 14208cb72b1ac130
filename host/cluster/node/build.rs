//! Chooses the modules that this crate embeds: the committed ones, or those of `cargo xtask modules`.

fn main() {
    println!("cargo::rerun-if-env-changed=AUREOLE_MODULES");
    match std::env::var("AUREOLE_MODULES") {
        Ok(root) => println!("cargo::rustc-env=MODULES={root}/plugins/bundled"),
        Err(_) => println!("cargo::rustc-env=MODULES=../../../../plugins/bundled"),
    }
}
