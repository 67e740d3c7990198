//! Networks that are cut in any shape: what the switch drops on its way from one node to another.

use crate::lab::Lab;
use crate::programs::Skip;
use std::fmt::Write;

/// Which packets are dropped.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Traffic {
    All,
    /// As by a firewall; heartbeats pass.
    Tcp,
}

/// One direction between two nodes, on both networks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cut<'a> {
    pub from: &'a str,
    pub to: &'a str,
    pub traffic: Traffic,
}

impl Lab {
    /// These cuts in place of the earlier ones; none heals the network. Machines cannot see them. Needs `nft`.
    pub fn cut(&self, cuts: &[Cut<'_>]) -> Result<(), Skip> {
        // `add` before `delete`: the table need not be there.
        let mut rules = String::from("add table bridge cuts; delete table bridge cuts;");
        if !cuts.is_empty() {
            rules += "add table bridge cuts; add chain bridge cuts forward { type filter hook forward priority 0; };";
        }
        for Cut { from, to, traffic } in cuts {
            let matched = match traffic {
                Traffic::All => "",
                Traffic::Tcp => "meta l4proto tcp ",
            };
            for network in ["c", "h"] {
                let ports = format!("iifname {network}-{from} oifname {network}-{to}");
                let _ = write!(rules, "add rule bridge cuts forward {ports} {matched}drop;");
            }
        }
        self.switch.run("nft", &[&rules]).map(drop)
    }
}
