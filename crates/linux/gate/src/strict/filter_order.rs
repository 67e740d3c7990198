//! Whether a gate's filter is asked first. One that lets a packet pass ends the list, and of one priority the latest is asked first; who
//! removes the queue of an interface removes the filters with it.

use crate::GateName;
use crate::interfaces::Interface;
use aya::programs::{SchedClassifier, TcAttachType};
use ip_address::netlink::Netlink;
use netlink_packet_route::RouteNetlinkMessage;
use netlink_packet_route::tc::{TcAttribute, TcFilterBpfOption, TcMessage, TcOption};
use netlink_sys::{Socket, SocketAddr, protocols::NETLINK_ROUTE};
use rustix::io::Errno;
use std::io;

/// Multicast groups of links, and of queues with their filters (`rtnetlink(7)`): RTMGRP_LINK, RTMGRP_TC.
const MULTICAST_GROUPS: u32 = 0x1 | 0x8;
/// `MSG_DONTWAIT`
const MSG_DONTWAIT: i32 = 0x40;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FilterPosition {
    /// Before it there are filters of other gates at most, which have no opinion of what is not theirs.
    First,
    Behind,
    Missing,
}

fn position(programs: impl Iterator<Item = String>, gate_program: &str) -> FilterPosition {
    let mut behind = false;
    for name in programs {
        if name == gate_program {
            return if behind { FilterPosition::Behind } else { FilterPosition::First };
        }
        behind |= !GateName::is_program(&name);
    }
    FilterPosition::Missing
}

/// Among the filters of `tc(8)`.
pub fn tc_position(interface: &Interface, attach_type: TcAttachType, gate_program: &str) -> io::Result<FilterPosition> {
    let mut request = TcMessage::with_index(interface.index.cast_signed());
    // The two lists of clsact (`linux/pkt_sched.h`: TC_H_CLSACT with TC_H_MIN_INGRESS, TC_H_MIN_EGRESS).
    request.header.parent = if attach_type == TcAttachType::Ingress { 0xffff_fff2 } else { 0xffff_fff3 }.into();
    let filters = Netlink::open()?.dump(RouteNetlinkMessage::GetTrafficFilter(request))?;
    let programs = filters.into_iter().filter_map(|message| match message {
        // Each priority begins with an entry for itself, which is no filter.
        RouteNetlinkMessage::NewTrafficFilter(filter) if u32::from(filter.header.handle) != 0 => {
            Some(program_name(filter))
        }
        _ => None,
    });
    Ok(position(programs, gate_program))
}

/// Empty for a filter without a program.
fn program_name(filter: TcMessage) -> String {
    let options = filter.attributes.into_iter().find_map(|attribute| match attribute {
        TcAttribute::Options(options) => Some(options),
        _ => None,
    });
    let name = options.into_iter().flatten().find_map(|option| match option {
        TcOption::Bpf(TcFilterBpfOption::ProgName(name)) => Some(name),
        _ => None,
    });
    name.unwrap_or_default()
}

/// Among the programs that are asked before all filters (tcx). Where the kernel has none, nothing is before them.
pub fn tcx_position(interface: &str, attach_type: TcAttachType, gate_program: &str) -> FilterPosition {
    match SchedClassifier::query_tcx(interface, attach_type) {
        Ok((_, programs)) => {
            position(programs.iter().map(|info| info.name_as_str().unwrap_or_default().to_owned()), gate_program)
        }
        Err(_) => FilterPosition::First,
    }
}

/// Tells that interfaces, queues or filters have changed.
pub struct ChangeMonitor(Socket);

impl ChangeMonitor {
    pub fn open() -> io::Result<ChangeMonitor> {
        let mut socket = Socket::new(NETLINK_ROUTE)?;
        socket.bind(&SocketAddr::new(0, MULTICAST_GROUPS))?;
        Ok(ChangeMonitor(socket))
    }

    /// Since it was asked last. One system call while nothing has changed.
    pub fn has_changed(&self) -> bool {
        let mut changed = false;
        loop {
            // What was said is looked up, so it need not be read.
            match self.0.recv(&mut Vec::with_capacity(1), MSG_DONTWAIT) {
                Ok(_) => changed = true,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return changed || error.raw_os_error() == Some(Errno::NOBUFS.raw_os_error()),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(programs: &[&str], expected: FilterPosition) {
        assert_eq!(
            position(programs.iter().map(|name| (*name).to_owned()), "qg0123456789abi"),
            expected,
            "{programs:?}"
        );
    }

    #[test]
    fn only_other_gates_may_precede_a_gate() {
        check(&["qg0123456789abi", ""], FilterPosition::First);
        check(&["qgffffffffffffi", "qg0123456789abi"], FilterPosition::First);
        check(&["", "qg0123456789abi"], FilterPosition::Behind);
        check(&["qgffffffffffffi", "cil_from_netdev", "qg0123456789abi"], FilterPosition::Behind);
        check(&["cil_from_netdev"], FilterPosition::Missing);
        check(&[], FilterPosition::Missing);
    }
}
