//! Checks that a gate's filter runs first. That matters because a filter that accepts a packet ends the chain, and
//! within one priority the newest filter runs first. Removing an interface's qdisc also removes its filters.

use crate::GateName;
use crate::interfaces::Interface;
use aya::programs::{SchedClassifier, TcAttachType};
use ip_address::netlink::Netlink;
use libc::NETLINK_ROUTE;
use netlink_packet_route::RouteNetlinkMessage;
use netlink_packet_route::tc::{TcAttribute, TcFilterBpfOption, TcMessage, TcOption};
use netlink_sys::{Socket, SocketAddr};
use rustix::io::Errno;
use std::io;

/// Multicast groups for links, and for qdiscs and their filters (`rtnetlink(7)`): RTMGRP_LINK, RTMGRP_TC.
const MULTICAST_GROUPS: u32 = 0x1 | 0x8;
const MSG_DONTWAIT: i32 = 0x40;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FilterPosition {
    /// Only filters of other gates run earlier, and those ignore addresses that they do not guard.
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

/// Returns the program's position among the interface's `tc(8)` filters.
pub fn tc_position(interface: &Interface, attach_type: TcAttachType, gate_program: &str) -> io::Result<FilterPosition> {
    let mut request = TcMessage::with_index(interface.index.cast_signed());
    // The two filter chains of clsact (`linux/pkt_sched.h`: TC_H_CLSACT with TC_H_MIN_INGRESS, TC_H_MIN_EGRESS).
    request.header.parent = if attach_type == TcAttachType::Ingress { 0xffff_fff2 } else { 0xffff_fff3 }.into();
    let filters = Netlink::open()?.dump(RouteNetlinkMessage::GetFilter(request))?;
    let programs = filters.into_iter().filter_map(|message| match message {
        // Each priority starts with a header entry that is not a filter.
        RouteNetlinkMessage::NewFilter(filter) if u32::from(filter.header.handle) != 0 => Some(program_name(filter)),
        _ => None,
    });
    Ok(position(programs, gate_program))
}

/// Returns the name of the filter's program, or an empty string if it has none.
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

/// Returns the program's position among the tcx programs, which run before all filters. Returns `First` on a kernel
/// without tcx.
pub fn tcx_position(interface: u32, attach_type: TcAttachType, gate_program: &str) -> FilterPosition {
    match SchedClassifier::query_tcx(interface, attach_type) {
        Ok((_, programs)) => {
            position(programs.iter().map(|info| info.name_as_str().unwrap_or_default().to_owned()), gate_program)
        }
        Err(_) => FilterPosition::First,
    }
}

/// Detects changes to interfaces, qdiscs and filters.
pub struct ChangeMonitor(Socket);

impl ChangeMonitor {
    pub fn open() -> io::Result<ChangeMonitor> {
        let socket = Socket::new(NETLINK_ROUTE)?;
        socket.bind(&SocketAddr::new(0, MULTICAST_GROUPS))?;
        Ok(ChangeMonitor(socket))
    }

    /// Returns whether anything changed since the last call. Costs one system call if nothing did.
    pub fn has_changed(&self) -> bool {
        let mut changed = false;
        loop {
            // The caller queries the current state, so the content of the notification is not needed.
            match self.0.recv(&mut [0], MSG_DONTWAIT) {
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
