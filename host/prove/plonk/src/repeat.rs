//! Goes on with a proof on the processor after a fault of the card, although the caller's transcript has a part of it.
//!
//! A card computes the processor's bytes. So with the same random values the second attempt repeats what the first has
//! written, and only the rest reaches the transcript.

use std::io;

use aureole_kernels::{
    Affine, Arithmetic, Curve, Wiped,
    device::{Card, Fault},
};

use crate::{Error, Randomness, Transcript};

/// Makes a whole proof with an arithmetic.
pub type Attempt<'a, C> =
    &'a mut dyn FnMut(Arithmetic, &mut dyn Transcript<C>, &mut dyn Randomness) -> Result<(), Error>;

/// What a transcript has taken or given.
enum Entry<C: Curve> {
    Point(Affine<C::Base>),
    Scalar(C::Scalar),
}

struct RepeatedTranscript<'a, C: Curve> {
    inner: &'a mut dyn Transcript<C>,
    entries: Vec<Entry<C>>,
    next: usize,
}

struct RepeatedRandomness<'a> {
    inner: &'a mut dyn Randomness,
    drawn: Vec<Wiped<u8>>,
    next: usize,
}

/// Proves with the card's arithmetic, and after a fault with the processor's.
///
/// # Errors
/// Those of the attempts, and [`Error::Transcript`] if the second does not repeat the first.
pub fn on_card_or_processor<C: Curve>(
    (card, arithmetic): (&dyn Card, Arithmetic),
    transcript: &mut dyn Transcript<C>,
    randomness: &mut dyn Randomness,
    attempt: Attempt<'_, C>,
) -> Result<(), Error> {
    let mut transcript = RepeatedTranscript {
        inner: transcript,
        entries: Vec::new(),
        next: 0,
    };
    let mut randomness = RepeatedRandomness {
        inner: randomness,
        drawn: Vec::new(),
        next: 0,
    };
    match Fault::catch(|| attempt(arithmetic, &mut transcript, &mut randomness)) {
        Ok(proved) => return proved,
        Err(fault) => card.after_fault(&fault),
    }
    (transcript.next, randomness.next) = (0, 0);
    attempt(Arithmetic::fastest(), &mut transcript, &mut randomness)
}

impl<C: Curve> RepeatedTranscript<'_, C> {
    fn put(
        &mut self,
        entry: Entry<C>,
        write: impl FnOnce(&mut dyn Transcript<C>) -> io::Result<()>,
    ) -> io::Result<()> {
        self.next += 1;
        match (self.entries.get(self.next - 1), entry) {
            (None, entry) => {
                self.entries.push(entry);
                write(self.inner)
            }
            (Some(Entry::Point(earlier)), Entry::Point(point)) if *earlier == point => Ok(()),
            (Some(Entry::Scalar(earlier)), Entry::Scalar(scalar)) if *earlier == scalar => Ok(()),
            // Going on would blind two witnesses with the same values.
            _ => Err(io::Error::other(
                "the GPU has failed, and its part of the proof cannot be repeated: prove again with a new transcript",
            )),
        }
    }
}

impl<C: Curve> Transcript<C> for RepeatedTranscript<'_, C> {
    fn common_point(&mut self, point: Affine<C::Base>) -> io::Result<()> {
        self.put(Entry::Point(point), |inner| inner.common_point(point))
    }

    fn common_scalar(&mut self, scalar: C::Scalar) -> io::Result<()> {
        self.put(Entry::Scalar(scalar), |inner| inner.common_scalar(scalar))
    }

    fn write_point(&mut self, point: Affine<C::Base>) -> io::Result<()> {
        self.put(Entry::Point(point), |inner| inner.write_point(point))
    }

    fn write_scalar(&mut self, scalar: C::Scalar) -> io::Result<()> {
        self.put(Entry::Scalar(scalar), |inner| inner.write_scalar(scalar))
    }

    fn challenge(&mut self) -> C::Scalar {
        self.next += 1;
        if let Some(Entry::Scalar(earlier)) = self.entries.get(self.next - 1) {
            return *earlier;
        }
        let drawn = self.inner.challenge();
        self.entries.push(Entry::Scalar(drawn));
        drawn
    }
}

impl Randomness for RepeatedRandomness<'_> {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), Error> {
        self.next += 1;
        match self
            .drawn
            .get(self.next - 1)
            .filter(|it| it.len() == bytes.len())
        {
            Some(earlier) => bytes.copy_from_slice(earlier),
            None => {
                self.inner.fill(bytes)?;
                self.drawn.push(Wiped(bytes.to_vec()));
            }
        }
        Ok(())
    }
}
