//! Notification ports: queues of events about cluster objects. V1 filters are one 32-bit mask for all objects; V2
//! filters are an object type with its own mask.

mod flags;
mod listener;
mod port;

pub use port::handle_closed;

use crate::boundary::{INVALID, Win32Result, check_not_null, check_parameter};
use crate::ffi::{handle, marshal};
use crate::registry::key::OpenKey;
use crate::session::{Cluster, Group, NetInterface, Network, Node, Resource};
use crate::sys::*;
use flags::v1;
use port::{Event, Filter, Port, Registration, Subject};
use std::sync::Arc;

/// The object behind a port's event HANDLE.
pub struct PortSignal(pub Arc<Port>);

const INVALID_HANDLE: isize = -1;

/// The object types that a V2 filter can name.
const OBJECT_TYPES: &[u32] = &[1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 13, 16, 17];

exported! {
    /// Creates a port, or adds a filter to an existing one. Without a cluster, creates a port that has no filter yet.
    fn CreateClusterNotifyPort(hchange: HCHANGE, hcluster: HCLUSTER, dwfilter: u32, dwnotifykey: usize) -> handle HCHANGE {
        let cluster = optional_cluster(hchange, hcluster)?;
        let filter = Filter::V1(dwfilter);
        create(hchange, false, cluster.map(|cluster| (cluster, vec![filter])), hcluster, dwnotifykey)
    }

    /// Like [`CreateClusterNotifyPort`], with V2 filters.
    fn CreateClusterNotifyPortV2(
        hchange: HCHANGE,
        hcluster: HCLUSTER,
        filters: *const NOTIFY_FILTER_AND_TYPE,
        dwfiltercount: u32,
        dwnotifykey: usize,
    ) -> handle HCHANGE {
        let cluster = optional_cluster(hchange, hcluster)?;
        let filters = marshal::read_array(filters, dwfiltercount)?;
        let filters = filters.iter().map(|filter| parse_v2_filter(*filter)).collect::<Win32Result<Vec<_>>>()?;
        create(hchange, true, cluster.map(|cluster| (cluster, filters)), hcluster, dwnotifykey)
    }

    /// Closes the port and wakes its waiters.
    fn CloseClusterNotifyPort(hchange: HCHANGE) -> boolean BOOL {
        handle::remove::<Port>(hchange)?.close();
        Ok(true)
    }

    /// Registers for events of the object behind a handle.
    fn RegisterClusterNotify(hchange: HCHANGE, dwfiltertype: u32, hobject: HANDLE, dwnotifykey: usize) -> code u32 {
        let port = port(hchange, false)?;
        let object = handle::from_pointer(hobject);
        let (cluster, subject) = subject_of(object)?;
        v1::check_filter(dwfiltertype, &subject)?;
        let filter = Filter::V1(dwfiltertype);
        add(&port, &cluster, Registration::new(object, dwnotifykey, filter, subject))
    }

    /// Like [`RegisterClusterNotify`], with a V2 filter.
    fn RegisterClusterNotifyV2(
        hchange: HCHANGE,
        filter: NOTIFY_FILTER_AND_TYPE,
        hobject: HANDLE,
        dwnotifykey: usize,
    ) -> code u32 {
        let port = port(hchange, true)?;
        let object = handle::from_pointer(hobject);
        let (cluster, subject) = subject_of(object)?;
        let filter = parse_v2_filter(filter)?;
        let Filter::V2 { object_type, .. } = filter else { return Err(INVALID) };
        check_parameter(subject.object_type().is_none_or(|actual| actual == object_type))?;
        add(&port, &cluster, Registration::new(object, dwnotifykey, filter, subject))
    }

    /// Registers for events of the named resource type.
    fn RegisterClusterResourceTypeNotifyV2(
        hchange: HCHANGE,
        hcluster: HCLUSTER,
        flags: i64,
        restypename: PCWSTR,
        dwnotifykey: usize,
    ) -> code u32 {
        let port = port(hchange, true)?;
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(restypename)?;
        let view = cluster.query(async |client| client.resource_type(&name).await)?;
        let filter = Filter::V2 { object_type: client::object_type::RESOURCE_TYPE, flags: flags.cast_unsigned() };
        let subject = Subject::ResourceType(view.name);
        add(&port, &cluster, Registration::new(hcluster, dwnotifykey, filter, subject))
    }

    /// Waits up to `dwmilliseconds` for the next event of a V1 port.
    fn GetClusterNotify(
        hchange: HCHANGE,
        lpdwnotifykey: *mut usize,
        lpdwfiltertype: *mut u32,
        lpszname: PWSTR,
        lpcchname: *mut u32,
        dwmilliseconds: u32,
    ) -> code u32 {
        let port = port(hchange, false)?;
        port.next(dwmilliseconds, |event| {
            marshal::write_opt_str(&event.name, lpszname, lpcchname)?;
            marshal::put(lpdwnotifykey, event.key);
            marshal::put(lpdwfiltertype, event.flags as u32);
            Ok(())
        })
    }

    /// Waits for the next event of a V2 port. If a string or the payload does not fit, the event stays queued.
    fn GetClusterNotifyV2(
        hchange: HCHANGE,
        lpdwnotifykey: *mut usize,
        pfilterandtype: *mut NOTIFY_FILTER_AND_TYPE,
        buffer: *mut u8,
        lpbbuffersize: *mut u32,
        lpszobjectid: PWSTR,
        lpcchobjectid: *mut u32,
        lpszparentid: PWSTR,
        lpcchparentid: *mut u32,
        lpszname: PWSTR,
        lpcchname: *mut u32,
        lpsztype: PWSTR,
        lpcchtype: *mut u32,
        dwmilliseconds: u32,
    ) -> code u32 {
        let port = port(hchange, true)?;
        port.next(dwmilliseconds, |event: &Event| {
            let FilterFlags = event.flags.cast_signed();
            // Return all lengths, even if the first buffer is too small.
            let written = [
                marshal::write_bytes(&event.buffer, buffer, lpbbuffersize),
                marshal::write_opt_str(&event.object_id, lpszobjectid, lpcchobjectid),
                marshal::write_opt_str(&event.parent_id, lpszparentid, lpcchparentid),
                marshal::write_opt_str(&event.name, lpszname, lpcchname),
                marshal::write_opt_str(&event.type_name, lpsztype, lpcchtype),
            ];
            written.into_iter().collect::<Win32Result<()>>()?;
            marshal::put(lpdwnotifykey, event.key);
            marshal::put(pfilterandtype, NOTIFY_FILTER_AND_TYPE { dwObjectType: event.object_type, FilterFlags });
            Ok(())
        })
    }

    /// Returns a waitable handle that is signalled while the port has an event. It belongs to the port and is closed
    /// with it.
    fn GetNotifyEventHandle(hchange: HCHANGE, lphtargetevent: *mut HANDLE) -> code u32 {
        let port = handle::get::<Port>(hchange)?;
        check_not_null(lphtargetevent)?;
        let signal = port.signal_handle();
        marshal::put_required(lphtargetevent, handle::to_pointer(signal))
    }
}

/// Resolves a port handle and checks its version.
fn port(handle: HCHANGE, is_v2: bool) -> Win32Result<Arc<Port>> {
    let port = handle::get::<Port>(handle)?;
    if port.is_v2 == is_v2 { Ok(port) } else { Err(INVALID) }
}

/// Returns true if the caller asks for a new port. Programs pass either null or INVALID_HANDLE_VALUE for that.
fn is_new(port: HCHANGE) -> bool {
    [0, INVALID_HANDLE].contains(&port)
}

fn optional_cluster(port: HCHANGE, cluster: HCLUSTER) -> Win32Result<Option<Arc<Cluster>>> {
    match (port, cluster) {
        (port, INVALID_HANDLE) if is_new(port) => Ok(None),
        (_, INVALID_HANDLE) => Err(INVALID),
        (_, cluster) => handle::get(cluster).map(Some),
    }
}

fn create(
    port_handle: HCHANGE,
    is_v2: bool,
    filters: Option<(Arc<Cluster>, Vec<Filter>)>,
    cluster_handle: HCLUSTER,
    key: usize,
) -> Win32Result<isize> {
    let is_new = is_new(port_handle);
    let port = if is_new { Port::new(is_v2)? } else { port(port_handle, is_v2)? };
    if let Some((cluster, filters)) = filters {
        for filter in filters {
            add(&port, &cluster, Registration::new(cluster_handle, key, filter, Subject::Everything))?;
        }
    }
    Ok(if is_new { handle::insert_shared(port) } else { port_handle })
}

/// Adds a registration. Every event after this returns is delivered.
fn add(port: &Arc<Port>, cluster: &Cluster, mut registration: Registration) -> Win32Result<()> {
    listener::listen(port, cluster)?;
    if registration.wants_local_events() {
        registration.name = name_of(cluster, &registration.subject)?;
    }
    port.register(cluster.connection_id(), registration);
    Ok(())
}

fn parse_v2_filter(filter: NOTIFY_FILTER_AND_TYPE) -> Win32Result<Filter> {
    check_parameter(OBJECT_TYPES.contains(&filter.dwObjectType) && filter.FilterFlags != 0)?;
    Ok(Filter::V2 { object_type: filter.dwObjectType, flags: filter.FilterFlags.cast_unsigned() })
}

/// Returns the connection and the subject for a handle of any kind.
fn subject_of(object: isize) -> Win32Result<(Cluster, Subject)> {
    if let Ok(cluster) = handle::get::<Cluster>(object) {
        return Ok((Cluster::clone(&cluster), Subject::Everything));
    }
    if let Ok(node) = handle::get::<Node>(object) {
        return Ok((node.cluster.clone(), Subject::Node(node.id.clone())));
    }
    if let Ok(group) = handle::get::<Group>(object) {
        return Ok((group.cluster.clone(), Subject::Group(group.id.clone())));
    }
    if let Ok(resource) = handle::get::<Resource>(object) {
        return Ok((resource.cluster.clone(), Subject::Resource(resource.id.clone())));
    }
    if let Ok(network) = handle::get::<Network>(object) {
        return Ok((network.cluster.clone(), Subject::Network(network.id.clone())));
    }
    if let Ok(interface) = handle::get::<NetInterface>(object) {
        return Ok((interface.cluster.clone(), Subject::NetInterface(interface.id.clone())));
    }
    let key = handle::get::<OpenKey>(object)?;
    Ok((key.cluster.clone(), Subject::Key(key.path.clone())))
}

/// Returns the subject's current name; empty for keys.
fn name_of(cluster: &Cluster, subject: &Subject) -> Win32Result<String> {
    cluster.query(async |client| {
        Ok(match subject {
            Subject::Everything => client.cluster().await?.name,
            Subject::Node(id) => client.node(id).await?.name,
            Subject::Group(id) => client.group(id).await?.name,
            Subject::Resource(id) => client.resource(id).await?.name,
            Subject::Network(id) => client.network(id).await?.name,
            Subject::NetInterface(id) => client.network_interface(id).await?.name,
            Subject::ResourceType(name) => name.clone(),
            Subject::Key(_) => String::new(),
        })
    })
}
