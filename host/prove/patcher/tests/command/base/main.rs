//! Prints digests of the keys' contents, of the witnesses, and of the places that a circuit can look up.

mod circuit;

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use halo2_base::gates::circuit::{CircuitBuilderStage::Mock, builder::BaseCircuitBuilder};

fn show(what: &str, value: impl std::fmt::Debug) {
    let digest = BuildHasherDefault::<DefaultHasher>::default().hash_one(format!("{value:?}"));
    println!("{what} {digest}");
}

fn main() {
    for seed in [3, 9, 13, 100, 101, 600] {
        let mut builder = circuit::circuit(Mock, seed);
        show("layout", circuit::layout(&builder));
        show("second layout", circuit::layout(&builder));
        let public = builder.assigned_instances[0][0].cell.unwrap();
        {
            let places = &builder.core().copy_manager.lock().unwrap().assigned_advices;
            show("place", (places[&public], places.get(&public)));
            let map: &HashMap<_, _> = places;
            show("places", BTreeMap::from_iter(map));
        }
        show("layout after the map was read", circuit::layout(&builder));
        let mut pinned =
            BaseCircuitBuilder::prover(builder.config_params.clone(), builder.break_points());
        circuit::fill(&mut pinned, seed);
        for builder in [&mut builder, &mut pinned] {
            show(
                "witness",
                Vec::from_iter(builder.pool(0).threads.iter().map(|it| &it.advice)),
            );
        }
    }
}
