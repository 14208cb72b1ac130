//! The table of calls.

use anyhow::Context as _;
use aureole_member::Group;
use aureole_sdk::Fp;

use super::inputs::{Inputs, prove_votes};
use super::least::Circuit::{Liabilities, Member, Merkle};
use super::least::Step::{
    self, Bn254Hash, Circom, CircomWitness, Constraints, File, Hash, Key, Proof, Record, Request,
    Verification,
};
use super::user::Call::{self, Python, Rust, Shell, TypeScript};
use super::user::User;

// The rows that have a target.
pub(super) const TALLY: &str = "member-tally";
pub(super) const NPM_VERIFY: &str = "npm-verify";
pub(super) const ONE_CORE: &str = "prove-local-one-core";

pub(super) struct Row {
    pub(super) name: &'static str,
    pub(super) inputs: Inputs,
    /// The smaller of its two sizes.
    pub(super) small: u32,
    pub(super) call: Call,
    /// The steps that the work needs for each unit of the size, with their numbers.
    pub(super) each: &'static [(u32, Step)],
    /// The steps that it needs once.
    pub(super) once: &'static [Step],
}

pub(super) const ROWS: &[Row] = &[
    Row {
        name: "member-group",
        inputs: Inputs::Members,
        small: 500,
        call: Shell("aureole member group list.txt -o $new --question Q --option a --option b"),
        each: &[(1, Hash), (1, File)],
        once: &[],
    },
    Row {
        name: "member-vote",
        inputs: Inputs::Members,
        small: 500,
        call: Shell(
            "aureole member vote secret --ballot group/ballot.json --option yes --file $new",
        ),
        each: &[(1, Hash)],
        once: &[Proof(Member), Key(Member), Verification(Member)],
    },
    Row {
        name: TALLY,
        inputs: Inputs::Votes,
        small: 1,
        call: Shell(r#"aureole member tally votes --group group --scope 7 | grep "counted $n of""#),
        each: &[(1, Verification(Member))],
        once: &[Key(Member)],
    },
    Row {
        name: "verify",
        inputs: Inputs::Votes,
        small: 1,
        call: Shell("aureole verify votes/* --published group --expect scope=7"),
        each: &[(1, Verification(Member))],
        once: &[Key(Member)],
    },
    Row {
        name: "verify-on-node",
        inputs: Inputs::Proofs,
        small: 1,
        call: Shell("aureole verify proofs/* --on-node"),
        each: &[(1, Verification(Merkle))],
        once: &[Request],
    },
    Row {
        name: NPM_VERIFY,
        inputs: Inputs::Votes,
        small: 1,
        call: TypeScript(
            r#"import { verify } from "aureole-verify";
            const options = { published: read("group/published.json"), expect: { scope: 7 } };
            for (const number of numbers) {
                const { outcome } = await verify(read(`votes/${number}.json`), options);
                if (outcome !== "verified") throw new Error(outcome);
            }"#,
        ),
        each: &[(1, Verification(Member))],
        once: &[Key(Member)],
    },
    // A leaf of `merkle` takes two permutations, and there is one parent for each leaf.
    Row {
        name: "prove-local",
        inputs: Inputs::Leaves,
        small: 40,
        call: Shell(
            "aureole prove --local merkle --input input.json --params params.json --file $new",
        ),
        each: &[(3, Hash)],
        once: &[Proof(Merkle), Key(Merkle), Verification(Merkle)],
    },
    Row {
        name: ONE_CORE,
        inputs: Inputs::Leaves,
        small: 40,
        call: Shell(
            "taskset -c 0 aureole prove --local merkle --input input.json --params params.json",
        ),
        each: &[(3, Hash)],
        once: &[Proof(Merkle), Key(Merkle), Verification(Merkle)],
    },
    Row {
        name: "prove",
        inputs: Inputs::Leaves,
        small: 40,
        call: Shell("aureole prove merkle --input input.json --params params.json --file $new"),
        each: &[(3, Hash)],
        once: &[Proof(Merkle), Verification(Merkle)],
    },
    Row {
        name: "circuit-check",
        inputs: Inputs::Leaves,
        small: 40,
        call: Shell("aureole circuit check merkle --input input.json --params params.json"),
        each: &[(3, Hash)],
        once: &[Request],
    },
    Row {
        name: "typescript-prove",
        inputs: Inputs::Leaves,
        small: 40,
        call: TypeScript(
            r#"import { Aureole } from "aureole";
            await new Aureole().prove("merkle", JSON.parse(read("input.json")), { params: { depth: 32 } });"#,
        ),
        each: &[(3, Hash)],
        once: &[Proof(Merkle), Verification(Merkle)],
    },
    Row {
        name: "python-prove",
        inputs: Inputs::Leaves,
        small: 40,
        call: Python(
            r#"import aureole; aureole.Aureole().prove("merkle", json.load(open("input.json")), params={"depth": 32})"#,
        ),
        each: &[(3, Hash)],
        once: &[Proof(Merkle), Verification(Merkle)],
    },
    Row {
        name: "rust-batch",
        inputs: Inputs::None,
        small: 1,
        call: Rust(|user, size| prove_votes(user, size).map(drop)),
        each: &[(1, Proof(Member)), (1, Verification(Member))],
        once: &[],
    },
    Row {
        name: "liabilities-prove",
        inputs: Inputs::Accounts,
        small: 1,
        call: Shell("aureole liabilities prove accounts.csv -o $new"),
        each: &[(1, Proof(Liabilities)), (1, Verification(Liabilities))],
        once: &[],
    },
    Row {
        name: "list-by-label",
        inputs: Inputs::Labels,
        small: 10,
        call: Shell("aureole task list --label order=$n --all --output json"),
        each: &[(1, Record)],
        once: &[Request],
    },
    // A new name gives a new component, which is compiled again.
    Row {
        name: "circom-build",
        inputs: Inputs::Circom,
        small: 4,
        call: Shell("aureole plugin build squares.r1cs --name ${new##*/} -o $new.wasm"),
        each: &[],
        once: &[Circom],
    },
    Row {
        name: "circom-witness",
        inputs: Inputs::Circom,
        small: 4,
        call: Shell("aureole circuit check squares.wasm --input input.json"),
        each: &[],
        once: &[CircomWitness],
    },
    Row {
        name: "plugin-check",
        inputs: Inputs::Circom,
        small: 4,
        call: Shell("aureole plugin check squares.wasm"),
        each: &[],
        once: &[Constraints],
    },
    Row {
        name: "plugin-inspect",
        inputs: Inputs::Circom,
        small: 4,
        call: Shell("aureole plugin inspect squares.wasm"),
        each: &[],
        once: &[Constraints],
    },
    Row {
        name: "plugin-layout",
        inputs: Inputs::Circom,
        small: 4,
        call: Shell("aureole plugin layout squares.wasm"),
        each: &[],
        once: &[Constraints],
    },
    Row {
        name: "rust-tree",
        inputs: Inputs::None,
        small: 1000,
        call: Rust(rust_tree),
        each: &[(1, Hash)],
        once: &[],
    },
    Row {
        name: "typescript-hash",
        inputs: Inputs::None,
        small: 50,
        call: TypeScript(
            r#"import { poseidon } from "aureole/hashes";
            for (const number of numbers) poseidon([number, 0]);"#,
        ),
        each: &[(1, Hash)],
        once: &[],
    },
    Row {
        name: "python-hash",
        inputs: Inputs::None,
        small: 50,
        call: Python(
            r#"from aureole.hashes import *; [poseidon([number, 0]) for number in range(n)]"#,
        ),
        each: &[(1, Hash)],
        once: &[],
    },
    Row {
        name: "typescript-lean-tree",
        inputs: Inputs::None,
        small: 50,
        call: TypeScript(
            r#"import { LeanTree } from "aureole/hashes";
            new LeanTree(numbers, { depth: 13, field: "bn254" });"#,
        ),
        each: &[(1, Bn254Hash)],
        once: &[],
    },
    Row {
        name: "python-lean-tree",
        inputs: Inputs::None,
        small: 50,
        call: Python(
            r#"from aureole.hashes import *; LeanTree(range(n), depth=13, field="bn254")"#,
        ),
        each: &[(1, Bn254Hash)],
        once: &[],
    },
    Row {
        name: "typescript-merkle-tree",
        inputs: Inputs::None,
        small: 20,
        call: TypeScript(
            r#"import { MerkleTree, merkleLeaf, toElement } from "aureole/hashes";
            new MerkleTree(numbers.map((number) => merkleLeaf(toElement(number))), { depth: 11 });"#,
        ),
        each: &[(3, Hash)],
        once: &[],
    },
    Row {
        name: "python-merkle-tree",
        inputs: Inputs::None,
        small: 20,
        call: Python(
            r#"from aureole.hashes import *; MerkleTree(map(merkle_leaf, map(to_element, range(n))), depth=11)"#,
        ),
        each: &[(3, Hash)],
        once: &[],
    },
    // An account takes three hashes, and a parent two.
    Row {
        name: "typescript-sum-tree",
        inputs: Inputs::None,
        small: 10,
        call: TypeScript(
            r#"import { SumTree } from "aureole/hashes";
            const accounts = numbers.map((salt) => ({ account: `a${salt}`, balance: 9, salt }));
            new SumTree(accounts, { depth: 10, decimals: 2 });"#,
        ),
        each: &[(5, Hash)],
        once: &[],
    },
    Row {
        name: "python-sum-tree",
        inputs: Inputs::None,
        small: 10,
        call: Python(
            r#"from aureole.hashes import *; SumTree([dict(account=f"a{i}", balance=9, salt=i) for i in range(n)], depth=10, decimals=2)"#,
        ),
        each: &[(5, Hash)],
        once: &[],
    },
];

fn rust_tree(_: &User, leaves: u32) -> anyhow::Result<()> {
    let leaves = (0..u64::from(leaves)).map(Fp::from).collect();
    std::hint::black_box(Group::new(leaves).context("the tree has no leaves")?);
    Ok(())
}
