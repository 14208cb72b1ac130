//! The types of the contract in `wit/`, with their fields and cases in its order. A released version never changes.
//!
//! Without wasmtime, the macros define these types. With it, they describe the types that it generates, and so the
//! compiler checks each name and type here against the contract.

use super::abi::{self, Lift, Memory};
use crate::Error;
#[cfg(feature = "sandbox")]
use crate::plugin::bindings::*;

pub(super) type Element = (u64, u64, u64, u64);

macro_rules! records {
    ($($name:ident { $($field:ident: $type:ty),* })*) => {$(
        #[cfg(not(feature = "sandbox"))]
        pub(crate) struct $name { $(pub(crate) $field: $type),* }

        impl Lift for $name {
            const LAYOUT: abi::Layout = abi::Layout::record(&[$(<$type>::LAYOUT),*]);

            fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error> {
                let mut at = 0;
                Ok(Self { $($field: abi::field::<$type>(bytes, &mut at, memory)?),* })
            }
        }
    )*};
}

macro_rules! variants {
    ($($name:ident { $($tag:literal $case:ident $(($type:ty))?),* })*) => {$(
        #[cfg(not(feature = "sandbox"))]
        pub(crate) enum $name { $($case $(($type))?),* }

        impl Lift for $name {
            const LAYOUT: abi::Layout = abi::Layout::variant(&[$($(<$type>::LAYOUT,)?)*]);

            fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error> {
                match u8::lift(bytes, memory)? {
                    $($tag => Ok(Self::$case $((<$type as Lift>::lift(&bytes[Self::LAYOUT.align..], memory)?))?),)*
                    _ => Err(abi::unknown_case()),
                }
            }
        }
    )*};
}

records! {
    Description {
        name: String, version: String, summary: String, backend: Backend, field: Field, params_schema: String,
        input_schema: String, default_params: Option<String>, public_inputs: Vec<PublicInputDescription>
    }
    PublicInputDescription { name: String, summary: String }
    PublicInput { name: String, column: u32, rows: u32 }
    Column { kind: ColumnKind, index: u32 }
    Query { column: u32, rotation: i32 }
    Constraint { name: String, expression: u32 }
    Gate { name: String, constraints: Vec<Constraint> }
    Lookup { inputs: Vec<u32>, table: Vec<u32> }
    ConstraintSystem {
        fixed_columns: u32, advice_columns: u32, instance_columns: u32, simple_selectors: Vec<bool>,
        advice_queries: Vec<Query>, instance_queries: Vec<Query>, fixed_queries: Vec<Query>,
        expressions: Vec<Expression>, gates: Vec<Gate>, lookups: Vec<Lookup>, permutation: Vec<Column>,
        constants: Vec<u32>, minimum_degree: Option<u32>
    }
    Fill { column: u32, from_row: u32, value: Element }
    Layout { fixed_fills: Vec<Fill>, fixed_cells: Vec<u8>, selector_rows: Vec<u8>, copies: Vec<u8> }
    Circuit { k: u32, constraint_system: ConstraintSystem, layout: Layout, public_inputs: Vec<PublicInput> }
    Region { name: String, columns: Vec<Column>, first_row: u32, rows: u32 }
    Annotations { regions: Vec<Region> }
    Witness { advice_rows: Vec<u32>, advice_values: Vec<u8>, denominators: Vec<u8>, public_inputs: Vec<u8> }
    WitProblem { path: String, message: String }
}

variants! {
    Backend { 0 Halo2Ipa }
    Field { 0 PallasBase }
    ColumnKind { 0 Advice, 1 Fixed, 2 Instance }
    Expression {
        0 Constant(Element), 1 Selector(u32), 2 Fixed(u32), 3 Advice(u32), 4 Instance(u32), 5 Negated(u32),
        6 Sum((u32, u32)), 7 Product((u32, u32)), 8 Scaled((u32, Element))
    }
    PluginError { 0 Params(WitProblem), 1 Input(WitProblem), 2 Internal(String) }
}

pub(crate) mod v0_2 {
    use super::*;
    #[cfg(feature = "sandbox")]
    use crate::plugin::bindings::v0_2::{
        Circuit, ConstraintSystem, Description, Expression, Lookup,
    };

    records! {
        Description {
            name: String, version: String, summary: String, backend: String, field: String, params_schema: String,
            input_schema: String, default_params: Option<String>, public_inputs: Vec<PublicInputDescription>
        }
        Lookup { inputs: Vec<u32>, table: Vec<u32> }
        ConstraintSystem {
            fixed_columns: u32, advice_phases: Vec<u8>, instance_columns: u32, challenge_phases: Vec<u8>,
            simple_selectors: Vec<bool>, combine_selectors: bool, advice_queries: Vec<Query>,
            instance_queries: Vec<Query>, fixed_queries: Vec<Query>, expressions: Vec<Expression>, gates: Vec<Gate>,
            lookups: Vec<Lookup>, permutation: Vec<Column>, constants: Vec<u32>, minimum_degree: Option<u32>
        }
        Circuit { k: u32, constraint_system: ConstraintSystem, layout: Layout, public_inputs: Vec<PublicInput> }
    }

    variants! {
        Expression {
            0 Constant(Element), 1 Selector(u32), 2 Fixed(u32), 3 Advice(u32), 4 Instance(u32), 5 Challenge(u32),
            6 Negated(u32), 7 Sum((u32, u32)), 8 Product((u32, u32)), 9 Scaled((u32, Element))
        }
    }
}

pub(crate) mod v0_3 {
    use super::*;
    use crate::answer::wit::v0_2::ConstraintSystem;
    #[cfg(feature = "sandbox")]
    use crate::plugin::bindings::v0_3::{Circuit, CircuitError, Copied};

    #[cfg(not(feature = "sandbox"))]
    pub(crate) struct Copied(pub(crate) Vec<u8>);

    impl Lift for Copied {
        const LAYOUT: abi::Layout = Vec::<u8>::LAYOUT;

        fn lift(bytes: &[u8], memory: &mut Memory<'_>) -> Result<Self, Error> {
            Lift::lift(bytes, memory).map(Self)
        }
    }

    records! {
        Circuit {
            k: u32, constraint_system: ConstraintSystem, public_inputs: Vec<PublicInput>,
            accumulator: Option<Vec<(u32, u32)>>, fixed_fills: Vec<Fill>, fixed_cells: Vec<Copied>,
            selector_rows: Vec<Copied>, copies: Vec<Copied>
        }
    }

    variants! {
        CircuitError { 0 Failed(PluginError), 1 Unsupported(String) }
    }
}
