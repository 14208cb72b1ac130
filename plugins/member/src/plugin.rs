//! The plugin: JSON in, circuit out.

use std::fmt;

use aureole_gadgets::Poseidon;
use aureole_sdk::{ELEMENT_PATTERN, Plugin, Problem, PublicInput, Reading, field_element, ir};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    circuit::{MemberCircuit, Opening},
    group::{MemberPath, commitment, group_root, nullifier},
    limits::{DEPTH_DEFAULT, DEPTH_MAX},
};

/// The plugin, over either field.
#[derive(Clone, Copy, Debug)]
pub struct Member;

/// Which circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "Member parameters")]
pub struct Params {
    /// Proofs are for all groups of up to 2^depth members.
    #[serde(default = "default_depth")]
    #[schemars(range(min = 1, max = 32))]
    pub depth: u32,
}

/// What one proof is made from.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "Member input")]
pub struct Input {
    /// The member's private secret, a random field element. `aureole member identity` makes one.
    #[schemars(regex(pattern = ELEMENT_PATTERN))]
    pub secret: String,
    /// The number of the vote or claim; public. A member has one nullifier in each scope.
    #[schemars(regex(pattern = ELEMENT_PATTERN))]
    pub scope: String,
    /// What the member says, such as the number of an option or an address to pay; public.
    #[schemars(regex(pattern = ELEMENT_PATTERN))]
    pub message: String,
    /// The member's place in the group. `aureole member group` writes it.
    pub path: MemberPath,
}

impl<F: Poseidon> Plugin<F> for Member {
    const NAME: &'static str = match F::FIELD {
        ir::Field::PallasBase => "member",
        _ => "member-evm",
    };
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str =
        "Proves that a member of a group sent a message, once in each scope.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[
        ("root", "root of the group"),
        ("last_index", "the number of members less 1"),
        (
            "nullifier",
            "the same in all proofs of one member in one scope",
        ),
        ("scope", "the number of the vote or claim"),
        ("message", "what the member says"),
    ];
    const CLAIM: Option<&'static str> = Some(
        "A member of the group with the root {root} and the last index {last_index} sent the \
         message {message} in the scope {scope}.",
    );
    const READINGS: &'static [(&'static str, Reading)] = &[
        ("root", Reading::Bytes),
        ("last_index", Reading::Number),
        ("nullifier", Reading::Bytes),
        ("scope", Reading::Number),
        ("message", Reading::Number),
    ];
    const EXAMPLES: &'static [&'static str] = match F::FIELD {
        ir::Field::PallasBase => &[include_str!("example.json")],
        _ => &[include_str!("example-evm.json")],
    };

    type Params = Params;
    type Input = Input;
    type Circuit = MemberCircuit<F>;

    fn default_params() -> Option<Params> {
        Some(Params {
            depth: DEPTH_DEFAULT,
        })
    }

    fn validate(params: &Params) -> Result<(), Problem> {
        match params.depth {
            1..=DEPTH_MAX => Ok(()),
            _ => Err(Problem::new(
                "/depth",
                format!("must be between 1 and {DEPTH_MAX}"),
            )),
        }
    }

    fn public_inputs(_params: &Params) -> Vec<PublicInput> {
        let names = ["root", "last_index", "nullifier", "scope", "message"];
        names.map(|name| PublicInput::new(name, 0, 1)).into()
    }

    fn shape(params: &Params) -> MemberCircuit<F> {
        MemberCircuit::new(params.depth)
    }

    fn assign(params: &Params, input: Input) -> Result<(MemberCircuit<F>, Vec<F>), Problem> {
        let secret: F = field_element("/secret", &input.secret)?;
        let scope = field_element("/scope", &input.scope)?;
        let message = field_element("/message", &input.message)?;
        let root: F = field_element("/path/root", &input.path.root)?;
        let (tree_root, siblings) = follow(&input.path, params.depth, commitment(secret))?;
        let (index, last) = (input.path.index, input.path.last_index);
        if root == tree_root {
            let message = "is the root of a bare tree, as in a group for version 0.1.5 of this plugin: prove with \
                           that version, or make the group with `aureole member group` or `MemberGroup`";
            return Err(Problem::new("/path/root", message));
        }
        if root != group_root(tree_root, last) {
            let message = "does not lead from this secret to the root: use the member's own path, from \
                           a group for the same kind of proof";
            return Err(Problem::new("/path", message));
        }
        let opening = Opening {
            secret,
            scope,
            message,
            index,
            last,
            siblings,
        };
        let public = vec![
            root,
            F::from(u64::from(last)),
            nullifier(scope, secret),
            scope,
            message,
        ];
        Ok((
            MemberCircuit::new(params.depth).with_opening(&opening),
            public,
        ))
    }
}

#[cfg(not(feature = "evm"))]
aureole_sdk::export!(Member);
#[cfg(feature = "evm")]
aureole_sdk::export!(Over<Member, aureole_sdk::bn254::Fr>);

impl Input {
    /// Whether the group was made for version 0.1.5 of the plugin, whose root was the tree's own.
    #[must_use]
    pub fn has_bare_root<F: Poseidon>(&self) -> bool {
        let roots = field_element("", &self.secret).and_then(|secret: F| {
            let (tree_root, _) = follow(&self.path, DEPTH_MAX, commitment(secret))?;
            Ok([tree_root, field_element("", &self.path.root)?])
        });
        roots.is_ok_and(|[tree_root, root]| tree_root == root)
    }
}

// An input is private: its debug form shows none of it.
impl fmt::Debug for Input {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Input").finish_non_exhaustive()
    }
}

fn default_depth() -> u32 {
    DEPTH_DEFAULT
}

/// Follows a path from a commitment, and returns the tree's root and a sibling for each height. The messages
/// do not depend on the member's index.
fn follow<F: Poseidon>(
    path: &MemberPath,
    depth: u32,
    commitment: F,
) -> Result<(F, Vec<F>), Problem> {
    if u64::from(path.last_index) >> depth != 0 {
        let message = format!("must be below 2^{depth}: a larger group needs a larger `depth`");
        return Err(Problem::new("/path/last_index", message));
    }
    if path.index > path.last_index {
        return Err(Problem::new("/path/index", "must not be above last_index"));
    }
    let wrong_count = || {
        let message = "must have one node for each height at which the path has a sibling";
        Problem::new("/path/siblings", message)
    };
    let mut given = path.siblings.iter().enumerate();
    let (mut node, mut siblings) = (commitment, vec![F::ZERO; depth as usize]);
    for (height, sibling) in siblings.iter_mut().enumerate() {
        let index = path.index >> height;
        if (index ^ 1) > (path.last_index >> height) {
            continue;
        }
        let (at, text) = given.next().ok_or_else(wrong_count)?;
        *sibling = field_element(&format!("/path/siblings/{at}"), text)?;
        node = F::poseidon(match index & 1 {
            0 => [node, *sibling],
            _ => [*sibling, node],
        });
    }
    if given.next().is_some() {
        return Err(wrong_count());
    }
    Ok((node, siblings))
}
