//! Connections to a cluster and the object handles opened over them. All queries and changes of the exported functions
//! go through [`Cluster`].

pub mod access;
pub mod resolve;

use crate::boundary::{Fail, Win32Result, check_not_null, check_parameter};
use crate::ffi::{handle, marshal, runtime};
use crate::sys::PCWSTR;
use crate::{notify, reason};
use access::{Access, DesiredAccess};
use client::{Client, Endpoint, Object, ObjectKind, Rights, StateView};
use model::{Refusal, Win32Code};
use resolve::connect_to;
use std::marker::PhantomData;
use std::ops::Deref;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

/// Timeout for the status request that checks whether a newly connected machine is a node.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// Status errors that are final: retrying would not change them.
const FINAL_ERRORS: [Win32Code; 2] = [Win32Code::ERROR_CLUSTER_NOT_INSTALLED, Win32Code::ERROR_ACCESS_DENIED];
/// Time to wait for a state before checking that there is a quorum to confirm it, and the timeout for that check.
const QUORUM_CHECK_DELAY: Duration = Duration::from_millis(1_200);
const QUORUM_CHECK_TIMEOUT: Duration = Duration::from_millis(500);

/// A handle's view of a cluster connection. The connection is shared and lives until its last handle is closed.
#[derive(Clone)]
pub struct Cluster {
    client: Arc<Client>,
    /// Unique id of the connection, never reused.
    connection_id: usize,
    freshness: Arc<Freshness>,
    pub access: Access,
    /// The highest access level that a handle on this connection can have.
    max_access: Access,
}

/// Tracks whether the client is known to have seen all changes made over this connection.
#[derive(Default)]
struct Freshness {
    /// Number of changes made.
    changes: AtomicU64,
    /// One more than the value of `changes` at the start of the latest quorum-confirmed read; 0 before the first.
    confirmed: AtomicU64,
}

static NEXT_CONNECTION_ID: AtomicUsize = AtomicUsize::new(1);

impl Cluster {
    /// Connects to the named cluster, or to the local one for `None`.
    pub fn connect(name: Option<&str>, access: Access) -> Win32Result<Cluster> {
        let client = runtime::block_on(async {
            match name {
                None | Some("") => Client::connect(&Endpoint::meant()?).await,
                Some(name) => connect_to(name).await,
            }
        })?;
        Ok(Cluster::from_client(client, access))
    }

    /// Returns the user's access level. Fails with ERROR_CLUSTER_NOT_INSTALLED if the machine is not a node, and with
    /// ERROR_ACCESS_DENIED if the user may not read. Other errors are ignored, because the service may respond later.
    pub fn check_installed(&self) -> Win32Result<Access> {
        let client = Client::clone(&self.client).with_request_timeout(STATUS_TIMEOUT);
        match runtime::block_on(client.status()) {
            Ok(status) => Ok(Access::highest(Rights::from_bits(status.access))),
            Err(refusal) if FINAL_ERRORS.contains(&refusal.code) => Err(refusal.into()),
            Err(_) => Ok(Access::All),
        }
    }

    /// Wraps a connected client whose rights the service has not reported.
    pub fn from_client(client: Client, access: Access) -> Cluster {
        let connection_id = NEXT_CONNECTION_ID.fetch_add(1, Ordering::Relaxed);
        Cluster { client: Arc::new(client), connection_id, freshness: Arc::default(), access, max_access: Access::All }
    }

    /// Returns the same connection with the access level of another handle.
    #[must_use]
    pub fn with_access(&self, access: Access) -> Cluster {
        Cluster { access, ..self.clone() }
    }

    /// Returns the same connection with an upper limit on the access level of its handles.
    #[must_use]
    pub fn with_max_access(&self, max_access: Access) -> Cluster {
        Cluster { max_access, ..self.clone() }
    }

    /// Returns the access level granted for a desired access mask.
    pub fn grant(&self, desired: u32) -> Win32Result<Access> {
        DesiredAccess::from_mask(desired)?.granted_to(self.max_access)
    }

    /// Runs a request and blocks until the response arrives.
    pub fn query<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        Ok(runtime::block_on(call(Client::clone(&self.client)))?)
    }

    /// Runs a change, with the reason for the current call ([`reason`]). After ERROR_TIMEOUT the outcome is unknown;
    /// any other error means that nothing was changed.
    pub fn change<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        self.access.require_full()?;
        self.execute(call)
    }

    fn execute<T>(&self, call: impl AsyncFnOnce(Client) -> Result<T, Refusal>) -> Win32Result<T> {
        let client =
            Client::clone(&self.client).with_reason(&reason::for_change(self)).with_new_action().for_one_change();
        let result = runtime::block_on(call(client.clone()));
        self.mark_changed();
        Ok(result.map_err(|refusal| client.in_view_of_changes(refusal))?)
    }

    /// Records that something was, or may have been, changed.
    pub fn mark_changed(&self) {
        self.freshness.changes.fetch_add(1, Ordering::SeqCst);
    }

    /// Returns an object's state from what the service has applied, without involving other nodes. The result is never
    /// older than an earlier change or read on this connection: unless the service is known to have seen those, a
    /// quorum confirms it (decision 0010).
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
        // An error may be due to a missing quorum, so it confirms nothing.
        if result.is_ok() {
            self.freshness.confirmed.fetch_max(changes + 1, Ordering::SeqCst);
        }
        Ok(result?)
    }

    /// Reads the state with quorum confirmation. Unlike other reads, it fails early if there is no quorum.
    async fn confirmed_state(&self, kind: ObjectKind, id: &str) -> Result<StateView, Refusal> {
        let mut request = pin!(self.client.state(kind, id));
        loop {
            if let Ok(result) = tokio::time::timeout(QUORUM_CHECK_DELAY, &mut request).await {
                return result;
            }
            let client = Client::clone(&self.client).with_request_timeout(QUORUM_CHECK_TIMEOUT);
            if client.status().await.is_ok_and(|status| status.lease_remaining_ms.is_none() && status.leader.is_empty())
            {
                let message = "The state cannot be confirmed without a quorum";
                return Err(Refusal::new(Win32Code::ERROR_CLUSTER_NO_QUORUM, message).next("quorate node list --local"));
            }
        }
    }

    /// Returns the unique id of the connection.
    pub fn connection_id(&self) -> usize {
        self.connection_id
    }

    /// Fails unless both belong to one connection. Handles of different connections cannot be combined.
    pub fn check_same_connection(&self, other: &Cluster) -> Win32Result<()> {
        check_parameter(self.connection_id == other.connection_id)
    }

    /// Returns the id of the object behind a handle, which must belong to this connection.
    pub fn id_of<T: ObjectHandle>(&self, object: isize) -> Win32Result<String> {
        let object = handle::get::<T>(object)?;
        self.check_same_connection(&object.cluster)?;
        Ok(object.id.clone())
    }

    /// Returns a new handle for an object of this cluster.
    pub fn new_handle<T: ObjectHandle>(&self, access: Access, id: String) -> isize {
        handle::insert(T::new(Opened { cluster: self.clone(), access, id }))
    }
}

/// An opened cluster object, such as a node, group or resource: its connection and its id.
#[derive(Clone)]
pub struct Opened {
    pub cluster: Cluster,
    /// The access level of this handle. `cluster` has the level of the cluster handle it was opened from.
    pub access: Access,
    pub id: String,
}

impl Opened {
    pub fn query<T>(&self, call: impl AsyncFnOnce(Client, String) -> Result<T, Refusal>) -> Win32Result<T> {
        self.cluster.query(async |client| call(client, self.id.clone()).await).map_err(|fail| self.map_deleted(fail))
    }

    /// Applies [`map_deleted`] only if this object is the one that was not found, rather than another that the call
    /// named.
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
        self.access.require_full()?;
        self.operate(call)
    }

    /// Like [`Opened::change`], for what the right `operate` allows.
    pub fn operate<T>(&self, call: impl AsyncFnOnce(Client, String) -> Result<T, Refusal>) -> Win32Result<T> {
        // This handle's access level applies, not that of the cluster handle.
        self.access.require(Access::Operate)?;
        let cluster = self.cluster.with_access(self.access);
        cluster.execute(async |client| call(client, self.id.clone()).await).map_err(|fail| self.map_deleted(fail))
    }

    /// Like [`Opened::change`], for a call that undoes its earlier requests when one fails, so that its error stands.
    pub fn change_with_rollback<T>(
        &self,
        call: impl AsyncFnOnce(Client, String) -> Result<T, Refusal>,
    ) -> Win32Result<T> {
        let result = self.change(async |client, id| Ok(call(client, id).await))?;
        result.map_err(|refusal| self.map_deleted(refusal.into()))
    }

    /// See [`Cluster::state`].
    pub fn state(&self, kind: ObjectKind) -> Win32Result<StateView> {
        self.cluster.state(kind, &self.id).map_err(map_deleted)
    }
}

/// Maps "not found" to "not available", which WSFC returns for an object that was deleted after it was opened.
pub fn map_deleted(Fail(code): Fail) -> Fail {
    Fail(match code {
        Win32Code::ERROR_GROUP_NOT_FOUND => Win32Code::ERROR_GROUP_NOT_AVAILABLE,
        Win32Code::ERROR_GROUPSET_NOT_FOUND => Win32Code::ERROR_GROUPSET_NOT_AVAILABLE,
        Win32Code::ERROR_RESOURCE_NOT_FOUND => Win32Code::ERROR_RESOURCE_NOT_AVAILABLE,
        // Interfaces have no "not available" code (errors 2).
        Win32Code::ERROR_CLUSTER_NETWORK_NOT_FOUND => Win32Code::ERROR_NETWORK_NOT_AVAILABLE,
        code => code,
    })
}

/// The object behind an object handle. Each kind has its own type, so that kinds cannot be confused.
pub trait ObjectHandle: Deref<Target = Opened> + Send + Sync + Sized + 'static {
    fn new(opened: Opened) -> Self;
    fn object(&self) -> Object<'_>;
    /// Looks up the id of an object of this kind, given by name or id.
    fn find_id(client: &Client, name: &str) -> impl Future<Output = Result<String, Refusal>>;
}

/// Defines each kind from its variant of [`Object`] and the method of [`Client`] that looks it up.
macro_rules! object_handles {
    ($($(#[$doc:meta])* $name:ident: $object:ident, $find:ident;)*) => {$(
        $(#[$doc])*
        pub struct $name(Opened);

        impl ObjectHandle for $name {
            fn new(opened: Opened) -> $name {
                $name(opened)
            }

            fn object(&self) -> Object<'_> {
                Object::$object(&self.id)
            }

            async fn find_id(client: &Client, name: &str) -> Result<String, Refusal> {
                Ok(client.$find(name).await?.id.to_string())
            }
        }

        impl Deref for $name {
            type Target = Opened;

            fn deref(&self) -> &Opened {
                &self.0
            }
        }
    )*};
}

object_handles! {
    /// The object behind an HNODE.
    Node: Node, node;
    /// The object behind an HGROUP.
    Group: Group, group;
    /// The object behind an HGROUPSET.
    GroupSet: GroupSet, group_set;
    /// The object behind an HRESOURCE.
    Resource: Resource, resource;
    /// The object behind an HNETWORK.
    Network: Network, network;
    /// The object behind an HNETINTERFACE.
    NetInterface: NetworkInterface, network_interface;
}

/// Opens a cluster object whose id `find` looks up.
///
/// # Safety
/// `granted` is null or valid for writes.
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
    unsafe { marshal::put(granted, access.mask()) };
    Ok(cluster.new_handle::<T>(access, id))
}

/// Opens a cluster object by name or id.
///
/// # Safety
/// `name` is null or NUL-terminated, and `granted` is null or valid for writes.
pub unsafe fn open_named<T: ObjectHandle>(
    cluster: isize,
    name: PCWSTR,
    desired: u32,
    granted: *mut u32,
) -> Win32Result<isize> {
    handle::get::<Cluster>(cluster)?;
    // SAFETY: as above.
    unsafe {
        let name = marshal::read_str(name)?;
        open_object::<T>(cluster, desired, granted, async |client| T::find_id(&client, &name).await)
    }
}

/// Resolves the handle of an object, and the id of another object that was opened on the same connection.
pub fn object_and_id<T: ObjectHandle, Other: ObjectHandle>(
    object: isize,
    other: isize,
) -> Win32Result<(Arc<T>, String)> {
    let object = handle::get::<T>(object)?;
    let id = object.cluster.id_of::<Other>(other)?;
    Ok((object, id))
}

/// Returns a new handle for the cluster that an object was opened from.
pub fn cluster_of<T: ObjectHandle>(object: isize) -> Win32Result<isize> {
    Ok(handle::insert(handle::get::<T>(object)?.cluster.clone()))
}

/// Duplicates the handle of an object that still exists, with the same access level.
///
/// # Safety
/// `copy` is null or valid for writes.
pub unsafe fn duplicate<T: ObjectHandle>(object: isize, copy: *mut isize) -> Win32Result<()> {
    let object = handle::get::<T>(object)?;
    check_not_null(copy)?;
    object.state(object.object().kind())?;
    // SAFETY: as above.
    unsafe { marshal::put_required(copy, handle::insert(T::new(Opened::clone(&object)))) }
}

/// A temporary handle for a callback. It is closed on drop, and the callback may close it earlier.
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

/// Closes a handle and notifies the ports. Shared by the Close* functions.
pub fn close<T: Send + Sync + 'static>(object: isize) -> Win32Result<bool> {
    handle::remove::<T>(object)?;
    notify::handle_closed(object);
    Ok(true)
}
