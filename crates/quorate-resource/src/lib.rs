//! Write a resource type for Quorate as a library: implement [`Resource`], and name the implementation in [`export!`].
//!
//! ```
//! use quorate_resource::{Context, Error, Pending, Resource};
//! use std::net::TcpListener;
//! use std::sync::Mutex;
//!
//! /// Keeps a port taken.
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
//! In `Cargo.toml` the library has `crate-type = ["cdylib"]`. Register what `cargo build --release` makes, at the same path on every node:
//! `quorate resource-type create Port --dll-name /usr/lib/quorate/libport.so`.
//!
//! The library is one for WSFC in all but the system that it runs on: the contract is that of "resource DLLs", and libraries in C and C++ come by
//! the same way.

mod context;
mod exported;
mod instance;

pub use context::{Context, Error, Level, Pending};
pub use exported::{Table, set_environment, start_up, table};
/// For [`export!`].
#[doc(hidden)]
pub use resource_abi as contract;

/// One resource of the type. Each call comes on a thread of its own choosing; none overlaps another, but `terminate` and the callbacks of other
/// threads of yours.
pub trait Resource: Sized + Send + Sync + 'static {
    /// Reads the properties and checks them. Changes nothing that others can see.
    fn open(context: &Context) -> Result<Self, Error>;

    /// Makes the resource usable. May take its time, as long as it calls [`Pending::progress`] now and then; has to end soon when that, or
    /// [`Pending::is_cancelled`], says so.
    fn online(&self, pending: &Pending) -> Result<(), Error>;

    /// Stops it in order, as [`Resource::online`] starts it.
    fn offline(&self, _pending: &Pending) -> Result<(), Error> {
        self.terminate();
        Ok(())
    }

    /// Stops it at once. May come while `online` or `offline` run, and when there is nothing to stop.
    fn terminate(&self);

    /// The cheap check, which answers within milliseconds.
    fn looks_alive(&self) -> bool {
        true
    }

    /// The thorough check. The resource has failed when it says no.
    fn is_alive(&self) -> bool;

    /// Answers a control code (`ClusterResourceControl`) with bytes. `None`: the cluster does what it does by default.
    fn control(&self, _code: u32, _input: &[u8]) -> Option<Result<Vec<u8>, Error>> {
        None
    }
}

/// Exports a [`Resource`] as the library's type. Once in a library.
#[macro_export]
macro_rules! export {
    ($resource:ty) => {
        const _: () = {
            use $crate::contract::{Handle, Text, callbacks::Callbacks, tables::Head};

            static TABLE: $crate::Table = $crate::table::<$resource>();

            // SAFETY: no other function of a library has this name: it would be a resource library twice.
            #[unsafe(no_mangle)]
            unsafe extern "C" fn StartupEx(
                _type_name: Text,
                lowest: u32,
                highest: u32,
                callbacks: *const Callbacks,
                table: *mut *const Head,
            ) -> u32 {
                // SAFETY: the host keeps the contract.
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
