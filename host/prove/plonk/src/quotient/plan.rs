//! Decides what a proof computes on which coset, and compiles the programs. Every plan gives the same quotient.
//!
//! Three things save work, and each takes some memory:
//!
//! - Each constraint of a satisfied witness vanishes on the domain by itself. So those of degree d have a quotient of
//!   their own, which d - 1 cosets determine.
//! - Several witnesses are evaluated together, and share all work that is linear in them.
//! - A long expression of a low degree is computed on a few cosets, and extrapolated to the others. That also helps a
//!   gate whose selector has a high degree.

use std::{collections::BTreeSet, ops::Range};

use aureole_ir::Shape;
use aureole_kernels::{Extrapolated, Node, Program, ProgramBuilder, ScalarField, jobs};

use crate::cost::Columns;

/// The most cells for sums of a low degree and extrapolated nodes. Further witnesses on a coset get as many again.
const CELLS: usize = 1 << 18;

/// Columns that a plan may add however long they are, up to the most rows that get a plan.
const COLUMNS_MIN: usize = 12;
const K_MAX: u32 = 17;

/// The most witnesses that are evaluated together. The registers of more leave the cache.
const GROUP_MAX: usize = 8;

/// The time of a butterfly, in multiplications.
const BUTTERFLY: f32 = 1.4;

/// A plan is made for each proof, so these bound its time and memory.
const DEGREE_MAX: u32 = 17;
const EXPRESSIONS_MAX: u32 = 1 << 14;

/// The weighted sum of some constraints.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Term {
    pub(crate) node: Node,
    /// Its [part](crate::parts::Parts), counted without the empty ones.
    pub(crate) part: usize,
    /// The cosets that determine its quotient.
    pub(crate) cosets: usize,
}

/// All constraints of one witness, combined by powers of y: the sum of the terms.
#[derive(Debug)]
pub(crate) struct Terms<F> {
    pub(crate) builder: ProgramBuilder<F>,
    pub(crate) list: Vec<Term>,
}

/// The programs of a quotient. They add to *outputs*: first the sums of constraints, then the extrapolated nodes.
#[derive(Debug)]
pub(crate) struct Plan<F> {
    /// Witnesses in one run. Their columns follow each other, and the extrapolated columns come after them. The weights
    /// of all but the last witness follow the challenges.
    pub(crate) group: usize,
    /// The cosets of each sum of constraints, ascending.
    pub(crate) sums: Vec<usize>,
    pub(crate) extrapolated: Vec<Extrapolated>,
    /// Each stage has the coset at which it ends, and a program for each part.
    stages: Vec<(usize, Vec<Program<F>>)>,
}

/// The memory that the plans of a circuit may add to a proof.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemoryAllowance {
    /// The most witnesses in a group.
    pub(crate) witnesses: usize,
    /// The most columns for sums of a low degree and for extrapolated nodes.
    pub(crate) columns: usize,
}

impl MemoryAllowance {
    /// `None` for a circuit whose proofs all follow the [plain plan](Terms::plain).
    pub(crate) fn of(shape: &Shape) -> Option<Self> {
        let (columns, of_witness) = (CELLS >> shape.k, Columns::of(shape).of_witness as usize);
        let is_small = shape.degree <= DEGREE_MAX && shape.expressions <= EXPRESSIONS_MAX;
        (shape.k <= K_MAX && is_small).then(|| Self {
            witnesses: (1 + 2 * columns / of_witness.max(1)).min(GROUP_MAX),
            columns: columns.max(COLUMNS_MIN),
        })
    }

    /// The size of groups that are as equal as they can be.
    fn group(self, witnesses: usize) -> usize {
        let witnesses = witnesses.max(1);
        witnesses.div_ceil(witnesses.div_ceil(self.witnesses))
    }
}

/// What a plan must know of a proof.
pub(crate) struct Job<'a> {
    pub(crate) allowance: MemoryAllowance,
    pub(crate) k: u32,
    pub(crate) witnesses: usize,
    /// The slots of a witness.
    pub(crate) own: Range<usize>,
    /// The number of challenges.
    pub(crate) challenges: usize,
    /// Whether a slot's values on the cosets are in a table.
    pub(crate) is_kept: &'a dyn Fn(usize) -> bool,
}

impl<F: ScalarField> Terms<F> {
    /// One witness after another, and all constraints on so many cosets.
    pub(crate) fn plain(self, cosets: usize) -> Plan<F> {
        self.compiled(1, vec![cosets], Vec::new(), 0)
    }

    /// The fastest plan that the estimates find.
    pub(crate) fn plan(&self, job: &Job<'_>) -> Plan<F> {
        let group = job.allowance.group(job.witnesses);
        let nodes = Vec::from_iter(self.list.iter().map(|term| term.node));
        let (builder, nodes, linear) = if group == 1 {
            (self.builder.clone(), nodes, Vec::new())
        } else {
            let weights = job.challenges..job.challenges + group - 1;
            let summed = self.builder.summed(&nodes, &job.own, weights);
            (summed.builder, summed.outputs, summed.sums)
        };
        let list = self.list.iter().zip(nodes);
        let terms = Self {
            builder,
            list: list.map(|(term, node)| Term { node, ..*term }).collect(),
        };

        let transform = BUTTERFLY * job.k as f32 / 2.0;
        let sums = terms.sums(job, transform, job.witnesses.div_ceil(group));
        let mut extrapolated = Vec::new();
        // An extrapolated node is computed by one program. With several groups, its values must add up.
        if terms.list.iter().all(|term| term.part == 0) {
            let candidates = (job.witnesses > group).then_some(&linear[..]);
            let (outputs, columns) = (terms.outputs(&sums), job.allowance.columns - added(&sums));
            extrapolated = (terms.builder).extrapolated(&outputs, candidates, transform, columns);
        }
        let first_extrapolated = job.own.start + group * job.own.len();
        terms.compiled(group, sums, extrapolated, first_extrapolated)
    }

    /// Starts with a sum for each degree. Then merges sums into the next higher one while that pays, or memory is
    /// short.
    fn sums(&self, job: &Job<'_>, transform: f32, groups: usize) -> Vec<usize> {
        let price = |sums: &[usize]| {
            let column = |slot| if (job.is_kept)(slot) { 0.0 } else { transform };
            let of_sum = |cosets: &usize| *cosets as f32 * (transform + 2.0 + *cosets as f32);
            groups as f32 * self.builder.price(&self.outputs(sums), column)
                + sums.iter().map(of_sum).sum::<f32>()
        };
        let all = BTreeSet::from_iter(self.list.iter().map(|term| term.cosets));
        let mut sums = Vec::from_iter(all);
        loop {
            let merged = (1..sums.len()).map(|next| [&sums[..next - 1], &sums[next..]].concat());
            let priced = merged.map(|sums| (price(&sums), sums));
            match priced.min_by(|a, b| a.0.total_cmp(&b.0)) {
                Some((lowest, merged))
                    if lowest <= price(&sums) || added(&sums) > job.allowance.columns =>
                {
                    sums = merged;
                }
                _ => return sums,
            }
        }
    }

    /// Each term with the cosets of its sum.
    fn outputs(&self, sums: &[usize]) -> Vec<(Node, usize)> {
        let output = |term: &Term| (term.node, sums[term.sum(sums)]);
        self.list.iter().map(output).collect()
    }

    fn compiled(
        mut self,
        group: usize,
        sums: Vec<usize>,
        extrapolated: Vec<Extrapolated>,
        first_extrapolated: usize,
    ) -> Plan<F> {
        let parts = self.list.last().map_or(0, |term| term.part + 1);
        let zeros = vec![self.builder.constant(F::ZERO); sums.len()];
        let mut by_part = vec![zeros; parts];
        for term in &self.list {
            let sum = &mut by_part[term.part][term.sum(&sums)];
            *sum = self.builder.add(*sum, term.node);
        }
        let mut plan = Plan {
            group,
            sums,
            extrapolated,
            stages: Vec::new(),
        };
        let stage = |end: usize| {
            let given = plan.given(end - 1);
            let given = Vec::from_iter(given.map(|(at, it)| (it.node, first_extrapolated + at)));
            let program = |sums: &Vec<Node>| {
                let node = |output: usize| match output.checked_sub(sums.len()) {
                    Some(index) => plan.extrapolated[index].node,
                    None => sums[output],
                };
                let outputs = Vec::from_iter(plan.outputs(end - 1).map(node));
                self.builder.compile_with(&outputs, &given)
            };
            (end, by_part.iter().map(program).collect())
        };
        plan.stages = jobs::map(BTreeSet::from_iter(plan.cosets_of_outputs()), stage);
        plan
    }
}

impl Term {
    /// The first of the sums that has enough cosets.
    fn sum(&self, sums: &[usize]) -> usize {
        sums.partition_point(|cosets| *cosets < self.cosets)
    }
}

/// The columns that all sums but the highest take.
fn added(sums: &[usize]) -> usize {
    sums.iter().rev().skip(1).map(|cosets| cosets + 1).sum()
}

impl<F> Plan<F> {
    /// For each output, the number of cosets on which it is computed.
    pub(crate) fn cosets_of_outputs(&self) -> impl Iterator<Item = usize> {
        let extrapolated = self.extrapolated.iter().map(|it| it.computed);
        self.sums.iter().copied().chain(extrapolated)
    }

    /// The outputs of the programs on a coset.
    pub(crate) fn outputs(&self, coset: usize) -> impl Iterator<Item = usize> {
        let all = self.cosets_of_outputs().enumerate();
        all.filter_map(move |(output, cosets)| (coset < cosets).then_some(output))
    }

    /// The extrapolated nodes that the programs on a coset read, with their numbers.
    fn given(&self, coset: usize) -> impl Iterator<Item = (usize, &Extrapolated)> {
        let all = self.extrapolated.iter().enumerate();
        all.filter(move |(_, it)| (it.computed..it.needed).contains(&coset))
    }

    /// The program of each part on a coset.
    pub(crate) fn programs(&self, coset: usize) -> &[Program<F>] {
        &self.stages[self.stages.partition_point(|(end, _)| *end <= coset)].1
    }
}
