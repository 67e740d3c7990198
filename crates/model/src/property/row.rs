//! Builders for the rows of property tables: one constructor per syntax, and modifiers for what differs from the
//! defaults.

use super::{Access, DefaultValue, Property, Range, Syntax};
use crate::Value;

/// All bits: "none", "not set" or "never", depending on the property.
pub const ALL_BITS: u64 = 0xFFFF_FFFF;

/// 0 or 1.
pub const SWITCH: Range = Range::Within(0, 1);

pub const fn dword(name: &'static str, default: u64, range: Range, meaning: &'static str) -> Property {
    row(name, Syntax::Dword, DefaultValue::Number(default), range, meaning)
}

pub const fn qword(name: &'static str, default: u64, meaning: &'static str) -> Property {
    row(name, Syntax::Qword, DefaultValue::Number(default), Range::Any, meaning)
}

pub const fn text(name: &'static str, meaning: &'static str) -> Property {
    row(name, Syntax::Sz, DefaultValue::Empty, Range::Any, meaning)
}

pub const fn list(name: &'static str, meaning: &'static str) -> Property {
    row(name, Syntax::MultiSz, DefaultValue::Empty, Range::Any, meaning)
}

pub const fn binary(name: &'static str, meaning: &'static str) -> Property {
    row(name, Syntax::Binary, DefaultValue::Empty, Range::Any, meaning)
}

pub const fn file_time(name: &'static str, meaning: &'static str) -> Property {
    row(name, Syntax::FileTime, DefaultValue::Number(0), Range::Any, meaning)
}

pub const fn security_descriptor(name: &'static str, meaning: &'static str) -> Property {
    row(name, Syntax::SecurityDescriptor, DefaultValue::Empty, Range::Any, meaning)
}

const fn row(
    name: &'static str,
    syntax: Syntax,
    default: DefaultValue,
    range: Range,
    meaning: &'static str,
) -> Property {
    let (access, unit, required) = (Access::ReadWrite, "", false);
    Property { name, syntax, default, range, access, meaning, unit, required, unused_bits: 0 }
}

impl Property {
    /// False for a property that is stored only because programs for WSFC set it.
    pub fn has_effect(&self) -> bool {
        !self.meaning.starts_with("no effect")
    }

    /// Returns a warning if the value, or a part of it, is only stored.
    pub fn lack_of_effect(&self, value: &Value) -> Option<String> {
        let (name, unused) = (self.name, if let Value::Dword(bits) = value { bits & self.unused_bits } else { 0 });
        if !self.has_effect() {
            return Some(format!("{name} is stored, but has no effect"));
        }
        (unused != 0).then(|| format!("{name} is stored, but its bits {unused:#x} have no effect"))
    }

    pub const fn uses_only(self, bits: u32) -> Property {
        Property { unused_bits: !bits, ..self }
    }

    pub const fn read_only(self) -> Property {
        Property { access: Access::ReadOnly, ..self }
    }

    pub const fn required(self) -> Property {
        Property { required: true, ..self }
    }

    pub const fn unit(self, unit: &'static str) -> Property {
        Property { unit, ..self }
    }
}

/// Formats a number in decimal, except for the familiar `0xFFFFFFFF`.
pub(super) fn number(number: u64) -> String {
    match number {
        ALL_BITS => "0xFFFFFFFF".to_owned(),
        _ => number.to_string(),
    }
}
