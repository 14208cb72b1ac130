//! The launches that permute a lookup.

use aureole_gpu_kernels::{
    lookup::{Count, Expand, Merge, Uses},
    scan::Sum,
};
use aureole_kernels::device::{Formula, Memory, Value};

use crate::{Gpu, Scalar, gpu::rows, memory::Allocation, power_of_r};

impl Gpu {
    /// The permuted input and table, unless an input is not in the table. Rows after the usable ones are zero.
    pub(crate) fn permute(
        &self,
        input: &Memory,
        table: &Memory,
        usable: usize,
    ) -> Option<[Allocation<Scalar>; 2]> {
        let sorted = self.sorted_integers(table, usable);
        let [inputs, used] = [(); 2].map(|()| self.cleared(usable + 1));
        let uses = Uses {
            sorted: rows(&sorted),
            inputs: inputs.all(),
            used: used.all(),
        };
        let values = rows(input).part(0, usable);
        self.launch(Count { uses, values });
        self.scan(Sum, uses.inputs);
        self.scan(Sum, uses.used);
        if self.last(uses.inputs) < usable {
            return None;
        }
        let permuted = [(); 2].map(|()| self.cleared(rows(input).length()));
        self.launch(Expand {
            factor: power_of_r(2),
            uses,
            inputs: permuted[0].all(),
            table: permuted[1].all(),
        });
        Some(permuted)
    }

    fn sorted_integers(&self, column: &Memory, count: usize) -> Memory {
        let [mut from, mut to] = [(); 2].map(|()| Memory::new(self.allocate::<Scalar>(count)));
        let integers = Formula::Mul([Value::Column(column, 0), Value::Constant([1, 0, 0, 0])]);
        self.run_steps(count, &[(integers, Value::Column(&from, 0))]);
        for bits in 0..count.next_power_of_two().ilog2() as usize {
            self.launch(Merge {
                from: rows(&from),
                to: rows(&to),
                bits,
            });
            (from, to) = (to, from);
        }
        from
    }
}
