//! The `link!` macro, with which the generated bindings declare their C functions.

/// Declares an external function, usually inside the wrapper that calls it.
///
/// Functions of the cluster libraries link under their own names. Functions of the Windows system libraries come from
/// the same library here, and have the prefix `quorate_` to avoid symbol collisions.
#[macro_export]
macro_rules! link {
    ("kernel32.dll" $($rest:tt)*) => { $crate::link_prefixed! { $($rest)* } };
    ("advapi32.dll" $($rest:tt)*) => { $crate::link_prefixed! { $($rest)* } };
    ($library:literal $abi:literal $(($link_name:literal))? fn $name:ident($($argument:ident: $type:ty),* $(,)?) $(-> $ret:ty)?) => {
        unsafe extern $abi {
            fn $name($($argument: $type),*) $(-> $ret)?;
        }
    };
}

#[doc(hidden)]
#[macro_export]
macro_rules! link_prefixed {
    ($abi:literal fn $name:ident($($argument:ident: $type:ty),* $(,)?) $(-> $ret:ty)?) => {
        unsafe extern $abi {
            #[link_name = concat!("quorate_", stringify!($name))]
            fn $name($($argument: $type),*) $(-> $ret)?;
        }
    };
}
