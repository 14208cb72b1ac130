//! The rounds of a proof, up to the opening argument.
//!
//! The domain has n = 2^k rows, the powers of omega. Rows below u are usable, products end in row u, and the rest is
//! random. Quoted titles are sections of "Proving system" in the halo2 book. Each challenge is drawn after the
//! commitments that it tests:
//!
//! | the transcript gets | and then gives |
//! |---|---|
//! | the instance, and each phase's advice | the circuit's challenges of that phase; at last theta |
//! | A' and S' of each lookup | beta, gamma |
//! | the products Z | for Midnight, tau |
//! | Midnight's trash columns, and a random polynomial | y |
//! | the pieces of the quotient | x |
//! | the evaluations at x and its rotations | the challenges of the opening argument |

use std::collections::BTreeMap;

use aureole_ir::{FieldElement, Phases};
use aureole_kernels::{Column, Field, Program, jobs, powers};

use crate::{
    Assignment, Error, Polynomial, Prover, ProvingKey, Randomness, Scalar, Scheme, Transcript,
    constraints::{BETA, CIRCUIT_CHALLENGES, GAMMA, TAU, THETA, Y},
    key::KeyColumns,
    lookup,
    openings::Polynomials,
    quotient,
};

/// Gets the challenges that were drawn after the first phase, and returns the columns of the second for each witness.
/// It is called once for a circuit with challenges or a second phase. Without a second phase its columns are ignored.
pub type SecondPhase<'a, F> =
    &'a mut dyn FnMut(&[FieldElement]) -> Result<Vec<Assignment<F>>, Error>;

/// Commits to the next phase. Takes each witness's advice columns of that phase, in their order and of 2^k rows.
/// Returns the challenges that follow the phase.
pub type CommitPhase<'a, F> = &'a mut dyn FnMut(Vec<Vec<Column<F>>>) -> Result<Vec<F>, Error>;

/// Computes the advice, and commits to each phase when that is complete. So one run of a circuit can span phases.
pub type Synthesis<'a, F> = &'a mut dyn FnMut(CommitPhase<'_, F>) -> Result<(), Error>;

/// A witness's polynomials as values on the domain, with their blinds, in the order of slots.
type Columns<F> = Vec<(Column<F>, F)>;

struct Rounds<'a, S: Scheme> {
    key: &'a ProvingKey<S>,
    of_key: &'a KeyColumns<'a, S>,
    prover: Prover<'a, S>,
    witnesses: Vec<Columns<Scalar<S>>>,
    /// The parameters of the key's programs, as far as they are drawn.
    challenges: Vec<Scalar<S>>,
}

impl<S: Scheme> ProvingKey<S> {
    /// Writes one proof of all witnesses, on the rayon pool that the call is made in. The transcript has hashed the
    /// verifying key. Witnesses are not checked: the proof of an unsatisfied one does not verify.
    ///
    /// # Errors
    /// [`Error::Lookup`], those of `second`, and failures of the randomness or the transcript.
    pub fn prove(
        &self,
        witnesses: Vec<Assignment<Scalar<S>>>,
        second: SecondPhase<'_, Scalar<S>>,
        transcript: &mut dyn Transcript<S::Curve>,
        randomness: &mut dyn Randomness,
    ) -> Result<(), Error> {
        let parts = witnesses.into_iter().map(|it| (it.advice, it.instance));
        let (mut first, instances): (Vec<_>, Vec<_>) = parts.unzip();
        let of_phase = |phase: u8, advice: Vec<Column<_>>| {
            let columns = advice.into_iter().enumerate();
            let columns = columns.filter(|(index, _)| self.phases.of_column(*index) == phase);
            columns.map(|(_, column)| column).collect()
        };
        let mut synthesis = |commit: CommitPhase<'_, Scalar<S>>| {
            let drawn = commit(first.drain(..).map(|advice| of_phase(0, advice)).collect())?;
            if self.phases != Phases::ONE {
                let drawn = drawn
                    .iter()
                    .map(|it| FieldElement::from_limbs(it.integer()));
                let witnesses = second(&drawn.collect::<Vec<_>>())?.into_iter();
                if self.phases.has_second() {
                    commit(witnesses.map(|it| of_phase(1, it.advice)).collect())?;
                }
            }
            Ok(())
        };
        self.prove_columns(&instances, &mut synthesis, transcript, randomness)
    }

    /// As [`ProvingKey::prove`], of columns. `instances` has each witness's instance columns: as many as the circuit
    /// has, and none longer than its usable rows.
    ///
    /// # Errors
    /// As [`ProvingKey::prove`]. [`Error::NoSecondPhase`] unless `synthesis` commits to all columns of each phase.
    pub fn prove_columns(
        &self,
        instances: &[Vec<Vec<Scalar<S>>>],
        synthesis: Synthesis<'_, Scalar<S>>,
        transcript: &mut dyn Transcript<S::Curve>,
        randomness: &mut dyn Randomness,
    ) -> Result<(), Error> {
        let columns = KeyColumns {
            key: self,
            borrowed: &[],
            checks_lookups: true,
        };
        columns.prove(instances, synthesis, transcript, randomness)
    }
}

impl<S: Scheme> KeyColumns<'_, S> {
    /// The rounds, in their order.
    pub(crate) fn prove(
        &self,
        instances: &[Vec<Vec<Scalar<S>>>],
        synthesis: Synthesis<'_, Scalar<S>>,
        transcript: &mut dyn Transcript<S::Curve>,
        randomness: &mut dyn Randomness,
    ) -> Result<(), Error> {
        let (key, masks) = (self.key, self.key.begin());
        let mut rounds = Rounds {
            key,
            of_key: self,
            prover: Prover {
                committer: key.committer(),
                transcript,
                randomness,
                masks,
            },
            witnesses: Vec::new(),
            challenges: vec![Field::ZERO; CIRCUIT_CHALLENGES + key.phases.challenges().len()],
        };
        rounds.take_instances(instances)?;
        let mut committed = 0;
        synthesis(&mut |advice| {
            rounds
                .commit_to_advice(committed, advice)
                .inspect(|_| committed += 1)
        })?;
        if committed != 1 + u8::from(key.phases.has_second()) {
            return Err(Error::NoSecondPhase);
        }
        rounds.commit_to_permuted_lookups()?;
        rounds.commit_to_products()?;
        if S::MIDNIGHT_ROUNDS {
            rounds.commit_to_trash()?;
        }
        rounds.commit_to_quotient_and_open()
    }

    /// Runs a program on the domain.
    fn run(
        &self,
        program: &Program<Scalar<S>>,
        witness: &Columns<Scalar<S>>,
        challenges: &[Scalar<S>],
    ) -> Vec<Column<Scalar<S>>> {
        let slots = &self.key.slots;
        let read = program.columns().iter().copied();
        let of_key: BTreeMap<_, _> = read
            .filter(|slot| *slot < slots.witness())
            .map(|slot| (slot, self.values(slot)))
            .collect();
        let column = |slot: usize| match slot.checked_sub(slots.witness()) {
            Some(own) => &witness[own].0,
            None => &*of_key[&slot],
        };
        program.run(&self.key.values(slots.x), challenges, column)
    }
}

impl<S: Scheme> Rounds<'_, S> {
    /// Hashes the instance columns. They are public, so they get no random rows. Advice is empty until its phase.
    fn take_instances(&mut self, instances: &[Vec<Vec<Scalar<S>>>]) -> Result<(), Error> {
        let (one, transcript) = (Scalar::<S>::ONE, &mut self.prover.transcript);
        let committed = self.key.queries.committed_instances;
        for instance in instances {
            let empty = |_| (Column::zeros(self.key.arithmetic(), 0), one);
            let mut columns: Columns<_> = self.key.slots.advice.clone().map(empty).collect();
            for (index, values) in instance.iter().enumerate() {
                let column =
                    Column::from_elements(self.key.arithmetic(), self.key.domain.rows(), values);
                if index < committed {
                    let commitment = self.prover.committer.values(&column, one);
                    transcript.common_point(commitment.affine().unwrap_or_default())?;
                }
                columns.push((column, one));
            }
            self.witnesses.push(columns);
        }
        // Midnight's verifier hashes the commitments of all witnesses before any value.
        for values in instances.iter().flat_map(|it| it.iter().skip(committed)) {
            if S::MIDNIGHT_ROUNDS {
                transcript.common_scalar((values.len() as u64).into())?;
            }
            values
                .iter()
                .try_for_each(|value| transcript.common_scalar(*value))?;
        }
        Ok(())
    }

    /// "Circuit commitments": makes a phase's advice random from row u on, and commits to it. A column has more
    /// random rows than the proof has evaluations of it. Returns the challenges that follow the phase.
    fn commit_to_advice(
        &mut self,
        phase: u8,
        advice: Vec<Vec<Column<Scalar<S>>>>,
    ) -> Result<Vec<Scalar<S>>, Error> {
        let (phases, usable) = (self.key.phases, self.key.shape.rows_usable as usize);
        let slots = self.key.slots.advice.clone();
        let slots: Vec<usize> = slots
            .filter(|slot| phases.of_column(slot - self.key.slots.witness()) == phase)
            .collect();
        if advice.len() != self.witnesses.len() || advice.iter().any(|it| it.len() != slots.len()) {
            return Err(Error::NoSecondPhase);
        }
        for (witness, columns) in advice.into_iter().enumerate() {
            for (slot, column) in slots.iter().zip(columns) {
                self.witnesses[witness][slot - self.key.slots.witness()].0 = column;
            }
            self.blind(witness, &slots, usable)?;
        }
        self.commit(&[slots])?;

        let mut drawn = Vec::new();
        for (index, _) in phases
            .challenges()
            .into_iter()
            .enumerate()
            .filter(|(_, after)| *after == phase)
        {
            drawn.push(self.draw(CIRCUIT_CHALLENGES + index));
        }
        Ok(drawn)
    }

    /// "Lookup argument": theta folds the inputs to A and the table to S. Their permutations A' and S' agree in
    /// row 0, and on the usable rows
    ///
    /// ```text
    /// (A'(X) - S'(X)) (A'(X) - A'(X / omega)) = 0
    /// ```
    ///
    /// So each input equals the entry beside it, or the input above it.
    fn commit_to_permuted_lookups(&mut self) -> Result<(), Error> {
        self.draw(THETA);
        let (key, usable) = (self.key, self.key.shape.rows_usable as usize);
        let is_strict = self.of_key.checks_lookups;
        self.extend_witnesses(&key.programs.lookups, |index, compressed| {
            let permuted = lookup::permuted(&compressed[0], &compressed[1], usable, is_strict);
            permuted.map(Vec::from).ok_or(Error::Lookup(index))
        })?;
        let slots: Vec<usize> = key.slots.permuted.clone().collect();
        for witness in 0..self.witnesses.len() {
            slots
                .chunks(2)
                .try_for_each(|pair| self.blind(witness, pair, usable))?;
        }
        self.commit(&[slots])
    }

    /// Commits to the running products of the permutation, and then to those of the lookups.
    ///
    /// ```text
    /// "Permutation argument": Z(omega X) / Z(X) = prod_i (v_i + beta delta^i X + gamma) / (v_i + beta sigma_i + gamma)
    /// "Lookup argument":      Z(omega X) / Z(X) = (A + beta) (S + gamma) / ((A' + beta) (S' + gamma))
    /// ```
    ///
    /// A product returns to one in row u if its numerators are a permutation of its denominators. The columns v_i
    /// come in sets of degree - 2, each with its own Z. Rows after u are random.
    fn commit_to_products(&mut self) -> Result<(), Error> {
        self.draw(BETA);
        self.draw(GAMMA);
        let (slots, last_row) = (&self.key.slots, self.key.shape.rows_usable as usize);
        self.extend_witnesses(&self.key.programs.products, |_, mut factors| {
            let numerators = factors.swap_remove(0);
            let mut product = numerators
                .divided(&factors[0])
                .ok_or(Error::ZeroDenominator)?;
            product.accumulate_product();
            Ok(vec![product])
        })?;
        // Each set of the permutation goes on from where the one before it ended.
        jobs::each(&mut self.witnesses, |witness| {
            for index in slots
                .permutation_products
                .clone()
                .skip(1)
                .map(|slot| slot - slots.witness())
            {
                let start = witness[index - 1].0.get(last_row);
                witness[index].0.scale(start, Field::ONE);
            }
        });
        let kinds = [&slots.permutation_products, &slots.lookup_products];
        let kinds = kinds.map(|products| Vec::from_iter(products.clone()));
        for products in &kinds {
            for witness in 0..self.witnesses.len() {
                for slot in products {
                    self.blind(witness, &[*slot], last_row + 1)?;
                }
            }
        }
        self.commit(&kinds)
    }

    /// The trash argument of `midnight-proofs` (its module `plonk::trash`): tau folds some constraints to C, and with
    /// their selector q and a further column T,
    ///
    /// ```text
    /// C(X) - (1 - q(X)) T(X) = 0
    /// ```
    ///
    /// So C is zero where q is one, and q does not add to C's degree. T equals C on all rows, also the random ones,
    /// and has no randomness of its own: the advice has one more random row for it.
    fn commit_to_trash(&mut self) -> Result<(), Error> {
        self.draw(TAU);
        self.extend_witnesses(&self.key.programs.trash, |_, compressed| Ok(compressed))?;
        self.commit(&[self.key.slots.trash.clone().collect()])
    }

    /// "Vanishing argument": the m constraints c_j hold on all rows if this is a polynomial:
    ///
    /// ```text
    /// h(X) = sum_j y^(m - 1 - j) c_j(X) / (X^n - 1) = sum_i X^(n i) h_i(X)
    /// ```
    ///
    /// The verifier computes h(x) from the evaluations. The mask is opened together with h, and hides h's value at the
    /// further point of the opening argument.
    fn commit_to_quotient_and_open(mut self) -> Result<(), Error> {
        let (key, committer) = (self.key, self.prover.committer);
        let (mask, blind) = (self.prover.mask()?, self.prover.blind()?);
        self.prover
            .write(mask.commitment + committer.monomial(0, Field::ZERO, blind))?;
        let mask = Polynomial {
            coefficients: mask.coefficients,
            blind,
        };

        self.draw(Y);
        let Self {
            of_key,
            mut prover,
            witnesses,
            challenges,
            ..
        } = self;
        let witnesses: Vec<Vec<_>> = jobs::map(witnesses, |columns| {
            let (values, blinds): (_, Vec<_>) = columns.into_iter().unzip();
            let polynomial = |(coefficients, blind)| Polynomial {
                coefficients,
                blind,
            };
            let all = key.domain.interpolate_all(values).into_iter();
            all.zip(blinds).map(polynomial).collect()
        });
        let mut pieces = quotient::pieces(of_key, &witnesses, &challenges)?;
        let mut piece_length = key.domain.rows();
        if S::MIDNIGHT_ROUNDS {
            pieces = quotient::blinded(&pieces, &prover.random(pieces.len() - 1)?);
            piece_length -= 1;
        }
        let pieces = pieces.into_iter().map(|coefficients| {
            Ok(Polynomial {
                coefficients,
                blind: prover.blind()?,
            })
        });
        let pieces: Vec<_> = pieces.collect::<Result<_, Error>>()?;
        for commitment in committer.all_coefficients(&pieces) {
            prover.write(commitment)?;
        }

        let x = prover.transcript.challenge();
        let weights = powers(x.power(piece_length));
        let quotient = Polynomial::combination(weights.zip(pieces.iter().map(Polynomial::parts)));
        jobs::each(pieces, drop);
        Polynomials {
            of_key,
            witnesses: &witnesses,
            quotient: &quotient,
            mask: &mask,
        }
        .open(&mut prover, x)?;
        jobs::each(
            witnesses.into_iter().flatten().chain([quotient, mask]),
            drop,
        );
        Ok(())
    }

    fn draw(&mut self, challenge: usize) -> Scalar<S> {
        self.challenges[challenge] = self.prover.transcript.challenge();
        self.challenges[challenge]
    }

    /// Runs each program on each witness, and appends the columns that `finish` makes of its outputs.
    fn extend_witnesses(
        &mut self,
        programs: &[Program<Scalar<S>>],
        finish: impl Fn(usize, Vec<Column<Scalar<S>>>) -> Result<Vec<Column<Scalar<S>>>, Error> + Sync,
    ) -> Result<(), Error> {
        let (of_key, challenges) = (self.of_key, &self.challenges);
        jobs::map(&mut self.witnesses, |witness| {
            let made: Result<Vec<_>, _> =
                jobs::map(programs.iter().enumerate(), |(index, program)| {
                    finish(index, of_key.run(program, witness, challenges))
                });
            witness.extend(
                made?
                    .into_iter()
                    .flatten()
                    .map(|column| (column, Field::ZERO)),
            );
            Ok(())
        })
    }

    /// Fills the columns with random values from a row on, and then draws the blinds of their commitments.
    fn blind(&mut self, witness: usize, slots: &[usize], from_row: usize) -> Result<(), Error> {
        let (columns, first) = (&mut self.witnesses[witness], self.key.slots.witness());
        for slot in slots {
            columns[slot - first].0.write(
                from_row,
                &self.prover.random(self.key.domain.rows() - from_row)?,
            );
        }
        for slot in slots {
            columns[slot - first].1 = self.prover.blind()?;
        }
        Ok(())
    }

    /// Writes the commitments to the columns of each kind, witness after witness.
    fn commit(&mut self, kinds: &[Vec<usize>]) -> Result<(), Error> {
        let (committer, first) = (self.prover.committer, self.key.slots.witness());
        let mut columns = Vec::new();
        for slots in kinds {
            for witness in &self.witnesses {
                columns.extend(slots.iter().map(|slot| {
                    let (values, blind) = &witness[slot - first];
                    (values, *blind, self.key.slots.has_runs(*slot))
                }));
            }
        }
        committer
            .all_values(&columns)
            .into_iter()
            .try_for_each(|commitment| self.prover.write(commitment))
    }
}
