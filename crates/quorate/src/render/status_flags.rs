//! Describes the bits of the StatusInformation property.

pub(crate) const NODE_ISOLATED: u64 = 0x1;

/// CLUSTER_NODE_STATUS.
const NODE: &[(u64, &str)] = &[
    (NODE_ISOLATED, "isolated"),
    (0x2, "quarantined"),
    (0x4, "drain in progress"),
    (0x8, "drained"),
    (0x10, "drain failed"),
    (0x20, "placement avoided"),
];

/// CLUSGRP_STATUS.
const GROUP: &[(u64, &str)] = &[
    (0x1, "locked"),
    (0x2, "preempted"),
    (0x4, "a move is queued"),
    (0x8, "not enough physical resources"),
    (0x10, "waiting to start"),
    (0x20, "embedded failure"),
    (0x40, "offline because of anti-affinity"),
    (0x80, "network failure"),
    (0x100, "unmonitored"),
    (0x200, "operating system is running"),
    (0x400, "application is ready"),
    (0x800, "offline because another node owns its disk"),
    (0x1000, "waiting for other groups"),
];

/// CLUSRES_STATUS.
const RESOURCE: &[(u64, &str)] = &[
    (0x1, "locked"),
    (0x2, "embedded failure"),
    (0x4, "not enough CPU"),
    (0x8, "not enough memory"),
    (0x10, "not enough of a resource"),
    (0x20, "network failure"),
    (0x40, "unmonitored"),
    (0x80, "operating system is running"),
    (0x100, "application is ready"),
    (0x200, "offline because another node owns its disk"),
];

/// Returns `None` if no known bit is set.
pub(super) fn of_node(bits: u32) -> Option<String> {
    describe_bits(NODE, bits.into())
}

pub(super) fn of_group(bits: u64) -> Option<String> {
    describe_bits(GROUP, bits)
}

pub(super) fn of_resource(bits: u64) -> Option<String> {
    describe_bits(RESOURCE, bits)
}

fn describe_bits(table: &[(u64, &str)], bits: u64) -> Option<String> {
    let labels: Vec<&str> = table.iter().filter(|(bit, _)| bits & bit != 0).map(|(_, word)| *word).collect();
    (!labels.is_empty()).then(|| labels.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bits_are_described() {
        assert_eq!(of_node(0), None);
        assert_eq!(of_node(0x24).as_deref(), Some("drain in progress, placement avoided"));
        assert_eq!(of_group(0x5).as_deref(), Some("locked, a move is queued"));
        assert_eq!(of_resource(0x1).as_deref(), Some("locked"));
    }
}
