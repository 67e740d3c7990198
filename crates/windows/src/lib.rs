//! The `Win32::Networking::Clustering` API of the `windows` crate. A program written for windows-rs compiles unchanged
//! on Linux and manages a Quorate cluster.
//!
//! Depend on this crate instead of windows-rs. One line serves both systems, because on Windows this crate re-exports
//! windows-rs:
//!
//! ```toml
//! [dependencies]
//! windows = { package = "quorate-windows", version = "0.1", features = ["Win32_Networking_Clustering"] }
//! ```
//!
//! Types, constants and signatures are generated from the same metadata as those of windows-rs (`build.rs`), and accept
//! source written for 0.59 to 0.62. Setup callbacks have a different type in 0.59; the feature `callbacks_0_59` selects
//! it. The rest is not generated: `is_invalid` on every handle ([`handles`](self)), and the extensions that windows-rs
//! does not generate either. All behaviour is in the C library, `clusapi`.
//!
//! Start reading at [`Win32::Networking::Clustering`].

#[cfg(windows)]
pub use original::*;

#[cfg(not(windows))]
#[doc(hidden)]
pub mod callbacks_0_59;
#[cfg(not(windows))]
mod handles;
#[cfg(not(windows))]
mod version;
#[cfg(not(windows))]
mod win32_error;

#[cfg(not(windows))]
#[allow(
    dead_code,
    non_camel_case_types,
    non_snake_case,
    non_upper_case_globals,
    clippy::all,
    reason = "generated, with the names of windows-rs"
)]
mod bindings {
    include!(concat!(env!("OUT_DIR"), "/bindings.rs"));
}

#[cfg(not(windows))]
pub use windows_core as core;

/// Forces `clusapi` into the link: the bindings use only its C symbols, never a Rust path.
#[cfg(all(not(windows), feature = "static"))]
extern crate clusapi as _;

#[cfg(all(not(windows), feature = "dynamic", not(feature = "static")))]
#[link(name = "clusapi")]
unsafe extern "C" {}

#[cfg(not(windows))]
#[allow(non_snake_case, reason = "as windows-rs has it")]
pub mod Win32 {
    pub use crate::bindings::Windows::Win32::*;

    pub mod Foundation {
        pub use crate::bindings::Windows::Win32::Foundation::*;
        /// Re-exported at its path in windows-rs 0.59.
        pub use windows_core::BOOL;
    }

    pub mod Networking {
        pub mod Clustering {
            pub use crate::bindings::Windows::Win32::Networking::Clustering::*;
            /// These explicit imports shadow the glob import above.
            #[cfg(feature = "callbacks_0_59")]
            pub use crate::callbacks_0_59::{
                AddClusterNode, AddClusterNodeEx, AddClusterStorageNode, ClusterUpgradeFunctionalLevel, CreateCluster,
                CreateClusterNameAccount, DestroyCluster,
            };
            include!(concat!(env!("OUT_DIR"), "/aliases.rs"));
        }
    }
}
