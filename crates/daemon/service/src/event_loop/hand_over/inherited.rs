//! The successor's side of a hand-over: reads what the predecessor left on standard input, before anything else is done
//! (leases 15).

use super::descriptors;
use super::memory::inheritance_from_wire;
use crate::host::RunningHost;
use crate::runtime::identity::Identity;
use crate::settings::Settings;
use bytes::Bytes;
use host_proto::handover::v1::{Descriptor, Memory};
use model::Incarnation;
use node::InheritedState;
use resource_host::launch::LeaseSender;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Error, ErrorKind, Result};
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::{UnixListener, UnixStream};

/// Memory image and descriptors left by the previous program in this process.
pub struct Inherited {
    memory: Memory,
    descriptors: BTreeMap<i32, OwnedFd>,
}

impl Inherited {
    /// Reads the hand-over data and restores the original standard input, so it must be called first. On any error the
    /// process must exit: that closes the connections, and the host releases everything.
    pub fn take() -> Result<Inherited> {
        let invalid = |reason: String| Error::new(ErrorKind::InvalidData, reason);
        let socket = std::io::stdin().as_fd().try_clone_to_owned()?;
        let (bytes, descriptors) = descriptors::unpack(socket.as_fd())?;
        drop(socket);
        let memory = host_proto::handover::decode_memory(&bytes)
            .map_err(|error| invalid(format!("the hand-over data cannot be decoded: {error}")))?;
        if memory.pid != std::process::id() {
            return Err(invalid(format!("the hand-over data is for process {}, not for this one", memory.pid)));
        }
        if descriptors.len() != memory.descriptors.len() {
            return Err(invalid("not all descriptors were handed over".into()));
        }
        let descriptors = memory.descriptors.iter().copied().zip(descriptors).collect();
        let mut inherited = Inherited { memory, descriptors };
        if let Some(input) = inherited.descriptor(Descriptor::StandardInput) {
            rustix::stdio::dup2_stdin(&input)?;
        }
        Ok(inherited)
    }

    fn descriptor(&mut self, kind: Descriptor) -> Option<OwnedFd> {
        self.descriptors.remove(&kind.into())
    }

    fn required_descriptor(&mut self, kind: Descriptor) -> Result<OwnedFd> {
        self.descriptor(kind).ok_or_else(|| Error::other("a descriptor was not handed over"))
    }

    pub(crate) fn lock(&mut self) -> Result<File> {
        self.required_descriptor(Descriptor::Lock).map(File::from)
    }

    /// Rejects settings of another node, because the incarnation could not continue under them.
    pub(crate) fn check(&self, settings: &Settings) -> Result<()> {
        let instance = settings.cluster.instance.parse::<model::Guid>().ok();
        let same = settings.node_id == self.memory.node
            && settings.storage == self.memory.storage
            && instance.is_some_and(|instance| instance.0[..] == self.memory.cluster_instance[..]);
        if same {
            Ok(())
        } else {
            Err(Error::other("the settings belong to a different node than the one being handed over"))
        }
    }

    pub(crate) fn identity(&self) -> Result<Identity> {
        let seed = host_proto::handover::seed(&self.memory).map_err(Error::other)?;
        Ok(Identity::from_seed(Incarnation(self.memory.incarnation), seed))
    }

    pub(crate) fn inheritance(&self) -> Result<InheritedState> {
        inheritance_from_wire(&self.memory).map_err(Error::other)
    }

    pub(crate) fn last_heartbeat(&self) -> u64 {
        self.memory.last_heartbeat
    }

    pub(crate) fn predecessor_version(&self) -> &str {
        &self.memory.version
    }

    pub(crate) fn host(&mut self) -> Result<RunningHost> {
        let socket = UnixStream::from(self.required_descriptor(Descriptor::HostSocket)?);
        let lease = LeaseSender::from_pipe(self.required_descriptor(Descriptor::LeasePipe)?);
        let host = self.memory.host.take().unwrap_or_default();
        let unread: Bytes = host.unread;
        Ok(RunningHost { pid: host.pid, protocol: host.protocol, socket, lease, peers: host.peers, unread })
    }

    // An inherited listener is reused only if it is bound to the address in the current settings.

    pub(crate) fn heartbeats(&mut self, expected: SocketAddr) -> Option<UdpSocket> {
        let socket = UdpSocket::from(self.descriptor(Descriptor::Heartbeats)?);
        socket.local_addr().is_ok_and(|address| address == expected).then_some(socket)
    }

    pub(crate) fn tcp_listener(&mut self, kind: Descriptor, expected: SocketAddr) -> Option<TcpListener> {
        let listener = TcpListener::from(self.descriptor(kind)?);
        listener.local_addr().is_ok_and(|address| address == expected).then_some(listener)
    }

    pub(crate) fn client_socket(&mut self, expected: &std::path::Path) -> Option<UnixListener> {
        let listener = UnixListener::from(self.descriptor(Descriptor::ClientSocket)?);
        listener.local_addr().is_ok_and(|address| address.as_pathname() == Some(expected)).then_some(listener)
    }
}
