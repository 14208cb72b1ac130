//! Finds the cells that hold the bits, bytes or limbs of a number of the input:
//!
//! ```text
//! index = 6, and no cell holds a 6
//! the prover chooses the cells `side 0` to `side 3`, which hold 0, 1, 1 and 0
//! so they are the bits of the index, and nothing tells whether the lowest or the highest comes first
//! ```
//!
//! Cells and digits are compared by their [sums](Survey::sums), so they must agree in every witness of the survey.

use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};

use aureole_ir::Witness;

use super::holders::{Holders, Names};
use super::natural::Natural;
use super::parts::{Digits, Part};
use super::survey::Survey;
use super::{Context, Undecided};
use crate::cells::Field;
use crate::effort::Effort;
use crate::report::without_numbers;
use crate::solver::Solver;

/// A number with more bits is seldom in a few cells by chance.
const TELLING_BITS: usize = 16;

/// The most bits that the digits of one number have room for: twice those of the longest number that is read.
const BITS_MAX: usize = 1 << 15;

/// A number of the input, in all witnesses of the survey.
struct Number<F> {
    own: Natural,
    /// Its other values, each with the weight of that witness.
    others: Vec<(F, Natural)>,
    /// The bits of the largest value, and at least 1.
    bits: usize,
}

/// The classes among which digits are looked for.
struct Pool<'a, F> {
    sums: &'a [F],
    by_sum: HashMap<[u8; 32], Vec<usize>>,
    /// For each way to group the classes, each class's next and previous one in its group.
    links: Vec<[HashMap<usize, usize>; 2]>,
}

/// Classes that agree with a number's digits, the lowest first.
struct Run {
    classes: Vec<usize>,
    width: usize,
    /// How many of them are certainly digits. The others are the zeros that follow.
    certain: usize,
}

/// What the search for all numbers shares.
struct Finder<'a, 'b, F> {
    survey: &'a Survey<F>,
    /// It holds no value, so that it shows the ranges.
    solver: &'a mut Solver<'b, F>,
    /// The classes that hold other parts of the input.
    taken: HashSet<usize>,
}

// === impl Number ===

impl<F: Field> Number<F> {
    fn new(survey: &Survey<F>, leaf: usize) -> Option<Self> {
        let own = survey.input.leaves[leaf].natural::<F>()?;
        let others = Vec::from_iter(survey.weighted().filter_map(|(weight, change, _)| {
            let changed = survey.changed(change).find(|changed| changed.0 == leaf)?;
            Some((weight, survey.input.leaves[leaf].natural_after(changed.1)?))
        }));
        let largest = others.iter().map(|other| other.1.bits()).max();
        let bits = own.bits().max(largest.unwrap_or(0)).max(1);
        Some(Self { own, others, bits })
    }

    /// The sum of a class that holds this digit.
    fn sum(&self, position: usize, width: usize) -> F {
        let own: F = self.own.digit(position, width);
        let changes = self.others.iter();
        changes.fold(own, |sum, (weight, other)| {
            sum + *weight * (other.digit::<F>(position, width) - own)
        })
    }
}

// === impl Pool ===

impl<'a, F: Field> Pool<'a, F> {
    /// `groups` gives a class's group for each way to group them.
    fn new<const N: usize>(
        classes: &[usize],
        sums: &'a [F],
        groups: impl Fn(usize) -> [(usize, usize); N],
    ) -> Self {
        let mut by_sum = HashMap::<_, Vec<usize>>::new();
        let mut links = vec![[HashMap::new(), HashMap::new()]; N];
        let mut latest = HashMap::new();
        for &class in classes {
            by_sum.entry(sums[class].to_repr()).or_default().push(class);
            for (way, group) in groups(class).into_iter().enumerate() {
                if let Some(previous) = latest.insert((way, group), class) {
                    links[way][0].insert(previous, class);
                    links[way][1].insert(class, previous);
                }
            }
        }
        Self {
            sums,
            by_sum,
            links,
        }
    }

    fn with_sum(&self, sum: F) -> impl Iterator<Item = usize> {
        let classes = self.by_sum.get(&sum.to_repr());
        classes.into_iter().flatten().copied()
    }

    /// Follows a group from the lowest digit's class. Returns the run if it is no coincidence.
    fn run(
        &self,
        number: &Number<F>,
        width: usize,
        first: usize,
        [ahead, behind]: [&HashMap<usize, usize>; 2],
        taken: &HashSet<usize>,
    ) -> Option<Run> {
        let mut classes = vec![first];
        let mut is_whole_group = !behind.contains_key(&first);
        let is_telling = !number.others.is_empty() || number.bits > TELLING_BITS;
        if !is_whole_group && !is_telling {
            return None;
        }
        let mut last = first;
        while classes.len() * width < BITS_MAX {
            let position = classes.len();
            let sum = number.sum(position, width);
            let is_unused = |class: &usize| {
                !taken.contains(class) && (width <= TELLING_BITS || !classes.contains(class))
            };
            let neighbour = ahead.get(&last).copied();
            let fitting = neighbour.filter(|class| self.sums[*class] == sum && is_unused(class));
            // The range check of a limb may stand between two limbs, and a wide limb is known by its value.
            let is_wide =
                || Natural::of::<F>(number.own.digit(position, width)).bits() > TELLING_BITS;
            is_whole_group &= fitting == neighbour;
            last = match fitting {
                Some(class) => class,
                None => match self.with_sum(sum).take_while(|_| is_wide()).find(is_unused) {
                    Some(class) => class,
                    None => break,
                },
            };
            classes.push(last);
        }
        let (needed, certain) = match is_whole_group {
            // A plugin may ignore the bits for which the circuit has no cells.
            true => (number.own.bits().div_ceil(width), classes.len()),
            false if is_telling => (number.bits.div_ceil(width), number.bits.div_ceil(width)),
            false => return None,
        };
        (classes.len() >= needed.max(2)).then_some(Run {
            classes,
            width,
            certain,
        })
    }
}

// === impl Finder ===

impl<F: Field> Finder<'_, '_, F> {
    /// The earliest split of a leaf's number into digits of at most so many bits.
    fn find(
        &mut self,
        pool: &Pool<'_, F>,
        leaf: usize,
        widest: impl Fn(&Number<F>) -> usize,
    ) -> Result<Option<Part>, Undecided> {
        self.solver.begin_question();
        let Some(number) = Number::new(self.survey, leaf) else {
            return Ok(None);
        };
        let mut runs = Vec::new();
        for width in 1..=widest(&number).min(F::CAPACITY as usize) {
            for first in pool.with_sum(number.sum(0, width)) {
                self.solver.spend(1)?;
                for [next, previous] in pool.links.iter().filter(|_| !self.taken.contains(&first)) {
                    for links in [[next, previous], [previous, next]] {
                        runs.extend(pool.run(&number, width, first, links, &self.taken));
                    }
                }
            }
        }
        let rank = |run: &Run| {
            let earliest = run.classes[..run.certain].iter().min().copied();
            (earliest, Reverse(run.certain), Reverse(run.classes.len()))
        };
        let best = runs.iter().map(rank).min();
        runs.retain(|run| Some(rank(run)) == best);
        runs.sort_by(|a, b| (a.width, &a.classes).cmp(&(b.width, &b.classes)));
        runs.dedup_by(|a, b| (a.width, &a.classes) == (b.width, &b.classes));
        // A 1 followed by zeros fits digits of any width, so the range check must tell.
        if runs.len() > 1 {
            let mut ranged = Vec::new();
            for run in &runs {
                if self.has_width(run.classes[0], run.width)? {
                    ranged.push(run.width);
                }
            }
            runs.retain(|run| ranged.is_empty() || ranged.contains(&run.width));
        }
        let is_unique = runs.len() == 1;
        Ok(runs.pop().map(|run| Part {
            leaves: vec![leaf],
            certain: run.certain,
            digits: match is_unique {
                true => Digits::Known { width: run.width },
                false => Digits::Ambiguous,
            },
            classes: run.classes,
        }))
    }

    /// Whether the circuit limits a class to exactly so many bits.
    fn has_width(&mut self, class: usize, width: usize) -> Result<bool, Undecided> {
        let power = F::from(2).pow_vartime([width as u64]);
        let mut allows = |value| {
            let holds = self.solver.hold(&[(class, value)]);
            self.solver.undo(0);
            holds
        };
        Ok(allows(power - F::ONE)? && !allows(power)?)
    }

    fn take(&mut self, part: &Part) {
        self.taken.extend(&part.classes[..part.certain]);
    }

    /// Ends each part's zeros before the digits of another number.
    fn shorten(&mut self, parts: &mut [Part]) {
        for part in parts {
            let zeros = part.classes[part.certain..].iter();
            let zeros = zeros.take_while(|class| self.taken.insert(**class)).count();
            part.classes.truncate(part.certain + zeros);
        }
    }
}

// === impl Context ===

impl<F: Field> Context<'_, F> {
    /// Divides each named part into its numbers' digits, if its classes hold nothing else.
    pub(super) fn split_named(
        &self,
        survey: &Survey<F>,
        holders: &mut Holders,
        effort: &Effort,
    ) -> Result<(), Undecided> {
        if holders.parts.is_empty() {
            return Ok(());
        }
        let sums = survey.sums();
        let mut finder = Finder {
            survey,
            solver: &mut self.solver(effort)?,
            taken: HashSet::new(),
        };
        for named in std::mem::take(&mut holders.parts) {
            let pool = Pool::new(&named.classes, &sums, |_| [(0, 0)]);
            let mut splits = Vec::new();
            finder.taken.clear();
            for leaf in &named.leaves {
                let Some(split) = finder.find(&pool, *leaf, |_| usize::MAX)? else {
                    break;
                };
                finder.take(&split);
                splits.push(split);
            }
            finder.shorten(&mut splits);
            match splits.len() == named.leaves.len() && finder.taken.len() == named.classes.len() {
                true => holders.parts.extend(splits),
                false => holders.parts.push(named),
            }
        }
        Ok(())
    }

    /// The splits of leaves that have no holder yet.
    pub(super) fn split_unnamed(
        &self,
        survey: &Survey<F>,
        holders: &Holders,
        leaves: &[usize],
        effort: &Effort,
    ) -> Result<Vec<Part>, Undecided> {
        if leaves.is_empty() {
            return Ok(Vec::new());
        }
        let held = holders.certain(&survey.numbers, &survey.own.values);
        let mut finder = Finder {
            survey,
            solver: &mut self.solver(effort)?,
            taken: held.iter().map(|held| held.0).collect(),
        };
        let used = self.used_classes(&finder);
        let chosen = self.chosen_by_prover(&mut finder, &held, &used)?;
        let sums = survey.sums();
        let groups = self.groups();
        let is_flag =
            |leaf: &&usize| [Some(F::ZERO), Some(F::ONE)].contains(&survey.numbers[**leaf]);
        let is_unchanged_flag = |leaf: &&usize| is_flag(leaf) && !survey.varies[**leaf];
        let flags = leaves.iter().filter(is_unchanged_flag).count();
        // A digit as wide as the number would be the number.
        let widest = |number: &Number<F>| (number.bits - 1).max(1);

        let pool = Pool::new(&chosen, &sums, &groups);
        let mut parts = Vec::new();
        let mut large = Vec::new();
        // A list of flags looks like bits.
        for leaf in leaves
            .iter()
            .filter(|leaf| flags == 1 || !is_unchanged_flag(leaf))
        {
            let Some(part) = finder.find(&pool, *leaf, widest)? else {
                let number = survey.input.leaves[*leaf].natural::<F>();
                large.extend(
                    number
                        .filter(|number| number.bits() > TELLING_BITS)
                        .map(|_| *leaf),
                );
                continue;
            };
            // Another cell with the whole number is the likelier holder, unless that is the 0 or 1 of many cells.
            let whole = survey.numbers[*leaf].filter(|_| !survey.varies[*leaf]);
            let mut rivals = whole.into_iter().flat_map(|number| pool.with_sum(number));
            let is_sure = match is_unchanged_flag(&leaf) {
                true => finder.has_width(part.classes[0], 1)?,
                false => rivals.all(|class| part.classes.contains(&class)),
            };
            if is_sure {
                finder.take(&part);
                parts.push(part);
            }
        }
        // The limbs of a claimed result, such as a signed message, follow from the other parts.
        if !large.is_empty() {
            let pool = Pool::new(&used, &sums, &groups);
            for leaf in large {
                let part = finder.find(&pool, leaf, widest)?;
                part.iter().for_each(|part| finder.take(part));
                parts.extend(part);
            }
        }
        finder.shorten(&mut parts);
        Ok(parts)
    }

    /// The classes that are neither padding nor known holders.
    fn used_classes(&self, finder: &Finder<'_, '_, F>) -> Vec<usize> {
        let model = finder.solver.model;
        let ranged = model.ranges.iter().map(|range| range.0);
        let ranged = HashSet::<_>::from_iter(ranged.chain(model.sets.iter().map(|set| set.0)));
        let is_used = |class: &usize| {
            !model.readers[*class].is_empty()
                || ranged.contains(class)
                || self.cells.classes[*class].is_public
                || finder.survey.own.values[*class] != F::ZERO
        };
        let classes = (1..model.classes).filter(is_used);
        classes
            .filter(|class| !finder.taken.contains(class))
            .collect()
    }

    /// The classes that do not follow from the earlier ones and the known part of the input.
    fn chosen_by_prover(
        &self,
        finder: &mut Finder<'_, '_, F>,
        held: &[(usize, F)],
        used: &[usize],
    ) -> Result<Vec<usize>, Undecided> {
        let own = &finder.survey.own.values;
        // A public result would decide the last digits, so it is held only when its turn comes.
        let mut order = Vec::from_iter(held.iter().map(|held| held.0).chain(used.iter().copied()));
        order.sort_by_key(|class| {
            match finder.taken.contains(class) && !self.cells.classes[*class].is_public {
                true => 0,
                false => *class,
            }
        });
        let mut chosen = Vec::new();
        for class in order {
            if finder.solver.value(class).is_none() {
                finder.solver.hold(&[(class, own[class])])?;
                chosen.extend((!finder.taken.contains(&class)).then_some(class));
            }
        }
        finder.solver.undo(0);
        Ok(chosen)
    }

    /// A class's groups: by its gadget and its name, by its gadget and its column, and all classes together.
    fn groups(&self) -> impl Fn(usize) -> [(usize, usize); 3] {
        let mut numbers = HashMap::new();
        let mut number = |name: String| {
            let next = numbers.len() + 1;
            *numbers.entry(name).or_insert(next)
        };
        let empty = Witness::default();
        let regions = 0..self.forge.annotations.regions.len() as u32;
        let gadgets = Vec::from_iter(
            regions.map(|region| number(self.forge.around(&empty).gadget(Some(region)))),
        );
        let mut names = vec![0; self.cells.classes.len()];
        for (name, classes) in self.names.get().into_iter().flat_map(Names::iter) {
            let name = number(without_numbers(name));
            classes.iter().for_each(|class| names[*class] = name);
        }
        move |class| {
            let of = &self.cells.classes[class];
            let gadget = of.region.map_or(0, |region| gadgets[region as usize]);
            [
                (gadget, names[class]),
                (gadget, of.cell.0.index as usize),
                (0, 0),
            ]
        }
    }
}
