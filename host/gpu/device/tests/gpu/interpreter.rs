//! A device that runs the committed PTX on the processor, one thread after another.
//!
//! So the assembly, the compiler's output and the layout of the arguments are tested without a GPU. It refuses a stray
//! or misaligned address, and a word that two threads of a launch touch when one of them writes it.

mod code;
mod thread;

use std::{
    collections::{BTreeMap, HashMap},
    fmt,
    sync::Mutex,
};

use aureole_gpu::{BLOCK_THREADS, Driver, Emulated, Fault, Launch};

use self::code::Code;

pub(crate) struct Interpreter {
    ptx: String,
    /// The kernels that have run.
    parsed: Mutex<BTreeMap<&'static str, Code>>,
    /// The end of each allocation, by its start.
    live: Mutex<BTreeMap<usize, usize>>,
}

/// How a thread touches a word.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    Write,
    Count,
}

/// The memory of one launch.
struct Memory<'a> {
    argument: *const [u8],
    live: &'a BTreeMap<usize, usize>,
    /// For each word, its only thread so far, and how it was touched. Several kinds of access count as a write.
    touched: HashMap<usize, (Option<usize>, Access)>,
}

impl Interpreter {
    pub(crate) fn leaked() -> &'static Self {
        Self::of(String::from_utf8(aureole_gpu::ptx().unwrap()).unwrap())
    }

    fn of(ptx: String) -> &'static Self {
        let (parsed, live) = Default::default();
        Box::leak(Box::new(Self { ptx, parsed, live }))
    }

    pub(crate) fn launched(&self) -> Vec<&'static str> {
        self.parsed.lock().unwrap().keys().copied().collect()
    }
}

impl Memory<'_> {
    fn touch(
        &mut self,
        thread: usize,
        address: usize,
        bytes: usize,
        access: Access,
    ) -> Result<*mut u8, String> {
        let allocation = self.live.range(..=address).next_back();
        if allocation.is_none_or(|(_, end)| address + bytes > *end)
            || !address.is_multiple_of(bytes)
        {
            return Err("has a bad address".to_owned());
        }
        for word in (address..address + bytes).step_by(4) {
            let (only, earlier) = self.touched.entry(word).or_insert((Some(thread), access));
            only.take_if(|only| *only != thread);
            if *earlier != access {
                *earlier = Access::Write;
            }
            if only.is_none() && *earlier == Access::Write {
                return Err("races with another thread".to_owned());
            }
        }
        Ok(std::ptr::with_exposed_provenance_mut(address))
    }
}

// SAFETY: the emulated device has the memory, and each address of a kernel is checked.
unsafe impl Driver for Interpreter {
    fn name(&self) -> &str {
        "interpreter of PTX"
    }

    fn free_bytes(&self) -> Result<u64, Fault> {
        Emulated.free_bytes()
    }

    fn allocate(&self, bytes: usize) -> Result<usize, Fault> {
        let address = Emulated.allocate(bytes)?;
        self.live.lock().unwrap().insert(address, address + bytes);
        Ok(address)
    }

    unsafe fn free(&self, address: usize, bytes: usize) {
        self.live.lock().unwrap().remove(&address);
        unsafe { Emulated.free(address, bytes) };
    }

    unsafe fn clear(&self, address: usize, bytes: usize) -> Result<(), Fault> {
        unsafe { Emulated.clear(address, bytes) }
    }

    unsafe fn write(
        &self,
        address: usize,
        words: usize,
        fill: &mut dyn FnMut(&mut [u64]),
    ) -> Result<(), Fault> {
        unsafe { Emulated.write(address, words, fill) }
    }

    unsafe fn read(&self, address: usize, out: &mut [u8]) -> Result<(), Fault> {
        unsafe { Emulated.read(address, out) }
    }

    unsafe fn launch(&self, launch: &Launch<'_>) -> Result<(), Fault> {
        let (mut parsed, live) = (self.parsed.lock().unwrap(), self.live.lock().unwrap());
        let parse = || Code::parse(&self.ptx, launch.name, launch.argument.len());
        let code = parsed.entry(launch.name).or_insert_with(parse);
        let mut memory = Memory {
            argument: launch.argument,
            live: &live,
            touched: HashMap::new(),
        };
        (0..launch.threads.next_multiple_of(BLOCK_THREADS)).try_for_each(|number| {
            let failed = |what| Fault::Broken(format!("{}: thread {number} {what}", launch.name));
            thread::run(code, number, &mut memory).map_err(failed)
        })
    }
}

impl fmt::Debug for Interpreter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[test]
fn it_finds_faults_that_are_planted_in_the_ptx() {
    let ptx = &Interpreter::leaked().ptx;
    for (right, planted, found) in [
        ("madc.hi.cc.u32", "madc.hi.u32", "it computes wrong"),
        ("%tid.x;", "0;", "races with another thread"),
        ("+16]", "+4096]", "has a bad address"),
    ] {
        let device = aureole_gpu::Gpu::arithmetic(Interpreter::of(ptx.replace(right, planted)));
        let fault = aureole_gpu::self_test(device, 5).unwrap_err().to_string();
        assert!(fault.contains(found), "{planted}: {fault}");
    }
}
