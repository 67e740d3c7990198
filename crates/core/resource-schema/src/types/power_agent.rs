//! `Power Agent`: a program from the package `fence-agents` that powers off one node.

use crate::NameError;
use crate::built_in::BuiltInType;
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretPlace, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{Leftover, LeftoverRule};
use model::property::row::text;

pub const TYPE: BuiltInType = BuiltInType {
    private: &[
        text("Agent", "the program: fence_ipmilan, fence_redfish, fence_vmware_rest ...").required(),
        text("Node", "the name of the node that it powers off").required(),
        text(
            "Options",
            "the program's options as NAME=VALUE, one per line; `quorate node power-agent` stores them encrypted",
        ),
    ],
    ..BuiltInType::new(POWER_AGENT, "power-agent", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof {
        runs: Runs::Nothing,
        leftover: LeftoverRule::Always(Leftover::Nothing),
        cases: &[StopCase::usually("nothing", Proof::None("it runs nothing"))],
    },
    data: Data::None("its properties are all that it has"),
    secrets: SecretRule { place: SecretPlace::Encrypted(&["Options"]), command_lines: &[] },
    serving: Serving::None("it has no clients"),
};

pub const POWER_AGENT: &str = "Power Agent";

/// Agents of `fence-agents` 4.12 that do not power a machine off.
const NON_POWER_AGENTS: &[&str] = &[
    // Marked `fabric_fencing` in their source: they cut off a port, a disk or a service while the machine keeps
    // running.
    "fence_brocade",
    "fence_cisco_mds",
    "fence_compute",
    "fence_ifmib",
    "fence_mpath",
    "fence_sanbox2",
    "fence_scsi",
    // These ask a person, treat silence as success, or only notify another program.
    "fence_ack_manual",
    "fence_crosslink",
    "fence_dummy",
    "fence_evacuate",
    "fence_heuristics_ping",
    "fence_kdump",
    // These rely on the daemon sbd, which cannot run beside the cluster.
    "fence_sbd",
    "fence_watchdog",
];

/// Checks that this agent's success proves that a machine is off.
pub fn check_power_agent(agent: &str) -> Result<(), NameError> {
    let is_name = |rest: &str| !rest.is_empty() && rest.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'_');
    if !agent.strip_prefix("fence_").is_some_and(is_name) {
        return Err(NameError::NotFenceAgent(agent.to_owned()));
    }
    match NON_POWER_AGENTS.contains(&agent) {
        true => Err(NameError::NotPowerAgent(agent.to_owned())),
        false => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::check_power_agent;

    #[test]
    fn only_power_fencing_agents_are_accepted() {
        for good in ["fence_ipmilan", "fence_vmware_rest", "fence_pve", "fence_virt"] {
            assert_eq!(check_power_agent(good), Ok(()));
        }
        for bad in
            ["", "ipmilan", "fence_", "fence_a/../b", "/sbin/fence_ipmilan", "fence_scsi", "fence_ifmib", "fence_a b"]
        {
            assert!(check_power_agent(bad).is_err(), "{bad}");
        }
    }
}
