//! Sets the configuration `avx512` if the compiler has its intrinsics. They came with Rust 1.89, and the libraries
//! also build with 1.88. Sets `unoptimised` at the level 0.

use std::{env, process::Command};

fn minor_version() -> Option<u32> {
    let rustc = Command::new(env::var_os("RUSTC")?)
        .arg("--version")
        .output();
    let version = String::from_utf8(rustc.ok()?.stdout).ok()?;
    version.split('.').nth(1)?.parse().ok()
}

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(avx512, unoptimised)");
    if env::var("OPT_LEVEL").is_ok_and(|level| level == "0") {
        println!("cargo::rustc-cfg=unoptimised");
    }
    let is_x86_64 = env::var("CARGO_CFG_TARGET_ARCH").is_ok_and(|arch| arch == "x86_64");
    if is_x86_64 && minor_version() >= Some(89) {
        println!("cargo::rustc-cfg=avx512");
    }
}
