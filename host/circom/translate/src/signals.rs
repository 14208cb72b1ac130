//! Reads circom's `.sym` file, which has a line `label,wire,component,name` for each signal.
//!
//! The labels count the outputs, the public inputs and the private inputs of the main component first. A signal that
//! circom has optimised away has the wire -1.

use std::collections::BTreeMap;
use std::io::{self, BufRead, Read as _};

use aureole_circom_check::R1cs;
use aureole_circom_tables::{Input, Names, PublicSignal};
use aureole_ir::Limits;
use aureole_proof_file::{Comparisons, public_input_named, public_name, signal_summary};

/// Why a file is refused. Each text continues a sentence that begins with the file's name.
#[derive(Debug, thiserror::Error)]
pub enum SymError {
    /// The disk failed.
    #[error("cannot be read: {0}")]
    Read(#[from] io::Error),
    /// A line, counted from 1.
    #[error("has no `label,wire,component,main.name` in line {0}: make it with `circom --sym`")]
    Malformed(u64),
    /// A line, counted from 1.
    #[error(
        "is from another compilation than the R1CS, as line {0} shows: compile once with `--r1cs --wasm --sym`"
    )]
    OtherCompilation(u64),
    /// It ends before the last wire or input.
    #[error(
        "is cut short, or from another compilation than the R1CS: compile once with `--r1cs --wasm --sym`"
    )]
    Cut,
    /// One name would stand for two signals.
    #[error(
        "has the public signals `{}` and `{}`, which could both be called `{name}`: give each a new name with \
         --public-name SIGNAL=NAME", signals[0], signals[1]
    )]
    SameName {
        /// In circom's spelling.
        signals: [String; 2],
        /// The name of the public input.
        name: String,
    },
    /// An option names a signal that has no name of its own as a public input.
    #[error("has no public signal `{0}` that {1} could name")]
    NotPublic(String, &'static str),
}

/// What the plugin needs of the file.
pub(crate) struct Signals {
    pub(crate) names: Names,
    pub(crate) inputs: Vec<Input>,
    pub(crate) public: Vec<PublicSignal>,
    /// With the constant one, and with those that have no wire.
    pub(crate) count: u32,
}

struct Line<'a> {
    label: u64,
    wire: Option<usize>,
    /// The number of its template with its parameters.
    template: u32,
    /// Without `main.`.
    name: &'a str,
}

/// The inputs so far, and their positions by name.
#[derive(Default)]
struct Inputs {
    list: Vec<Input>,
    positions: BTreeMap<String, usize>,
    values: u32,
}

impl Signals {
    pub(crate) fn read(
        mut file: impl BufRead,
        r1cs: &R1cs,
        public_names: &BTreeMap<String, String>,
    ) -> Result<Self, SymError> {
        let last_public = u64::from(r1cs.public_signals());
        let last_input = last_public + u64::from(r1cs.private_inputs);
        let mut names = Names::default();
        let mut inputs = Inputs::default();
        let mut public: Vec<(String, u32)> = Vec::new();
        let mut next_wire = 1;
        let mut number = 0;
        let mut bytes = Vec::new();
        while (&mut file)
            .take(Names::LENGTH_MAX as u64)
            .read_until(b'\n', &mut bytes)?
            > 0
        {
            number += 1;
            let text = aureole_text::decode(&bytes).map_err(|_| SymError::Malformed(number))?;
            let line = Line::parse(&text).ok_or(SymError::Malformed(number))?;
            let expected_wire = (r1cs.labels.get(next_wire) == Some(&number)).then_some(next_wire);
            if line.label != number || line.wire != expected_wire {
                return Err(SymError::OtherCompilation(number));
            }
            if line.wire.is_some() {
                names.push(line.name, line.template);
                next_wire += 1;
            }
            if number <= last_public {
                let signal = line.name.split(['.', '[']).next().unwrap_or_default();
                match public.last_mut() {
                    Some((name, size)) if name == signal => *size += 1,
                    _ => public.push((signal.to_owned(), 1)),
                }
            }
            if number > r1cs.outputs.into() && number <= last_input {
                inputs.add(line.name).ok_or(SymError::Malformed(number))?;
            }
            bytes.clear();
        }
        if next_wire != r1cs.labels.len() || number < last_input {
            return Err(SymError::Cut);
        }
        Ok(Self {
            names,
            inputs: inputs.list,
            public: public_signals(public, public_names)?,
            count: number as u32 + 1,
        })
    }

    /// The declaration that each of these groups of public signals must be compared.
    pub(crate) fn comparisons(
        &self,
        groups: &[String],
        public_names: &BTreeMap<String, String>,
    ) -> Result<Comparisons, SymError> {
        let has_input = |name: &str| self.public.iter().any(|it| it.name == name);
        let name_of = |typed: &str| {
            let name = public_names.get(typed).cloned();
            let name = name.unwrap_or_else(|| public_input_named(typed, has_input));
            has_input(&name)
                .then_some(name)
                .ok_or_else(|| SymError::NotPublic(typed.to_owned(), "--compare"))
        };
        let mut compare = Comparisons::default();
        for group in groups {
            let names = group.split(',').map(str::trim).map(name_of);
            let names = names.collect::<Result<Vec<_>, _>>()?;
            compare.required.extend(names.iter().cloned());
            compare.together.extend((names.len() > 1).then_some(names));
        }
        Ok(compare)
    }
}

impl<'a> Line<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let mut fields = text.trim_ascii_end().split(',');
        let label = fields.next()?.parse().ok()?;
        let wire = match fields.next()? {
            "-1" => None,
            wire => Some(wire.parse().ok()?),
        };
        let template = fields.next()?.parse().ok()?;
        let name = fields.next()?.strip_prefix("main.")?;
        (name.is_ascii() && !name.is_empty()).then_some(Self {
            label,
            wire,
            template,
            name,
        })
    }
}

impl Inputs {
    /// Counts the value `steps[1].x` towards `steps` and `steps[1].x`. `None` if the name cannot follow the last one.
    fn add(&mut self, name: &str) -> Option<()> {
        let ends = name
            .match_indices('.')
            .map(|(dot, _)| dot)
            .chain([name.len()]);
        let mut start = 0;
        for end in ends {
            let bracket = name[start..end]
                .find('[')
                .map_or(end, |bracket| start + bracket);
            let indices = name[bracket..end].split_terminator(']');
            let length = |index: &str| index.strip_prefix('[')?.parse::<u32>().ok()?.checked_add(1);
            let position = *self
                .positions
                .entry(name[..bracket].to_owned())
                .or_insert_with_key(|key| {
                    self.list.push(Input {
                        name: key.clone(),
                        first: self.values,
                        size: 0,
                        dimensions: Vec::new(),
                        is_bus: end < name.len(),
                    });
                    self.list.len() - 1
                });
            let input = &mut self.list[position];
            if input.first + input.size != self.values {
                return None;
            }
            input.size += 1;
            // The last element has the highest indices.
            input.dimensions = indices.map(length).collect::<Option<_>>()?;
            start = end;
        }
        self.values += 1;
        Some(())
    }
}

/// Gives each signal a name that a public input may have. The last name takes all signals that have no room for one.
fn public_signals(
    mut signals: Vec<(String, u32)>,
    chosen: &BTreeMap<String, String>,
) -> Result<Vec<PublicSignal>, SymError> {
    let names_max = Limits::default().public_inputs_max as usize;
    let further = if signals.len() > names_max {
        signals.split_off(names_max - 1)
    } else {
        Vec::new()
    };
    if let Some(unknown) = chosen
        .keys()
        .find(|it| signals.iter().all(|(signal, _)| signal != *it))
    {
        return Err(SymError::NotPublic(unknown.clone(), "--public-name"));
    }
    let mut all = Vec::from_iter(signals.iter().map(|(signal, size)| {
        PublicSignal {
            name: chosen
                .get(signal)
                .cloned()
                .unwrap_or_else(|| public_name(signal)),
            summary: signal_summary(signal),
            size: *size,
        }
    }));
    if let Some((first, _)) = further.first() {
        all.push(PublicSignal {
            name: "further".to_owned(),
            summary: format!("The signal `{first}` and all after it."),
            size: further.iter().map(|(_, size)| size).sum(),
        });
    }
    // Verifiers take a signal's own spelling too, so that must not lead to another signal either.
    for (at, (signal, _)) in signals.iter().enumerate() {
        let own = [all[at].name.clone(), public_name(signal)];
        if let Some(other) =
            (0..all.len()).find(|&other| other != at && own.contains(&all[other].name))
        {
            return Err(SymError::SameName {
                signals: [
                    signal,
                    signals.get(other).map_or(&all[other].name, |it| &it.0),
                ]
                .map(String::clone),
                name: all[other].name.clone(),
            });
        }
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_and_no_signals_own_spelling_stands_for_two_signals() {
        for (signals, chosen, names) in [
            ("merkleRoot scope", "", Some("merkle_root scope")),
            ("N n", "", None),
            ("merkleRoot merkle_root", "", None),
            ("N n", "N=big_n", None),
            ("N n", "N=big_n n=small_n", Some("big_n small_n")),
            ("a b", "a=b b=a", None),
            ("a", "b=c", None),
        ] {
            let pairs = chosen.split(' ').filter_map(|pair| pair.split_once('='));
            let chosen = pairs
                .map(|(signal, name)| (signal.to_owned(), name.to_owned()))
                .collect();
            let named = public_signals(
                signals.split(' ').map(|it| (it.to_owned(), 1)).collect(),
                &chosen,
            );
            let named = named
                .ok()
                .map(|all| Vec::from_iter(all.into_iter().map(|it| it.name)).join(" "));
            assert_eq!(named.as_deref(), names, "{signals} with {chosen:?}");
        }
    }
}
