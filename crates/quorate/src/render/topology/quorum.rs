//! Renders `quorum show`.

use super::super::{Cell, Page, key_values, names};
use crate::view::QuorumView;

pub(crate) fn quorum_page(page: &Page, quorum: &QuorumView) -> String {
    let witness = match &quorum.witness {
        None => "none".to_owned(),
        Some(witness) => {
            let location = &witness.place;
            // A disk is shown by its resource name, and other witnesses by their location.
            let location =
                if location.contains('/') { location.clone() } else { format!("{} ({location})", witness.resource) };
            match &witness.failure {
                Some(why) => format!("{location}, which has failed on {why}"),
                None if witness.votes => format!("{location}, which votes"),
                None => format!("{location}; it votes while the number of voting nodes is even"),
            }
        }
    };
    let losses = match (quorum.decisive.as_slice(), quorum.losses_left) {
        ([], 1) => "any node".to_owned(),
        ([], more) => format!("any {more} nodes"),
        (decisive, _) if decisive.len() == quorum.voters_up.len() => "none".to_owned(),
        (decisive, _) => format!("any node but {}", decisive.join(", ")),
    };
    let second = quorum.second_vote.as_ref().map_or(String::new(), |node| format!(", including two for {node}"));
    let list = [
        ("Quorum", Cell::yes_or_no(quorum.quorum)),
        ("Voting nodes", Cell::new(names(&quorum.voters))),
        ("Voters up", Cell::new(names(&quorum.voters_up))),
        ("Witness", Cell::new(witness)),
        ("Votes", Cell::new(format!("{}{second}; {} are needed", quorum.votes, quorum.votes_needed))),
        ("Can be lost", Cell::new(losses)),
    ];
    key_values(page, &list)
}
