//! The memory that a virtual machine gives its guest. `apply` reads it (policies 9.54).

use crate::types::libvirt_domain::{DOMAIN_XML, LIBVIRT_DOMAIN};
use crate::types::virtual_machine::{DEFAULT_MEMORY_MB, MEMORY, VIRTUAL_MACHINE};
use model::Value;

/// Returns it in MB, from the resource's private properties; `None` for other types, and for XML that cannot start.
pub fn memory_mb<'a>(type_name: &str, property: impl Fn(&str) -> Option<&'a Value>) -> Option<u32> {
    match type_name {
        VIRTUAL_MACHINE => Some(if let Some(Value::Dword(mb)) = property(MEMORY) { *mb } else { DEFAULT_MEMORY_MB }),
        LIBVIRT_DOMAIN => of_domain(property(DOMAIN_XML)?.texts().first()?),
        _ => None,
    }
}

/// Without `<memory>`, libvirt adds up the NUMA cells. A balloon can grow to that size, so `<currentMemory>` is no limit.
fn of_domain(xml: &str) -> Option<u32> {
    let document = roxmltree::Document::parse(xml).ok()?;
    let domain = document.root_element();
    let cells = domain.descendants().filter(|it| it.has_tag_name("cell"));
    let in_cells = cells.filter_map(|cell| bytes(cell.attribute("memory")?, cell.attribute("unit")));
    let total = domain.children().find(|it| it.has_tag_name("memory"));
    let total = total.and_then(|it| bytes(it.text()?, it.attribute("unit"))).unwrap_or(0);
    let mb = total.max(in_cells.fold(0, u64::saturating_add)).div_ceil(1 << 20);
    (mb > 0).then(|| u32::try_from(mb).unwrap_or(u32::MAX))
}

/// `k` and `KiB` are powers of 1,024, and `KB` of 1,000, in any case.
fn bytes(number: &str, unit: Option<&str>) -> Option<u64> {
    let (number, unit): (u64, _) = (number.trim().parse().ok()?, unit.unwrap_or("k").to_ascii_lowercase());
    let (prefix, rest) = unit.split_at_checked(1)?;
    let base: u64 = if rest == "b" { 1000 } else { 1024 };
    Some(number.saturating_mul(base.pow("bkmgtpe".find(prefix)? as u32)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn domain_may_state_its_memory_in_any_unit_or_by_its_cells() {
        for (inner, expected) in [
            ("<memory>2097152</memory><currentMemory>1</currentMemory>", Some(2048)),
            ("<maxMemory unit='T'>1</maxMemory><memory unit='GiB'> 2 </memory>", Some(2048)),
            ("<memory unit='GB'>2</memory>", Some(1908)),
            ("<memory unit='bytes'>1048577</memory>", Some(2)),
            ("<cpu><numa><cell memory='1' unit='G'/><cell memory='1024'/></numa></cpu>", Some(1025)),
            ("<memory unit='E'>99</memory>", Some(u32::MAX)),
            ("<devices><memory model='dimm'>7</memory></devices>", None),
            ("<memory unit='x'>1</memory>", None),
            ("<memory>", None),
        ] {
            assert_eq!(of_domain(&format!("<domain>{inner}</domain>")), expected, "{inner}");
        }
    }
}
