//! Amounts as spreadsheets write them: `1,234.50`, `1.234,50 €`, `$1 234.5`. Nothing is rounded or guessed.
//!
//! A custodian's list and a recipient's expectation are both read here.

/// Separators of thousands that are never a decimal mark.
const SPACERS: [char; 6] = [' ', '\u{a0}', '\u{202f}', '\u{2009}', '\'', '’'];

/// Signs of currencies. Codes such as `EUR` are taken too.
const SIGNS: &str = "$€£¥₹₩₽₺₪₿";

/// Characters that mark a debt.
const NEGATIVE: [char; 5] = ['-', '−', '–', '(', ')'];

/// A decimal mark. The other one may separate thousands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// As in `1,234.50`.
    Point,
    /// As in `1.234,50`.
    Comma,
}

/// Why a text is not an amount. Each message completes a subject such as "the balance".
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Fault {
    /// There is no text.
    #[error("is empty")]
    Empty,
    /// It is below zero.
    #[error("is negative")]
    Negative,
    /// It has a positive exponent, and is not zero.
    #[error("has an exponent, so digits may be lost")]
    Exponent,
    /// It has no digits, or other words than a currency.
    #[error("is not a number")]
    NotANumber,
    /// Its value depends on the decimal mark, as that of `1,234` does.
    #[error("may have three decimal places or be in thousands")]
    Ambiguous,
    /// Its separators do not fit the decimal mark.
    #[error("has misplaced separators")]
    Separators,
    /// It has so many decimal places, which is more than the smallest unit has.
    #[error("has {0} decimal places")]
    Places(usize),
}

/// A cell's digits and separators, and the currency around them.
#[derive(Clone, Debug)]
pub struct Written<'a> {
    number: &'a str,
    /// The places by which a negative exponent moves the mark.
    shift: u8,
    /// A sign, a code such as `EUR`, or nothing.
    pub currency: String,
}

impl<'a> Written<'a> {
    /// Takes a cell apart.
    ///
    /// # Errors
    /// When it is not an amount with either decimal mark.
    pub fn new(cell: &'a str) -> Result<Self, Fault> {
        let is_number = |c: char| c.is_ascii_digit() || ".,".contains(c);
        let start = cell.find(is_number).unwrap_or(cell.len());
        let mut number = cell[start..].trim_end_matches(|c: char| !is_number(c));
        let around = cell[..start].trim_start_matches(['+', '\'']).chars();
        let around = around.chain(cell[start + number.len()..].chars());
        let mut currency: String = around.filter(|c| !c.is_whitespace()).collect();
        // Databases write zero as `0E-18` or `-0.00`.
        let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
        if mantissa.chars().all(|c| "0.,".contains(c)) && exponent.parse::<i32>().is_ok() {
            number = mantissa;
            currency.retain(|c| !NEGATIVE.contains(&c));
        }
        // Java and Python write a satoshi as `1E-8`.
        let shift = exponent
            .strip_prefix('-')
            .and_then(|it| it.parse::<u8>().ok());
        if shift.is_some() {
            number = mantissa;
        }
        let is_code = currency.len() >= 3 && currency.bytes().all(|c| c.is_ascii_uppercase());
        if cell.is_empty() {
            Err(Fault::Empty)
        } else if !number.contains(|c: char| c.is_ascii_digit()) {
            Err(Fault::NotANumber)
        } else if currency.contains(NEGATIVE) {
            Err(Fault::Negative)
        } else if number.contains(['e', 'E']) {
            Err(Fault::Exponent)
        } else if is_code || SIGNS.contains(&currency) {
            Ok(Self {
                number,
                shift: shift.unwrap_or(0),
                currency,
            })
        } else {
            Err(Fault::NotANumber)
        }
    }

    /// The one decimal mark with which the cell is a number, if there is just one.
    #[must_use]
    pub fn mark(&self) -> Option<Mark> {
        match [Mark::Point, Mark::Comma].map(|mark| self.digits(mark).is_some()) {
            [true, false] => Some(Mark::Point),
            [false, true] => Some(Mark::Comma),
            _ => None,
        }
    }

    /// The amount in units of 10^-decimals, as digits without leading zeros.
    ///
    /// # Errors
    /// [`Fault::Ambiguous`], [`Fault::Separators`] or [`Fault::Places`].
    pub fn units(&self, mark: Option<Mark>, decimals: u32) -> Result<String, Fault> {
        let (whole, fraction) = self.parts(mark)?;
        let width = decimals as usize;
        if fraction.len() > width {
            return Err(Fault::Places(fraction.len()));
        }
        let units = format!("{whole}{fraction:0<width$}");
        Ok(format!("{:0>1}", units.trim_start_matches('0')))
    }

    /// The decimal places that the amount needs.
    ///
    /// # Errors
    /// [`Fault::Ambiguous`] or [`Fault::Separators`].
    pub fn places(&self, mark: Option<Mark>) -> Result<usize, Fault> {
        Ok(self.parts(mark)?.1.len())
    }

    /// Whether it is written with decimal places, even if they are zeros.
    pub(crate) fn has_fraction(&self) -> bool {
        let digits = self.mark().and_then(|mark| self.digits(mark));
        self.shift > 0 || digits.is_some_and(|(_, fraction)| !fraction.is_empty())
    }

    /// The whole part, and the fraction without its last zeros.
    fn parts(&self, mark: Option<Mark>) -> Result<(String, String), Fault> {
        let mark = mark.or_else(|| self.mark());
        let marks = mark.map_or([Mark::Point, Mark::Comma], |mark| [mark; 2]);
        let (whole, fraction) = match marks.map(|mark| self.digits(mark)) {
            [Some(one), Some(other)] if one == other => one,
            [Some(_), Some(_)] => return Err(Fault::Ambiguous),
            _ => return Err(Fault::Separators),
        };
        let shift = usize::from(self.shift);
        let mut whole = format!("{whole:0>shift$}");
        let fraction = whole.split_off(whole.len() - shift) + fraction;
        Ok((whole, fraction.trim_end_matches('0').to_owned()))
    }

    /// The digits before and after the mark, if the separators of thousands stand where they may.
    fn digits(&self, mark: Mark) -> Option<(String, &'a str)> {
        let (mark, other) = match mark {
            Mark::Point => ('.', ','),
            Mark::Comma => (',', '.'),
        };
        let (whole, fraction) = self.number.split_once(mark).unwrap_or((self.number, ""));
        let groups = Vec::from_iter(whole.split(|c| c == other || SPACERS.contains(&c)));
        let is_grouped = match groups.as_slice() {
            // In India all groups but the last have two digits.
            [first, middle @ .., last] => {
                self.shift == 0
                    && (1..=3).contains(&first.len())
                    && !first.starts_with('0')
                    && middle.iter().all(|group| matches!(group.len(), 2 | 3))
                    && last.len() == 3
            }
            _ => true,
        };
        let whole = groups.concat();
        let are_digits = whole
            .bytes()
            .chain(fraction.bytes())
            .all(|c| c.is_ascii_digit());
        (is_grouped && are_digits).then_some((whole, fraction))
    }
}
