//! The `windows` crate's `Win32::Networking::Clustering`, so that a program written for windows-rs compiles on Linux unchanged and
//! manages a Quorate cluster.
//!
//! A program names it in place of windows-rs, once for both systems; on Windows it is windows-rs itself:
//!
//! ```toml
//! [dependencies]
//! windows = { package = "quorate-windows", version = "0.1", features = ["Win32_Networking_Clustering"] }
//! ```
//!
//! Types, constants and signatures are generated from the same metadata as windows-rs's (`build.rs`), and serve source written
//! for 0.59 to 0.62. Callbacks of setup have another type in 0.59: the feature `callbacks_0_59` gives that. What is added is written by
//! hand: `is_invalid` on every handle ([`handles`](self)), and what windows-rs writes by hand too. Behaviour is the C library's:
//! `clusapi`.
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

/// The functions are in the link for the C interface alone: no Rust name leads to them.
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
        /// Where 0.59 has it.
        pub use windows_core::BOOL;
    }

    pub mod Networking {
        pub mod Clustering {
            pub use crate::bindings::Windows::Win32::Networking::Clustering::*;
            /// A name of its own goes before one of `*`.
            #[cfg(feature = "callbacks_0_59")]
            pub use crate::callbacks_0_59::{
                AddClusterNode, AddClusterNodeEx, AddClusterStorageNode, ClusterUpgradeFunctionalLevel, CreateCluster,
                CreateClusterNameAccount, DestroyCluster,
            };
            include!(concat!(env!("OUT_DIR"), "/aliases.rs"));
        }
    }
}
