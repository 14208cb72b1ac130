//! The carry chains as PTX, for eight words. `ptxas` fuses each pair of `mad.lo` and `mad.hi` to one `IMAD.WIDE`.
//!
//! Each chain is one `asm!` block, because the compiler does not keep the carry flag between blocks.

#![allow(unsafe_code, reason = "Rust cannot name the carry flag")]

use super::Words;

/// Runs assembly that changes the eight words of `$sum` as the operands 0 to 7.
macro_rules! chain {
    ($sum:ident, [$($line:literal),+ $(,)?], $($operands:tt)*) => {
        // SAFETY: the instructions touch only their operands and the carry flag.
        unsafe {
            core::arch::asm!(
                $($line),+,
                inout(reg32) $sum[0], inout(reg32) $sum[1], inout(reg32) $sum[2], inout(reg32) $sum[3],
                inout(reg32) $sum[4], inout(reg32) $sum[5], inout(reg32) $sum[6], inout(reg32) $sum[7],
                $($operands)*
                options(pure, nomem, nostack),
            )
        }
    };
}

impl Words for [u32; 8] {
    const COUNT: usize = 8;
    const ZERO: Self = [0; 8];

    #[inline(always)]
    fn add_even_products(&mut self, [a, _, b, _, c, _, d, _]: Self, factor: u32, top: &mut u32) {
        chain!(self, [
            "mad.lo.cc.u32 {0}, {a}, {f}, {0};  madc.hi.cc.u32 {1}, {a}, {f}, {1};",
            "madc.lo.cc.u32 {2}, {b}, {f}, {2}; madc.hi.cc.u32 {3}, {b}, {f}, {3};",
            "madc.lo.cc.u32 {4}, {c}, {f}, {4}; madc.hi.cc.u32 {5}, {c}, {f}, {5};",
            "madc.lo.cc.u32 {6}, {d}, {f}, {6}; madc.hi.cc.u32 {7}, {d}, {f}, {7};",
            "addc.u32 {top}, {top}, 0;",
        ], a = in(reg32) a, b = in(reg32) b, c = in(reg32) c, d = in(reg32) d, f = in(reg32) factor,
           top = inout(reg32) *top,);
    }

    #[inline(always)]
    fn add_odd_products(&mut self, words: Self, factor: u32, low: &mut u32, stray: u32) {
        let [_, a, _, b, _, c, _, d] = words;
        chain!(self, [
            "add.cc.u32 {low}, {low}, {stray};",
            "madc.lo.cc.u32 {0}, {a}, {f}, {0}; madc.hi.cc.u32 {1}, {a}, {f}, {1};",
            "madc.lo.cc.u32 {2}, {b}, {f}, {2}; madc.hi.cc.u32 {3}, {b}, {f}, {3};",
            "madc.lo.cc.u32 {4}, {c}, {f}, {4}; madc.hi.cc.u32 {5}, {c}, {f}, {5};",
            "madc.lo.cc.u32 {6}, {d}, {f}, {6}; madc.hi.u32 {7}, {d}, {f}, {7};",
        ], a = in(reg32) a, b = in(reg32) b, c = in(reg32) c, d = in(reg32) d, f = in(reg32) factor,
           low = inout(reg32) *low, stray = in(reg32) stray,);
    }

    #[inline(always)]
    fn plus(mut self, b: Self) -> Self {
        chain!(self, [
            "add.cc.u32 {0}, {0}, {8};   addc.cc.u32 {1}, {1}, {9};",
            "addc.cc.u32 {2}, {2}, {10}; addc.cc.u32 {3}, {3}, {11};",
            "addc.cc.u32 {4}, {4}, {12}; addc.cc.u32 {5}, {5}, {13};",
            "addc.cc.u32 {6}, {6}, {14}; addc.u32 {7}, {7}, {15};",
        ], in(reg32) b[0], in(reg32) b[1], in(reg32) b[2], in(reg32) b[3],
           in(reg32) b[4], in(reg32) b[5], in(reg32) b[6], in(reg32) b[7],);
        self
    }

    #[inline(always)]
    fn minus(mut self, b: Self) -> (Self, bool) {
        let borrow: u32;
        chain!(self, [
            "sub.cc.u32 {0}, {0}, {8};   subc.cc.u32 {1}, {1}, {9};",
            "subc.cc.u32 {2}, {2}, {10}; subc.cc.u32 {3}, {3}, {11};",
            "subc.cc.u32 {4}, {4}, {12}; subc.cc.u32 {5}, {5}, {13};",
            "subc.cc.u32 {6}, {6}, {14}; subc.cc.u32 {7}, {7}, {15};",
            "subc.u32 {16}, 0, 0;",
        ], in(reg32) b[0], in(reg32) b[1], in(reg32) b[2], in(reg32) b[3],
           in(reg32) b[4], in(reg32) b[5], in(reg32) b[6], in(reg32) b[7], out(reg32) borrow,);
        (self, borrow != 0)
    }
}
