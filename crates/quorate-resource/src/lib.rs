//! Write a Quorate resource type as a library: implement [`Resource`] and pass the implementation to [`export!`].
//!
//! ```
//! use quorate_resource::{Context, Error, Pending, Resource};
//! use std::net::TcpListener;
//! use std::sync::Mutex;
//!
//! /// Keeps a TCP port bound.
//! struct Port {
//!     number: u16,
//!     listener: Mutex<Option<TcpListener>>,
//! }
//!
//! impl Resource for Port {
//!     fn open(context: &Context) -> Result<Port, Error> {
//!         let number = context.property("Port").ok_or("Port is not set")?;
//!         let number = number.parse().map_err(|_| format!("Port is {number}, which is no port"))?;
//!         Ok(Port { number, listener: Mutex::new(None) })
//!     }
//!
//!     fn online(&self, _: &Pending) -> Result<(), Error> {
//!         *self.listener.lock().unwrap() = Some(TcpListener::bind(("::", self.number))?);
//!         Ok(())
//!     }
//!
//!     fn terminate(&self) {
//!         *self.listener.lock().unwrap() = None;
//!     }
//!
//!     fn is_alive(&self) -> bool {
//!         self.listener.lock().unwrap().is_some()
//!     }
//! }
//!
//! quorate_resource::export!(Port);
//! # fn main() {}
//! ```
//!
//! Set `crate-type = ["cdylib"]` in `Cargo.toml`. Install the output of `cargo build --release` at the same path on
//! every node, and register it: `quorate resource-type create Port --dll-name /usr/lib/quorate/libport.so`.
//!
//! The library implements the same ABI as a WSFC resource DLL, built for Linux. Libraries written in C or C++ are
//! loaded the same way.

mod context;
mod exported;
mod instance;

pub use context::{Context, Error, Level, Pending};
pub use exported::{Table, set_environment, start_up, table};
/// Used by [`export!`].
#[doc(hidden)]
pub use resource_abi as contract;

/// One resource of your type. Methods may be called on any thread. Calls do not overlap, except that `terminate` may
/// come at any time and `control` may come during `online` or `offline`. Your own threads may use the [`Context`] at
/// any time.
pub trait Resource: Sized + Send + Sync + 'static {
    /// Reads and validates the properties. Must have no externally visible effect.
    fn open(context: &Context) -> Result<Self, Error>;

    /// Brings the resource online. It may take a long time if it calls [`Pending::progress`] regularly. It must return
    /// soon after `progress` returns `false` or [`Pending::is_cancelled`] returns `true`.
    fn online(&self, pending: &Pending) -> Result<(), Error>;

    /// Stops the resource gracefully, under the same rules as [`Resource::online`]. The default calls `terminate`.
    fn offline(&self, _pending: &Pending) -> Result<(), Error> {
        self.terminate();
        Ok(())
    }

    /// Stops the resource immediately. May be called while `online` or `offline` is running, and when there is nothing
    /// to stop.
    fn terminate(&self);

    /// The cheap health check. Should return within milliseconds.
    fn looks_alive(&self) -> bool {
        true
    }

    /// The thorough health check. Returning `false` marks the resource as failed.
    fn is_alive(&self) -> bool;

    /// Handles a control code (`ClusterResourceControl`) and returns its output. Return `None` for the cluster's
    /// default handling.
    fn control(&self, _code: u32, _input: &[u8]) -> Option<Result<Vec<u8>, Error>> {
        None
    }
}

/// Exports a [`Resource`] as the library's resource type. Use it once per library.
#[macro_export]
macro_rules! export {
    ($resource:ty) => {
        const _: () = {
            use $crate::contract::{Handle, Text, callbacks::Callbacks, tables::Head};

            static TABLE: $crate::Table = $crate::table::<$resource>();

            // SAFETY: the symbol is unique, because a library exports only one resource type.
            #[unsafe(no_mangle)]
            unsafe extern "C" fn StartupEx(
                _type_name: Text,
                lowest: u32,
                highest: u32,
                callbacks: *const Callbacks,
                table: *mut *const Head,
            ) -> u32 {
                // SAFETY: the host follows the ABI.
                unsafe { $crate::start_up(&TABLE, lowest..=highest, callbacks, table) }
            }

            // SAFETY: as above.
            #[unsafe(no_mangle)]
            unsafe extern "C" fn QuorateSetResourceEnvironment(
                resource: Handle,
                variables: *const *const ::core::ffi::c_char,
            ) {
                // SAFETY: as above.
                unsafe { $crate::set_environment(resource, variables) }
            }
        };
    };
}
