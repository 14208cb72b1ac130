//! The Solidity file around a verifier's bytecode: an interface, and the public inputs by name.

use std::collections::BTreeSet;

use aureole_ir::PublicInput;

const TEMPLATE: &str = include_str!("verifier.sol.in");

/// Bytes of the bytecode in one literal.
const PART_BYTES: usize = 512;

const WARNING: &str =
    "/// FOR TESTS ONLY: the secret of these parameters was known, so proofs can be forged.\n";

/// Words that Solidity refuses as names, or has announced to refuse.
const KEYWORDS: &str = "abstract address after alias anonymous apply as assembly at auto bool break byte calldata \
    case catch constant constructor continue contract copyof days default define delete do else emit enum error \
    ether event external fallback false final for function gwei hex hours if immutable implements import in indexed \
    inline interface internal is layout leave let library macro mapping match memory minutes modifier mutable new \
    null of override partial payable pragma private promise public pure receive reference relocatable return \
    returns sealed seconds sizeof static storage string struct super supports switch this throw transient true try \
    type typedef typeof unchecked unicode using var view virtual weeks wei while years";

/// Types whose names may end in a size.
const SIZED: [&str; 5] = ["bytes", "fixed", "int", "ufixed", "uint"];

/// The facts that go into the file.
pub(super) struct SourceFile<'a> {
    pub(super) forgeable: bool,
    pub(super) key_digest: [u8; 32],
    /// Those of a checked circuit, so their names have only small letters, digits, `_` and `-`.
    pub(super) inputs: &'a [PublicInput],
    pub(super) witnesses: u32,
    pub(super) proof_bytes: u64,
    pub(super) bytecode: &'a [u8],
    pub(super) yul: &'a str,
}

// === impl SourceFile ===

impl SourceFile<'_> {
    pub(super) fn text(&self) -> String {
        let (prefix, warning) = match self.forgeable {
            true => ("Forgeable", WARNING),
            false => ("", ""),
        };
        // Solidity has no empty structs.
        let (members, named) = match self.inputs {
            [] => Default::default(),
            _ => (self.members(), self.named()),
        };
        let rows: u64 = self.inputs.iter().map(|input| u64::from(input.rows)).sum();
        let parts = self
            .bytecode
            .chunks(PART_BYTES)
            .map(hex::encode)
            .enumerate();
        let parts =
            parts.map(|(index, part)| format!("        if (i == {index}) return hex\"{part}\";\n"));
        TEMPLATE
            .replace("%PREFIX%", prefix)
            .replace("%WARNING%", warning)
            .replace("%STRUCT%", &members)
            .replace("%NAMED%", &named)
            .replace("%KEY_DIGEST%", &hex::encode(self.key_digest))
            .replace(
                "%PUBLIC_INPUTS%",
                &(rows * u64::from(self.witnesses)).to_string(),
            )
            .replace("%PROOF_BYTES%", &self.proof_bytes.to_string())
            .replace("%PART_COUNT%", &parts.len().to_string())
            .replace("%PARTS%", &String::from_iter(parts))
            .replace("%YUL%", self.yul)
    }

    /// The struct of the public inputs. Its encoding is the start of the calldata.
    fn members(&self) -> String {
        let mut inputs = Vec::from_iter(self.inputs);
        inputs.sort_by_key(|input| input.column);
        let (mut members, mut taken) = (String::new(), BTreeSet::new());
        for input in inputs {
            let mut name = input.name.replace('-', "_");
            while is_keyword(&name) || !taken.insert(name.clone()) {
                name.push('_');
            }
            members.push_str(&format!(
                "        uint256{} {name};\n",
                dimension(input.rows)
            ));
        }
        format!(
            "    /// The public inputs, in the order in which `verify` takes them.\n    \
             struct PublicInputs {{\n{members}    }}\n\n"
        )
    }

    fn named(&self) -> String {
        format!(
            "
    /// As `verify`, with the public inputs by name.
    function verifyNamed(PublicInputs{} calldata publicInputs, bytes memory proof) external view returns (bool) {{
        return accepts(bytes.concat(abi.encode(publicInputs), proof));
    }}
",
            dimension(self.witnesses)
        )
    }
}

fn dimension(length: u32) -> String {
    match length {
        1 => String::new(),
        _ => format!("[{length}]"),
    }
}

fn is_keyword(name: &str) -> bool {
    let stem = name.trim_end_matches(|last: char| last.is_ascii_digit() || last == 'x');
    SIZED.contains(&stem) || KEYWORDS.split(' ').any(|word| word == name)
}
