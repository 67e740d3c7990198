//! A minimal eBPF assembler with labels. It has only the instructions that the filter needs.
//!
//! For the encoding, see `bpf(2)` and the kernel's `Documentation/bpf/standardization/instruction-set.rst`.

use std::collections::BTreeMap;

/// eBPF registers: `R0` holds results, `R1` to `R5` arguments (clobbered by a call), `R6` to `R9` are callee-saved, and
/// `R10` points to the stack, which grows down.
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

/// Width of a load or store (1, 2, 4 or 8 bytes), as its opcode bits.
#[derive(Clone, Copy)]
pub enum Size {
    Byte = 0x10,
    Half = 0x08,
    Word = 0x00,
    DoubleWord = 0x18,
}

/// Condition of a jump: an unsigned comparison of the whole register.
#[derive(Clone, Copy)]
pub enum Condition {
    Equal = 0x10,
    NotEqual = 0x50,
    AtLeast = 0x30,
    AtMost = 0xb0,
}

/// eBPF helper functions, by their numbers in `enum bpf_func_id`.
#[derive(Clone, Copy)]
pub enum Helper {
    MapLookupElem = 1,
    SkbPullData = 39,
    SkbLoadBytesRelative = 68,
    KtimeGetBootNs = 125,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Label(usize);

/// A relocation: the byte offset of an instruction that needs a map's address, and the name of that map.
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

    /// Binds the label to the next instruction.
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

    /// Loads the address of a map. Takes two instruction slots; the loader fills in the map.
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
        // Two 4-bit C bit fields, of which the first is the low nibble only on little-endian machines.
        let registers = if cfg!(target_endian = "little") { src << 4 | dst } else { dst << 4 | src };
        let mut bytes = [code, registers, 0, 0, 0, 0, 0, 0];
        bytes[2..4].copy_from_slice(&offset.to_ne_bytes());
        bytes[4..8].copy_from_slice(&value.to_ne_bytes());
        self.instructions.push(bytes);
    }

    /// Resolves all labels, and returns the code and its map references.
    pub fn finish(mut self) -> (Vec<u8>, Vec<MapReference>) {
        for (position, label) in self.jumps {
            let target = self.label_positions.get(&label).expect("every label that is used is placed");
            let offset = i16::try_from(*target as i64 - position as i64 - 1).expect("a short program");
            self.instructions[position][2..4].copy_from_slice(&offset.to_ne_bytes());
        }
        (self.instructions.concat(), self.maps)
    }
}
