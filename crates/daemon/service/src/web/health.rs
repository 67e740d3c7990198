//! Whether a load balancer is to use this node: status 200 or 503.

use crate::api::ClientApi;
use crate::clock::boot_time;
use crate::published::Published;
use model::{BootTime, GroupState, Incarnation, NodeId};

/// What this node is sure of by itself.
struct Standing {
    me: NodeId,
    incarnation: Incarnation,
    lease_until: BootTime,
    now: BootTime,
}

/// It is a member, and may run what it runs.
pub fn of_node(api: &ClientApi) -> Result<String, String> {
    let published = api.router.latest.get();
    standing(api).check(&published).map(|()| format!("{} is well", api.settings.node_name))
}

/// The group is online, and here.
pub fn of_group(api: &ClientApi, group: &str) -> Result<String, String> {
    let published = api.router.latest.get();
    standing(api).check(&published)?;
    let here = standing(api).has(&published, group)?;
    Ok(format!("{here} is online on {}", api.settings.node_name))
}

fn standing(api: &ClientApi) -> Standing {
    Standing { me: api.me(), incarnation: api.incarnation, lease_until: api.contacts.lease_until(), now: boot_time() }
}

impl Standing {
    fn check(&self, published: &Published) -> Result<(), String> {
        let Published { state, status, .. } = published;
        if state.active_incarnation(self.me) != Some(self.incarnation) {
            Err("this node is not a member of the cluster now".into())
        } else if self.lease_until <= self.now {
            Err("this node has no lease".into())
        } else if status.leader.is_none() {
            Err("there is no leader with a majority".into())
        } else {
            Ok(())
        }
    }

    /// The name of the group.
    fn has(&self, published: &Published, group: &str) -> Result<String, String> {
        let state = &published.state;
        let id = state.resolve_group(group).map_err(|refused| refused.message.to_string())?;
        let name = crate::api::group_name(state, id);
        let is_here = state.group_runtime(id).is_some_and(|runtime| runtime.owner == self.me);
        match state.group_state(id) {
            GroupState::Online if is_here => Ok(name),
            now if is_here => Err(format!("{name} is {now}")),
            _ => Err(format!("{name} is on another node")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use cluster_state::command::{Command, GroupCommand};
    use consensus::io::Status;
    use model::{GroupId, Guid, VoterId};
    use state_fixture::{done, joined};

    #[test]
    fn only_a_member_with_a_lease_and_a_leader_is_well() {
        let leader = Some(VoterId { node: NodeId(1), storage: 1 });
        let published = |leader| Published {
            state: joined(2),
            status: Status { leader, ..Status::default() },
            handing_over: false,
        };
        let at = |ms| BootTime(0).plus_ms(ms);
        let standing =
            |node| Standing { me: NodeId(node), incarnation: Incarnation(2), lease_until: at(10), now: at(9) };
        assert_eq!(standing(2).check(&published(leader)), Ok(()));
        assert!(standing(2).check(&published(None)).is_err());
        assert!(standing(1).check(&published(leader)).is_err(), "that is an earlier life");
        assert!(Standing { now: at(10), ..standing(2) }.check(&published(leader)).is_err());
    }

    #[test]
    fn a_group_is_where_it_is_online() {
        let mut state = joined(2);
        let (id, owner) = (GroupId(Guid([7; 16])), NodeId(2));
        done(&mut state, Command::Group(GroupCommand::Create { id, name: "Web".into(), group_type: 9999, owner }));
        let published = Published { state, status: Status::default(), handing_over: false };
        let asked = |node, group: &str| {
            let standing =
                Standing { me: NodeId(node), incarnation: Incarnation(1), lease_until: BootTime(0), now: BootTime(0) };
            standing.has(&published, group).unwrap_or_else(|why| why)
        };
        assert_eq!(asked(2, "web"), "Web is Offline");
        assert_eq!(asked(1, "Web"), "Web is on another node");
        assert!(asked(1, "Wab").contains("Wab"));
    }
}
