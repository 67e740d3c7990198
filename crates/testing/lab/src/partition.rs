//! Network partitions of any shape, implemented as drop rules on the switch.

use crate::lab::Lab;
use crate::programs::Skip;
use std::fmt::Write;

/// The packets that a cut drops.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Traffic {
    All,
    /// TCP only, as a firewall might; heartbeats still pass.
    Tcp,
    /// UDP only; the log is still replicated.
    Udp,
}

/// Blocks one direction between two nodes, on both networks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cut<'a> {
    pub from: &'a str,
    pub to: &'a str,
    pub traffic: Traffic,
}

impl Lab {
    /// Replaces all cuts with `cuts`; an empty list heals the partition. The nodes keep their carrier. Requires `nft`.
    pub fn cut(&self, cuts: &[Cut<'_>]) -> Result<(), Skip> {
        // `add` before `delete`, because the table may not exist.
        let mut rules = String::from("add table bridge cuts; delete table bridge cuts;");
        if !cuts.is_empty() {
            rules += "add table bridge cuts; add chain bridge cuts forward { type filter hook forward priority 0; };";
        }
        for Cut { from, to, traffic } in cuts {
            let matched = match traffic {
                Traffic::All => "",
                Traffic::Tcp => "meta l4proto tcp ",
                Traffic::Udp => "meta l4proto udp ",
            };
            for network in ["c", "h"] {
                let ports = format!("iifname {network}-{from} oifname {network}-{to}");
                let _ = write!(rules, "add rule bridge cuts forward {ports} {matched}drop;");
            }
        }
        self.switch.run("nft", &[&rules]).map(drop)
    }
}
