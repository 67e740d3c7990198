//! Renders the disk list.

use super::super::{Cell, Page, Table, or_dash};
use crate::view::storage::disk::DiskPathView;
use crate::view::{DiskView, FileSystemView};

pub(crate) fn disk_list(page: &Page, disks: &[DiskView]) -> String {
    if disks.is_empty() {
        return "No node sees a disk.".to_owned();
    }
    let file_systems = |disk: &DiskView| match disk.file_systems.as_slice() {
        [] => Cell::new("-"),
        all => Cell::new(Vec::from_iter(all.iter().map(file_system)).join(", ")),
    };
    let path = |path: &DiskPathView| format!("{} {}", path.node, path.device);
    Table::of(disks)
        .name("DISK", |disk| Cell::new(or_dash(disk.id.as_deref())))
        .fixed("SIZE", |disk| Cell::new(size(disk.size_bytes)))
        .name("FILE SYSTEMS", file_systems)
        .name("SEEN AS", |disk| Cell::new(Vec::from_iter(disk.paths.iter().map(path)).join(", ")))
        .name("RESERVED BY", |disk| Cell::new(or_dash(disk.reserved_by.as_deref())))
        .cause("STATUS", status)
        .render(page)
}

/// Formats partition, type and label: `2 xfs data`.
fn file_system(found: &FileSystemView) -> String {
    let partition = if found.partition == 0 { String::new() } else { format!("{} ", found.partition) };
    let label = found.label.as_deref().map_or(String::new(), |label| format!(" {label}"));
    format!("{partition}{}{label}", found.kind)
}

fn status(disk: &DiskView) -> Cell {
    match (&disk.resource, disk.obstacle()) {
        (Some(resource), None) => Cell::coloured_as("Online", resource),
        (Some(resource), Some(obstacle)) => Cell::coloured_as("Warning", &format!("{resource}; {obstacle}")),
        (None, Some(obstacle)) => Cell::new(obstacle),
        (None, None) if disk.available => Cell::new("available"),
        (None, None) if disk.reserved_by.is_some() => Cell::new("reserved"),
        (None, None) if disk.takes_reservations == Some(false) => Cell::new("does not support reservations"),
        (None, None) => Cell::new("reservation support unknown"),
    }
}

/// Formats a size in decimal units, as disk vendors do.
fn size(bytes: u64) -> String {
    let units = [(1_000_000_000_000, "TB"), (1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB")];
    let (unit, name) = units.into_iter().find(|(unit, _)| bytes >= *unit).unwrap_or((1, "B"));
    let (whole, tenth) = (bytes / unit, bytes % unit * 10 / unit);
    if whole < 10 && tenth > 0 { format!("{whole}.{tenth} {name}") } else { format!("{whole} {name}") }
}

#[cfg(test)]
mod tests {
    use super::size;

    #[test]
    fn sizes_are_abbreviated() {
        for (bytes, expected) in
            [(512, "512 B"), (1_500_000_000, "1.5 GB"), (20_000_000_000, "20 GB"), (4_000_787_030_016, "4 TB")]
        {
            assert_eq!(size(bytes), expected);
        }
    }
}
