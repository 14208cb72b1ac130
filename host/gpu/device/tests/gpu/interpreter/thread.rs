//! Runs one thread of a kernel.

use aureole_gpu::BLOCK_THREADS;

use super::{
    Access, Memory,
    code::{Code, Instruction, Opcode::*},
};

pub(super) fn run(code: &Code, thread: usize, memory: &mut Memory<'_>) -> Result<(), String> {
    let mut registers = vec![0xdead_beef_dead_beef_u64; code.registers];
    let numbers = [
        0,
        thread / BLOCK_THREADS,
        BLOCK_THREADS,
        thread % BLOCK_THREADS,
    ];
    registers[..4].copy_from_slice(&numbers.map(|number| number as u64));
    let (mut next, mut carry) = (0, 0);
    loop {
        let instruction = &code.instructions[next];
        let Instruction {
            guard,
            opcode,
            bits,
            ref operands,
            ..
        } = *instruction;
        next += 1;
        if (registers[guard.0] != 0) != guard.1 {
            continue;
        }
        let whole = |index: usize| {
            let operand = operands.get(index);
            operand.map_or(0, |(at, plus)| registers[*at].wrapping_add(*plus))
        };
        let source = |index| match instruction.is_signed {
            true => i128::from((whole(index) << (64 - bits)).cast_signed() >> (64 - bits)),
            false => i128::from(whole(index) << (64 - bits) >> (64 - bits)),
        };
        let (a, b, c) = (source(1), source(2), source(3));
        let low = |value: i128| value & ((1 << bits) - 1);
        let carried = if instruction.takes_carry { carry } else { 0 };
        let (width, count) = (bits as usize / 8, operands.len().saturating_sub(1));
        let result = match opcode {
            Return => return Ok(()),
            Trap => return Err("has an index out of range".to_owned()),
            Branch => {
                next = instruction.targets[whole(0) as usize];
                continue;
            }
            LoadArgument | Load => {
                let (address, bytes) = (whole(count) as usize, count * width);
                let from = match opcode {
                    Load => memory
                        .touch(thread, address, bytes, Access::Read)?
                        .cast_const(),
                    _ if address + bytes > memory.argument.len() => {
                        return Err("has a bad address".to_owned());
                    }
                    _ => memory.argument.cast::<u8>().wrapping_add(address),
                };
                for (index, (register, _)) in operands[..count].iter().enumerate() {
                    let mut value = [0; 8];
                    unsafe { value.as_mut_ptr().copy_from(from.add(index * width), width) };
                    registers[*register] = u64::from_le_bytes(value);
                }
                continue;
            }
            Store => {
                let to = memory.touch(thread, whole(0) as usize, count * width, Access::Write)?;
                for index in 0..count {
                    let value = whole(index + 1).to_le_bytes();
                    unsafe { to.add(index * width).copy_from(value.as_ptr(), width) };
                }
                continue;
            }
            AddAtomically => {
                let counter = memory
                    .touch(thread, whole(1) as usize, 4, Access::Count)?
                    .cast::<u32>();
                unsafe { counter.replace(counter.read() + b as u32) }.into()
            }
            Split => {
                registers[operands[1].0] = (b >> 32) as u64;
                b & 0xffff_ffff
            }
            Move => a,
            Low32 => a & 0xffff_ffff,
            Add => a + b + carried,
            Sub => a - b - carried,
            MulLow => low(a.wrapping_mul(b)) + c + carried,
            MulHigh => ((a * b) >> 32) + c + carried,
            Div => a / b,
            Min => a.min(b),
            Max => a.max(b),
            Neg => -a,
            Not => !a,
            And => a & b,
            Or => a | b,
            Xor => a ^ b,
            Shl => a << (b as u32).min(bits),
            Shr => a >> (b as u32).min(bits),
            Reverse => (a as u32).reverse_bits().into(),
            LeadingZeros => (a as u32).leading_zeros().into(),
            Select => [a, b][usize::from(c == 0)],
            Compare(holds) => holds[(a.cmp(&b) as isize + 1) as usize].into(),
        };
        if instruction.sets_carry {
            carry = (result >> bits) & 1;
        }
        registers[operands[0].0] = low(result) as u64;
    }
}
