//! The plugin: JSON in, circuit out.

use std::fmt;

use aureole_sdk::{Decimal, ELEMENT_PATTERN, Fp, Plugin, Problem, PublicInput, field_element};
use ff::PrimeField as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::circuit::{LiabilitiesCircuit, Opening};
use crate::limits::{DECIMALS_MAX, DEPTH_DEFAULT, DEPTH_MAX, SUM_BITS};
use crate::tree::{Account, Node};

/// The plugin.
#[derive(Clone, Copy, Debug)]
pub struct Liabilities;

/// Which circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "Liabilities parameters")]
// The SDK's `Reading` has neither `text` nor `amount`.
#[schemars(extend("x-aureole" = {
    "claim": "The balance of {account} is {balance}, and it is counted in the total {total}.",
    "public_inputs": {
        "account": "text",
        "balance": "amount",
        "total": "amount",
        "decimals": "number",
        "root": "bytes",
    },
}))]
pub struct Params {
    /// Proofs are for all lists of up to 2^depth accounts.
    #[serde(default = "default_depth")]
    #[schemars(range(min = 1, max = 24))]
    pub depth: u32,
}

/// What one customer's proof is made from. `aureole liabilities prove` makes these from a list.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "Liabilities input")]
pub struct Input {
    /// The account's name, of 1 to 62 bytes; public.
    pub account: String,
    /// Its balance in the smallest unit, below 2^96; public.
    pub balance: Decimal,
    /// The decimal places of all amounts, such as 2 for cents; public.
    #[schemars(range(max = 28))]
    pub decimals: u32,
    /// A random field element that hides the leaf; private.
    #[schemars(regex(pattern = ELEMENT_PATTERN))]
    pub salt: String,
    /// The leaf's index; private.
    pub index: u32,
    /// The nodes beside the path, from the leaves up; private. Those that are left out are empty.
    #[schemars(length(max = 24))]
    pub siblings: Vec<Sibling>,
}

/// A node beside the path.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Sibling {
    /// Its hash.
    #[schemars(regex(pattern = ELEMENT_PATTERN))]
    pub hash: String,
    /// The sum of its balances, below 2^96.
    pub sum: Decimal,
}

impl Plugin for Liabilities {
    const NAME: &'static str = "liabilities";
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str =
        "Proves that an account's balance is counted in a published total.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[
        ("account", "the account's name, 31 bytes in each element"),
        ("balance", "its balance, in the smallest unit"),
        ("total", "the sum of all balances, in the smallest unit"),
        ("decimals", "the decimal places of both amounts"),
        ("root", "the root that the custodian publishes"),
    ];
    const EXAMPLES: &'static [&'static str] = &[include_str!("example.json")];

    type Params = Params;
    type Input = Input;
    type Circuit = LiabilitiesCircuit;

    fn default_params() -> Option<Params> {
        Some(Params {
            depth: DEPTH_DEFAULT,
        })
    }

    fn validate(params: &Params) -> Result<(), Problem> {
        let message = || format!("must be between 1 and {DEPTH_MAX}");
        let is_allowed = (1..=DEPTH_MAX).contains(&params.depth);
        is_allowed
            .then_some(())
            .ok_or_else(|| Problem::new("/depth", message()))
    }

    fn public_inputs(_params: &Params) -> Vec<PublicInput> {
        let single = ["balance", "total", "decimals", "root"].map(|it| PublicInput::new(it, 0, 1));
        [PublicInput::new("account", 0, 2)]
            .into_iter()
            .chain(single)
            .collect()
    }

    fn shape(params: &Params) -> LiabilitiesCircuit {
        LiabilitiesCircuit::new(params.depth)
    }

    fn assign(params: &Params, input: Input) -> Result<(LiabilitiesCircuit, Vec<Fp>), Problem> {
        let (depth, index, decimals) = (params.depth, input.index, input.decimals);
        let account = Account::new(&input.account).map_err(|it| Problem::new("/account", it))?;
        let balance = amount("/balance", input.balance)?;
        let salt = field_element("/salt", &input.salt)?;
        if decimals > DECIMALS_MAX {
            let message = format!("must be at most {DECIMALS_MAX}");
            return Err(Problem::new("/decimals", message));
        }
        if index >> depth != 0 {
            let message = format!("must be below 2^{depth}: a longer list needs a larger `depth`");
            return Err(Problem::new("/index", message));
        }
        if input.siblings.len() > depth as usize {
            let message = format!("must have at most {depth} nodes: give a larger `depth`");
            return Err(Problem::new("/siblings", message));
        }
        let mut siblings = vec![Node::default(); depth as usize];
        for (at, (node, given)) in siblings.iter_mut().zip(&input.siblings).enumerate() {
            node.hash = field_element(&format!("/siblings/{at}/hash"), &given.hash)?;
            node.sum = amount(&format!("/siblings/{at}/sum"), given.sum)?;
        }
        let top = Node::leaf(account, salt, balance).top(index, &siblings);
        let ([first, second], places) = (account.0, Fp::from(u64::from(decimals)));
        let public = vec![first, second, balance, top.sum, places, top.root(decimals)];
        let opening = Opening {
            salt,
            index,
            siblings,
        };
        Ok((LiabilitiesCircuit::with_opening(opening), public))
    }
}

aureole_sdk::export!(Liabilities);

// An input is private: the debug forms show none of it.
impl fmt::Debug for Input {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Input").finish_non_exhaustive()
    }
}

impl fmt::Debug for Sibling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sibling").finish_non_exhaustive()
    }
}

fn default_depth() -> u32 {
    DEPTH_DEFAULT
}

fn amount(place: &str, Decimal(amount): Decimal) -> Result<Fp, Problem> {
    match amount >> SUM_BITS {
        0 => Ok(Fp::from_u128(amount)),
        _ => Err(Problem::new(place, format!("must be below 2^{SUM_BITS}"))),
    }
}
