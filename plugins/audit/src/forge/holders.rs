//! Decides which cells hold the input. A cell that is wrongly left free turns an honest witness for another input into
//! an alarm, so in doubt this holds more cells, or says that it does not know them.
//!
//! In this order, a part of the input is held by:
//! 1. the cells that the author names for it, or the public input that has its name and its values;
//! 2. the earliest cell that follows its number through all changes;
//! 3. the cells that hold [its digits](super::splits);
//! 4. if the plugin accepts no change: the only cell with its number that does not follow from other held cells, or
//!    else all cells with its number.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use aureole_ir::{ASSIGNED_TWICE, ColumnKind, FieldElement, Witness, parse_element};

use super::parts::{Digits, Part};
use super::survey::Survey;
use super::{Context, Document, Example, Undecided, Witnesses};
use crate::cells::{CONSTANT, Field};
use crate::effort::Effort;
use crate::report::without_numbers;
use crate::solver::Wide;

/// The cells whose names are asked for in one call. A sandbox's request has room for three times as many.
const NAMES_AT_ONCE: usize = 20_000;

/// The most cells whose names are asked for, unless `audit.toml` or circom names the input's. Each call lays the
/// circuit out again.
const NAMES_MAX: usize = 10 * NAMES_AT_ONCE;

/// A public number with at most so many bits may be a bound or a target. No hash is this small.
const TARGET_BITS: u32 = 128;

/// The classes by the author's names.
pub(super) type Names = BTreeMap<String, Vec<usize>>;

#[derive(Clone, Default)]
pub(super) struct Holders {
    /// For each leaf, the class that has its number.
    pub(super) of_leaf: Vec<Option<usize>>,
    /// The classes that the plugin computes from the input, such as an index's bits or the path in a list of leaves.
    pub(super) parts: Vec<Part>,
    /// Classes that may hold a number that no other class is known to hold.
    pub(super) doubtful: Vec<usize>,
    /// The public classes that repeat a leaf, each with that leaf.
    pub(super) public: Vec<(usize, usize)>,
    /// For each leaf, whether public classes have its number or its digits.
    pub(super) is_public: Vec<bool>,
    /// The public classes that change with the input.
    pub(super) results: Vec<usize>,
    /// The public classes that do not change with the input, so that the verifier chooses them.
    pub(super) chosen: Vec<usize>,
    /// For each leaf, whether a name accounts for it.
    is_named: Vec<bool>,
    /// The parts whose cells are not known, in words.
    unknown: BTreeSet<String>,
}

// === impl Holders ===

impl Holders {
    /// Why the input cannot be held, if it cannot.
    pub(super) fn unknown(&self) -> Option<Undecided> {
        let parts = Vec::from_iter(self.unknown.iter().cloned());
        (!parts.is_empty()).then_some(Undecided::UnknownCells(parts))
    }

    pub(super) fn derived(&self) -> impl Iterator<Item = usize> {
        self.parts
            .iter()
            .flat_map(|part| part.classes.iter().copied())
    }

    /// The holders with these numbers, and the derived classes with their values in a witness.
    pub(super) fn certain<F: Field>(&self, numbers: &[Option<F>], values: &[F]) -> Vec<(usize, F)> {
        let direct = self
            .of_leaf
            .iter()
            .zip(numbers)
            .filter_map(|(class, number)| class.zip(*number));
        direct
            .chain(self.derived().map(|class| (class, values[class])))
            .collect()
    }

    /// The public inputs that the verifier knows for these numbers: those that repeat one, and those that it chooses.
    pub(super) fn verifiers<F: Field>(
        &self,
        numbers: &[Option<F>],
        values: &[F],
    ) -> Vec<(usize, F)> {
        let repeating = BTreeSet::from_iter(self.public.iter().map(|public| public.0));
        let repeated = self
            .public
            .iter()
            .filter_map(|(class, leaf)| Some((*class, numbers[*leaf]?)));
        let chosen = self
            .chosen
            .iter()
            .filter(|class| !repeating.contains(class));
        repeated
            .chain(chosen.map(|class| (*class, values[*class])))
            .collect()
    }

    /// Records that a part's cells are not known. An entry of a list stands for the list.
    fn give_up(&mut self, pointer: &str) {
        let is_field = |step: &&str| step.parse::<usize>().is_err();
        let fields = Vec::from_iter(pointer.split('/').take_while(is_field));
        self.unknown.insert(match &*fields.join("/") {
            "" => "the input".to_owned(),
            part => format!("`{part}`"),
        });
    }
}

// === impl Context ===

impl<F: Field> Context<'_, F> {
    /// Surveys an input that has a witness, and finds its cells.
    pub(super) fn locate(
        &self,
        example: &Example,
        witness: &Witness,
        plugin: &mut dyn Witnesses,
        whole: &Effort,
    ) -> Result<(Survey<F>, Holders), Undecided> {
        // The survey must leave time for the answer.
        let (input, effort) = (&example.input, &whole.half());
        let mut survey = Survey::new(self, input, witness)?;
        let (mut holders, named) = self.named(&survey, self.names(input, plugin, whole)?);
        // A list that is filled up, or a field with a default, has cells for numbers that the example lacks.
        for (pointer, extended) in input.extensions.iter().filter(|it| !named.contains(&it.0)) {
            whole.check(0)?;
            let other = plugin.witness(extended).map_err(Undecided::Failed)?;
            // An impossible input stays so when it is extended.
            let counts = |it: &Witness| example.impossible.is_some() || self.accepts(it);
            if other.is_some_and(|it| it != *witness && counts(&it)) {
                holders.give_up(pointer);
            }
        }
        survey.first_round(self, plugin, effort)?;
        // An impossible example needs only the holders. Otherwise the changes are also the inputs that are searched.
        let is_settled = |(leaf, (classes, is_alone)): (usize, &(Rc<[usize]>, bool))| {
            let is_telling = *is_alone && (survey.varies[leaf] || survey.is_large(leaf));
            holders.is_named[leaf] || (is_telling && !classes.is_empty())
        };
        let is_done = example.impossible.is_some()
            && self.followers(&survey).iter().enumerate().all(is_settled);
        if !is_done {
            survey.second_round(self, plugin, effort)?;
        }
        self.infer(&survey, holders, whole)
            .map(|holders| (survey, holders))
    }

    /// The holders that names give, and the pointers that have names.
    fn named(&self, survey: &Survey<F>, names: &Names) -> (Holders, Vec<String>) {
        let leaves = &survey.input.leaves;
        let mut holders = Holders {
            of_leaf: vec![None; leaves.len()],
            is_named: vec![false; leaves.len()],
            is_public: vec![false; leaves.len()],
            ..Holders::default()
        };
        let mut parts = BTreeMap::<String, Vec<usize>>::new();
        for (name, classes) in names.iter().filter(|it| it.0.starts_with('/')) {
            parts.insert(name.clone(), classes.clone());
        }
        for (pointer, wanted) in self.forge.input_cells {
            let classes = parts.entry(pointer.clone()).or_default();
            for wanted in wanted {
                let fitting = names
                    .iter()
                    .filter(|it| it.0 == wanted || without_numbers(it.0) == *wanted);
                let before = classes.len();
                classes.extend(fitting.flat_map(|it| it.1));
                if classes.len() == before {
                    holders
                        .unknown
                        .insert(format!("`{pointer}` (no cell has the name `{wanted}`)"));
                }
            }
            classes.sort_unstable();
            classes.dedup();
        }
        let mut publics = BTreeMap::<String, Vec<usize>>::new();
        for (class, name) in &self.publics {
            publics.entry(format!("/{name}")).or_default().push(*class);
        }
        let mut named = Vec::new();
        let (publics, parts) = (
            publics.into_iter().map(|it| (it, false)),
            parts.into_iter().map(|it| (it, true)),
        );
        for ((pointer, classes), is_authors) in publics.chain(parts) {
            let part = Vec::from_iter((0..leaves.len()).filter(|it| leaves[*it].is_in(&pointer)));
            let values = classes
                .iter()
                .map(|&class| (class != CONSTANT).then_some(survey.own.values[class]));
            let is_direct = part
                .iter()
                .map(|it| survey.numbers[*it].map(Some))
                .eq(values.map(Some));
            if is_direct {
                part.iter()
                    .zip(classes)
                    .for_each(|(leaf, class)| holders.of_leaf[*leaf] = Some(class));
            } else if is_authors {
                holders.parts.push(Part::computed(part.clone(), classes));
                named.push(pointer);
            } else {
                continue;
            }
            part.iter().for_each(|it| holders.is_named[*it] = true);
        }
        (holders, named)
    }

    /// The classes by the names of their earliest cells, and of their public inputs.
    fn names(
        &self,
        input: &Document,
        plugin: &mut dyn Witnesses,
        effort: &Effort,
    ) -> Result<&Names, Undecided> {
        if let Some(names) = self.names.get() {
            return Ok(names);
        }
        let classes = self.cells.classes.iter().enumerate();
        let assigned =
            classes.filter(|(_, it)| it.cell.0.kind == ColumnKind::Advice && it.region.is_some());
        let assigned =
            Vec::from_iter(assigned.map(|(class, it)| (class, (it.cell.0.index, it.cell.1))));
        let mut names = Names::new();
        // The names of only some cells would leave the others of that name free.
        let are_wanted =
            assigned.len() <= NAMES_MAX || input.is_circom || !self.forge.input_cells.is_empty();
        for chunk in assigned.chunks(NAMES_AT_ONCE).filter(|_| are_wanted) {
            effort.check(0)?;
            let cells = Vec::from_iter(chunk.iter().map(|it| it.1));
            for (name, (class, _)) in plugin.cell_names(&cells).iter().zip(chunk) {
                let name = name.strip_suffix(ASSIGNED_TWICE).unwrap_or(name);
                // The line of source, or circom's template, follows in parentheses.
                let name = name
                    .rsplit_once(" (")
                    .filter(|it| it.1.contains(".rs:") || it.1.starts_with("template "))
                    .map_or(name, |it| it.0);
                names.entry(name.to_owned()).or_default().push(*class);
            }
        }
        for (class, name) in self.publics.iter().filter(|it| it.0 != CONSTANT) {
            names.entry((*name).to_owned()).or_default().push(*class);
        }
        Ok(self.names.get_or_init(|| names))
    }

    /// For each leaf the classes that have its number in every witness, and whether it alone has those numbers.
    fn followers(&self, survey: &Survey<F>) -> Vec<(Rc<[usize]>, bool)> {
        let of_classes = survey.sums();
        let mut of_leaves = survey.numbers.clone();
        for (weight, change, _) in survey.weighted() {
            for (leaf, value) in &change.values {
                let own = survey.numbers[*leaf].unwrap_or(F::ZERO);
                of_leaves[*leaf] = of_leaves[*leaf].map(|sum| sum + weight * (*value - own));
            }
        }
        let mut found = HashMap::<_, (Vec<usize>, usize)>::new();
        for sum in of_leaves.iter().flatten() {
            found.entry(sum.to_repr()).or_default().1 += 1;
        }
        for (class, sum) in of_classes.iter().enumerate().skip(1) {
            let of = &self.cells.classes[class];
            let is_assigned =
                of.region.is_some() || of.is_public || of.is_copied || !sum.is_zero_vartime();
            if let Some(found) = found.get_mut(&sum.to_repr()).filter(|_| is_assigned) {
                found.0.push(class);
            }
        }
        let found = HashMap::<_, _>::from_iter(
            found
                .into_iter()
                .map(|(sum, it)| (sum, (it.0.into(), it.1 == 1))),
        );
        let of_leaf = |sum: &Option<F>| sum.and_then(|it| found.get(&it.to_repr()).cloned());
        of_leaves
            .iter()
            .map(|it| of_leaf(it).unwrap_or_default())
            .collect()
    }

    /// Adds the holders that the survey shows.
    fn infer(
        &self,
        survey: &Survey<F>,
        mut holders: Holders,
        effort: &Effort,
    ) -> Result<Holders, Undecided> {
        let (followers, own) = (self.followers(survey), &survey.own.values);
        let is_public = |class: &usize| self.cells.classes[*class].is_public;
        let mut unsure = Vec::new();
        for (leaf, (classes, is_alone)) in followers.iter().enumerate() {
            let is_telling = *is_alone && (survey.varies[leaf] || survey.is_large(leaf));
            match classes.first() {
                _ if holders.is_named[leaf] => {}
                Some(first) if is_telling => holders.of_leaf[leaf] = Some(*first),
                // Such an input has a cell unless no constraint reads it.
                None if survey.input.is_direct && survey.numbers[leaf].is_some() => {}
                _ => unsure.push(leaf),
            }
            let repeating = classes
                .iter()
                .filter(|_| is_telling)
                .chain(&holders.of_leaf[leaf]);
            holders
                .public
                .extend(repeating.filter(|it| is_public(it)).map(|it| (*it, leaf)));
        }
        self.split_named(survey, &mut holders, effort)?;
        let splits = match survey.input.is_direct {
            true => Vec::new(),
            false => self.split_unnamed(survey, &holders, &unsure, effort)?,
        };
        let split = BTreeSet::from_iter(splits.iter().map(|part| part.leaves[0]));
        unsure.retain(|leaf| !split.contains(leaf));
        holders.parts.extend(splits);
        for part in &mut holders.parts {
            if part.digits != Digits::No {
                holders.is_public[part.leaves[0]] =
                    part.classes[..part.certain].iter().all(is_public);
            }
            part.add_dependencies(survey);
        }
        for leaf in &unsure {
            let is_surveyed = survey.is_exhausted[*leaf] || survey.input.is_direct;
            if followers[*leaf].0.is_empty() || !is_surveyed {
                holders.give_up(&survey.input.leaves[*leaf].pointer);
            }
        }
        if !holders.unknown.is_empty() {
            // More witnesses might have shown the cells.
            return match survey.is_hurried {
                true => Err(Undecided::Time),
                false => Ok(holders),
            };
        }
        let mut solver = self.solver(effort)?;
        let certain = holders.certain(&survey.numbers, own);
        if !solver.hold(&certain)? {
            // An impossible input has a conflict somewhere. Its other numbers still count.
            for held in certain {
                solver.hold(&[held])?;
            }
        }
        let (mut sources, mut doubtful) = (BTreeSet::new(), BTreeSet::new());
        for class in BTreeSet::from_iter(
            unsure
                .iter()
                .flat_map(|it| followers[*it].0.iter().copied()),
        ) {
            if solver.value(class) != Some(own[class]) {
                solver.hold(&[(class, own[class])])?;
                sources.insert(class);
            }
        }
        for leaf in unsure {
            let (classes, is_alone) = &followers[leaf];
            let free = Vec::from_iter(classes.iter().copied().filter(|it| sources.contains(it)));
            // Many cells hold 0 or 1.
            let is_telling = *is_alone && Wide::of(own[classes[0]]).bits() > 1;
            match (&*free, &**classes) {
                ([class], _) | (_, [class]) if is_telling => {
                    holders.of_leaf[leaf] = Some(*class);
                    holders
                        .public
                        .extend(is_public(class).then_some((*class, leaf)));
                }
                // A cell that follows from this input may be free for another one.
                _ => doubtful.extend(classes.iter().copied()),
            }
        }
        let derived = BTreeSet::from_iter(holders.derived());
        holders.doubtful.extend(doubtful.difference(&derived));
        for (_, leaf) in &holders.public {
            holders.is_public[*leaf] = true;
        }
        let words = self
            .forge
            .params
            .split(|it: char| !it.is_ascii_alphanumeric());
        let params = Vec::from_iter(words.filter_map(|it| parse_element(it).ok()));
        // A hash that never changed is a result, and a target such as 35 is the verifier's.
        let is_target = |it: F| {
            Wide::signed(it).0.bits() <= TARGET_BITS || params.contains(&FieldElement(it.to_repr()))
        };
        let inputs = holders.public.iter().map(|public| public.0);
        let inputs = BTreeSet::from_iter(inputs.chain(holders.doubtful.iter().copied()));
        for (class, _) in self.publics.iter().filter(|it| it.0 != CONSTANT) {
            // In circom, a public signal that is no input is an output, however seldom it changes.
            let is_output = survey.input.is_circom && !inputs.contains(class);
            if is_output
                || survey
                    .samples()
                    .any(|it| it.1.values[*class] != own[*class])
            {
                holders.results.push(*class);
            } else if !derived.contains(class)
                && (solver.value(*class).is_none() || is_target(own[*class]))
            {
                holders.chosen.push(*class);
            }
        }
        Ok(holders)
    }
}
