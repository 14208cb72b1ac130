//! Tables, plans and arithmetics change no proof. The platform's tests compare whole proofs with those of stock halo2.
#![allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]

mod circuit;

use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    io,
    sync::{Arc, Barrier, OnceLock},
};

use aureole_kernels::{Affine, Arithmetic, Curve, Field, Jacobian, Vesta, jobs};

use self::circuit::{K, Sample};
use crate::{
    Budget, Error, Generators, PointSet, Prover, ProvingKey, Randomness, Scheme, Selectors,
    Transcript,
    constraints::{Constraints, Programs},
    quotient::{self, MemoryAllowance},
};

type F = <Vesta as Curve>::Scalar;
type Base = <Vesta as Curve>::Base;

/// Ends a proof after its evaluations.
struct Unopened;

impl Scheme for Unopened {
    type Curve = Vesta;

    const BLINDS_COMMITMENTS: bool = true;
    const OPENS_INSTANCE: bool = true;
    const OPENING_MASKS: usize = 0;

    fn open(_: &mut Prover<'_, Self>, _: &[PointSet<'_, F>]) -> Result<(), Error> {
        Ok(())
    }
}

/// A hash of all that it was given, which also serves as randomness with a fixed seed.
#[derive(Default)]
struct Digest(DefaultHasher);

impl Digest {
    fn next(&mut self) -> u64 {
        self.0.write_u8(0);
        self.0.finish()
    }
}

impl Transcript<Vesta> for Digest {
    fn common_point(&mut self, point: Affine<Base>) -> io::Result<()> {
        [point.x, point.y].map(Field::integer).hash(&mut self.0);
        Ok(())
    }

    fn common_scalar(&mut self, scalar: F) -> io::Result<()> {
        scalar.integer().hash(&mut self.0);
        Ok(())
    }

    fn write_point(&mut self, point: Affine<Base>) -> io::Result<()> {
        self.common_point(point)
    }

    fn write_scalar(&mut self, scalar: F) -> io::Result<()> {
        self.common_scalar(scalar)
    }

    fn challenge(&mut self) -> F {
        F::from(self.next()).power(5)
    }
}

impl Randomness for Digest {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), Error> {
        bytes.fill_with(|| self.next() as u8);
        Ok(())
    }
}

fn generators() -> Arc<Generators<Vesta>> {
    generators_in(Arithmetic::fastest())
}

fn generators_in(arithmetic: Arithmetic) -> Arc<Generators<Vesta>> {
    let (x, y, mut dice) = (-Base::ONE, Base::from(2), Digest::default());
    let point = |_| Jacobian::from(Affine { x, y }).times(dice.challenge());
    let points = (0..(2 << K) + 2).map(point).map(|it| it.affine().unwrap());
    let points = Vec::from_iter(points);
    let (first, second) = points.split_at(points.len() / 2);
    Arc::new(Generators::new(arithmetic, first, second))
}

fn key(sample: &Sample, generators: Arc<Generators<Vesta>>, budget: u64) -> ProvingKey<Unopened> {
    let (budget, file) = (Budget::unshared(budget), None::<&dyn crate::KeyStore>);
    ProvingKey::with_commitments(&sample.circuit, generators, budget, file, None).0
}

/// The digest of a proof of so many different witnesses.
fn proof(key: &ProvingKey<Unopened>, sample: &Sample, witnesses: usize) -> u64 {
    let mut advice =
        Vec::from_iter((0..witnesses).map(|seed| sample.advice(key.arithmetic(), seed as u64)));
    let (mut transcript, mut randomness) = (Digest::default(), Digest::default());
    key.prove_columns(
        &vec![Vec::new(); witnesses],
        &mut |commit| commit(std::mem::take(&mut advice)).map(drop),
        &mut transcript,
        &mut randomness,
    )
    .unwrap();
    transcript.next()
}

fn on_threads<T: Send>(threads: usize, work: impl FnOnce() -> T + Send) -> T {
    let pool = rayon::ThreadPoolBuilder::new().num_threads(threads);
    pool.build().unwrap().install(work)
}

#[test]
fn every_plan_keeps_its_room_and_gives_the_proof_of_the_plain_plan() {
    let (sample, generators) = (Sample::new(), generators());
    let selectors = Selectors::new(&sample.circuit);
    let key_with = |allowance, budget| {
        let mut key = key(&sample, Arc::clone(&generators), budget);
        key.programs = Programs::new(&sample.circuit, &selectors, &key.slots, allowance);
        key
    };
    let plain = key_with(None, 0);
    let expected = [0, 1, 2, 3, 5, 7].map(|count| (count, proof(&plain, &sample, count)));
    let rooms = [(1, 0), (1, 99), (2, 99), (3, 8), (3, 99), (8, 99)];
    for ((witnesses, columns), threads) in rooms.into_iter().zip([1, 3].into_iter().cycle()) {
        let allowance = MemoryAllowance { witnesses, columns };
        let key = key_with(Some(allowance), 1 << 30);
        for (count, expected) in expected {
            let found = on_threads(threads, || proof(&key, &sample, count));
            assert_eq!(found, expected, "{count} witnesses in {allowance:?}");

            let Constraints::Planned(terms, _) = &key.programs.constraints else {
                unreachable!("the key has room");
            };
            let plan = quotient::plan(&key, terms, allowance, count);
            let taken: usize = plan.cosets_of_outputs().map(|cosets| cosets + 1).sum();
            assert!(taken <= columns + key.shape.degree as usize);
            // The sample does use each way to save work.
            if columns == 99 && plan.group > 1 {
                assert!(plan.sums.len() > 1 && !plan.extrapolated.is_empty());
            }
        }
    }
}

#[test]
fn a_key_whose_first_proofs_start_together_gets_all_its_tables() {
    let sample = Sample::new();
    let alone = key(&sample, generators(), 1 << 30);
    let [expected, _] = [(); 2].map(|()| proof(&alone, &sample, 1));
    let needed = alone.table_budget().used();
    assert!(needed > 0);

    let prove = |key: &ProvingKey<Unopened>| assert_eq!(proof(key, &sample, 1), expected);
    let [on_own_threads, in_one_pool] = [(); 2].map(|()| key(&sample, generators(), 2 * needed));
    let start = Barrier::new(8);
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| {
                start.wait();
                prove(&on_own_threads);
            });
        }
    });
    // Here the thread that makes the tables takes up other proofs of the key while it waits for its jobs.
    on_threads(4, || jobs::each(0..16, |_| prove(&in_one_pool)));
    for key in [on_own_threads, in_one_pool] {
        assert_eq!(key.table_budget().used(), needed);
        assert!(key.committer().generators().has_table());
    }
}

#[test]
fn keys_that_ask_together_share_one_table_of_their_generators() {
    let (generators, budget, start) = (generators(), Budget::unshared(1 << 30), Barrier::new(8));
    let ask = || {
        start.wait();
        generators.tables(&budget, false)
    };
    let all = std::thread::scope(|scope| {
        let asking = [(); 8].map(|()| scope.spawn(ask));
        asking.map(|thread| thread.join().unwrap())
    });
    assert!(all.iter().all(|tables| Arc::ptr_eq(tables, &all[0])));
}

/// A key's file, which must be written only once.
impl crate::KeyStore for &OnceLock<Vec<u8>> {
    fn load(&self, parse: &mut dyn FnMut(&mut dyn io::Read) -> io::Result<()>) {
        self.get().inspect(|bytes| parse(&mut &bytes[..]).unwrap());
    }

    fn save(&self, length: u64, content: &dyn Fn(&mut dyn io::Write) -> io::Result<()>) {
        let mut bytes = Vec::new();
        content(&mut bytes).unwrap();
        assert_eq!(bytes.len() as u64, length);
        self.set(bytes).unwrap();
    }
}

#[test]
fn every_arithmetic_stores_the_same_key_and_makes_the_same_proof_from_the_file() {
    let (sample, first_file) = (Sample::new(), OnceLock::new());
    let expected = proof(&key(&sample, generators(), 0), &sample, 2);
    for arithmetic in Arithmetic::all() {
        let (generators, own_file) = (generators_in(arithmetic), OnceLock::new());
        for file in [&first_file, &own_file, &own_file] {
            let (key, _) = ProvingKey::with_file(&sample.circuit, Arc::clone(&generators), 0, file);
            assert_eq!(proof(&key, &sample, 2), expected, "{arithmetic:?}");
        }
        assert!(own_file == first_file, "{arithmetic:?}");
    }
}
