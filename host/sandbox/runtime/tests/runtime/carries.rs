//! Random functions with 128-bit arithmetic compute the same natively, in a plugin and in the verifier for browsers.
//!
//! `AUREOLE_SEED` chooses other functions.

use std::{env, fs, path::Path, process::Command};

use aureole_build::{WIDE_ARITHMETIC_FLAG, has_wide_arithmetic, lower_wide_arithmetic};
use wasmtime::{Config, Engine, Instance, Module, Store};

const FUNCTIONS: usize = 100;

/// Expressions of 128 bits. Each `#` becomes a word, `U` a word as `u128`, and `I` a signed word as `i128`.
const WIDE: &[&str] = &[
    "U * U",
    "U * U + U",
    "(U * U).wrapping_add(U).wrapping_add(U)",
    "U * 0xffff_ffff_0000_0001 + U",
    "U + U + U",
    "U.wrapping_sub(U + (U >> 63))",
    "(I * I) as u128",
    "(I + I) as u128",
    "w.wrapping_add(U * U)",
    "w.wrapping_add(U << 64 | U)",
    "w.wrapping_sub(U)",
    "w.wrapping_mul(U << 64 | U)",
    "w.checked_mul(U).unwrap_or(!w)",
    "w.saturating_add(U * U)",
    "w / (U | 1)",
    "*black_box(&(U * U))",
    "product(#, #).wrapping_add(U * U)",
];

/// What becomes of such a number `t` and its halves.
const USES: &[&str] = &[
    "# = # ^ low >> 7; # = high;",
    "# = high ^ low >> 3;",
    "# = #.wrapping_sub(low); # = high;",
    "# = low; # = #.wrapping_add(high);",
    "# ^= low; w = t;",
    "# ^= u64::from((high as u32).wrapping_add(low as u32));",
    "# = (# as i64).checked_mul(high as i64).map_or(low, |it| it as u64);",
    "if low & 2 == 0 { # = black_box(high) } else { w ^= t }",
    "limbs[(low % 4) as usize] = high; # ^= limbs[(# % 4) as usize];",
    // Some of these comparisons are carries, and the others only look so.
    "let sum = low.wrapping_add(#); # = high.wrapping_add(u64::from(sum < #)); # ^= sum;",
    "let sum = low.wrapping_add(#); # = (sum >> 1).wrapping_add(u64::from(sum < low));",
    "let sum = high.wrapping_add(#); # = black_box(sum).wrapping_add(u64::from(sum < high));",
];

const HEAD: &str = "#![cfg_attr(target_family = \"wasm\", no_std)]
use core::hint::black_box;
#[cfg(target_family = \"wasm\")] #[panic_handler]
fn panic(_: &core::panic::PanicInfo) -> ! { core::arch::wasm32::unreachable() }
#[inline(never)] fn product(a: u64, b: u64) -> u128 { a as u128 * b as u128 }
";

struct Random(u64);

impl Random {
    fn word(&mut self) -> u64 {
        self.0 = self.0.wrapping_mul(0x5851_f42d_4c95_7f2d).wrapping_add(1);
        self.0.rotate_left(24)
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.word() as usize % all.len()]
    }

    fn statements(&mut self, counts: &[usize]) -> String {
        let mut text = String::new();
        for _ in 0..self.pick(counts) {
            let (wide, used) = (self.pick(WIDE), self.pick(USES));
            text += &format!(
                "let t = {wide}; let (low, high) = (t as u64, (t >> 64) as u64); {used}\n"
            );
        }
        let text = text
            .replace('U', "(# as u128)")
            .replace('I', "(# as i64 as i128)");
        let named = |it| {
            if it == '#' {
                self.pick(&['a', 'b', 'c'])
            } else {
                it
            }
        };
        text.chars().map(named).collect()
    }

    fn function(&mut self, index: usize) -> String {
        format!(
            "#[unsafe(no_mangle)] extern \"C\" fn f{index}(mut a: u64, mut b: u64, mut c: u64, rounds: u32) -> u64 {{
             let (mut w, mut limbs) = ((c as u128) << 64 | a as u128, [a, b, c, !a]);
             {} for _ in 0..rounds {{ {} }}
             a ^ b.rotate_left(1) ^ c.rotate_left(2) ^ w as u64 ^ (w >> 65) as u64 }}\n",
            self.statements(&[0, 1, 2]),
            self.statements(&[1, 1, 2, 4]),
        )
    }

    fn input(&mut self) -> (u64, u64, u64, u32) {
        let [a, b, c] = [(); 3].map(|()| {
            let any = self.word();
            self.pick(&[any, any, any, any, 0, 1, 1 << 63, u64::MAX])
        });
        (a, b, c, self.pick(&[0, 1, 2, 3, 8]))
    }
}

fn compile(source: &Path, out: &Path, flags: &str) {
    let mut rustc = Command::new("rustc");
    rustc.args(["--edition=2024", "-Awarnings", "-o"]);
    rustc.args([out, source]).args(flags.split(' '));
    assert!(rustc.status().unwrap().success());
}

#[test]
fn random_functions_with_carries_compute_what_they_compute_natively() {
    let mut random = Random(env::var("AUREOLE_SEED").map_or(1, |seed| seed.parse().unwrap()));
    let functions = Vec::from_iter((0..FUNCTIONS).map(|index| random.function(index)));
    let inputs = [(); 32].map(|()| random.input());
    let names = Vec::from_iter((0..FUNCTIONS).map(|index| format!("f{index}")));
    let main = format!(
        "#[cfg(unix)] fn main() {{ for f in [{}] {{
         println!(\"{{:?}}\", {inputs:?}.map(|(a, b, c, rounds)| f(a, b, c, rounds))) }} }}",
        names.join(",")
    );
    let folder = tempfile::tempdir().unwrap();
    let [source, native, guest] = ["f.rs", "f", "f.wasm"].map(|name| folder.path().join(name));
    fs::write(&source, [HEAD, &functions.concat(), &main].concat()).unwrap();
    compile(&source, &native, "-Copt-level=0");
    let expected = String::from_utf8(Command::new(native).output().unwrap().stdout).unwrap();
    assert_eq!(expected.lines().count(), FUNCTIONS);

    let engine = Engine::new(Config::new().wasm_wide_arithmetic(true)).unwrap();
    for (profile, is_for_browsers) in [
        ("-Copt-level=s -Coverflow-checks", false),
        ("-Copt-level=3", true),
    ] {
        let flags = format!(
            "--target=wasm32-unknown-unknown --crate-type=cdylib -Clto {WIDE_ARITHMETIC_FLAG} {profile}"
        );
        compile(&source, &guest, &flags);
        let mut module = fs::read(&guest).unwrap();
        assert!(has_wide_arithmetic(&module));
        if is_for_browsers {
            module = lower_wide_arithmetic(&module).unwrap();
        }
        let mut store = Store::new(&engine, ());
        let module = Module::new(&engine, module).unwrap();
        let instance = Instance::new(&mut store, &module, &[]).unwrap();
        for ((name, text), expected) in names.iter().zip(&functions).zip(expected.lines()) {
            let function = instance.get_typed_func::<_, u64>(&mut store, name).unwrap();
            let results = inputs.map(|input| function.call(&mut store, input).unwrap());
            assert_eq!(format!("{results:?}"), expected, "{profile}:\n{text}");
        }
    }
}
