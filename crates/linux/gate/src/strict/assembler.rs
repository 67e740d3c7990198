//! Instructions of the kernel's virtual machine, with labels instead of distances. Only what the filter needs.
//!
//! The encoding is that of `bpf(2)` and of the kernel's `Documentation/bpf/standardization/instruction-set.rst`.

use std::collections::BTreeMap;

/// Registers: `R0` results, `R1` to `R5` arguments (lost in a call), `R6` to `R9` kept, `R10` the stack, which grows down.
#[derive(Clone, Copy)]
pub enum Reg {
    R0,
    R1,
    R2,
    R3,
    R4,
    R5,
    R6,
    R7,
    R8,
    R10 = 10,
}

/// Bytes that a load or store moves, as its bits of the opcode.
#[derive(Clone, Copy)]
pub enum Size {
    Byte = 0x10,
    Half = 0x08,
    Word = 0x00,
    DoubleWord = 0x18,
}

/// When a jump is taken: unsigned comparisons of the whole register.
#[derive(Clone, Copy)]
pub enum Condition {
    Equal = 0x10,
    NotEqual = 0x50,
    AtLeast = 0x30,
    AtMost = 0xb0,
}

/// Functions of the kernel, by their numbers in `enum bpf_func_id`.
#[derive(Clone, Copy)]
pub enum Helper {
    MapLookupElem = 1,
    SkbPullData = 39,
    SkbLoadBytesRelative = 68,
    KtimeGetBootNs = 125,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Label(usize);

/// Byte position of an instruction that wants the address of a map, and which.
pub struct MapReference {
    pub position: u64,
    pub map: &'static str,
}

#[derive(Default)]
pub struct Assembler {
    instructions: Vec<[u8; 8]>,
    label_count: usize,
    label_positions: BTreeMap<Label, usize>,
    jumps: Vec<(usize, Label)>,
    maps: Vec<MapReference>,
}

impl Assembler {
    pub fn label(&mut self) -> Label {
        self.label_count += 1;
        Label(self.label_count)
    }

    /// The label is here.
    pub fn bind(&mut self, label: Label) {
        self.label_positions.insert(label, self.instructions.len());
    }

    pub fn set(&mut self, dst: Reg, value: i32) {
        self.push(0xb7, dst, Reg::R0, 0, value);
    }

    pub fn copy(&mut self, dst: Reg, src: Reg) {
        self.push(0xbf, dst, src, 0, 0);
    }

    pub fn add(&mut self, dst: Reg, value: i32) {
        self.push(0x07, dst, Reg::R0, 0, value);
    }

    pub fn load(&mut self, size: Size, dst: Reg, src: Reg, offset: i16) {
        self.push(0x61 | size as u8, dst, src, offset, 0);
    }

    pub fn store(&mut self, size: Size, dst: Reg, offset: i16, src: Reg) {
        self.push(0x63 | size as u8, dst, src, offset, 0);
    }

    pub fn store_value(&mut self, size: Size, dst: Reg, offset: i16, value: i32) {
        self.push(0x62 | size as u8, dst, Reg::R0, offset, value);
    }

    pub fn jump(&mut self, target: Label) {
        self.jumps.push((self.instructions.len(), target));
        self.push(0x05, Reg::R0, Reg::R0, 0, 0);
    }

    pub fn jump_if(&mut self, left: Reg, condition: Condition, value: i32, target: Label) {
        self.jumps.push((self.instructions.len(), target));
        self.push(0x05 | condition as u8, left, Reg::R0, 0, value);
    }

    pub fn jump_if_registers(&mut self, left: Reg, condition: Condition, right: Reg, target: Label) {
        self.jumps.push((self.instructions.len(), target));
        self.push(0x0d | condition as u8, left, right, 0, 0);
    }

    pub fn call(&mut self, helper: Helper) {
        self.push(0x85, Reg::R0, Reg::R0, 0, helper as i32);
    }

    /// Two instructions long; the loader fills the map in.
    pub fn map(&mut self, dst: Reg, map: &'static str) {
        self.maps.push(MapReference { position: self.instructions.len() as u64 * 8, map });
        self.push(0x18, dst, Reg::R0, 0, 0);
        self.push(0x00, Reg::R0, Reg::R0, 0, 0);
    }

    pub fn exit(&mut self) {
        self.push(0x95, Reg::R0, Reg::R0, 0, 0);
    }

    fn push(&mut self, code: u8, dst: Reg, src: Reg, offset: i16, value: i32) {
        let (dst, src) = (dst as u8, src as u8);
        // Two fields of four bits in C, the first of which is the lower one only on little-endian machines.
        let registers = if cfg!(target_endian = "little") { src << 4 | dst } else { dst << 4 | src };
        let mut bytes = [code, registers, 0, 0, 0, 0, 0, 0];
        bytes[2..4].copy_from_slice(&offset.to_ne_bytes());
        bytes[4..8].copy_from_slice(&value.to_ne_bytes());
        self.instructions.push(bytes);
    }

    /// The code, with all labels resolved, and where it refers to maps.
    pub fn finish(mut self) -> (Vec<u8>, Vec<MapReference>) {
        for (position, label) in self.jumps {
            let target = self.label_positions.get(&label).expect("every label that is used is placed");
            let offset = i16::try_from(*target as i64 - position as i64 - 1).expect("a short program");
            self.instructions[position][2..4].copy_from_slice(&offset.to_ne_bytes());
        }
        (self.instructions.concat(), self.maps)
    }
}
