//! Reads values from a plugin's memory by the canonical ABI of the component model. No pointer or length is trusted.

use super::{Instance, PAGE};
use crate::{Error, Limits};

/// An instance during one call.
pub(super) struct Memory<'a> {
    instance: &'a mut dyn Instance,
    limits: &'a Limits,
    /// Bytes that were read. Lists may overlap, so the memory's size does not bound this.
    read: u64,
}

/// How a type lies in memory.
#[derive(Clone, Copy)]
pub(super) struct Layout {
    size: usize,
    pub(super) align: usize,
}

/// A type of the contract.
pub(super) trait Lift: Sized {
    const LAYOUT: Layout;

    /// Reads the value at the start of `bytes`, which are at least as many as its size.
    fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error>;

    fn lift_all(bytes: Vec<u8>, memory: &mut Memory<'_>) -> Result<Vec<Self>, Error> {
        #[expect(
            clippy::chunks_exact_to_as_chunks,
            reason = "the size depends on `Self`"
        )]
        let items = bytes.chunks_exact(Self::LAYOUT.size);
        items.map(|item| Self::lift(item, memory)).collect()
    }
}

/// Reads the next field of a record, and moves `at` behind it.
pub(super) fn field<T: Lift>(
    record: &[u8],
    at: &mut usize,
    memory: &mut Memory<'_>,
) -> Result<T, Error> {
    let start = at.next_multiple_of(T::LAYOUT.align);
    *at = start + T::LAYOUT.size;
    T::lift(&record[start..], memory)
}

pub(super) fn unknown_case() -> Error {
    violation("a variant has an unknown case")
}

fn violation(detail: &str) -> Error {
    Error::AbiViolation {
        detail: detail.to_owned(),
    }
}

impl<'a> Memory<'a> {
    pub(super) fn new(instance: &'a mut dyn Instance, limits: &'a Limits) -> Self {
        Self {
            instance,
            limits,
            read: 0,
        }
    }

    pub(super) fn call(&mut self, export: &str, arguments: &[u32]) -> Result<u32, Error> {
        let result = self.instance.call(export, arguments);
        let (asked, limit) = (self.bytes(), self.limits.memory_bytes);
        match asked > limit {
            true => Err(Error::MemoryLimit { asked, limit }),
            false => result,
        }
    }

    /// Gives the plugin a list of `T`, and returns the list's address and length.
    pub(super) fn put<T: Lift>(&mut self, bytes: &[u8]) -> Result<[u32; 2], Error> {
        let (size, align) = (bytes.len() as u32, T::LAYOUT.align as u32);
        let at = self.call("cabi_realloc", &[0, 0, align, size])?;
        self.check(at, size.into(), T::LAYOUT)?;
        self.instance.write(at, bytes);
        Ok([at, size / T::LAYOUT.size as u32])
    }

    /// The bytes of so many values of `T`.
    pub(super) fn get<T: Lift>(&mut self, at: u32, count: u32) -> Result<Vec<u8>, Error> {
        let (size, limit) = (
            u64::from(count) * T::LAYOUT.size as u64,
            self.limits.output_bytes,
        );
        self.check(at, size, T::LAYOUT)?;
        self.read += size;
        if self.read > limit {
            return Err(Error::OutputTooLarge { limit });
        }
        let mut bytes = vec![0; size as usize];
        self.instance.read(at, &mut bytes);
        Ok(bytes)
    }

    fn bytes(&self) -> u64 {
        u64::from(self.instance.pages()) * PAGE
    }

    fn check(&self, at: u32, size: u64, layout: Layout) -> Result<(), Error> {
        match u64::from(at) + size <= self.bytes() && (at as usize).is_multiple_of(layout.align) {
            true => Ok(()),
            false => Err(violation("a pointer is out of bounds or not aligned")),
        }
    }
}

impl Layout {
    pub(super) const fn record(mut fields: &[Self]) -> Self {
        let (mut size, mut align) = (0_usize, 1);
        while let [field, rest @ ..] = fields {
            size = size.next_multiple_of(field.align) + field.size;
            (align, fields) = (larger(align, field.align), rest);
        }
        Self {
            size: size.next_multiple_of(align),
            align,
        }
    }

    /// One byte names the case. Its payload follows at the variant's alignment.
    pub(super) const fn variant(mut payloads: &[Self]) -> Self {
        let (mut size, mut align) = (0, 1);
        while let [payload, rest @ ..] = payloads {
            size = larger(size, payload.size);
            (align, payloads) = (larger(align, payload.align), rest);
        }
        Self::record(&[u8::LAYOUT, Self { size, align }])
    }
}

const fn larger(a: usize, b: usize) -> usize {
    if a > b { a } else { b }
}

macro_rules! numbers {
    ($($number:ty),*) => {$(
        impl Lift for $number {
            const LAYOUT: Layout = Layout { size: size_of::<Self>(), align: size_of::<Self>() };

            fn lift(bytes: &[u8], _: &mut Memory<'_>) -> Result<Self, Error> {
                Ok(Self::from_le_bytes(std::array::from_fn(|at| bytes[at])))
            }
        }
    )*};
}

numbers!(u32, i32, u64);

macro_rules! tuple {
    ($($item:ident),*) => {
        impl<$($item: Lift),*> Lift for ($($item),*) {
            const LAYOUT: Layout = Layout::record(&[$($item::LAYOUT),*]);

            fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error> {
                let mut at = 0;
                Ok(($(field::<$item>(bytes, &mut at, memory)?),*))
            }
        }
    };
}

tuple!(A, B);
tuple!(A, B, C, D);

impl Lift for u8 {
    const LAYOUT: Layout = Layout { size: 1, align: 1 };

    fn lift(bytes: &[u8], _: &mut Memory<'_>) -> Result<Self, Error> {
        Ok(bytes[0])
    }

    fn lift_all(bytes: Vec<u8>, _: &mut Memory<'_>) -> Result<Vec<Self>, Error> {
        Ok(bytes)
    }
}

impl Lift for bool {
    const LAYOUT: Layout = u8::LAYOUT;

    fn lift(bytes: &[u8], _: &mut Memory<'_>) -> Result<Self, Error> {
        Ok(bytes[0] != 0)
    }
}

impl<T: Lift> Lift for Vec<T> {
    const LAYOUT: Layout = <(u32, u32)>::LAYOUT;

    fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error> {
        let (at, count) = Lift::lift(bytes, memory)?;
        T::lift_all(memory.get::<T>(at, count)?, memory)
    }
}

impl Lift for String {
    const LAYOUT: Layout = Vec::<u8>::LAYOUT;

    fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error> {
        Self::from_utf8(Lift::lift(bytes, memory)?).map_err(|_| violation("a string is not UTF-8"))
    }
}

impl<T: Lift> Lift for Option<T> {
    const LAYOUT: Layout = Layout::variant(&[T::LAYOUT]);

    fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error> {
        match bytes[0] {
            0 => Ok(None),
            1 => T::lift(&bytes[Self::LAYOUT.align..], memory).map(Some),
            _ => Err(unknown_case()),
        }
    }
}

impl<T: Lift, E: Lift> Lift for Result<T, E> {
    const LAYOUT: Layout = Layout::variant(&[T::LAYOUT, E::LAYOUT]);

    fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error> {
        match bytes[0] {
            0 => T::lift(&bytes[Self::LAYOUT.align..], memory).map(Ok),
            1 => E::lift(&bytes[Self::LAYOUT.align..], memory).map(Err),
            _ => Err(unknown_case()),
        }
    }
}
