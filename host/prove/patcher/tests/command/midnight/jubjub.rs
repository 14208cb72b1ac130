//! Prints what each edited function of `midnight-circuits` returns, in two releases.

macro_rules! print_results {
    ($circuits:ident, $curves:ident) => {{
        use ff::Field as _;
        use group::Group as _;
        use rand_chacha::{ChaCha8Rng, rand_core::SeedableRng as _};
        use $circuits::ecc::curves::CircuitCurve as _;
        use $curves::{Fq, JubjubExtended as Point};

        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let (zero, one) = (Fq::ZERO, Fq::ONE);
        let mut points = vec![(zero, one), ((-one).sqrt().unwrap(), zero)];
        points.extend((0..18).map(|_| Point::random(&mut rng).double().coordinates().unwrap()));
        for (x, y) in points {
            // The last two are not on the curve. Upstream gives another point for them, or none, or it panics.
            for (x, y) in [(x, y), (-x, y), (x, -y), (x + one, y), (x, y + one)] {
                println!("{:?}", std::panic::catch_unwind(|| Point::from_xy(x, y)).ok());
            }
        }
        println!("{:?}", $circuits::parsing::spec_library());
    }};
}

fn main() {
    print_results!(circuits6, curves6);
    print_results!(circuits7, curves7);
}
