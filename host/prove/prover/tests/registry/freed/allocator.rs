//! An allocator that searches each freed block for one secret, in every form that a prover gives it.
#![allow(unsafe_code, reason = "an allocator handles raw memory")]

use std::{
    alloc::{GlobalAlloc, Layout, System},
    hint::black_box,
    slice,
    sync::{
        Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
    },
};

use aureole_kernels::{Arithmetic, Column, Curve, Field, Integer, Vesta};

/// It is below half of each field's prime, so a multiexponentiation does not negate it.
pub const SECRET: Integer = [
    0x5ec2_e7a1_9d03_44b7,
    0x81f6_0b2c_d95e_7a13,
    0xc47d_1e98_362a_f05b,
    0x0a3b_69e2_57c1_8d4f,
];

/// The byte strings that are searched for.
static FORMS: OnceLock<Vec<Vec<u8>>> = OnceLock::new();
static IS_SEARCHING: AtomicBool = AtomicBool::new(false);
static FOUND: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// The size of a block to watch for, and the address of the last such block that this thread got.
    static WATCHED: std::cell::Cell<(usize, *const u8)> = const { std::cell::Cell::new((0, std::ptr::null())) };
}

struct Searching;

#[global_allocator]
static ALLOCATOR: Searching = Searching;

// SAFETY: the system's allocator does the work. Blocks begin as zeros, so a block holds only what its owner wrote. The
// default `realloc` calls these two, so the block that a growing vector leaves behind is searched too.
unsafe impl GlobalAlloc for Searching {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let block = unsafe { System.alloc_zeroed(layout) };
        if WATCHED.get().0 == layout.size() {
            WATCHED.set((layout.size(), block));
        }
        block
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if let Some(forms) = FORMS.get().filter(|_| IS_SEARCHING.load(SeqCst)) {
            let bytes = unsafe { slice::from_raw_parts(black_box(block), layout.size()) };
            let has = |form: &Vec<u8>| bytes.windows(form.len()).step_by(4).any(|it| it == form);
            FOUND.fetch_add(forms.iter().any(has).into(), SeqCst);
        }
        unsafe { System.dealloc(block, layout) }
    }
}

fn bytes(integer: Integer) -> Vec<u8> {
    integer.map(u64::to_le_bytes).concat()
}

/// The secret as an element of a field, and in the first row of a column whose next seven rows are zero.
fn forms_in<F: Field>() -> [Vec<u8>; 2] {
    let size = 8 * Column::<F>::element_bytes(Arithmetic::fastest());
    // A column takes whole cache lines.
    WATCHED.set((size.next_multiple_of(64), std::ptr::null()));
    let column = Column::<F>::from_integers(Arithmetic::fastest(), 8, 1, |_| SECRET);
    let (_, block) = WATCHED.replace((0, std::ptr::null()));
    assert!(!block.is_null(), "a column has another size in memory");
    // SAFETY: the block is the column's, which is used below.
    let in_column = unsafe { slice::from_raw_parts(block, size) }.to_vec();
    [bytes(black_box(&column).get(0).montgomery()), in_column]
}

fn forms() -> Vec<Vec<u8>> {
    let mut forms = vec![bytes(SECRET)];
    forms.extend(forms_in::<<Vesta as Curve>::Scalar>());
    forms.extend(forms_in::<<aureole_kernels::Bn254 as Curve>::Scalar>());
    #[cfg(feature = "midnight")]
    forms.extend(forms_in::<<aureole_kernels::Bls12381 as Curve>::Scalar>());
    forms
}

/// Runs a test while no other one has the secret. The test gets a function that runs some work, and the result is the
/// number of blocks that were freed with the secret during that work.
pub fn blocks_with_secret(test: impl FnOnce(&dyn Fn(&mut dyn FnMut()))) -> usize {
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    IS_SEARCHING.store(false, SeqCst);
    FORMS.get_or_init(forms);
    FOUND.store(0, SeqCst);
    test(&|work| {
        IS_SEARCHING.store(true, SeqCst);
        work();
        IS_SEARCHING.store(false, SeqCst);
    });
    FOUND.load(SeqCst)
}

#[test]
fn the_search_finds_each_form_of_the_secret() {
    let found = blocks_with_secret(|search| {
        search(&mut || drop(black_box(FORMS.get().cloned())));
    });
    assert_eq!(found, FORMS.get().unwrap().len());
}
