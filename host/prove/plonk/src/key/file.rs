//! A proving key as bytes: its commitments, its columns of values, and its columns of coefficients.
//!
//! Each list begins with its length; that of numbers counts units of 32 bytes.
//! Field elements are little-endian integers, whichever arithmetic computes with
//! them. The rest of a key is quick to make from its circuit. So are sigma's values, so their columns are empty.

use std::{
    io::{self, Read, Write},
    sync::Arc,
};

use aureole_ir::{CheckedCircuit, FieldElement};
use aureole_kernels::{Affine, Bases, Column, Coordinate, Integer};

use super::{KeyCommitments, ProvingKey, committed_columns};
use crate::{Budget, Generators, Scalar, Scheme, Selectors, permutation::Permutation};

/// Bytes of a field element, and of a list's length.
const ELEMENT: usize = 32;
const LENGTH: usize = 4;

/// Where the caller keeps one key's bytes. This crate opens no file.
pub trait KeyStore {
    /// Calls `parse` with the bytes that were saved, if they are there and undamaged.
    fn load(&self, parse: &mut dyn FnMut(&mut dyn Read) -> io::Result<()>);

    /// May keep the `bytes` bytes that `content` writes.
    fn save(&self, bytes: u64, content: &dyn Fn(&mut dyn Write) -> io::Result<()>);
}

impl KeyStore for Option<&dyn KeyStore> {
    fn load(&self, parse: &mut dyn FnMut(&mut dyn Read) -> io::Result<()>) {
        self.inspect(|store| store.load(parse));
    }

    fn save(&self, bytes: u64, content: &dyn Fn(&mut dyn Write) -> io::Result<()>) {
        self.inspect(|store| store.save(bytes, content));
    }
}

/// What the bytes contain.
struct Stored<S: Scheme> {
    commitments: KeyCommitments<S::Curve>,
    values: Vec<Column<Scalar<S>>>,
    coefficients: Vec<Column<Scalar<S>>>,
}

impl<S: Scheme> ProvingKey<S> {
    /// Reads the key from its file. Without a whole one, makes the key as [`ProvingKey::new`] does and writes it there.
    #[must_use]
    pub fn with_file(
        circuit: &CheckedCircuit,
        generators: Arc<Generators<S::Curve>>,
        table_budget: u64,
        file: impl KeyStore + Copy,
    ) -> (Self, KeyCommitments<S::Curve>) {
        Self::with_commitments(circuit, generators, table_budget, file, None)
    }

    /// As [`ProvingKey::with_file`]. Commitments that the caller knows spare most of the time for a new key.
    #[must_use]
    pub fn with_commitments(
        circuit: &CheckedCircuit,
        generators: Arc<Generators<S::Curve>>,
        table_budget: impl Into<Budget>,
        file: impl KeyStore + Copy,
        known: Option<KeyCommitments<S::Curve>>,
    ) -> (Self, KeyCommitments<S::Curve>) {
        let selectors = Selectors::new(circuit);
        let mut key = Self::without_columns(circuit, &selectors, generators, table_budget.into());
        key.permutation = Some(Permutation::new(circuit, &key.domain));
        let mut stored = None;
        file.load(&mut |from| key.read(from).map(|read| stored = Some(read)));
        let Some(stored) = stored else {
            let (values, commitments) = committed_columns(circuit, &selectors, &key, known);
            key.complete(values);
            file.save(key.written_bytes(&commitments), &|to| {
                key.write(&commitments, to)
            });
            return (key, commitments);
        };
        (key.values, key.coefficients) = (stored.values, stored.coefficients);
        (key, stored.commitments)
    }

    fn written_bytes(&self, commitments: &KeyCommitments<S::Curve>) -> u64 {
        let points = commitments.fixed.len() + commitments.permutation.len();
        let columns = self.values.iter().chain(&self.coefficients);
        let columns: usize = columns.map(|column| LENGTH + ELEMENT * column.rows()).sum();
        (4 * LENGTH + Bases::<S::Curve>::POINT_BYTES * points + columns) as u64
    }

    fn write(&self, commitments: &KeyCommitments<S::Curve>, to: &mut dyn Write) -> io::Result<()> {
        for points in [&commitments.fixed, &commitments.permutation] {
            // The point at infinity is written as two zeros.
            let points = points.iter().map(|point| point.unwrap_or_default());
            let mut words = Vec::new();
            for coordinate in points.flat_map(|Affine { x, y }| [x, y]) {
                words.extend_from_slice(coordinate.canonical().as_ref());
            }
            write_integers(to, words.as_chunks().0)?;
        }
        for columns in [&self.values, &self.coefficients] {
            to.write_all(&(columns.len() as u32).to_le_bytes())?;
            for column in columns {
                write_integers(to, &column.integers())?;
            }
        }
        Ok(())
    }

    fn read(&self, from: &mut dyn Read) -> io::Result<Stored<S>> {
        let commitments = KeyCommitments {
            fixed: read_points(from)?,
            permutation: read_points(from)?,
        };
        let mut bytes = Vec::new();
        let mut columns = || -> io::Result<Vec<_>> {
            let mut columns = Vec::new();
            for _ in 0..read_length(from)? {
                let elements = read_elements(from, &mut bytes)?;
                let rows = elements.len();
                let integer = |row: usize| FieldElement(elements[row]).to_limbs();
                columns.push(Column::from_integers(
                    self.arithmetic(),
                    rows,
                    rows,
                    integer,
                ));
            }
            Ok(columns)
        };
        Ok(Stored {
            commitments,
            values: columns()?,
            coefficients: columns()?,
        })
    }
}

fn write_integers(to: &mut dyn Write, integers: &[Integer]) -> io::Result<()> {
    to.write_all(&(integers.len() as u32).to_le_bytes())?;
    integers
        .as_flattened()
        .chunks(1 << 15)
        .try_for_each(|limbs| {
            to.write_all(Vec::from_iter(limbs.iter().map(|limb| limb.to_le_bytes())).as_flattened())
        })
}

fn read_length(from: &mut dyn Read) -> io::Result<usize> {
    let mut length = [0; LENGTH];
    from.read_exact(&mut length)?;
    Ok(u32::from_le_bytes(length) as usize)
}

/// Reads a list into the buffer, which grows only with the bytes that arrive.
fn read_elements<'a>(
    from: &mut dyn Read,
    buffer: &'a mut Vec<u8>,
) -> io::Result<&'a [[u8; ELEMENT]]> {
    let bytes = ELEMENT * read_length(from)?;
    buffer.clear();
    if Read::take(from, bytes as u64).read_to_end(buffer)? < bytes {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(buffer.as_chunks().0)
}

fn read_points<F: Coordinate>(from: &mut dyn Read) -> io::Result<Vec<Option<Affine<F>>>> {
    let mut buffer = Vec::new();
    let elements = read_elements(from, &mut buffer)?.iter();
    let words = Vec::from_iter(elements.flat_map(|bytes| FieldElement(*bytes).to_limbs()));
    let width = size_of::<F::Words>() / 8;
    let points = words.chunks_exact(2 * width).map(|pair| {
        let [x, y] = [pair, &pair[width..]].map(F::from_canonical);
        Some(Affine { x, y }).filter(|point| *point != Affine::default())
    });
    Ok(points.collect())
}
