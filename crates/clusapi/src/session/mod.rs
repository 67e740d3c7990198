//! A connection to a cluster, and the handles that are opened over it.

pub mod access;
pub mod resolve;

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, runtime};
use crate::{notify, reason};
use access::{Access, DesiredAccess};
use client::{Client, Endpoint, ObjectKind, Rights, StateView};
use model::{Refusal, Win32Code};
use resolve::connect_to;
use std::marker::PhantomData;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

/// How long a service that was just connected to is given to say whether its machine is a node.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// What a service says that will not change while it is asked.
const FINAL_ERRORS: [Win32Code; 2] = [Win32Code::ERROR_CLUSTER_NOT_INSTALLED, Win32Code::ERROR_ACCESS_DENIED];
/// How long a state is waited for before it is asked whether there is a quorum to confirm it, and how long for that answer.
const QUORUM_CHECK_DELAY: Duration = Duration::from_millis(1_200);
const QUORUM_CHECK_TIMEOUT: Duration = Duration::from_millis(500);

/// A cluster as a handle sees it. Handles of one connection share it; it lives as long as the last of them.
#[derive(Clone)]
pub struct Cluster {
    client: Arc<Client>,
    /// Identifies the connection; never used again.
    connection_id: usize,
    freshness: Arc<Freshness>,
    pub access: Access,
    /// The highest level that a handle over this connection can have.
    max_access: Access,
}

/// Whether all that was changed over this connection is known to be in what the client has seen.
#[derive(Default)]
struct Freshness {
    /// Counts what was changed.
    changes: AtomicU64,
    /// One more than the changes that were done when the latest question began that a quorum confirmed; 0 before.
    confirmed: AtomicU64,
}

static NEXT_CONNECTION_ID: AtomicUsize = AtomicUsize::new(1);

impl Cluster {
    /// `None` is the local cluster.
    pub fn connect(name: Option<&str>, access: Access) -> Win32Result<Cluster> {
        let client = runtime::block_on(async {
            match name {
                None | Some("") => Client::connect(&Endpoint::meant()?).await,
                Some(name) => connect_to(name).await,
            }
        })?;
        Ok(Cluster::from_client(client, access))
    }

    /// What this user may do. Refuses ERROR_CLUSTER_NOT_INSTALLED for the service of a machine that is no node of any cluster, and ERROR_ACCESS_DENIED
    /// for a user who may not read. A service that does not say what it is now may say so later.
    pub fn check_installed(&self) -> Win32Result<Access> {
        let client = Client::clone(&self.client).with_request_timeout(STATUS_TIMEOUT);
        match runtime::block_on(client.status()) {
            // A service of an earlier version does not say.
            Ok(status) if status.access != 0 => Ok(Access::highest(Rights::from_bits(status.access))),
            Err(refusal) if FINAL_ERRORS.contains(&refusal.code) => Err(refusal.into()),
            _ => Ok(Access::All),
        }
    }

    /// A connection that was made already, to which the service has not said what may be done over it.
    pub fn from_client(client: Client, access: Access) -> Cluster {
        let connection_id = NEXT_CONNECTION_ID.fetch_add(1, Ordering::Relaxed);
        Cluster { client: Arc::new(client), connection_id, freshness: Arc::default(), access, max_access: Access::All }
    }

    /// The same connection with the level of another handle.
    #[must_use]
    pub fn with_access(&self, access: Access) -> Cluster {
        Cluster { access, ..self.clone() }
    }

    /// The same connection; its handles have at most this level.
    #[must_use]
    pub fn with_max_access(&self, max_access: Access) -> Cluster {
        Cluster { max_access, ..self.clone() }
    }

    /// The level of a handle over this connection for which so much is wanted.
    pub fn grant(&self, desired: u32) -> Win32Result<Access> {
        DesiredAccess::from_mask(desired)?.granted_to(self.max_access)
    }

    /// Asks the cluster and waits for its answer.
    pub fn query<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        Ok(runtime::block_on(call(Client::clone(&self.client)))?)
    }

    /// Has the cluster change something, for the reason of the call that is being made ([`reason`]). ERROR_TIMEOUT: it is not known whether
    /// it was done; every other failure, that it was not.
    pub fn change<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        self.access.require_full()?;
        let client = Client::clone(&self.client).with_reason(&reason::for_change(self)).for_one_change();
        let result = runtime::block_on(call(client.clone()));
        self.mark_changed();
        Ok(result.map_err(|refusal| client.in_view_of_changes(refusal))?)
    }

    /// Something was changed, or may have been.
    pub fn mark_changed(&self) {
        self.freshness.changes.fetch_add(1, Ordering::SeqCst);
    }

    /// The state of an object, from what the service has applied, which needs no other node. The answer is not older than any change or
    /// question that this connection has been answered before: where the service has not seen them, or is not known to, a quorum
    /// confirms it (decisions, 0010).
    pub fn state(&self, kind: ObjectKind, id: &str) -> Win32Result<StateView> {
        let changes = self.freshness.changes.load(Ordering::SeqCst);
        if self.freshness.confirmed.load(Ordering::SeqCst) > changes {
            let applied = match self.client.is_on_this_machine() {
                true => self.client.applied_state_blocking(kind, id),
                false => runtime::block_on(self.client.applied_state(kind, id)),
            };
            if let Some(applied) = applied {
                return Ok(applied?);
            }
        }
        let result = runtime::block_on(self.confirmed_state(kind, id));
        // Without a quorum a refusal is not confirmed.
        if result.is_ok() {
            self.freshness.confirmed.fetch_max(changes + 1, Ordering::SeqCst);
        }
        Ok(result?)
    }

    /// As a quorum confirms it. Without one the state is unknown at once, where other questions wait for an answer.
    async fn confirmed_state(&self, kind: ObjectKind, id: &str) -> Result<StateView, Refusal> {
        let mut request = pin!(self.client.state(kind, id));
        loop {
            if let Ok(result) = tokio::time::timeout(QUORUM_CHECK_DELAY, &mut request).await {
                return result;
            }
            let client = Client::clone(&self.client).with_request_timeout(QUORUM_CHECK_TIMEOUT);
            if client.status().await.is_ok_and(|status| status.lease_remaining_ms.is_none() && status.leader.is_empty())
            {
                let message = "No quorum can say what the state is";
                return Err(Refusal::new(Win32Code::ERROR_CLUSTER_NO_QUORUM, message).next("quorate node list --local"));
            }
        }
    }

    /// A number for the connection that no other has.
    pub fn connection_id(&self) -> usize {
        self.connection_id
    }

    /// Handles of different connections do not go together.
    pub fn check_same_connection(&self, other: &Cluster) -> Win32Result<()> {
        if self.connection_id == other.connection_id { Ok(()) } else { Err(Fail(Win32Code::ERROR_INVALID_PARAMETER)) }
    }
}

/// A node, group or resource that a handle was opened to: the cluster, and the id of the object in text.
#[derive(Clone)]
pub struct Opened {
    pub cluster: Cluster,
    /// The level of this handle; that of `cluster` is what the cluster's handle had.
    pub access: Access,
    pub id: String,
}

impl Opened {
    pub fn query<T>(&self, call: impl AsyncFnOnce(Client, String) -> Result<T, Refusal>) -> Win32Result<T> {
        self.cluster.query(async |client| call(client, self.id.clone()).await).map_err(|fail| self.map_deleted(fail))
    }

    /// As [`gone`], when it is this object that was not found, and not another that the call named.
    fn map_deleted(&self, Fail(code): Fail) -> Fail {
        let exists = match code {
            Win32Code::ERROR_GROUP_NOT_FOUND => self.cluster.query(async |client| client.group(&self.id).await).is_ok(),
            Win32Code::ERROR_GROUPSET_NOT_FOUND => {
                self.cluster.query(async |client| client.group_set(&self.id).await).is_ok()
            }
            Win32Code::ERROR_RESOURCE_NOT_FOUND => {
                self.cluster.query(async |client| client.resource(&self.id).await).is_ok()
            }
            _ => true,
        };
        if exists { Fail(code) } else { map_deleted(Fail(code)) }
    }

    pub fn change<T>(&self, call: impl AsyncFnOnce(Client, String) -> Result<T, Refusal>) -> Win32Result<T> {
        // The level of this handle counts, not that of the cluster's.
        self.access.require_full()?;
        let cluster = self.cluster.with_access(self.access);
        cluster.change(async |client| call(client, self.id.clone()).await).map_err(|fail| self.map_deleted(fail))
    }

    /// As [`Cluster::state`].
    pub fn state(&self, kind: ObjectKind) -> Win32Result<StateView> {
        self.cluster.state(kind, &self.id).map_err(map_deleted)
    }
}

/// An object that was opened and is no longer there is "not available", where one that is looked up is "not found".
pub fn map_deleted(Fail(code): Fail) -> Fail {
    Fail(match code {
        Win32Code::ERROR_GROUP_NOT_FOUND => Win32Code::ERROR_GROUP_NOT_AVAILABLE,
        Win32Code::ERROR_GROUPSET_NOT_FOUND => Win32Code::ERROR_GROUPSET_NOT_AVAILABLE,
        Win32Code::ERROR_RESOURCE_NOT_FOUND => Win32Code::ERROR_RESOURCE_NOT_AVAILABLE,
        // An interface has no other code than "not found" (errors 2).
        Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND => Win32Code::ERROR_NETWORK_NOT_AVAILABLE,
        code => code,
    })
}

/// What a handle of an object leads to; one type for each kind, so that one kind is never taken for another.
pub trait ObjectHandle: Send + Sync + Sized + 'static {
    fn opened(&self) -> &Opened;
    fn new(opened: Opened) -> Self;
}

macro_rules! object_handles {
    ($($(#[$doc:meta])* $name:ident)*) => {$(
        $(#[$doc])*
        pub struct $name(Opened);

        impl ObjectHandle for $name {
            fn opened(&self) -> &Opened {
                &self.0
            }

            fn new(opened: Opened) -> $name {
                $name(opened)
            }
        }

        impl std::ops::Deref for $name {
            type Target = Opened;

            fn deref(&self) -> &Opened {
                &self.0
            }
        }
    )*};
}

object_handles! {
    /// HNODE
    Node
    /// HGROUP
    Group
    /// HGROUPSET
    GroupSet
    /// HRESOURCE
    Resource
    /// HNETWORK
    Network
    /// HNETINTERFACE
    NetInterface
}

/// Opens an object of a cluster: `find` looks its id up.
///
/// # Safety
/// `granted` is null or points at a place for a number.
pub unsafe fn open_object<T: ObjectHandle>(
    cluster: isize,
    desired: u32,
    granted: *mut u32,
    find: impl AsyncFnOnce(Client) -> Result<String, Refusal>,
) -> Win32Result<isize> {
    let cluster = handle::get::<Cluster>(cluster)?;
    let access = cluster.grant(desired)?;
    let id = cluster.query(find)?;
    // SAFETY: as above.
    unsafe { crate::ffi::marshal::put(granted, access.mask()) };
    Ok(handle::insert(T::new(Opened { cluster: Cluster::clone(&cluster), access, id })))
}

/// A new handle of the cluster that an object was opened from.
pub fn cluster_of<T: ObjectHandle>(object: isize) -> Win32Result<isize> {
    let object = handle::get::<T>(object)?;
    Ok(handle::insert(object.opened().cluster.clone()))
}

/// A second handle, with the level of the first, of an object that is there still.
///
/// # Safety
/// `copy` is null or points at a place for a handle.
pub unsafe fn duplicate<T: ObjectHandle>(object: isize, kind: ObjectKind, copy: *mut isize) -> Win32Result<()> {
    let object = handle::get::<T>(object)?;
    if copy.is_null() {
        return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
    }
    object.opened().state(kind)?;
    // SAFETY: as above.
    unsafe { crate::ffi::marshal::put_required(copy, handle::insert(T::new(object.opened().clone()))) }
}

/// A handle that a callback is given. It is closed afterwards, also when the callback has closed it itself.
pub struct ScopedHandle<T: Send + Sync + 'static> {
    pub handle: isize,
    marker: PhantomData<T>,
}

impl<T: Send + Sync + 'static> ScopedHandle<T> {
    pub fn new(object: T) -> ScopedHandle<T> {
        ScopedHandle { handle: handle::insert(object), marker: PhantomData }
    }
}

impl<T: Send + Sync + 'static> Drop for ScopedHandle<T> {
    fn drop(&mut self) {
        let _: Win32Result<bool> = close::<T>(self.handle);
    }
}

/// "BOOL + last error" of the functions that close.
pub fn close<T: Send + Sync + 'static>(object: isize) -> Win32Result<bool> {
    handle::remove::<T>(object)?;
    notify::handle_closed(object);
    Ok(true)
}
