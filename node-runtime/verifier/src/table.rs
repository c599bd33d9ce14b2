//! Multiples of one point, so that multiplying it takes one addition for each digit of the factor, and no doubling.

use curve25519_dalek::{EdwardsPoint, Scalar, traits::Identity};

/// A digit has `BITS` bits, at most 8, and a sign. Row i holds 1 to `COLUMNS` times 2^(BITS · i) times the point.
pub struct Table<const BITS: usize>(Vec<EdwardsPoint>);

impl<const BITS: usize> Table<BITS> {
    /// A scalar has 253 bits. One more takes the carry of the highest digit.
    const ROWS: usize = 254_usize.div_ceil(BITS);
    const COLUMNS: usize = 1 << (BITS - 1);

    pub fn of(point: EdwardsPoint) -> Self {
        let mut multiples = Vec::with_capacity(Self::ROWS * Self::COLUMNS);
        let mut unit = point;
        for _ in 0..Self::ROWS {
            let mut multiple = unit;
            multiples.push(multiple);
            for _ in 1..Self::COLUMNS {
                multiple += unit;
                multiples.push(multiple);
            }
            unit = multiple + multiple;
        }
        Self(multiples)
    }

    pub fn times(&self, factor: &Scalar) -> EdwardsPoint {
        let byte = |at: usize| usize::from(*factor.as_bytes().get(at).unwrap_or(&0));
        let radix = 1 << BITS;
        // The tables of many keys are larger than the processor's cache. Copied first, the multiples are fetched together, and not one for each addition.
        let mut terms = Vec::with_capacity(Self::ROWS);
        let mut carry = 0;
        #[expect(clippy::chunks_exact_to_as_chunks, reason = "`as_chunks` takes no size that depends on `BITS`")]
        for (row, multiples) in self.0.chunks_exact(Self::COLUMNS).enumerate() {
            let bit = row * BITS;
            let digit = ((byte(bit / 8) | byte(bit / 8 + 1) << 8) >> (bit % 8)) % radix + carry;
            // A large digit counts as digit − radix, and the next row adds the radix.
            carry = usize::from(digit > Self::COLUMNS);
            if carry == 0 && digit > 0 {
                terms.push((multiples[digit - 1], true));
            } else if carry == 1 && digit < radix {
                terms.push((multiples[radix - digit - 1], false));
            }
        }
        terms.iter().fold(EdwardsPoint::identity(), |sum, (term, adds)| if *adds { sum + term } else { sum - term })
    }
}
